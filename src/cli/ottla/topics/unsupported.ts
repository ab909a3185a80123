/** Topic subcommands of rpk and kaf. They fail as unknown commands, and not as unknown topics. */

import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { unknownCommand } from '../../runner/suggestions.ts';
import type { AdminOptions } from '../admin/options.ts';
import { withTopics } from './session.ts';

const NAMES = 'consume produce describe-storage analyze add-config lag trim-prefix truncate purge clear'.split(' ');

const unsupported = (name: string) =>
  defineCommand({
    name,
    summary: 'Suggest the command that ottla has instead',
    arguments: { '[word...]': 'Any arguments' },
    options: () => [option('--internal')],
    examples: {},
    watch: 'hidden',
    json: 'document',
    hidden: true,
    configure: (parser) => parser.helpOption(false).allowUnknownOption(),
    run: (args, options: AdminOptions, io) =>
      withTopics(args, options, io, (): Promise<undefined> => Promise.reject(unknownCommand(name, io.name))),
  });

export const UNSUPPORTED = Object.fromEntries(NAMES.map((name) => [name, unsupported(name)]));
