import { isUtf8 } from 'node:buffer';
import { FastRecordParser } from '../../../client/fast-record-parser.ts';
import { type ClientRecordHeader, RecordFormatError } from '../../../client/record-json.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedMessageOf, hintText, safeMessage } from '../../../common/base/text/hint.ts';
import { type InputSettings, RecordInput } from '../../../common/base/text/lines/input.ts';
import type { KeyAndValue, KeyValueSplitter } from '../../../common/base/text/lines/key-value-splitter.ts';
import { LineError, maxLineBytes } from '../../../common/base/text/lines/line-scanner.ts';
import { isImplausibleTimestamp } from '../../../common/base/text/time-units.ts';
import { CommandError } from '../../framework/error.ts';
import { commonKeyAndHeaders, createKeyValueSplitter } from './line-reader.ts';
import type { RecordSender } from './record-sender.ts';

/** Sends the lines of a stream, or its JSON values. */
export async function sendLines(sender: RecordSender, stream: AsyncIterable<unknown>): Promise<void> {
  const { topic, partitionCounts } = sender;
  if (topic !== undefined && !partitionCounts.has(topic)) await sender.connect(topic);
  try {
    await new PipedLineSender(sender).send(stream);
  } catch (error) {
    throw inputError(sender, error);
  }
}

/** Adds the input location and a hint to an input error. Other errors are returned unchanged. */
export function inputError({ location, fileName }: RecordSender, error: unknown): unknown {
  if (error instanceof RecordFormatError)
    return new CommandError('INVALID_INPUT', safeMessage(hintText`${location}: ${hintedMessageOf(error)}`));
  if (error instanceof TextError)
    return new CommandError('INVALID_INPUT', `${error.message} (--encoding binary sends bytes as they are)`);
  if (!(error instanceof LineError)) return error;
  return new CommandError(
    'INVALID_INPUT',
    fileName === undefined ? error.message : `${safeLine(fileName)}, ${error.message}`,
  );
}

/**
 * On the fast path, a line is copied from the input directly into the producer's batch. A line that may need a warning,
 * an error, a schema or a new topic is parsed into a record and goes through {@link RecordSender.send}.
 */
class PipedLineSender {
  readonly #sender: RecordSender;
  readonly #splitter: KeyValueSplitter;
  readonly #key: Buffer | null;
  readonly #headers: readonly ClientRecordHeader[];
  /** The partition of `--partition`, where -1 means any; undefined without the option. */
  readonly #partition: number | undefined;
  /** Resolves when the next line may be sent; undefined when it may be sent at once. */
  #backpressure: Promise<void> | undefined;
  /** The entries (lines or JSON values) that arrived during backpressure. */
  #queued: { readonly entry: Buffer; readonly lineNumber: number }[] = [];
  /** The timestamp for copied lines. The clock is read once for each chunk, because that takes as long as copying a line. */
  #nowMs = 0;
  #hasSeenNonBlankLine = false;
  #emptyRecordCount = 0;

  constructor(sender: RecordSender) {
    const { options } = sender;
    this.#sender = sender;
    this.#splitter = createKeyValueSplitter(options);
    ({ key: this.#key, headers: this.#headers } = commonKeyAndHeaders(options));
    this.#partition = options.partition === 'any' ? -1 : options.partition;
  }

  async send(stream: AsyncIterable<unknown>): Promise<void> {
    const input = new RecordInput(await this.#settings(), this.#onEntry);
    for await (const chunk of this.#sender.batchSizer.sliceInput(stream)) await this.#sendAll(() => input.push(chunk));
    await this.#sendAll(() => input.end());
    const count = this.#emptyRecordCount;
    const text = count === 1 ? '1 empty line became an empty record' : `${count} empty lines became empty records`;
    if (count > 0) this.#sender.warn(text);
  }

  async #settings(): Promise<InputSettings> {
    const { options, schemas, topic, warn, maxEntryBytes, fileName } = this.#sender;
    const { input, encoding, schema, keySeparator } = options;
    const hasValues = schema !== undefined && keySeparator === undefined;
    const onNotUtf8 = (lineNumber: number): void =>
      warn(
        `line ${lineNumber} is not UTF-8, and its bytes are sent as they are; --encoding latin1 converts them, --encoding binary keeps them`,
      );
    const onNul = (lineNumber: number): void =>
      warn(
        `line ${lineNumber} has a NUL byte, and is sent as it is; if it is UTF-16, save the input as UTF-8; if it is binary, use --encoding binary`,
      );
    const inputFormat = input === 'json' ? 'records' : hasValues ? await schemas.inputFormatOf(topic ?? '') : 'lines';
    const isText = input === 'text' && schema === undefined && (keySeparator === undefined || isUtf8(keySeparator));
    return {
      name: fileName ?? 'the input',
      encoding,
      inputFormat,
      mayHaveNul: keySeparator?.includes(0),
      onNul: inputFormat === 'lines' && !keySeparator?.includes(0) ? onNul : undefined,
      maxBytes: maxLineBytes(maxEntryBytes),
      onNotUtf8: isText ? onNotUtf8 : undefined,
      tryFastPath:
        schema !== undefined ? this.#tombstoneHandler() : input === 'json' ? this.#jsonFastPath() : this.#textFastPath,
    };
  }

  /** Sends the entries that `read` finds. The entries before a broken line are sent, too. */
  async #sendAll(read: () => void): Promise<void> {
    this.#nowMs = this.#sender.io.clock.nowMs();
    try {
      read();
    } finally {
      await this.#backpressure;
      for (const { entry, lineNumber } of this.#queued) {
        // Awaiting a promise per line would cost more than sending the line.
        const wait = this.#sendEntry(entry, lineNumber);
        if (wait !== undefined) await wait;
      }
      this.#queued = [];
      this.#backpressure = undefined;
    }
  }

  readonly #onEntry = (entry: Buffer, lineNumber: number): void => {
    if (this.#backpressure === undefined) this.#backpressure = this.#sendEntry(entry, lineNumber);
    else this.#queued.push({ entry, lineNumber });
  };

  #sendEntry(entry: Buffer, lineNumber: number): Promise<void> | undefined {
    const sender = this.#sender;
    sender.lineNumber = lineNumber;
    if (!this.#hasSeenNonBlankLine && entry.toString().trim() !== '') {
      this.#hasSeenNonBlankLine = true;
      sender.warnOfMultilineJson(entry);
    }
    const record = sender.read(entry);
    if (record === undefined) return undefined;
    if (entry.length === 0 && record.value !== null) this.#emptyRecordCount++;
    const wait = sender.send(record);
    // Later lines must not get an earlier timestamp.
    this.#nowMs = sender.io.clock.nowMs();
    return wait;
  }

  /** False during backpressure, and until the one-time checks have run on the first record. */
  get #canUseFastPath(): boolean {
    return this.#backpressure === undefined && this.#hasSeenNonBlankLine && this.#sender.schemaHintLookup !== undefined;
  }

  readonly #textFastPath = (source: Buffer, start: number, end: number, lineNumber: number): boolean => {
    const { topic } = this.#sender;
    if (!this.#canUseFastPath || topic === undefined || start === end || !this.#splitter.split(source, start, end))
      return false;
    this.#appendToBatch(topic, this.#partition ?? -1, this.#nowMs, source, this.#splitter, this.#headers, lineNumber);
    return true;
  };

  #jsonFastPath(): InputSettings['tryFastPath'] {
    const line = new FastRecordParser();
    const sender = this.#sender;
    return (source, start, end, lineNumber) => {
      if (!this.#canUseFastPath || !line.match(source, start, end)) return false;
      const topic = sender.topic ?? line.topic ?? '';
      const partition = this.#partition ?? line.partition;
      const timestampMs = line.timestampMs < 0 ? this.#nowMs : line.timestampMs;
      const count = sender.partitionCounts.get(topic);
      if (count === undefined || partition >= count || isImplausibleTimestamp(timestampMs)) return false;
      const headers = this.#headers.length === 0 ? line.headers : [...line.headers, ...this.#headers];
      this.#appendToBatch(topic, partition, timestampMs, line.bytes, line, headers, lineNumber);
      return true;
    };
  }

  /** The JSON value splitter skips empty lines. With `--tombstone`, each of them is an entry. */
  #tombstoneHandler(): InputSettings['tryFastPath'] {
    const { input, tombstone } = this.#sender.options;
    if (input === 'json' || !tombstone) return undefined;
    return (source, start, end, lineNumber) => {
      if (start === end) this.#onEntry(source.subarray(start, end), lineNumber);
      return start === end;
    };
  }

  #appendToBatch(
    topic: string,
    partition: number,
    timestampMs: number,
    source: Buffer,
    parts: KeyAndValue,
    headers: readonly ClientRecordHeader[],
    lineNumber: number,
  ): void {
    const { producer } = this.#sender;
    const key = this.#key;
    try {
      const hasCapacity = producer.sendSlice(
        topic,
        partition,
        timestampMs,
        source,
        key === null ? parts.keyStart : 0,
        key === null ? parts.keyLength : key.length,
        parts.valueStart,
        parts.valueLength,
        key ?? source,
        headers,
      );
      if (!hasCapacity) this.#backpressure = producer.drained();
    } catch (error) {
      this.#sender.lineNumber = lineNumber;
      this.#sender.recordRejected(error);
    }
  }
}
