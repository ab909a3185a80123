import { isPattern } from '../../../admin/inspect/wildcard.ts';
import {
  type AuthorizedOperations,
  getAuthorizedOperations,
} from '../../../client/diagnostics/authorized-operations.ts';
import { withIdempotenceCause } from '../../../client/producer/idempotence.ts';
import type { Producer } from '../../../client/producer/producer.ts';
import { RecordFormatError, type RecordFromJson } from '../../../client/record-json.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { stripBom } from '../../../common/base/text/decode.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintedError, hintText } from '../../../common/base/text/hint.ts';
import { isUnfinishedJson } from '../../../common/base/text/json-reader.ts';
import { isImplausibleTimestamp, timestampUnitWarning } from '../../../common/base/text/time-units.ts';
import { hasSchema, type KeyOrValue, mayHaveSchema } from '../../../schema-registry/serde/wire-format.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { deferHint } from '../../framework/warnings.ts';
import { BatchSizer } from '../../records/batch-sizer.ts';
import type { InteractiveLineReader } from '../../records/interactive-lines.ts';
import { printNote } from '../../records/messages.ts';
import { createdTopicText, missingPartitionText, partitionCounts, topicCommand } from '../../records/topic-client.ts';
import type { SchemaOptions } from '../../serde/options.ts';
import { loadChalk } from '../../terminal/terminal.ts';
import type { DeliveryStats } from './delivery-stats.ts';
import { type LineOptions, type LineReader, lineReader } from './line-reader.ts';
import type { ClusterAccess, TopicSchemas } from './schemas.ts';

/** The options of `ottla produce`, as parsed by commander. */
export interface ProduceOptions extends LineOptions, SchemaOptions {
  /** `any` lets the producer choose, even when a record names a partition. */
  readonly partition?: number | 'any';
  /** The number of partitions for a topic that does not exist yet; true uses the broker's default. */
  readonly create?: number | true;
  /** The files to send in place of stdin. */
  readonly file: readonly string[];
  /** True when only schema files were named. A key or value without one is then sent as it is. */
  readonly hasOnlyFiles?: boolean;
  /** Overrides `compression.type`. */
  readonly compression?: string;
  readonly avroJson?: boolean;
  readonly restoreNumbers?: boolean;
}

/** After a signal, the timeout for sending the records that were already read. */
export const CLOSE_TIMEOUT_MS = 1500;
/** The timeout for checking whether a topic has a schema. */
const SCHEMA_HINT_TIMEOUT_MS = 1000;
/**
 * The JSON output of `ottla consume` is much larger than the record: it can hold it twice in base64, and once decoded.
 */
const JSON_EXPANSION_FACTOR = 16;
const MAX_UNKNOWN_FIELD_WARNINGS = 20;
const MAX_WARNING_KINDS = 100;
const MULTILINE_JSON_WARNING =
  'it begins JSON of several lines, and each line becomes a record; --file PATH sends a file as one record, and --file - all of the input';

function hadSchema({ keyEncodingInfo, valueEncodingInfo }: RecordFromJson): boolean {
  return (keyEncodingInfo?.original ?? valueEncodingInfo?.original) !== undefined;
}

/** Passes the records of any input to the producer. It opens their topics, applies schemas and prints warnings. */
export class RecordSender {
  readonly producer: Producer;
  readonly topic: string | undefined;
  readonly options: ProduceOptions;
  readonly deliveries: DeliveryStats;
  readonly schemas: TopicSchemas;
  readonly io: CommandContext;
  readonly read: LineReader;
  /** The partition counts of the topics that have received records. */
  readonly partitionCounts = new Map<string, number>();
  readonly #unknownFields = new Set<string>();
  readonly #subjectLookups = new Map<KeyOrValue, Promise<void>>();
  readonly #warningKinds = new Set<string>();
  /** The file that is being sent; undefined for stdin. */
  fileName: string | undefined;
  /** The line that is being sent; 0 for a whole file. */
  lineNumber = 0;
  readonly batchSizer: BatchSizer;
  /** The producer's client, with the user's permissions. */
  readonly #cluster: ClusterAccess;
  readonly #stop = new AbortController();
  hasCreatedTopic = false;
  #recordCount = 0;
  #hasOpenTransaction = false;
  /** Set in interactive mode. */
  interactiveInput: InteractiveLineReader | undefined;
  /** The search for a schema of the topic, to suggest `--schema`; undefined until a record has needed it. */
  schemaHintLookup: Promise<void> | undefined;

  constructor(
    producer: Producer,
    topic: string | undefined,
    options: ProduceOptions,
    deliveries: DeliveryStats,
    schemas: TopicSchemas,
    io: CommandContext,
  ) {
    this.producer = producer;
    this.topic = topic;
    this.options = options;
    this.deliveries = deliveries;
    this.schemas = schemas;
    this.io = io;
    const { client } = producer;
    let permissions: Promise<AuthorizedOperations> | undefined;
    const loadPermissions = (): Promise<AuthorizedOperations> => {
      permissions ??= getAuthorizedOperations(client);
      return permissions;
    };
    this.#cluster = { client, permissions: loadPermissions };
    const hasOnePartition = typeof options.partition === 'number' || options.key !== undefined;
    const targetPartitionCount = (name: string): number =>
      hasOnePartition ? 1 : (this.partitionCounts.get(name) ?? 1);
    this.batchSizer = new BatchSizer(producer, { loadPermissions, targetPartitionCount });
    this.read = lineReader(options, (name) => {
      if (this.#unknownFields.has(name) || this.#unknownFields.size >= MAX_UNKNOWN_FIELD_WARNINGS) return;
      this.#unknownFields.add(name);
      this.warn(`${this.location}: the field ${JSON.stringify(name.slice(0, 100))} is not known and is not sent`);
    });
  }

  /** The current location in the input, for messages. */
  get location(): string {
    if (this.fileName === undefined) return `line ${this.lineNumber}`;
    return this.lineNumber === 0 ? this.fileName : `${this.fileName}, line ${this.lineNumber}`;
  }

  /** The maximum input size of one record. */
  get maxEntryBytes(): number {
    const isJson = this.options.input === 'json' || this.options.schema !== undefined;
    return this.producer.config.maxRequestSize * (isJson ? JSON_EXPANSION_FACTOR : 1);
  }

  readonly warn = (text: string): void => {
    if (this.interactiveInput === undefined) printNote(this.io, safeLine(text));
    else this.interactiveInput.print(safeLine(text));
  };

  /** Warns about the current line, unless an earlier one had a warning of this kind. */
  readonly warnOnce = (kind: string, text: string): void => {
    if (this.#warningKinds.has(kind) || this.#warningKinds.size >= MAX_WARNING_KINDS) return;
    this.#warningKinds.add(kind);
    this.warn(`${this.location}: ${text}`);
  };

  /** Warns of a line of plain text that is only the start of a JSON document. */
  warnOfMultilineJson(line: Buffer): void {
    const { input, schema } = this.options;
    if (input === 'text' && schema === undefined && isUnfinishedJson(stripBom(line).toString()))
      this.warnOnce('document', MULTILINE_JSON_WARNING);
  }

  get stopSignal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Stops reading files, and drops the interactive lines that are still queued. */
  stop(): void {
    this.#stop.abort();
    this.deliveries.recordDropped(this.interactiveInput?.drop() ?? 0);
  }

  /**
   * Sends the whole input. With `-X transactional.id` it is one transaction, as in kcat, which commits unless a record
   * fails or sending is stopped.
   */
  async sendAll(send: (sender: RecordSender) => Promise<void>): Promise<void> {
    const { transactions } = this.producer;
    await transactions?.init().catch((error: unknown) => {
      throw error instanceof KafkaError ? withIdempotenceCause(error, this.producer.config) : error;
    });
    transactions?.begin();
    this.#hasOpenTransaction = transactions !== undefined;
    await send(this);
    await Promise.all([this.schemaHintLookup, ...this.#subjectLookups.values()]);
    if (this.#recordCount === 0 && this.options.tombstone && this.options.key !== undefined)
      this.warn('the input has no line, so no tombstone was sent; an empty line is one');
    if (this.stopSignal.aborted || this.deliveries.failed > 0) return;
    await transactions?.commit();
    this.#hasOpenTransaction = false;
  }

  /** Aborts an open transaction, so that consumers need not wait for its timeout. Never rejects. */
  async abortUncommitted(): Promise<void> {
    const { transactions } = this.producer;
    if (!this.#hasOpenTransaction || transactions === undefined) return;
    printNote(this.io, 'the transaction was not committed, so its records do not count');
    await withTimeout(this.producer.client.environment.clock, CLOSE_TIMEOUT_MS, transactions.abort()).catch(() => {});
  }

  /** Opens a topic, which `--create` may create first. Resolves to the number of its partitions. */
  async connect(topic: string): Promise<number> {
    const {
      io,
      options: { create, partition },
    } = this;
    const { client } = this.producer;
    if (isPattern(topic)) throw usageError(`${safeLine(JSON.stringify(topic))} is a pattern`, 'Name one topic.');
    let isCreated = false;
    const countsPromise = partitionCounts(client, [topic], io, create, () => {
      isCreated = create !== undefined;
      this.hasCreatedTopic ||= isCreated;
      if (!isCreated && io.terminal.stderr)
        deferHint(
          io,
          hintText`To create it, add --create, or run: [[${topicCommand('ottla topics create', topic, io)}]]`,
        );
    });
    // These requests are pipelined behind Metadata, so they add no round trip.
    this.producer.prefetchProducerId();
    this.schemas.prefetchAccess(this.#cluster);
    const counts = await countsPromise;
    if (isCreated && io.terminal.stderr) this.warn(await createdTopicText(client, topic));
    const count = counts.get(topic) ?? 0;
    if (typeof partition === 'number' && partition >= count)
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', missingPartitionText(topic, partition, count));
    if (this.options.schema !== undefined) await this.schemas.prepare(topic);
    this.partitionCounts.set(topic, count);
    await this.producer.connectLoadedTopic(topic);
    const hasUserBatchSize = this.producer.client.config.values.isSet('batch.size');
    if (!this.io.terminal.stdin && !hasUserBatchSize) this.batchSizer.add(topic);
    return count;
  }

  /**
   * Resolves when the next line may be sent. Returns undefined when there is nothing to wait for, because a promise per
   * line would cost more than sending the line.
   */
  send(record: RecordFromJson): Promise<void> | undefined {
    this.#recordCount++;
    if (record.timestampMs !== undefined && isImplausibleTimestamp(record.timestampMs)) {
      const unitWarning = timestampUnitWarning(record.timestampMs);
      if (unitWarning !== undefined) this.warnOnce('unit', unitWarning);
    }
    const topic = this.topic ?? record.topic;
    if (topic === undefined)
      throw hintedError(RecordFormatError, hintText`it names no topic; give one: [[ottla produce TOPIC]]`);
    const count = this.partitionCounts.get(topic);
    if (count === undefined || this.options.schema !== undefined || hadSchema(record))
      return this.#sendAsync(topic, record);
    return this.#sendTo(topic, count, record);
  }

  async #sendAsync(topic: string, record: RecordFromJson): Promise<void> {
    const count = this.partitionCounts.get(topic) ?? (await this.connect(topic));
    const isCopy = this.options.schema === undefined;
    // The check is advisory: the record is sent even if it fails.
    if (isCopy && hadSchema(record))
      await this.schemas.checkCopiedRecord(topic, record, this.#cluster, this.warnOnce).catch(() => {});
    await this.#sendTo(topic, count, isCopy ? record : await this.schemas.encode(topic, record));
  }

  /** Warns once that a topic has a schema, because consumers would fail to deserialize plain records. */
  suggestSchema(topic: string): Promise<void> {
    this.schemaHintLookup ??= this.#warnIfSubject(
      `${topic}-value`,
      `${topic} has a schema; --schema encodes the lines with it`,
    );
    return this.schemaHintLookup;
  }

  /** Warns once that a schema file bypasses the topic's subject. A copied record keeps its schema id. */
  #checkSchemaFile(topic: string, part: KeyOrValue, record: RecordFromJson): void {
    if (this.#subjectLookups.has(part) || record[part] === null) return;
    if (record[`${part}EncodingInfo`]?.original !== undefined && hasSchema(record[part])) return;
    const option = part === 'key' ? '--key-schema-file' : '--schema-file';
    const text = `${topic} has the subject ${topic}-${part}, but ${option} writes no schema id, so deserializers will fail; use --schema instead`;
    this.#subjectLookups.set(part, this.#warnIfSubject(`${topic}-${part}`, text));
  }

  async #warnIfSubject(subject: string, text: string): Promise<void> {
    const lookup = this.schemas.hasSubject(subject, this.#cluster);
    // On a timeout or error the hint is skipped. The records are still sent.
    const exists = await withTimeout(this.io.clock, SCHEMA_HINT_TIMEOUT_MS, lookup, true).catch(() => false);
    if (exists !== true) return;
    if (this.interactiveInput === undefined) printNote(this.io, text);
    else this.interactiveInput.print((await loadChalk()).yellow(text));
  }

  #sendTo(topic: string, partitionCount: number, record: RecordFromJson): Promise<void> | undefined {
    const { key, value, headers, timestampMs } = record;
    const partition = this.#partitionOf(record.partition, topic, partitionCount);
    if (this.schemaHintLookup === undefined && value !== null && !this.#hasSchema(record))
      void this.suggestSchema(topic);
    const { schemaFile, keySchemaFile, schemaRegistry } = this.options;
    // With --schema-registry, a warning about --schema-file has already been printed.
    if (schemaFile !== undefined && schemaRegistry === undefined) this.#checkSchemaFile(topic, 'value', record);
    if (keySchemaFile !== undefined) this.#checkSchemaFile(topic, 'key', record);
    try {
      const hasCapacity = this.producer.send(topic, { key, value, headers, timestampMs, partition });
      return hasCapacity ? undefined : this.producer.drained();
    } catch (error) {
      this.recordRejected(error);
      return undefined;
    }
  }

  /** Counts a record that the producer has rejected, because it is too large. The other records can still be sent. */
  recordRejected(error: unknown): void {
    if (!(error instanceof KafkaError)) throw error;
    this.deliveries.recordRejected(error, this.location);
  }

  #hasSchema({ value, headers }: RecordFromJson): boolean {
    return this.options.schema !== undefined || mayHaveSchema({ key: null, value, headers });
  }

  #partitionOf(recordPartition: number | undefined, topic: string, count: number): number | undefined {
    const { partition = recordPartition } = this.options;
    if (partition === 'any' || partition === undefined) return undefined;
    if (partition < count) return partition;
    const size = pluralize(count, 'partition', String);
    throw new RecordFormatError(
      `it belongs to partition ${partition}, and ${topic} has ${size}; --partition any chooses one`,
    );
  }
}
