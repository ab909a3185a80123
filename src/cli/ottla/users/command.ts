import { defineCommand } from '../../framework/declaration.ts';
import { unknownCommand } from '../../runner/suggestions.ts';
import { ADMIN_HINTS, type AdminOptions, formatOption } from '../admin/options.ts';
import { passwordOptions } from './password.ts';

export const command = defineCommand({
  name: 'users',
  aliases: ['user'],
  summary: 'List, create and delete SCRAM users',
  description: 'It needs Kafka 2.7 or newer, and with KRaft 3.5 or newer.',
  options: () => [passwordOptions(), formatOption()],
  examples: {
    'ottla users': 'List users with their mechanisms',
    'ottla users create bob': 'Create a user; the password is asked for',
    'ottla users delete bob': 'Delete a user',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: ADMIN_HINTS,
  subcommands: [() => import('./list.ts'), () => import('./create.ts'), () => import('./delete.ts')],
  configure: (parser) => parser.allowExcessArguments(),
  async run([arg], options: AdminOptions, io) {
    if (arg !== undefined) throw unknownCommand(arg.replace(/:.*/s, ':...'), io.name);
    return (await import('./list.ts')).list.run?.([], options, io);
  },
});
