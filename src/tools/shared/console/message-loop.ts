import { KafkaError } from '../../../base/kafka-error.ts';
import { Stop } from '../../../base/waiting/stop.ts';
import type { RecordCursor } from '../../../client/consumer/fetcher.ts';
import { exceptionName } from '../../../network/errors.ts';
import { SerializationError } from '../formatters/deserializers.ts';
import type { MessageFormatter, RecordOrigin } from '../formatters/formatter.ts';
import { JavaException, javaMessageOf } from '../java/errors.ts';
import { logLine } from '../java/log-line.ts';
import { plainError } from '../plain-error.ts';
import { PacedOutput } from '../records/paced-output.ts';
import { sayFailure, type ToolIo } from '../tool.ts';

/** Called for each record; the result false stops the poll. Only share groups count deliveries. */
type VisitRecord = (cursor: RecordCursor, topic: string, partition: number, deliveryCount?: number) => unknown;

/** The functions of a consumer that the loop uses. The consumer may be in a group or not. */
export interface RecordSource {
  poll(timeoutMs: number, visit: VisitRecord, maxRecords?: number): Promise<number>;
  /** Is called when the output has taken all records so far. */
  confirm?(): void;
  /** Resolves to true when all offsets that should be committed are committed. */
  close(timeoutMs?: number): Promise<boolean>;
}

export interface ConsumeOptions {
  /** Infinity means no limit. */
  readonly maxMessages: number;
  /** undefined means no timeout. */
  readonly timeoutMs: number | undefined;
  /** Kafka's word for the fate of a record that cannot be formatted; undefined when such a record ends the tool. */
  readonly onError: 'skipping' | 'rejecting' | undefined;
  /** The class that logs errors in Kafka's tool. */
  readonly logger: string;
  /** True when a group commits the printed records. */
  readonly commits: boolean;
}

/** The longest wait of one poll. A closed output is noticed after this time at the latest. */
const POLL_MS = 1000;

/** Formats a failure as `class: message`, or as the class alone when there is no message. */
export function exceptionText(error: unknown): string {
  if (error instanceof SerializationError) {
    return `org.apache.kafka.common.errors.SerializationException: ${error.message}`;
  }
  if (error instanceof KafkaError) return `${exceptionName(error)}: ${error.message}`;
  if (error instanceof JavaException) {
    return error.message === '' ? error.className : `${error.className}: ${error.message}`;
  }
  return `java.lang.RuntimeException: ${javaMessageOf(error)}`;
}

/** Logs an ERROR of the tool, with the exception on the next line. */
export function logError(io: ToolIo, message: string, error: unknown, logger: string): void {
  if (io.terminal.stderr) {
    sayFailure(io, `${message}${plainError(exceptionText(error))}`);
    return;
  }
  // Kafka's messages end with a blank, and the log format adds another one before the name of the logger.
  logLine(io, 'ERROR', message, logger);
  io.stderr.write(`${exceptionText(error)}\n`);
}

/** Prints records until the limit, the timeout, a failure, a closed output or {@link MessageLoop.stop}. */
export class MessageLoop {
  readonly #source: RecordSource;
  readonly #formatter: MessageFormatter;
  readonly #options: ConsumeOptions;
  readonly #io: ToolIo;
  readonly #output: PacedOutput;
  readonly #stop = new Stop();
  #count = 0;
  #origin: RecordOrigin & { topic: string; partition: number } = NO_ORIGIN;
  /** An error from the formatter; it ends the tool. */
  #formatterError: { readonly error: unknown } | undefined;

  constructor(source: RecordSource, formatter: MessageFormatter, options: ConsumeOptions, io: ToolIo) {
    this.#source = source;
    this.#formatter = formatter;
    this.#options = options;
    this.#io = io;
    this.#output = new PacedOutput(io.stdout, options.commits);
  }

  /** The number of records so far, including those that could not be formatted. */
  get count(): number {
    return this.#count;
  }

  /** Ends the loop at once. */
  stop(): void {
    this.#stop.stop();
  }

  /** Rejects only with an error from the formatter. */
  async run(): Promise<void> {
    const visit: VisitRecord = this.#visit.bind(this);
    const { clock } = this.#io;
    let lastMs = clock.monotonicMs();
    while (this.#count < this.#options.maxMessages && !this.#stop.isStopped) {
      if (await this.#isOutputGone()) return;
      const leftMs = this.#leftMs(lastMs);
      let found: number | undefined;
      try {
        // A person who set the timeout knows why the tool ends.
        if (leftMs < 0 && this.#io.terminal.stderr) return;
        if (leftMs < 0) throw new JavaException('org.apache.kafka.common.errors.TimeoutException', '');
        const left = this.#options.maxMessages - this.#count;
        found = await this.#stop.unless(
          this.#source.poll(Math.min(POLL_MS, leftMs + 1), visit, Number.isFinite(left) ? left : undefined),
        );
      } catch (error) {
        this.#output.buffer.flush();
        logError(this.#io, 'Error processing message, terminating consumer process: ', error, this.#options.logger);
        return;
      }
      this.#output.buffer.flush();
      if (this.#formatterError !== undefined) throw this.#formatterError.error;
      if (found !== undefined && found > 0) lastMs = clock.monotonicMs();
    }
    await this.#isOutputGone();
  }

  #leftMs(lastMs: number): number {
    const { timeoutMs } = this.#options;
    return timeoutMs === undefined ? Number.POSITIVE_INFINITY : lastMs + timeoutMs - this.#io.clock.monotonicMs();
  }

  // Waits for a reader that is slower than the consumer. No records are fetched during this time.
  async #isOutputGone(): Promise<boolean> {
    const { stdout, stderr } = this.#io;
    await this.#stop.unless(this.#output.catchUp(() => this.#source.confirm?.()));
    if (!stdout.closed) return false;
    stderr.write('Unable to write to standard out, closing consumer.\n');
    return true;
  }

  #visit(cursor: RecordCursor, topic: string, partition: number, deliveryCount?: number): boolean {
    if (this.#stop.isStopped) return false;
    this.#count++;
    const { timestampType } = cursor;
    const known = this.#origin;
    const isSamePartition = known.partition === partition && known.topic === topic;
    if (!isSamePartition || known.timestampType !== timestampType || known.deliveryCount !== deliveryCount) {
      this.#origin = { topic, partition, timestampType, deliveryCount };
    }
    try {
      this.#formatter.writeTo(cursor, this.#origin, this.#output.buffer);
    } catch (error) {
      const { onError, logger } = this.#options;
      if (onError === undefined) {
        this.#formatterError = { error };
        return false;
      }
      logError(this.#io, `Error processing message, ${onError} this message: `, error, logger);
    }
    return !this.#output.isAhead;
  }
}

const NO_ORIGIN: RecordOrigin = { topic: '', partition: -1, timestampType: 'CreateTime' };
