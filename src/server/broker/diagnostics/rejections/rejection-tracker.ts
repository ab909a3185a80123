import { classifyClient } from '../../../../common/base/client-ids.ts';
import { attempt } from '../../../../common/base/errors.ts';
import { getOrInsert, setNewest } from '../../../../common/base/get-or-insert.ts';
import type { KafkaError } from '../../../../common/base/kafka-error.ts';
import { similarName } from '../../../../common/base/text/closest.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { type ErrorResource, visitErrorCodes } from '../../../../common/protocol/error-code-visitor.ts';
import { ErrorCode, type ErrorName, errorCodeOf, errorNameOf } from '../../../../common/protocol/error-codes.ts';
import {
  LOST_MEMBERSHIP_ERRORS,
  PRODUCER_FENCED_ERRORS,
  REJECTION_RETENTION_MS,
  type RejectionContext,
  SEQUENCE_ERRORS,
  toleranceOf,
  UNKNOWN_TOPIC_ERRORS,
} from '../../../../common/protocol/expected-errors.ts';
import type { ProduceRequest, ProduceResponseInput } from '../../../../common/protocol/messages/00-produce.ts';
import { isInterNodeRequest } from '../../../../common/protocol/request-resources.ts';
import type { MessageSchema } from '../../../../common/protocol/schema.ts';
import {
  type ConversionRules,
  isMessageSet,
  upConvert,
} from '../../../../common/records/message-sets/up-conversion.ts';
import { BATCH_HEADER_SIZE, recordCount } from '../../../../common/records/record-batch.ts';
import { THIS_NODE } from '../../../../common/security/principal.ts';
import type { MetadataDelta } from '../../../metadata/metadata-delta.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import { formatClient, quoteName } from '../../listeners/client-problems.ts';
import type { ConnectionInfo, ResponseDetails } from '../../listeners/connection-info.ts';
import { type BatchSources, rejectedBatches } from '../../requests/rejected-batches.ts';
import { detailsOf } from '../../requests/reporting-sink.ts';
import type { RequestContext } from '../../requests/request-context.ts';
import { RejectedWrites, type RejectedWritesOptions } from './rejected-writes.ts';
import {
  type Rejection,
  RejectionCounter,
  type RejectionSummary,
  resourceKeyOf,
  softwareOf,
  truncateString,
} from './rejection-counter.ts';

export type RejectionTrackerOptions = RejectedWritesOptions & BatchSources & PickNodeContext<'config'>;
type Struct = Record<string, unknown>;

/** A request for the metadata of more topics comes from a tool or a UI, not from a producer or consumer. */
export const MAX_APPLICATION_TOPICS = 10;
/** These libraries split a batch that is too large, and retry. */
const SPLITTING_PRODUCERS = ['apache-kafka-java', 'ottla'];
const MAX_REPORTED_PARTITIONS = 5;
const MAX_TRACKED_NAMES = 2000;
const CONVERSION: ConversionRules = {
  maxMessageBytes: 16 * 1024 * 1024,
  targetCodec: 'none',
  targetLevel: undefined,
  timestampType: 'CreateTime',
};
/** The test API's `restore` and `clear` cause these when they expire members, abort transactions and remove records. */
const LOST_STATE_ERRORS: ReadonlySet<ErrorName> = new Set([
  ...LOST_MEMBERSHIP_ERRORS,
  ...SEQUENCE_ERRORS,
  ...PRODUCER_FENCED_ERRORS,
  ...(['INVALID_TXN_STATE', 'OFFSET_OUT_OF_RANGE', 'INVALID_RECORD_STATE'] as const),
]);

/**
 * Inspects the error responses of a broker: counts them, and tracks rejected writes. A rejection's `circumstance` is
 * the context that decides whether the error is expected.
 */
export class RejectionTracker {
  readonly counter: RejectionCounter;
  readonly writes: RejectedWrites;
  readonly #options: RejectionTrackerOptions;
  /** The names of the most recently deleted topics, oldest first; true for one that was deleted before {@link clear}. */
  readonly #deleted = new Map<string, boolean>();
  /** The most recent transactions that timed out, oldest first. */
  readonly #timedOut = new Map<string, { readonly timeMs: number; readonly timeoutMs: number }>();
  #clearedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: RejectionTrackerOptions) {
    this.#options = options;
    this.counter = new RejectionCounter(options.clock);
    this.writes = new RejectedWrites(options);
  }

  metadataChanged(changes: MetadataDelta): void {
    this.writes.metadataChanged(changes);
    if (changes.partitionChanges.some(({ before, after }) => after.leader !== before.leader))
      this.counter.leaderChanged();
    for (const { name } of changes.deletedTopics.values()) setNewest(this.#deleted, name, false, MAX_TRACKED_NAMES);
  }

  /** Records the timeout, so that the fencing of its producer is not attributed to a restart. */
  transactionTimedOut(transactionalId: string, timeoutMs: number): void {
    setNewest(this.#timedOut, transactionalId, { timeMs: this.#options.clock.nowMs(), timeoutMs }, MAX_TRACKED_NAMES);
  }

  /**
   * Clears all rejections. Clients that are connected now may still get errors for deleted state; those are expected.
   */
  clear(): void {
    this.counter.clear();
    this.writes.clear();
    this.#timedOut.clear();
    this.#clearedAtMs = this.#options.clock.nowMs();
    for (const name of this.#deleted.keys()) this.#deleted.set(name, true);
  }

  /** The rejections of the last minutes. A failed topic lookup has ended once the topic exists. */
  all(): RejectionSummary[] {
    // A client may have learned of new partitions before this broker, and has then retried.
    const partitionsExistNow = (summary: RejectionSummary): boolean =>
      summary.circumstance === 'no-partition' &&
      summary.partitions.every((partition) => partition < this.#partitionCountOf(summary));
    return this.counter
      .all()
      .filter((summary) => !partitionsExistNow(summary))
      .map((summary) =>
        isTopicLookup(summary) && this.#options.image.topic(summary.topic ?? '')
          ? { ...summary, hasEnded: true }
          : summary,
      );
  }

  /** Counts the errors of a response, and clears the rejections that its successful parts resolve. */
  recordResponse(schema: MessageSchema, context: RequestContext, response: ResponseDetails | Uint8Array[]): void {
    const isSuccess = !Array.isArray(response) && !response.hasErrors;
    if (isSuccess && !this.counter.awaitsSuccess(schema.name, context.clientId)) return;
    const { body, reason } = detailsOf(schema, context, response);
    const { clientId, connection, apiVersion } = context;
    const { name: api } = schema;
    const request = (context.body ?? {}) as Struct;
    const found = new Map<
      string,
      { code: number; subject: ErrorResource; message: string | null; partitions: number[] }
    >();
    const successes: ErrorResource[] = [];
    visitErrorCodes(schema, apiVersion, request, body, {
      topicName: this.#options.topicIdNames.nameOf,
      onErrorCode(code, resource, message) {
        if (code === 0) return void successes.push(resource);
        const first = () => ({ code, subject: resource, message, partitions: [] });
        const { partitions } = getOrInsert(found, `${code} ${resourceKeyOf(resource)}`, first);
        if (resource.partition !== null && partitions.length < MAX_REPORTED_PARTITIONS)
          partitions.push(resource.partition);
      },
    });
    const rejected = new Set(Array.from(found.values(), ({ subject: resource }) => resourceKeyOf(resource)));
    for (const resource of successes)
      if (rejected.size === 0 || !rejected.has(resourceKeyOf(resource)))
        this.counter.recordSuccess(api, clientId, resource, connection);
    const retriable = new Set<string>();
    const instance = request['groupInstanceId'] ?? request['instanceId'];
    const epoch = request['producerEpoch'] ?? request['v3AndBelowProducerEpoch'];
    for (const { code, subject: resource, message, partitions } of found.values()) {
      const { topic, group, transactionalId } = resource;
      const error = errorNameOf(code);
      const denial = error.endsWith('_AUTHORIZATION_FAILED') ? denialOf(context, resource) : undefined;
      const rejection: Rejection = {
        ...{ api, error, clientId, topic, partitions, group, transactionalId },
        circumstance:
          circumstanceOf(api, code, context, request) ??
          this.#autoCreationCircumstance(error, request) ??
          this.#splittableCircumstance(error, topic, partitions, context),
        instanceId: typeof instance === 'string' ? instance : null,
        reason: denial ?? message ?? reason ?? null,
        isDenial: denial !== undefined,
      };
      const classified =
        rejection.circumstance === 'own' || rejection.circumstance === 'fault'
          ? rejection
          : this.#withHistory(this.#withPartitionCount(rejection), connection);
      this.#log(this.counter.add(classified, connection, typeof epoch === 'number' ? epoch : undefined), connection);
      if (api === 'Produce' && mayBeRetried(classified)) retriable.add(`${code} ${topic}`);
    }
    if (retriable.size > 0) this.#trackWrites(context, body, (code, topic) => retriable.has(`${code} ${topic}`));
  }

  /** Tracks the records of a Produce request whose connection a fault closes. */
  recordDroppedProduce(context: RequestContext): void {
    this.#trackWrites(context, ErrorCode.NETWORK_EXCEPTION, () => true);
  }

  #trackWrites(
    { body, clientId, connection, injectedCodes }: RequestContext,
    response: ProduceResponseInput | number,
    isTracked: (errorCode: number, topic: string) => boolean,
  ): void {
    const client = {
      clientId: truncateString(clientId),
      host: connection.remoteAddress,
      software: softwareOf(connection),
    };
    const batches = rejectedBatches(body as ProduceRequest, response, this.#options, isTracked);
    for (const { topic, partition, batch: records, errorCode } of batches) {
      const batch = isMessageSet(records) ? attempt(() => upConvert(records, CONVERSION)?.batch) : records;
      if (batch === undefined) continue;
      const isInjected = typeof response === 'number' || injectedCodes?.includes(errorCode) === true;
      this.writes.add(topic, partition, batch, { ...client, error: errorNameOf(errorCode), isInjected });
    }
  }

  /** Counts a request for which the connection is closed instead of a response. */
  recordDisconnect(api: string, clientId: string, connection: ConnectionInfo, cause: KafkaError): void {
    const noResource = { topic: null, partitions: [], group: null, transactionalId: null, instanceId: null };
    const circumstance = isInternalClient(clientId, connection) ? 'own' : 'closed';
    const error = errorNameOf(errorCodeOf(cause));
    this.counter.add(
      { ...noResource, api, error, clientId, circumstance, reason: cause.detail, isDenial: false },
      connection,
    );
  }

  #autoCreationCircumstance(error: ErrorName, request: Struct): RejectionContext | null {
    const isRequested = error === 'UNKNOWN_TOPIC_OR_PARTITION' && request['allowAutoTopicCreation'] === true;
    return isRequested && this.#options.config.boolean('auto.create.topics.enable') ? 'auto-creation' : null;
  }

  /** Returns `divisible` for oversized batches that the producer will split and retry. */
  #splittableCircumstance(
    error: ErrorName,
    topic: string | null,
    partitions: readonly number[],
    { connection, body }: RequestContext,
  ): RejectionContext | null {
    if (error !== 'MESSAGE_TOO_LARGE' || !SPLITTING_PRODUCERS.includes(connection.clientSoftwareName)) return null;
    const { topicData = [] } = (body ?? {}) as Partial<ProduceRequest>;
    const data = topicData.find(
      ({ name, topicId }) => (this.#options.image.topicById(topicId)?.name ?? name) === topic,
    );
    const isSplittable = data?.partitionData.every(
      ({ index, records }) =>
        !partitions.includes(index) ||
        (records !== null && records.length >= BATCH_HEADER_SIZE && recordCount(records, 0) > 1),
    );
    return isSplittable ? 'divisible' : null;
  }

  /**
   * Classifies a write to a partition beyond the topic's count: the client's metadata is from before the topic was
   * recreated. librdkafka drops such records after one rejection.
   */
  #withPartitionCount(rejection: Rejection): Rejection {
    const isWrite = rejection.api === 'Produce' && rejection.error === 'UNKNOWN_TOPIC_OR_PARTITION';
    const count = this.#partitionCountOf(rejection);
    if (!isWrite || count === 0 || rejection.partitions.every((partition) => partition < count)) return rejection;
    const reason = `the topic has ${pluralize(count, 'partition')}, and the client's metadata may be from before it was recreated`;
    return { ...rejection, circumstance: 'no-partition', reason };
  }

  #partitionCountOf({ topic }: Pick<Rejection, 'topic'>): number {
    return this.#options.image.topic(topic ?? '')?.partitions.length ?? 0;
  }

  /**
   * Sets the circumstance from earlier events: `timed-out` after a transaction timeout, `leftover` for state removed
   * before {@link clear}.
   */
  #withHistory(rejection: Rejection, connection: ConnectionInfo): Rejection {
    const { error, transactionalId } = rejection;
    const abort =
      PRODUCER_FENCED_ERRORS.includes(error) || error === 'INVALID_TXN_STATE'
        ? this.#timedOut.get(transactionalId ?? '')
        : undefined;
    if (
      abort !== undefined &&
      connection.connectedMs <= abort.timeMs &&
      this.#options.clock.nowMs() - abort.timeMs <= REJECTION_RETENTION_MS
    ) {
      const reason = `the transaction was aborted, because it was open for longer than its transaction.timeout.ms of ${abort.timeoutMs}`;
      return { ...rejection, circumstance: 'timed-out', reason };
    }
    const stale: Rejection = { ...rejection, circumstance: 'leftover' };
    return this.#isStale(stale, connection) ? stale : rejection;
  }

  #isStale(rejection: Rejection, connection: ConnectionInfo): boolean {
    if (connection.connectedMs > this.#clearedAtMs) return false;
    if (UNKNOWN_TOPIC_ERRORS.includes(rejection.error)) return this.#deleted.get(rejection.topic ?? '') === true;
    return LOST_STATE_ERRORS.has(rejection.error) && !this.counter.hasEnded(rejection, connection);
  }

  /** Logs the errors that clients usually hide. */
  #log(summary: Omit<RejectionSummary, 'isConnected'>, connection: ConnectionInfo): void {
    const { clientId, topic, group, instanceId, error, count, reason } = summary;
    const warn = (text: string): void => this.#options.logger.warn(`${formatClient(connection, clientId)} ${text}`);
    const isFenced = instanceId !== null && (error === 'FENCED_INSTANCE_ID' || error === 'UNRELEASED_INSTANCE_ID');
    if (count === 1 && isFenced && toleranceOf(summary) === null)
      warn(
        `is fenced from group ${formatName(group ?? '')}: another process has the same group.instance.id, ${formatName(instanceId)}`,
      );
    if (count === 1 && summary.circumstance === 'unanswered') {
      const cause = reason === null ? error : `${error}: ${safeLine(reason)}`;
      warn(`loses records for topic ${formatName(topic ?? '')}, and gets no error with acks=0; ${cause}`);
    }
    const tolerance = count <= 3 && isTopicLookup(summary) ? toleranceOf(summary) : null;
    if (topic === null || tolerance?.forMs !== 0 || count !== tolerance.times + 1) return;
    const similar = similarName(
      topic,
      Array.from(this.#options.image.topics(), ({ name }) => name),
    );
    const hint = similar === undefined ? '' : `; ${similar} exists`;
    warn(`requests topic ${formatName(topic)}, which does not exist${hint}`);
  }
}

/** True for a rejected write that the producer is expected to retry. That includes a full disk. */
function mayBeRetried(rejection: Rejection): boolean {
  const { circumstance, error } = rejection;
  if (circumstance === 'own' || circumstance === 'leftover') return false;
  return toleranceOf(rejection) !== null || (error === 'KAFKA_STORAGE_ERROR' && circumstance !== 'unanswered');
}

function isTopicLookup({ api, error }: Rejection): boolean {
  return api === 'Metadata' && error === 'UNKNOWN_TOPIC_OR_PARTITION';
}

/** Clients choose these names, and a line break in one would begin a new line of the log. */
function formatName(name: string): string {
  return /^[\w.:-]+$/.test(name) ? name : quoteName(name);
}

function isInternalClient(clientId: string, { principal, listener }: ConnectionInfo): boolean {
  return principal === THIS_NODE || listener.type === 'controller' || classifyClient(clientId) === 'internal';
}

/**
 * Classifies the context of an error: injected (`fault`), internal client (`own`), acks=0 (`unanswered`), bulk metadata
 * request (`survey`), etc.
 */
function circumstanceOf(api: string, code: number, context: RequestContext, request: Struct): RejectionContext | null {
  if (context.injectedCodes?.includes(code)) return 'fault';
  if (isInternalClient(context.clientId, context.connection) || isInterNodeRequest(api, context.apiVersion, request))
    return 'own';
  if (request['validateOnly'] === true) return 'dry-run';
  if (request['acks'] === 0) return 'unanswered';
  if (request['memberEpoch'] === 0) return 'join';
  const { topics } = request;
  return api === 'Metadata' && Array.isArray(topics) && topics.length > MAX_APPLICATION_TOPICS ? 'survey' : null;
}

/** The missing permission for a resource, or else the first one of the request. */
function denialOf({ denials }: RequestContext, { topic, group }: ErrorResource): string | undefined {
  return denials?.get(topic ?? group ?? '') ?? denials?.values().next().value;
}
