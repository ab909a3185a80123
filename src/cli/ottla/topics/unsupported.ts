/** The topic subcommands of rpk and kaf that ottla has elsewhere. Each fails with the command to use. */

import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { AdminOptions } from '../admin/options.ts';
import { withTopics } from './session.ts';

/** @param argsTemplate the arguments of `command`, where TOPIC stands for the given topic */
function unsupported(name: string, purpose: Message, command: string, argsTemplate = 'TOPIC') {
  return defineCommand({
    name,
    summary: `Suggest ${command}`,
    arguments: { '[word...]': 'Any arguments' },
    options: () => [option('--internal')],
    examples: {},
    watch: 'hidden',
    json: 'document',
    hidden: true,
    configure: (parser) => parser.helpOption(false).allowUnknownOption(),
    run: (args, options: AdminOptions, io) =>
      withTopics(args, options, io, async ({ names: [first = ''] }): Promise<undefined> => {
        const suggestedArgs = /^\w[\w.-]*$/.test(first) ? argsTemplate.replace('TOPIC', first) : argsTemplate;
        throw usageError(
          `unknown command "${name}"`,
          hintText`${purpose}: [[${suggestOnTarget(io, command, suggestedArgs.split(' '))}]]`,
        );
      }),
  });
}

export const UNSUPPORTED = Object.fromEntries(
  [
    unsupported('consume', 'To read records', 'ottla consume'),
    unsupported('produce', 'To send records', 'ottla produce'),
    unsupported(
      'describe-storage',
      'To see the size of each replica',
      'ottla log-dirs',
      '--describe --topic-list TOPIC',
    ),
    unsupported('analyze', 'To see its records and size', 'ottla topics describe'),
    unsupported('add-config', 'To set a config', 'ottla topics alter', 'TOPIC -c NAME=VALUE'),
    unsupported('lag', 'To see the lag of its consumer groups', 'ottla topics'),
    unsupported(
      'trim-prefix',
      hintText`To delete up to an offset: [[ottla delete-records]]. To delete all`,
      'ottla topics empty',
    ),
    ...['truncate', 'purge', 'clear'].map((name) => unsupported(name, 'To delete all records', 'ottla topics empty')),
  ].map((declaration) => [declaration.name, declaration]),
);
