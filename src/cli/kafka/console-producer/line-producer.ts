import type { BatchResult, Producer } from '../../../client/producer/producer.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { stripBom } from '../../../common/base/text/decode.ts';
import type { KeyValueSplitter } from '../../../common/base/text/lines/key-value-splitter.ts';
import { LineError, LineScanner, maxLineBytes } from '../../../common/base/text/lines/line-scanner.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printDeferredHints } from '../../framework/warnings.ts';
import { JavaException } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { BatchSizer } from '../../records/batch-sizer.ts';
import { deliveryFailureText } from '../../records/delivery-failure.ts';
import type { InteractiveLineReader } from '../../records/interactive-lines.ts';
import type { Progress } from '../../terminal/progress.ts';
import { LineFormatError, type LineMessageReader, type LineRecord } from './line-message-reader.ts';
import { connectTopicWithWarning } from './warnings.ts';

const CALLBACK_LOGGER = 'org.apache.kafka.clients.producer.internals.ErrorLoggingCallback';

function futureException(error: KafkaError): JavaException {
  return new JavaException('java.util.concurrent.ExecutionException', `${exceptionName(error)}: ${error.message}`);
}

function sizeText(bytes: number): string {
  return bytes < 0 ? 'null' : `${bytes} bytes`;
}

/** Encodes the key and value of a line with their schemas. */
export interface LineSerializer {
  /** Converts piped input to UTF-8. Throws LineFormatError when it is not text. */
  decode(input: AsyncIterable<Buffer | string>): AsyncIterable<Buffer>;
  /** Rejects with LineFormatError when they do not match their schemas. */
  serialize(record: LineRecord, lineNumber: number): Promise<LineRecord>;
  close(): void;
}

/**
 * Sends lines as records. Most lines are copied from the input directly into the producer's batch. An object is only created for
 * a line that has headers or a schema, or that arrives before the topic is known.
 */
export class LineProducer {
  readonly #producer: Producer;
  readonly #reader: LineMessageReader;
  readonly #serializer: LineSerializer | undefined;
  readonly #report: DeliveryReport;
  readonly #io: CommandContext;
  readonly #sync: boolean;
  readonly #hasExplicitBatchSize: boolean;
  readonly #isInteractive: boolean;
  #terminalInput: InteractiveLineReader | undefined;
  #hasTopicMetadata = false;
  #batchSizer: BatchSizer | undefined;
  #hasLoggedInvalidTopic = false;
  #mustDrain = false;
  /** The arrival time of the chunk; it is the timestamp of its records. */
  #chunkTimestampMs = -1;
  /** Lines that cannot be sent immediately. */
  #pendingLines: Buffer[] = [];

  /** @param options hasExplicitBatchSize: true when the user chose batch.size; it is then never changed */
  constructor(
    producer: Producer,
    reader: LineMessageReader,
    report: DeliveryReport,
    io: CommandContext,
    options: {
      readonly sync: boolean;
      readonly hasExplicitBatchSize: boolean;
      readonly serializer: LineSerializer | undefined;
    },
  ) {
    this.#producer = producer;
    this.#reader = reader;
    this.#serializer = options.serializer;
    this.#report = report;
    this.#io = io;
    this.#sync = options.sync;
    this.#hasExplicitBatchSize = options.hasExplicitBatchSize;
    this.#isInteractive = io.terminal.stdin && io.terminal.stdout;
  }

  /**
   * Reads the whole input. Rejects with LineFormatError when a line is not a record. With `--sync` it also rejects with an
   * ExecutionException when a record is not delivered.
   */
  async run(): Promise<void> {
    if (this.#isInteractive) return this.#runInteractive();
    if (this.#io.terminal.isStdinDirectory)
      throw new JavaException('org.apache.kafka.common.KafkaException', 'java.io.IOException: Is a directory');
    const scanner = new LineScanner(
      (source, start, end) => this.#sendOrQueue(source, start, end),
      false,
      maxLineBytes(this.#producer.config.maxRequestSize),
    );
    for await (const chunk of this.#serializer?.decode(this.#io.stdin) ?? this.#io.stdin) {
      this.#chunkTimestampMs = this.#io.clock.nowMs();
      const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk));
      try {
        scanner.push(bytes);
      } catch (error) {
        if (!(error instanceof LineError)) throw error;
        await this.#sendPending();
        throw new JavaException('org.apache.kafka.common.errors.RecordTooLargeException', error.message);
      }
      await this.#sendPending();
      await this.#batchSizer?.afterInput(bytes.length);
    }
    scanner.end();
    await this.#sendPending();
  }

  // Interactive lines are sent as soon as Enter is pressed, round-robin, so that the user can see records spread over
  // the partitions.
  async #runInteractive(): Promise<void> {
    const { InteractiveLineReader } = await import('../../records/interactive-lines.ts');
    this.#producer.isRoundRobin = true;
    this.#terminalInput = new InteractiveLineReader(this.#io, '>');
    for await (const lines of this.#terminalInput.read()) {
      this.#pendingLines.push(...lines.map((line) => Buffer.from(line)));
      await this.#sendPending();
      void this.#producer.flush();
    }
  }

  #sendOrQueue(source: Buffer, start: number, end: number): void {
    if (!this.#hasTopicMetadata || this.#sync || this.#serializer !== undefined) {
      this.#pendingLines.push(Buffer.from(source.subarray(start, end)));
      return;
    }
    const { splitter } = this.#reader;
    if (splitter?.split(source, start, end)) {
      this.#reader.skipLine();
      this.#sendSlice(source, splitter);
    } else {
      this.#send(this.#reader.read(source.toString('utf8', start, end)));
    }
  }

  async #sendPending(): Promise<void> {
    const lines = this.#pendingLines;
    this.#pendingLines = [];
    for (const line of lines) {
      const text = (this.#serializer ? stripBom(line) : line).toString();
      const record = this.#serializer ? await this.#serializeLine(text, this.#serializer) : this.#reader.read(text);
      if (record !== undefined && (await this.#waitOnMetadata(record))) {
        this.#send(record);
        if (this.#sync) await this.#waitForDelivery();
      }
    }
    while (this.#mustDrain) {
      this.#mustDrain = false;
      await this.#producer.drained();
    }
  }

  /** Undefined for a blank line, and for an invalid one in interactive mode, where it can be retyped. */
  async #serializeLine(line: string, serializer: LineSerializer): Promise<LineRecord | undefined> {
    const reader = this.#reader;
    if (reader.isBlank(line)) return void reader.skipLine();
    try {
      return await serializer.serialize(reader.read(line), reader.lineNumber);
    } catch (error) {
      if (this.#terminalInput === undefined || !(error instanceof LineFormatError)) throw error;
      return void this.#terminalInput.print(`not sent: ${error.message}`);
    }
  }

  // Flushes at once: no other record can join the batch, so waiting for linger.ms is useless.
  async #waitForDelivery(): Promise<void> {
    await this.#producer.flush();
    const error = this.#report.firstError;
    if (error !== undefined) throw futureException(error);
  }

  // Kafka's send waits for the topic again with every record, and fails that record when the topic does not appear.
  async #waitOnMetadata(record: LineRecord): Promise<boolean> {
    if (this.#hasTopicMetadata) return true;
    try {
      const { topic } = this.#reader;
      if (this.#io.terminal.stderr) this.#printWarning(await connectTopicWithWarning(this.#producer, topic));
      else await this.#producer.connectTopic(topic);
      this.#hasTopicMetadata = true;
      if (!this.#hasExplicitBatchSize && !this.#sync) {
        this.#batchSizer = new BatchSizer(this.#producer);
        this.#batchSizer.add(topic);
      }
      return true;
    } catch (error) {
      this.#logInvalidTopic(error);
      this.#onSendError(error, record.key?.length ?? -1, record.value?.length ?? -1);
      return false;
    }
  }

  #printWarning(text: string | undefined): void {
    if (text === undefined) return;
    if (this.#terminalInput === undefined) this.#io.stderr.write(`${this.#io.calledAs}: ${text}\n`);
    else this.#terminalInput.print(text);
  }

  // Java's client logs this once, when it receives the metadata.
  #logInvalidTopic(error: unknown): void {
    if (!(error instanceof KafkaError) || error.errorName !== 'INVALID_TOPIC_EXCEPTION' || this.#hasLoggedInvalidTopic)
      return;
    this.#hasLoggedInvalidTopic = true;
    const { logPrefix } = this.#producer.client.config;
    const text = `Metadata response reported invalid topics [${this.#reader.topic}]`;
    logLine(this.#io, 'ERROR', `${logPrefix}${text}`, 'org.apache.kafka.clients.Metadata');
  }

  #sendSlice(source: Buffer, { keyStart, keyLength, valueStart, valueLength }: KeyValueSplitter): void {
    const { topic } = this.#reader;
    try {
      if (
        !this.#producer.sendSlice(
          topic,
          -1,
          this.#chunkTimestampMs,
          source,
          keyStart,
          keyLength,
          valueStart,
          valueLength,
        )
      )
        this.#mustDrain = true;
    } catch (error) {
      this.#onSendError(error, keyLength, valueLength);
    }
  }

  #send(record: LineRecord): void {
    try {
      if (!this.#producer.send(this.#reader.topic, record)) this.#mustDrain = true;
    } catch (error) {
      this.#onSendError(error, record.key?.length ?? -1, record.value?.length ?? -1);
    }
  }

  // Handles a record that could not be added to a batch.
  #onSendError(error: unknown, keyBytes: number, valueBytes: number): void {
    if (!(error instanceof KafkaError)) throw error;
    if (this.#producer.client.isClosed) {
      // The producer was closed after a signal.
      this.#report.recordUnsent();
      return;
    }
    if (this.#sync) throw futureException(error);
    logFailedRecord(this.#io, this.#reader.topic, keyBytes, valueBytes, error);
  }
}

/** Logs the two lines of Kafka's tool for a record that was not delivered. A size of -1 means null. */
function logFailedRecord(
  io: CommandContext,
  topic: string,
  keyBytes: number,
  valueBytes: number,
  error: KafkaError,
): void {
  const sizes = `key: ${sizeText(keyBytes)}, value: ${sizeText(valueBytes)}`;
  logLine(io, 'ERROR', `Error when sending message to topic ${topic} with ${sizes} with error:`, CALLBACK_LOGGER);
  io.stderr.write(`${exceptionName(error)}: ${error.message}\n`);
  printDeferredHints(io);
}

/** Counts the delivered and lost records, and logs the lost ones. */
export class DeliveryReport {
  readonly #io: CommandContext;
  readonly #progress: Progress;
  #lost = 0;
  #inDoubt = 0;
  #accepted = 0;
  #firstError: KafkaError | undefined;
  /** The partitions that have got records. */
  readonly partitions = new Set<number>();

  constructor(io: CommandContext, progress: Progress) {
    this.#io = io;
    this.#progress = progress;
  }

  /** The number of accepted records that were not acknowledged. */
  get lost(): number {
    return this.#lost;
  }

  get failureSummary(): string {
    const countText = (count: number): string => `${count} of ${this.#accepted} records were`;
    return deliveryFailureText(this.#lost, this.#inDoubt, countText);
  }

  get accepted(): number {
    return this.#accepted;
  }

  /** Counts a line that was not sent because the producer was already closed. */
  recordUnsent(): void {
    this.#accepted++;
    this.#lost++;
  }

  get firstError(): KafkaError | undefined {
    return this.#firstError;
  }

  onBatchComplete(result: BatchResult, isLogged: boolean): void {
    this.#accepted += result.recordCount;
    this.#progress.advanceTo(this.#accepted - this.#lost);
    const { error } = result;
    if (error === undefined) return void this.partitions.add(result.partition);
    this.#lost += result.recordCount;
    if (result.isPossiblyPersisted) this.#inDoubt += result.recordCount;
    this.#firstError ??= error;
    if (!isLogged) return;
    result.forEachRecord(({ keyLength, valueLength }) => {
      logFailedRecord(this.#io, result.topic, keyLength, valueLength, error);
    });
  }
}
