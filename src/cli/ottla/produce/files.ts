/** `ottla produce --file`: each file is one record. All files are checked before the first one is sent. */

import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { checkRecordSize } from '../../../client/producer/record-size.ts';
import { RecordFormatError, type RecordFromJson } from '../../../client/record-json.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { readStreamOf } from '../../../common/base/system/files/read-stream.ts';
import { formatCount } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { fromLatin1, RecordInput } from '../../../common/base/text/lines/input.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { commonKeyAndHeaders } from './line-reader.ts';
import { inputError, sendLines } from './piped-lines.ts';
import type { ProduceOptions, RecordSender } from './record-sender.ts';

interface InputFile {
  readonly name: string;
  /** Undefined for a pipe or a device, whose size is only known after reading it. */
  readonly sizeBytes: number | undefined;
  open(signal: AbortSignal): Readable;
}

const STDIN_NAMES = ['-', '/dev/stdin'];
const BOM_HEX = /^(?:efbbbf|fffe|feff)/;
const DIRECTORY_HINT = { hint: 'To send its files, pass each with --file PATH.' };
const LINE_FEED = Buffer.from('\n');

/** Checks that the files can be read, or stdin when there are none. Throws CommandError. */
export function findFiles(names: readonly string[], io: CommandContext): InputFile[] {
  const stdinCount = names.filter((name) => STDIN_NAMES.includes(name)).length;
  if (stdinCount > 1) throw usageError('stdin can be read only once', 'Pass --file - once.');
  if ((stdinCount > 0 || names.length === 0) && io.terminal.isStdinDirectory)
    throw new CommandError('FILE_ERROR', 'stdin is a directory', DIRECTORY_HINT);
  return names.map((name) =>
    STDIN_NAMES.includes(name) ? { name: 'the input', sizeBytes: undefined, open: () => io.stdin } : findFile(name, io),
  );
}

function findFile(name: string, io: CommandContext): InputFile {
  const path = resolve(io.cwd, name);
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    throw Object.assign(error as Error, { path: safeLine(name) });
  }
  const stats = statSync(path);
  if (stats.isDirectory()) throw new CommandError('FILE_ERROR', `${safeLine(name)} is a directory`, DIRECTORY_HINT);
  return { name, sizeBytes: stats.isFile() ? stats.size : undefined, open: (signal) => readStreamOf(path, signal) };
}

/** Sends each file as one record. With `--input json`, a file holds the JSON of records, like stdin. */
export async function sendFiles(sender: RecordSender, files: readonly InputFile[]): Promise<void> {
  const { topic, options } = sender;
  if (options.input === 'json' || topic === undefined) {
    for (const file of files) {
      sender.fileName = file.name;
      await sendLines(sender, file.open(sender.stopSignal));
    }
    return;
  }
  for (const file of files) checkSize(sender, file.name, file.sizeBytes ?? 0);
  const piped = new Map<InputFile, Buffer>();
  for (const file of files) if (file.sizeBytes === undefined) piped.set(file, await readFully(sender, file));
  await sender.connect(topic);
  for (const file of files) {
    sender.fileName = file.name;
    try {
      const bytes = piped.get(file) ?? (await readFully(sender, file));
      await sender.send(recordOf(sender, bytes));
      if (file !== files.at(-1)) await sender.batchSizer.afterInput(bytes.length);
    } catch (error) {
      throw inputError(sender, error);
    }
  }
}

/**
 * Throws CommandError for a file that is too large for a record. With a schema, the record size is only known after
 * encoding.
 */
function checkSize({ producer, options, maxEntryBytes }: RecordSender, name: string, sizeBytes: number): void {
  const { key, headers } = commonKeyAndHeaders(options);
  try {
    // Lengths in the record format are signed 32-bit integers.
    if (!encodesValues(options))
      checkRecordSize(producer.config, key?.length ?? -1, Math.min(sizeBytes, 2 ** 31 - 1), headers);
    if (sizeBytes <= maxEntryBytes) return;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
  }
  const { maxRequestSize, bufferMemory } = producer.config;
  const [setting, limit] =
    bufferMemory < maxRequestSize ? ['buffer.memory', bufferMemory] : ['max.request.size', maxRequestSize];
  const message = `${safeLine(name)} is too large: a record with its overhead must fit ${formatCount(limit)} bytes`;
  const hint = `Raise that with -X ${setting}=BYTES, and max.message.bytes of the topic too.`;
  throw new CommandError('MESSAGE_TOO_LARGE', message, { hint });
}

async function readFully(sender: RecordSender, file: InputFile): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of file.open(sender.stopSignal)) {
    const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk));
    sizeBytes += bytes.length;
    checkSize(sender, file.name, sizeBytes);
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}

/** True when a schema encodes the values, and not only the keys. */
function encodesValues({ schema, hasOnlyFiles, schemaFile }: ProduceOptions): boolean {
  return schema !== undefined && (!hasOnlyFiles || schemaFile !== undefined);
}

function recordOf(sender: RecordSender, bytes: Buffer): RecordFromJson {
  const { options, location } = sender;
  const { encoding, tombstone } = options;
  if (encodesValues(options)) {
    const record = sender.read(textOf(sender, bytes));
    if (record === undefined) throw new RecordFormatError('it is empty');
    return record;
  }
  if (bytes.length === 0 && !tombstone) sender.warn(`${location} is empty, and becomes an empty record`);
  if (encoding !== 'binary' && BOM_HEX.test(bytes.toString('hex', 0, 3))) {
    if (encoding === 'latin1')
      throw new RecordFormatError('it has a byte order mark, so it is not Latin-1; leave out --encoding');
    sender.warn(`${location} begins with a byte order mark, which is sent with it`);
  }
  const content = encoding === 'latin1' ? fromLatin1(bytes) : bytes;
  const value = tombstone && bytes.length === 0 ? null : content;
  return { topic: undefined, partition: undefined, timestampMs: undefined, ...commonKeyAndHeaders(options), value };
}

/** The text of a file in UTF-8, without byte order marks or the trailing newline. */
function textOf({ options: { encoding }, location, maxEntryBytes }: RecordSender, bytes: Buffer): Buffer {
  const lines: Buffer[] = [];
  const settings = {
    name: location,
    encoding,
    inputFormat: 'lines',
    maxBytes: maxEntryBytes,
    onNotUtf8: undefined,
  } as const;
  const input = new RecordInput(settings, (line) => lines.push(line, LINE_FEED));
  input.push(bytes);
  input.end();
  return Buffer.concat(lines.slice(0, -1));
}
