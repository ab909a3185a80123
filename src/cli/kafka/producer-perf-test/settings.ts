import { isUtf8 } from 'node:buffer';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { randomUuid } from '../../../common/base/random.ts';
import { readUserFile } from '../../../common/base/text/decode.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { illegalArgument } from '../../java/errors.ts';
import { clientSettings, printDeprecation } from '../../targeting/command-config.ts';
import { withoutSecrets } from '../admin/without-secrets.ts';
import { argumentFailure } from '../parsers/argparse/command.ts';
import { ArgumentError, type ParsedArguments } from '../parsers/argparse/parser.ts';
import { PRODUCER_PERF_TEST_PARSER } from './options.ts';

const MAX_PAYLOAD_FILE_BYTES = 500 * 1024 * 1024;

export interface PerfSettings {
  readonly topic: string;
  readonly numRecords: number;
  readonly warmupRecords: number;
  /** Records per second; a negative number means no limit. */
  readonly throughput: number;
  readonly recordSize: number | undefined;
  /** The contents of --payload-file; empty without this option. */
  readonly payloads: readonly Buffer[];
  readonly keyDistribution: 'none' | 'range' | 'random';
  readonly keyRange: number;
  readonly seed: number;
  readonly printMetrics: boolean;
  readonly reportingIntervalMs: number;
  /** The age at which a transaction is committed, if `properties` has a transactional id. */
  readonly transactionDurationMs: number;
  readonly properties: Properties;
}

function reject(message: string): never {
  const error = new ArgumentError(message, undefined);
  throw argumentFailure(PRODUCER_PERF_TEST_PARSER, error);
}

function requirePositive(args: ParsedArguments, name: string): void {
  const value = args.numberOf(name);
  if (value !== undefined && value <= 0) reject(`--${name} should be greater than zero.`);
}

function checkKeys(args: ParsedArguments): 'none' | 'range' | 'random' {
  requirePositive(args, 'record-key-range');
  const distribution = args.valueOf('key-distribution');
  const isKeyed = distribution === 'range' || distribution === 'random';
  if (!isKeyed && distribution !== 'none') {
    reject(`argument --key-distribution: invalid choice: '${distribution}' (choose from {none,range,random})`);
  }
  if (isKeyed && !args.has('record-key-range')) {
    reject("--record-key-range is required when --key-distribution is 'range' or 'random'.");
  }
  if (!isKeyed && args.has('record-key-range')) {
    reject("--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
  }
  return isKeyed ? distribution : 'none';
}

function check(args: ParsedArguments): void {
  requirePositive(args, 'num-records');
  const numRecords = args.numberOf('num-records') ?? 0;
  if ((args.numberOf('warmup-records') ?? 0) >= numRecords) {
    reject(
      'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
    );
  }
  requirePositive(args, 'record-size');
  const sources = ['bootstrap-server', 'command-property', 'producer-props', 'producer.config', 'command-config'];
  if (!sources.some((name) => args.has(name))) {
    reject(
      'At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.',
    );
  }
  for (const [newName, oldName] of [
    ['command-property', 'producer-props'],
    ['command-config', 'producer.config'],
  ] as const) {
    if (args.has(newName) && args.has(oldName)) reject(`--${newName} and --${oldName} cannot be specified together.`);
  }
  requirePositive(args, 'transaction-duration-ms');
  requirePositive(args, 'reporting-interval');
}

/** Payloads stay as they are, with their byte order mark. Kafka's tool sends no invalid UTF-8 either. */
function payloadText(path: string): string {
  const bytes = readUserFile(path, { maxBytes: MAX_PAYLOAD_FILE_BYTES });
  if (!isUtf8(bytes)) throw illegalArgument(`${path} is not UTF-8; save it as UTF-8`);
  return bytes.toString();
}

function readPayloads(args: ParsedArguments, io: CommandContext): Buffer[] {
  const path = args.valueOf('payload-file');
  if (path === undefined) return [];
  const absolute = resolve(io.cwd, path);
  io.stdout.write(`Reading payloads from: ${absolute}\n`);
  const text = existsSync(absolute) ? payloadText(absolute) : '';
  if (text === '') throw illegalArgument('File does not exist or empty file provided.');
  const delimiter = args.valueOf('payload-delimiter') ?? '\\n';
  // Java's Scanner treats the delimiter as a regular expression and ignores a trailing empty token.
  const tokens = text.split(new RegExp(delimiter === '\\n' ? '\n' : delimiter));
  if (tokens.at(-1) === '') tokens.pop();
  io.stdout.write(`Number of records read: ${tokens.length}\n`);
  return tokens.map((token) => Buffer.from(token));
}

function resolveDeprecatedOption(args: ParsedArguments, io: CommandContext, oldName: string, newName: string): string {
  if (!args.has(oldName)) return newName;
  printDeprecation(io, oldName, newName);
  return oldName;
}

function readProperties(args: ParsedArguments, io: CommandContext): Properties {
  const propertyName = resolveDeprecatedOption(args, io, 'producer-props', 'command-property');
  resolveDeprecatedOption(args, io, 'producer.config', 'command-config');
  const properties = clientSettings(io);
  for (const text of args.valuesOf(propertyName)) {
    const [name, value, ...rest] = text.split('=');
    if (name === undefined || value === undefined || value === '' || rest.length > 0) {
      throw illegalArgument(`Invalid property: ${withoutSecrets(text)}`);
    }
    properties.set(name, value);
  }
  if (!properties.has('client.id')) properties.set('client.id', 'perf-producer-client');
  const bootstrap = args.valueOf('bootstrap-server');
  if (bootstrap !== undefined) properties.set('bootstrap.servers', bootstrap);
  const transactionalId = args.valueOf('transactional-id') ?? properties.get('transactional.id');
  if (transactionalId !== undefined || args.has('transaction-duration-ms')) {
    properties.set('transactional.id', transactionalId ?? `performance-producer-${randomUuid(io.random)}`);
  }
  return properties;
}

/** Checks the command line like Kafka's tool and reads its files. Throws CommandError and JavaException. */
export function readSettings(args: ParsedArguments, io: CommandContext): PerfSettings {
  check(args);
  const keyDistribution = checkKeys(args);
  const payloads = readPayloads(args, io);
  return {
    topic: args.valueOf('topic') ?? '',
    numRecords: args.numberOf('num-records') ?? 0,
    warmupRecords: Math.max(args.numberOf('warmup-records') ?? 0, 0),
    throughput: args.numberOf('throughput') ?? -1,
    recordSize: args.numberOf('record-size'),
    payloads,
    keyDistribution,
    keyRange: args.numberOf('record-key-range') ?? 0,
    seed: args.numberOf('random-seed') ?? 0,
    printMetrics: args.has('print-metrics'),
    reportingIntervalMs: args.numberOf('reporting-interval') ?? 5000,
    transactionDurationMs: args.numberOf('transaction-duration-ms') ?? 3000,
    properties: readProperties(args, io),
  };
}
