/** Group subcommands of rpk and kaf. They fail as unknown commands, and not as unknown groups. */

import { openTarget } from '../../connection/ottla-session.ts';
import { type CommandDeclaration, defineCommand } from '../../framework/declaration.ts';
import { unknownCommand } from '../../runner/suggestions.ts';

function unsupported(name: string): CommandDeclaration {
  return defineCommand({
    name,
    summary: 'Suggest the command that ottla has instead',
    arguments: { '[word...]': 'Any arguments' },
    examples: {},
    json: 'document',
    hidden: true,
    configure: (parser) => parser.helpOption(false).allowUnknownOption(),
    async run(_args, _options, io) {
      await openTarget(io);
      throw unknownCommand(name, io.name);
    },
  });
}

export const deleteOffsets = unsupported('delete-offsets');
export const offsetDelete = unsupported('offset-delete');
export const peek = unsupported('peek');
