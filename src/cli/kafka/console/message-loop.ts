import { KafkaError } from '../../../common/base/kafka-error.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { JavaException, javaMessageOf, withoutClassNames } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { RecordOutput } from '../../records/record-output.ts';
import { SerializationError } from '../formatters/deserializers.ts';
import type { MessageFormatter, RecordOrigin, RecordView } from '../formatters/formatter.ts';
import { printProblem } from '../output/failures.ts';

type PolledRecord = RecordView & Pick<RecordOrigin, 'timestampType'>;

/** Called for each record; the result false stops the poll. Only share groups count deliveries. */
export type VisitRecord = (cursor: PolledRecord, topic: string, partition: number, deliveryCount?: number) => unknown;

/** The functions of a consumer that the loop uses. The consumer may be in a group or not. */
export interface ConsoleRecordSource {
  poll(timeoutMs: number, visit: VisitRecord, maxRecords?: number): Promise<number>;
  /** Called when all records so far have been written to stdout, so that their offsets may be committed. */
  confirm?(): void;
  /** Resolves to the number of confirmed records whose commit has failed. */
  close(timeoutMs?: number): Promise<number>;
}

export interface MessageLoopOptions {
  /** Infinity means no limit. */
  readonly maxMessages: number;
  /** undefined means no timeout. */
  readonly timeoutMs: number | undefined;
  /**
   * What happens to a record that cannot be formatted, as worded in Kafka's log message; undefined when it ends the
   * tool.
   */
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
export function logError(io: CommandContext, message: string, error: unknown, logger: string): void {
  if (io.terminal.stderr) {
    printProblem(io, `${message}${withoutClassNames(exceptionText(error))}`);
    return;
  }
  // Kafka's messages end with a space, and the log format adds another one before the name of the logger.
  logLine(io, 'ERROR', message, logger);
  io.stderr.write(`${exceptionText(error)}\n`);
}

/** Prints records until the limit, the timeout, a failure, a closed output or {@link MessageLoop.stop}. */
export class MessageLoop {
  readonly #source: ConsoleRecordSource;
  readonly #formatter: MessageFormatter;
  readonly #options: MessageLoopOptions;
  readonly #io: CommandContext;
  readonly output: RecordOutput;
  #origin: RecordOrigin & { topic: string; partition: number } = NO_ORIGIN;
  /** An error from the formatter; it ends the tool. */
  #formatterError: { readonly error: unknown } | undefined;

  constructor(
    source: ConsoleRecordSource,
    formatter: MessageFormatter,
    options: MessageLoopOptions,
    io: CommandContext,
  ) {
    this.#source = source;
    this.#formatter = formatter;
    this.#options = options;
    this.#io = io;
    this.output = new RecordOutput(io, options.commits);
  }

  /** The number of records so far, including those that could not be formatted. */
  get count(): number {
    return this.output.count;
  }

  /** Ends the loop after the write in progress. */
  stop(): void {
    this.output.stop.stop();
  }

  /** Rejects only with an error from the formatter, or from its lookup of a schema. */
  async run(): Promise<void> {
    const visit: VisitRecord = this.#visit.bind(this);
    const { output } = this;
    const { stdout, stderr, terminal } = this.#io;
    const { maxMessages, timeoutMs = Number.POSITIVE_INFINITY, logger } = this.#options;
    let remainingMs = timeoutMs;
    const poll = () => this.#source.poll(Math.min(POLL_MS, remainingMs + 1), visit, maxMessages - output.count);
    while (output.count < maxMessages && !output.stop.isStopped && !stdout.closed) {
      const { count } = output;
      try {
        // At a terminal, `--timeout-ms` ends the tool without an exception.
        if (remainingMs < 0 && terminal.stderr) return;
        if (remainingMs < 0) throw new JavaException('org.apache.kafka.common.errors.TimeoutException', '');
        const pollMs = await output.pollAndWrite(poll, () => this.#source.confirm?.());
        remainingMs = output.count > count ? timeoutMs : remainingMs - pollMs;
      } catch (error) {
        output.buffer.flush();
        if (error instanceof SerializationError) throw error;
        logError(this.#io, 'Error processing message, terminating consumer process: ', error, logger);
        return;
      }
      if (this.#formatterError !== undefined) throw this.#formatterError.error;
    }
    if (stdout.closed) stderr.write('Unable to write to standard out, closing consumer.\n');
  }

  #visit(cursor: PolledRecord, topic: string, partition: number, deliveryCount?: number): boolean {
    if (this.output.stop.isStopped) return false;
    const { timestampType } = cursor;
    const lastOrigin = this.#origin;
    const isSamePartition = lastOrigin.partition === partition && lastOrigin.topic === topic;
    if (!isSamePartition || lastOrigin.timestampType !== timestampType || lastOrigin.deliveryCount !== deliveryCount) {
      this.#origin = { topic, partition, timestampType, deliveryCount };
    }
    try {
      this.#formatter.writeTo(cursor, this.#origin, this.output.buffer);
    } catch (error) {
      const { onError, logger } = this.#options;
      if (onError === undefined) this.#formatterError = { error };
      else logError(this.#io, `Error processing message, ${onError} this message: `, error, logger);
    }
    return this.output.endRecord() && this.#formatterError === undefined;
  }
}

const NO_ORIGIN: RecordOrigin = { topic: '', partition: -1, timestampType: 'CreateTime' };
