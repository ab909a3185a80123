import { KafkaError } from '../../../base/kafka-error.ts';
import type { LineCutter } from '../../../base/text/lines/line-cutter.ts';
import { LineError, LineScanner, maxLineBytes } from '../../../base/text/lines/line-scanner.ts';
import type { BatchResult, Producer } from '../../../client/producer/producer.ts';
import { exceptionName } from '../../../network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printAdvice } from '../../framework/warnings.ts';
import { LargeBatches } from '../../records/large-batches.ts';
import type { TypedLines } from '../../records/typed-lines.ts';
import type { Progress } from '../../terminal/progress.ts';
import { JavaException } from '../java/errors.ts';
import { logLine } from '../java/log-line.ts';
import { LineFormatError, type LineMessageReader, type LineRecord } from './line-message-reader.ts';
import { connectAndWarning } from './remarks.ts';

const CALLBACK_LOGGER = 'org.apache.kafka.clients.producer.internals.ErrorLoggingCallback';

function futureException(error: KafkaError): JavaException {
  return new JavaException('java.util.concurrent.ExecutionException', `${exceptionName(error)}: ${error.message}`);
}

function sizeText(bytes: number): string {
  return bytes < 0 ? 'null' : `${bytes} bytes`;
}

/** Encodes the key and value of a line with their schemas. */
export interface LineSerializer {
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
  readonly #hasBatchSize: boolean;
  readonly #isTyped: boolean;
  #typed: TypedLines | undefined;
  #isConnected = false;
  #largeBatches: LargeBatches | undefined;
  #hasNoted = false;
  #mustDrain = false;
  /** The arrival time of the chunk; it is the timestamp of its records. */
  #nowMs = -1;
  /** Lines that cannot be sent immediately. */
  #held: Buffer[] = [];

  /** @param options hasBatchSize: true when the user chose batch.size; it is then never changed */
  constructor(
    producer: Producer,
    reader: LineMessageReader,
    report: DeliveryReport,
    io: CommandContext,
    options: {
      readonly sync: boolean;
      readonly hasBatchSize: boolean;
      readonly serializer: LineSerializer | undefined;
    },
  ) {
    this.#producer = producer;
    this.#reader = reader;
    this.#serializer = options.serializer;
    this.#report = report;
    this.#io = io;
    this.#sync = options.sync;
    this.#hasBatchSize = options.hasBatchSize;
    this.#isTyped = io.terminal.stdin && io.terminal.stdout;
  }

  /**
   * Reads the whole input. Rejects with LineFormatError when a line is not a record. With `--sync` it also rejects with an
   * ExecutionException when a record is not delivered.
   */
  async run(): Promise<void> {
    if (this.#isTyped) return this.#runTyped();
    if (this.#io.terminal.isStdinDirectory)
      throw new JavaException('org.apache.kafka.common.KafkaException', 'java.io.IOException: Is a directory');
    const scanner = new LineScanner(
      (source, start, end) => this.#sendOrHold(source, start, end),
      false,
      maxLineBytes(this.#producer.config.maxRequestSize),
    );
    for await (const chunk of this.#io.stdin) {
      this.#nowMs = this.#io.clock.nowMs();
      const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk));
      try {
        scanner.push(bytes);
      } catch (error) {
        if (!(error instanceof LineError)) throw error;
        await this.#sendHeld();
        throw new JavaException('org.apache.kafka.common.errors.RecordTooLargeException', error.message);
      }
      await this.#sendHeld();
      await this.#largeBatches?.afterInput(bytes.length);
    }
    scanner.end();
    await this.#sendHeld();
  }

  // Interactive lines are sent as soon as Enter is pressed, round-robin, so that the user can see records spread over
  // the partitions.
  async #runTyped(): Promise<void> {
    const { TypedLines } = await import('../../records/typed-lines.ts');
    this.#producer.takesTurns = true;
    this.#typed = new TypedLines(this.#io, '>');
    for await (const lines of this.#typed.read()) {
      this.#held.push(...lines.map((line) => Buffer.from(line)));
      await this.#sendHeld();
      void this.#producer.flush();
    }
  }

  #sendOrHold(source: Buffer, start: number, end: number): void {
    if (!this.#isConnected || this.#sync || this.#serializer !== undefined) {
      this.#held.push(Buffer.from(source.subarray(start, end)));
      return;
    }
    const { cutter } = this.#reader;
    if (cutter?.cut(source, start, end)) {
      this.#reader.skipLine();
      this.#sendSlice(source, cutter);
    } else {
      this.#send(this.#reader.read(source.toString('utf8', start, end)));
    }
  }

  async #sendHeld(): Promise<void> {
    const lines = this.#held;
    this.#held = [];
    for (const line of lines) {
      const text = line.toString();
      const record = this.#serializer ? await this.#serialized(text, this.#serializer) : this.#reader.read(text);
      if (record !== undefined && (await this.#connect(record))) {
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
  async #serialized(line: string, serializer: LineSerializer): Promise<LineRecord | undefined> {
    const reader = this.#reader;
    if (reader.isBlank(line)) return void reader.skipLine();
    try {
      return await serializer.serialize(reader.read(line), reader.lineNumber);
    } catch (error) {
      if (this.#typed === undefined || !(error instanceof LineFormatError)) throw error;
      return void this.#typed.print(`not sent: ${error.message}`);
    }
  }

  // Flushes at once: no other record can join the batch, so waiting for linger.ms is useless.
  async #waitForDelivery(): Promise<void> {
    await this.#producer.flush();
    const error = this.#report.firstError;
    if (error !== undefined) throw futureException(error);
  }

  // Kafka's send waits for the topic again with every record, and fails that record when the topic does not appear.
  async #connect(record: LineRecord): Promise<boolean> {
    if (this.#isConnected) return true;
    try {
      const { topic } = this.#reader;
      if (this.#io.terminal.stderr) this.#remark(await connectAndWarning(this.#producer, topic));
      else await this.#producer.connectTopic(topic);
      this.#isConnected = true;
      if (!this.#hasBatchSize && !this.#sync) {
        this.#largeBatches = new LargeBatches(this.#producer);
        this.#largeBatches.add(topic);
      }
      return true;
    } catch (error) {
      this.#noteInvalidTopic(error);
      this.#refused(error, record.key?.length ?? -1, record.value?.length ?? -1);
      return false;
    }
  }

  #remark(text: string | undefined): void {
    if (text === undefined) return;
    if (this.#typed === undefined) this.#io.stderr.write(`${this.#io.calledAs}: ${text}\n`);
    else this.#typed.print(text);
  }

  // Java's client logs this once, when it receives the metadata.
  #noteInvalidTopic(error: unknown): void {
    if (!(error instanceof KafkaError) || error.errorName !== 'INVALID_TOPIC_EXCEPTION' || this.#hasNoted) return;
    this.#hasNoted = true;
    const { logPrefix } = this.#producer.client.config;
    const text = `Metadata response reported invalid topics [${this.#reader.topic}]`;
    logLine(this.#io, 'ERROR', `${logPrefix}${text}`, 'org.apache.kafka.clients.Metadata');
  }

  #sendSlice(source: Buffer, { keyStart, keyLength, valueStart, valueLength }: LineCutter): void {
    const { topic } = this.#reader;
    try {
      if (!this.#producer.sendSlice(topic, -1, this.#nowMs, source, keyStart, keyLength, valueStart, valueLength))
        this.#mustDrain = true;
    } catch (error) {
      this.#refused(error, keyLength, valueLength);
    }
  }

  #send(record: LineRecord): void {
    try {
      if (!this.#producer.send(this.#reader.topic, record)) this.#mustDrain = true;
    } catch (error) {
      this.#refused(error, record.key?.length ?? -1, record.value?.length ?? -1);
    }
  }

  // Handles a record that could not be added to a batch.
  #refused(error: unknown, keyBytes: number, valueBytes: number): void {
    if (!(error instanceof KafkaError)) throw error;
    if (this.#producer.client.isClosed) {
      // The producer was closed after a signal.
      this.#report.notSent();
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
  printAdvice(io);
}

/** Counts the delivered and lost records, and logs the lost ones. */
export class DeliveryReport {
  readonly #io: CommandContext;
  readonly #progress: Progress;
  #lost = 0;
  #accepted = 0;
  #firstError: KafkaError | undefined;
  /** The partitions that have got records. */
  readonly partitions = new Set<number>();

  constructor(io: CommandContext, progress: Progress) {
    this.#io = io;
    this.#progress = progress;
  }

  /** The number of accepted records that were not delivered. */
  get lost(): number {
    return this.#lost;
  }

  get accepted(): number {
    return this.#accepted;
  }

  /** Counts a line that was not sent because the producer was already closed. */
  notSent(): void {
    this.#accepted++;
    this.#lost++;
  }

  get firstError(): KafkaError | undefined {
    return this.#firstError;
  }

  batchDone(result: BatchResult, isLogged: boolean): void {
    this.#accepted += result.recordCount;
    this.#progress.advanceTo(this.#accepted - this.#lost);
    const { error } = result;
    if (error === undefined) return void this.partitions.add(result.partition);
    this.#lost += result.recordCount;
    this.#firstError ??= error;
    if (!isLogged) return;
    this.#progress.makeRoom();
    result.forEachRecord(({ keyLength, valueLength }) => {
      logFailedRecord(this.#io, result.topic, keyLength, valueLength, error);
    });
  }
}
