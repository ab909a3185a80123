/** The group subcommands of rpk and kaf that ottla has elsewhere. Each fails with the command to use. */

import { hintText } from '../../../common/base/text/hint.ts';
import { openTarget } from '../../connection/ottla-session.ts';
import { type CommandDeclaration, defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';

function unsupported(name: string, purpose: string, command: string, exampleArgs: string): CommandDeclaration {
  return defineCommand({
    name,
    summary: `Suggest ${command}`,
    arguments: { '[word...]': 'Any arguments' },
    examples: {},
    json: 'document',
    hidden: true,
    configure: (parser) => parser.helpOption(false).allowUnknownOption(),
    async run(_args, _options, io) {
      await openTarget(io);
      throw usageError(
        `unknown command "${name}"`,
        hintText`${purpose}: [[${suggestOnTarget(io, command, exampleArgs.split(' '))}]]`,
      );
    },
  });
}

const DELETE = ['To delete offsets', 'ottla groups', '--delete-offsets --group GROUP --topic TOPIC'] as const;
export const deleteOffsets = unsupported('delete-offsets', ...DELETE);
export const offsetDelete = unsupported('offset-delete', ...DELETE);
export const peek = unsupported('peek', 'To see the record at an offset', 'ottla consume', 'TOPIC -p N -o OFFSET -n 1');
