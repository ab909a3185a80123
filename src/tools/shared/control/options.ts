/** The parts that the commands for tests share: `wait`, `clear`, `seed`, `fault`, `requests` and `force`. */
import type { Command } from 'commander';
import { notEmpty, outputFormat } from '../options/ottla-command.ts';

export interface ControlOptions {
  readonly bootstrapServer?: string;
  readonly commandConfig?: string;
  readonly output?: 'text' | 'json';
}

export function withControlOptions(command: Command): Command {
  return command
    .option(
      '--bootstrap-server <host:port,...>',
      'the brokers (default: those of OTTLA_URL, or those that run here)',
      notEmpty,
    )
    .option('--command-config <file>', "Kafka's client settings, for TLS and SASL", notEmpty)
    .option('--output <format>', 'text or json (default: text)', outputFormat);
}

/** The input of a call: the options of a command without those that all of them have. */
export function fieldsOf(options: ControlOptions): Record<string, unknown> {
  const { bootstrapServer: _, commandConfig: __, output: ___, ...fields } = options;
  return fields;
}
