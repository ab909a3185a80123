import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { attempt } from '../../../common/base/errors.ts';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { hintText, safeMessage } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { type CommandError, usageError } from '../../framework/error.ts';
import { option, optionGroup } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { CLIENT_HINTS, collectNotEmpty, SCHEMA_HINTS, schemaOptions } from '../../serde/options.ts';
import type { ProduceOptions } from './record-sender.ts';

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', 0: '\0', '\\': '\\' };
/** kcat takes all hex digits that follow, and keeps the last two. */
const ESCAPE = /\\(?:([tn0\\])|x(?:0[xX])?[\da-fA-F]*?([\da-fA-F]{1,2})(?![\da-fA-F]))/g;

/** Parses `--key-separator`. It has kcat's escapes, and also `\0` and `\\`. */
function parseSeparator(text: string): Buffer {
  const byteOf = (_: string, letter: string | undefined, digits: string): string =>
    ESCAPES[letter ?? ''] ?? String.fromCharCode(Number.parseInt(digits, 16));
  const bytes = Buffer.from(Buffer.from(notEmpty(text)).toString('latin1').replace(ESCAPE, byteOf), 'latin1');
  if (bytes.includes('\n')) throw new InvalidArgumentError('A line feed ends the line, so it cannot end a key.');
  return bytes;
}

/** The error for an extra argument after the topic. kcat takes files there, and users also try a record value. */
function extraArgumentError(arg: string, io: CommandContext): CommandError {
  const isFile = arg === '-' || attempt(() => statSync(resolve(io.cwd, arg)).isFile());
  const hint = isFile
    ? `To send the file as one record, use --file ${shellWord(arg)}; to send its lines, use < FILE`
    : hintText`To send a text, use: [[echo TEXT | ottla produce TOPIC]]. To send a file as one record, use --file PATH`;
  return usageError('too many arguments: expected one topic', safeMessage(hint)).with({
    unknownWord: isFile ? undefined : arg,
  });
}

function parsePartition(text: string): number | 'any' {
  if (text === 'any') return text;
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a number from 0, or any.');
  return Number(text);
}

function parsePartitionCount(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a number of partitions; the topic stands before the options.');
}

/**
 * Parses `--header`. A value keeps leading and trailing whitespace. Without a `=`, a colon ends the name, as in rpk and
 * kaf.
 */
function collectHeader(input: string, previous: readonly string[] = []): string[] {
  const text = input.includes('=') ? input : input.replace(':', '=');
  if (text.indexOf('=') <= 0) throw new InvalidArgumentError('It must be NAME=VALUE.');
  return [...previous, text];
}

/** A schema file or a registry URL implies `--schema`. */
function withImpliedSchema(options: ProduceOptions): ProduceOptions {
  const { schema, schemaRegistry, schemaFile, keySchemaFile } = options;
  if (schema !== undefined || (schemaRegistry ?? schemaFile ?? keySchemaFile) === undefined) return options;
  return { ...options, schema: true, hasOnlyFiles: schemaRegistry === undefined };
}

/** The parser would otherwise take `--format` for `--output`, and send lines of JSON records as plain values. */
function ambiguousFormat(): never {
  throw new InvalidArgumentError(
    'Use --input json or --key-separator for the input, and --output json for the result.',
  );
}

export const command = defineCommand({
  name: 'produce',
  summary: 'Send lines or files to a topic as records',
  keywords:
    'send write publish pub push put post emit insert append producer -P -m -v --count --repeat echo upload seed',
  description: `Records with a key go to the partition of the key; the others go round-robin, from a random partition.

--input json reads each line as a record in JSON, where "value": null is a tombstone. --output json and --json do not affect the input: they print one result at the end, with the number of records and their offsets.`,
  arguments: { '[topic]': 'Topic to write to; with --input json, each record may name its own' },
  options: (io) => [
    option('-k, --key <key>', 'Key of all records').conflicts('keySeparator'),
    option('-K, --key-separator <text>', 'Text between key and value; \\t is a tab, \\x1f a byte', parseSeparator),
    option('-H, --header <name=value>', 'Header of all records; repeatable', collectHeader),
    option('-p, --partition <n>', 'Partition to write to; any ignores those in the JSON', parsePartition),
    option('--create [partitions]', 'Create the topic if it does not exist', parsePartitionCount),
    option('-z, --compression <codec>', 'Compress the batches').choices(['none', 'gzip', 'snappy', 'lz4', 'zstd']),
    option('-t, --topic <topic>', 'Same as the argument', notEmpty),
    optionGroup('Input', [
      option('--input <format>', 'Lines of text, or records from ottla consume --json').choices(['text', 'json']),
      option('--file <path>', 'Send this file as one record; - is stdin; repeatable', collectNotEmpty),
      option('-Z, --tombstone', 'Send an empty value as null, which deletes its key in a compacted topic'),
      option('--encoding <name>', 'Input encoding; by default UTF-8 or UTF-16').choices(['auto', 'latin1', 'binary']),
      option('--format <format>', undefined, ambiguousFormat),
    ]),
    optionGroup('Schemas', [
      option('--schema [subject or id]', "Encode lines of JSON with a schema (default: the topic's latest)", notEmpty),
      schemaOptions(io),
      option('--avro-json', "Read Avro's JSON encoding, where decimals are bytes"),
      option('--no-restore-numbers', 'Send numbers as written, also those that look rounded'),
    ]),
  ],
  examples: {
    'ottla produce orders': 'Send each line that you type',
    "echo 'two teas' | ottla produce orders": 'Send one value',
    'seq 100 | ottla produce orders': 'Generate 100 records',
    'ottla produce orders --key-separator :': 'Send lines with a key, such as customer-7:two teas',
    'ottla produce orders --file order.json': 'Send a file as one record',
    'ottla produce orders --input json < orders.jsonl': 'Import what ottla consume has exported',
    'ottla consume orders --exit --output json | ottla produce archive --create -p any --input json': 'Copy a topic',
  },
  connects: true,
  writes: true,
  json: 'document',
  exitCodes: { 1: 'Not all records were delivered; some may have been.', 130: 'Interrupted; 143 after SIGTERM.' },
  hints: {
    ...CLIENT_HINTS,
    ...SCHEMA_HINTS,
    '-D': 'Each line is a record. For values with newlines, use --file PATH or --input json.',
    '-f': 'For lines with keys, use -K : or another separator; for a file, --file PATH.',
    '-l': 'To send the lines of a file, use < FILE.',
  },
  configure: (parser) => parser.allowExcessArguments(),
  async run(args, { topic: topicOption, ...cliOptions }: Partial<ProduceOptions> & { topic?: string }, io) {
    const [topic, extraArg] = topicOption === undefined ? args : [topicOption, ...args];
    if (extraArg !== undefined) throw extraArgumentError(extraArg, io);
    const options = withImpliedSchema({ input: 'text', encoding: 'auto', header: [], file: [], ...cliOptions });
    return (await import('./produce.ts')).produce(topic, options, io);
  },
});
