import { EMPTY_BUFFER } from '../../../base/bytes.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { counted, plural } from '../../../base/text/counts.ts';
import { TextError } from '../../../base/text/decode.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { Input, type InputSettings } from '../../../base/text/lines/input.ts';
import { LineError, maxLineBytes } from '../../../base/text/lines/line-scanner.ts';
import { hasOddDigits, unitDoubt } from '../../../base/text/time-units.ts';
import { within } from '../../../base/waiting/deadline.ts';
import { Producer } from '../../../client/producer/producer.ts';
import { RecordFormatError, type RecordFromJson } from '../../../client/record-json.ts';
import { mayHaveSchema } from '../../../registry/serde/schema-marks.ts';
import { connectionNews } from '../../shared/connection/connection-news.ts';
import { failWith, refusal } from '../../shared/connection/failure.ts';
import { WaitNews } from '../../shared/connection/wait-news.ts';
import { sayError } from '../../shared/own-error.ts';
import { allowLargeBatches } from '../../shared/records/large-batches.ts';
import { checkWritable, chooseTopic } from '../../shared/records/topic-client.ts';
import { TypedLines } from '../../shared/records/typed-lines.ts';
import { reachWithSchemas } from '../../shared/schemas/choice.ts';
import type { SchemaOptions } from '../../shared/schemas/options.ts';
import type { TargetOptions } from '../../shared/targeting/words.ts';
import { NO_PROGRESS, startProgress } from '../../shared/terminal/progress.ts';
import { loadChalk } from '../../shared/terminal/terminal.ts';
import { EXIT_CODE_OF, type ToolIo } from '../../shared/tool.ts';
import { Deliveries } from './deliveries.ts';
import { type LineOptions, type LineReader, lineReader } from './line-reader.ts';
import { openTopic } from './open-topic.ts';
import { Schemas } from './schemas.ts';
import { abortTransaction, producerSettings } from './transaction.ts';

/** The options of `ottla produce`, as parsed by commander. */
export interface ProduceOptions extends TargetOptions, LineOptions, SchemaOptions {
  /** `any` lets the producer choose, even when a record names a partition. */
  readonly partition?: number | 'any';
  /** The number of partitions for a topic that does not exist yet; true uses the broker's default. */
  readonly create?: number | true;
  /** True when only schema files were named. A key or value without one is then sent as it is. */
  readonly hasOnlyFiles?: boolean;
  readonly avroJson?: boolean;
  readonly restoreNumbers?: boolean;
}

const COMMAND = 'ottla produce';
/** After a signal, the time limit for sending the records that were already read. */
const CLOSE_MS = 1500;
/** The time limit for finding out that a topic has a schema. */
const HINT_MS = 1000;
/** A line of `ottla consume` has a record twice in base64, and once decoded. */
const JSON_BYTES_A_BYTE = 16;
const MAX_NAMED_FIELDS = 20;
const MAX_KINDS_OF_REMARKS = 100;

/** Describes the contradiction between options; undefined when there is none. */
function contradiction(topic: string | undefined, options: ProduceOptions): string | undefined {
  const { key, keySeparator, schema, input, message, keyMessage, avroJson } = options;
  if (key !== undefined && keySeparator !== undefined) {
    return '--key gives all records one key, --key-separator reads it from each line; give one of them';
  }
  if (schema === undefined && (message ?? keyMessage ?? avroJson) !== undefined)
    return '--message, --key-message and --avro-json need --schema or --schema-file';
  if (typeof schema === 'string' && options.schemaFile !== undefined)
    return '--schema and --schema-file both name the schema of the values; give one of them';
  if (options.hasOnlyFiles && message !== undefined && options.schemaFile === undefined)
    return '--message needs --schema or --schema-file';
  if (topic === undefined && typeof schema === 'string' && input === 'text') {
    return `name the topic before the options: ${COMMAND} TOPIC --schema`;
  }
  return undefined;
}

/** Sends the lines of the input to a topic, or each record to the topic that it names. Returns the exit code. */
export async function produce(given: string | undefined, options: ProduceOptions, io: ToolIo): Promise<number> {
  const problem = contradiction(given, options);
  if (problem !== undefined) throw refusal(COMMAND, problem);
  if (options.keySeparator !== undefined && options.input === 'json')
    io.stderr.write(
      `${COMMAND}: --key-separator has no effect, because lines of JSON have their keys in the field "key"\n`,
    );
  for (const name of options.header.map((text) => text.slice(0, text.indexOf('='))).filter((it) => it.includes(':')))
    io.stderr.write(`${COMMAND}: a header is named ${safeLine(name)}; to end its name at the colon, write = there\n`);
  const opened = await reachWithSchemas(COMMAND, options, io, { uses: ['producer'], changesData: true });
  const properties = opened.settings;
  checkWritable(COMMAND, properties, 'send records');
  const topic = given ?? (options.input === 'json' ? undefined : await chooseTopic(COMMAND, properties, io));
  const isTyped = io.terminal.stdin && io.terminal.stdout;
  const progress = io.terminal.stdin ? NO_PROGRESS : startProgress(io, { what: 'Sent', unit: 'records' });
  const deliveries = new Deliveries();
  let interrupted: number | undefined;
  let producer: Producer | undefined;
  let sending: Sending | undefined;
  const logger = connectionNews(COMMAND, io);
  const waitNews = new WaitNews(COMMAND, io);
  const schemas = new Schemas(opened, io, logger, {
    ...options,
    schema: options.schema === true ? undefined : options.schema,
    isFromJson: options.input === 'json',
    onRemark: (kind, text) => sending?.remarkOnce(kind, text),
  });
  let isClosing = false;
  let stop = (): void => {};
  const stopped = new Promise<void>((resolve) => {
    stop = resolve;
  });
  const unhook = io.onInterrupt((signal) => {
    interrupted = EXIT_CODE_OF[signal];
    sending?.dropWaiting();
    io.stdin.destroy();
    if (isClosing) void producer?.close(CLOSE_MS);
    stop();
  });
  try {
    producer = await Producer.create(producerSettings(opened, io), {
      environment: { ...waitNews.environment, logger },
      onBatch: (result) => {
        deliveries.take(result);
        progress.advanceTo(deliveries.delivered);
      },
    });
    producer.takesTurns = true;
    sending = new Sending(producer, topic, options, deliveries, schemas, io);
    if (isTyped) waitNews.print = sending.remark;
    const work = sending.all(isTyped, () => interrupted !== undefined);
    work.catch(() => {});
    await Promise.race([work, stopped]);
  } catch (error) {
    if (interrupted === undefined) await failWith(COMMAND, error);
  } finally {
    await sending?.abortUncommitted();
    isClosing = true;
    await producer?.close(interrupted === undefined ? Number.POSITIVE_INFINITY : CLOSE_MS);
    schemas.close();
    unhook();
    progress.stop();
    const waited = waitNews.lastReason === undefined ? '' : `, because ${waitNews.lastReason}`;
    await report(
      deliveries,
      interrupted === undefined ? undefined : `the broker did not confirm them in time${waited}`,
      io,
    );
  }
  if (interrupted !== undefined) return interrupted;
  return deliveries.lost === 0 ? 0 : 1;
}

/** @param interruption the reason for lost records after a signal */
async function report(deliveries: Deliveries, interruption: string | undefined, io: ToolIo): Promise<void> {
  const text = deliveries.news();
  if (io.terminal.stderr && text !== '') io.stderr.write(`${text}\n`);
  if (deliveries.lost === 0) return;
  const all = deliveries.lost + deliveries.delivered;
  const reason = interruption ?? (await deliveries.reason());
  const { lost, inDoubt } = deliveries;
  const some = (count: number): string => `${count} of ${counted(all, 'record', String)} ${plural(all, 'was', 'were')}`;
  const clauses = [
    ...(lost > inDoubt ? [`${some(lost - inDoubt)} not delivered`] : []),
    ...(inDoubt > 0 ? [`it is unknown whether ${some(inDoubt)} delivered`] : []),
  ];
  sayError(io, COMMAND, `${clauses.join(', and ')}: ${reason}`);
}

function hadSchema({ keyNotes, valueNotes }: RecordFromJson): boolean {
  return (keyNotes?.original ?? valueNotes?.original) !== undefined;
}

/** Turns lines into records and passes them to the producer. */
class Sending {
  readonly #producer: Producer;
  readonly #topic: string | undefined;
  readonly #options: ProduceOptions;
  readonly #deliveries: Deliveries;
  readonly #schemas: Schemas;
  readonly #io: ToolIo;
  readonly #read: LineReader;
  /** The partition counts of the topics that have received records. */
  readonly #partitionCounts = new Map<string, number>();
  readonly #unknownFields = new Set<string>();
  readonly #kindsOfRemarks = new Set<string>();
  #lineNumber = 0;
  #emptyCount = 0;
  #isUncommitted = false;
  #typed: TypedLines | undefined;
  /** Tells about `--schema`. It is started with the first record that could need it. */
  #hint: Promise<void> | undefined;

  constructor(
    producer: Producer,
    topic: string | undefined,
    options: ProduceOptions,
    deliveries: Deliveries,
    schemas: Schemas,
    io: ToolIo,
  ) {
    this.#producer = producer;
    this.#topic = topic;
    this.#options = options;
    this.#deliveries = deliveries;
    this.#schemas = schemas;
    this.#io = io;
    this.#read = lineReader(options, (name) => {
      if (this.#unknownFields.has(name) || this.#unknownFields.size >= MAX_NAMED_FIELDS) return;
      this.#unknownFields.add(name);
      this.remark(
        `line ${this.#lineNumber}: the field ${JSON.stringify(name.slice(0, 100))} is not known and is not sent`,
      );
    });
  }

  readonly remark = (text: string): void => {
    if (this.#typed === undefined) this.#io.stderr.write(`${COMMAND}: ${safeLine(text)}\n`);
    else this.#typed.print(safeLine(text));
  };

  /** Remarks on the current line, unless an earlier one had a remark of this kind. */
  readonly remarkOnce = (kind: string, text: string): void => {
    if (this.#kindsOfRemarks.has(kind) || this.#kindsOfRemarks.size >= MAX_KINDS_OF_REMARKS) return;
    this.#kindsOfRemarks.add(kind);
    this.remark(`line ${this.#lineNumber}: ${text}`);
  };

  /** Gives up the typed lines that still wait for the line before them. */
  dropWaiting(): void {
    this.#deliveries.dropped(this.#typed?.drop() ?? 0);
  }

  /** Sends the whole input. With a transaction, it commits unless a record is lost or `isStopped` says so. */
  async all(isTyped: boolean, isStopped: () => boolean): Promise<void> {
    const { transactions } = this.#producer;
    await transactions?.init();
    transactions?.begin();
    this.#isUncommitted = transactions !== undefined;
    await (isTyped ? this.#typedLines() : this.#pipedLines());
    if (isStopped() || this.#deliveries.lost > 0) return;
    await transactions?.commit();
    this.#isUncommitted = false;
  }

  async abortUncommitted(): Promise<void> {
    if (!this.#isUncommitted) return;
    this.#io.stderr.write(`${COMMAND}: the transaction was not committed, so its records do not count\n`);
    await abortTransaction(this.#producer, CLOSE_MS);
  }

  async #pipedLines(): Promise<void> {
    if (this.#topic !== undefined) await this.#connect(this.#topic);
    const entries: Buffer[] = [];
    const lineNumbers: number[] = [];
    const input = new Input(await this.#inputSettings(), (entry, lineNumber) => {
      entries.push(entry);
      lineNumbers.push(lineNumber);
    });
    const send = async (read: () => void): Promise<void> => {
      try {
        read();
      } finally {
        // The entries before a broken line are sent, too.
        for (let index = 0; index < entries.length; index++) {
          this.#lineNumber = lineNumbers[index] ?? 0;
          const wait = this.#send(entries[index] ?? EMPTY_BUFFER);
          if (wait !== undefined) await wait;
        }
        entries.length = 0;
        lineNumbers.length = 0;
      }
    };
    try {
      for await (const chunk of this.#io.stdin) {
        await send(() => input.push(Buffer.isBuffer(chunk) ? chunk : Buffer.from(String(chunk))));
      }
      await send(() => input.end());
    } catch (error) {
      if (error instanceof RecordFormatError)
        throw refusal(COMMAND, safeLine(`line ${this.#lineNumber}: ${error.message}`));
      if (error instanceof TextError)
        throw refusal(COMMAND, `${error.message} (--encoding binary sends bytes as they are)`);
      throw error instanceof LineError ? refusal(COMMAND, error.message) : error;
    }
    const count = this.#emptyCount;
    if (count > 0)
      this.remark(count === 1 ? '1 empty line became an empty record' : `${count} empty lines became empty records`);
    await this.#hint;
  }

  async #inputSettings(): Promise<InputSettings> {
    const { input, encoding, schema, keySeparator } = this.#options;
    const isJson = input === 'json' || schema !== undefined;
    const hasValues = schema !== undefined && keySeparator === undefined;
    const onNotUtf8 = (lineNumber: number): void =>
      this.remark(
        `line ${lineNumber} is not UTF-8, and its bytes are sent as they are; --encoding latin1 converts them, --encoding binary keeps them`,
      );
    const onNul = (lineNumber: number): void =>
      this.remark(
        `line ${lineNumber} has a NUL byte, and is sent as it is; if it is UTF-16, save the input as UTF-8; if it is binary, use --encoding binary`,
      );
    const entries =
      input === 'json' ? 'records' : hasValues ? await this.#schemas.entriesOf(this.#topic ?? '') : 'lines';
    return {
      encoding,
      entries,
      onNul: entries === 'lines' && !keySeparator?.includes('\0') ? onNul : undefined,
      maxBytes: maxLineBytes(this.#producer.config.maxRequestSize * (isJson ? JSON_BYTES_A_BYTE : 1)),
      onNotUtf8: isJson ? undefined : onNotUtf8,
    };
  }

  /**
   * Sends typed lines. A wrong line is reported, and the next line can be typed. The result of each line is printed below it.
   */
  async #typedLines(): Promise<void> {
    const { stdout } = this.#io;
    const chalk = await loadChalk();
    if (this.#topic !== undefined) {
      const count = await this.#connect(this.#topic);
      const size = counted(count, 'partition', String);
      const form = this.#options.schema === undefined ? '' : ' is JSON and';
      // Before the first line is typed: one plain line is enough to stop readers that expect the schema.
      if (this.#options.schema === undefined) {
        this.#hint = this.#suggestSchema(this.#topic);
        await this.#hint;
      }
      stdout.write(`Each line${form} becomes a record of ${this.#topic} (${size}). Ctrl-D ends.\n`);
    }
    // A remark that is still buffered would appear behind the prompt.
    await this.#io.stderr.drained();
    const typed = new TypedLines(this.#io, '> ');
    this.#typed = typed;
    for await (const lines of typed.read()) {
      const { lost: lostBefore, inDoubt: doubtBefore } = this.#deliveries;
      for (const line of lines) {
        try {
          this.#lineNumber++;
          await this.#send(Buffer.from(line));
        } catch (error) {
          if (!(error instanceof RecordFormatError)) throw error;
          typed.print(chalk.yellow(`not sent: ${safeLine(error.message)}`));
        }
      }
      await this.#producer.flush();
      await this.#hint;
      const text = this.#deliveries.news();
      if (text !== '') typed.print(chalk.dim(text));
      if (this.#deliveries.lost > lostBefore && !this.#io.stdin.destroyed) {
        const fate = this.#deliveries.inDoubt > doubtBefore ? 'perhaps not delivered' : 'not delivered';
        typed.print(chalk.yellow(`${fate}: ${await this.#deliveries.reason()}`));
      }
    }
  }

  async #connect(topic: string): Promise<number> {
    const { count, remark } = await openTopic(COMMAND, this.#producer.client, topic, this.#options, this.#io);
    if (remark !== undefined) this.remark(remark);
    const { partition } = this.#options;
    if (typeof partition === 'number' && partition >= count) {
      throw refusal(COMMAND, `${topic} has no partition ${partition}; its last one is ${count - 1}`);
    }
    if (this.#options.schema !== undefined) await this.#schemas.prepare(topic);
    this.#partitionCounts.set(topic, count);
    await this.#producer.connectTopic(topic);
    const hasOwnSize = this.#producer.client.config.values.isSet('batch.size');
    if (!this.#io.terminal.stdin && !hasOwnSize) void allowLargeBatches(this.#producer, topic);
    return count;
  }

  /**
   * Resolves when the next line may be sent. Returns undefined when that is possible at once, because a promise for each line
   * would take more time than the line.
   */
  #send(line: Buffer): Promise<void> | undefined {
    const record = this.#read(line);
    if (record === undefined) return undefined;
    if (line.length === 0) this.#emptyCount++;
    if (record.timestampMs !== undefined && hasOddDigits(record.timestampMs)) {
      const doubt = unitDoubt(record.timestampMs);
      if (doubt !== undefined) this.remarkOnce('unit', doubt);
    }
    const topic = this.#topic ?? record.topic;
    if (topic === undefined) throw new RecordFormatError('it names no topic; give one: ottla produce TOPIC');
    const count = this.#partitionCounts.get(topic);
    if (count === undefined || this.#options.schema !== undefined || hadSchema(record))
      return this.#sendLater(topic, record);
    return this.#sendTo(topic, count, record);
  }

  async #sendLater(topic: string, record: RecordFromJson): Promise<void> {
    const count = this.#partitionCounts.get(topic) ?? (await this.#connect(topic));
    const isCopy = this.#options.schema === undefined;
    // The check is only advice: the record is sent also when it fails.
    if (isCopy && hadSchema(record))
      await this.#schemas.checkCopy(topic, record, this.#producer.client, this.remarkOnce).catch(() => {});
    await this.#sendTo(topic, count, isCopy ? record : await this.#schemas.encode(topic, record));
  }

  /** Tells once that a topic has a schema, because readers would fail on records without it. */
  async #suggestSchema(topic: string): Promise<void> {
    const { client } = this.#producer;
    const answer = this.#schemas.existFor(topic, client);
    // Without an answer there is no hint. The records are sent all the same.
    const isThere = await within(this.#io.clock, HINT_MS, answer, true).catch(() => false);
    if (isThere !== true) return;
    const text = `${topic} has a schema; --schema encodes the lines with it`;
    if (this.#typed === undefined) this.#io.stderr.write(`${COMMAND}: ${text}\n`);
    else this.#typed.print((await loadChalk()).yellow(text));
  }

  #sendTo(topic: string, partitionCount: number, record: RecordFromJson): Promise<void> | undefined {
    const { key, value, headers, timestampMs } = record;
    const partition = this.#partitionOf(record.partition, topic, partitionCount);
    if (this.#hint === undefined && value !== null && !this.#hasSchema(record)) this.#hint = this.#suggestSchema(topic);
    try {
      const hasRoom = this.#producer.send(topic, { key, value, headers, timestampMs, partition });
      return hasRoom ? undefined : this.#producer.drained();
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      // The record is too large. The other records can still be sent.
      this.#deliveries.refused(error, this.#lineNumber);
      return undefined;
    }
  }

  #hasSchema({ value, headers }: RecordFromJson): boolean {
    return this.#options.schema !== undefined || mayHaveSchema({ key: null, value, headers });
  }

  #partitionOf(recordPartition: number | undefined, topic: string, count: number): number | undefined {
    const { partition = recordPartition } = this.#options;
    if (partition === 'any' || partition === undefined) return undefined;
    if (partition < count) return partition;
    const size = counted(count, 'partition', String);
    throw new RecordFormatError(
      `it belongs to partition ${partition}, and ${topic} has ${size}; --partition any chooses one`,
    );
  }
}
