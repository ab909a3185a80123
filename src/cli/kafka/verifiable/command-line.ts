/** The parts of the command line that the three kafka-verifiable-* tools have in common. */

import type { CommandContext } from '../../framework/context.ts';
import {
  type ArgumentGroup,
  type ArgumentParser,
  type DeclaredArguments,
  value,
} from '../../framework/tool-options/argparse.ts';
import { printDeprecation } from '../../targeting/command-config.ts';
import { argumentFailure } from '../parsers/argparse/command.ts';
import { ArgumentError, type ParsedArguments } from '../parsers/argparse/parser.ts';

export const CONNECTION_GROUP: ArgumentGroup = {
  title: 'Connection Group',
  description: 'Group of arguments for connection to brokers',
  members: ['--bootstrap-server'],
};

export function connectionArguments(helpPrefix = ''): DeclaredArguments {
  return {
    '--command-config': value(
      'Config properties file (config options shared with command line parameters will be overridden).',
      { metavar: 'CONFIG-FILE' },
    ),
    '--bootstrap-server': value(
      `${helpPrefix}The server(s) to connect to. Comma-separated list of Kafka brokers in the form HOST1:PORT1,HOST2:PORT2,...`,
      { metavar: 'HOST1:PORT1[,HOST2:PORT2[...]]', required: true },
    ),
  };
}

/** Prints Kafka's note about `oldName`, the deprecated name of `--command-config`. Rejects a command line with both. */
export function checkDeprecatedConfigOption(
  parser: ArgumentParser,
  args: ParsedArguments,
  oldName: string,
  io: CommandContext,
): void {
  if (!args.has(oldName)) return;
  if (args.has('command-config')) {
    const message = `Options --${oldName} and --command-config are mutually exclusive.`;
    throw argumentFailure(parser, new ArgumentError(message, undefined));
  }
  printDeprecation(io, oldName, 'command-config');
}
