import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { scheduleMicrotask } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError, withoutStackTraces } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { ShareFetchRequest, shareFetchResponse } from '../../../common/protocol/messages/78-share-fetch.ts';
import type { AcquiredRecords } from '../../share/partition/acquisition.ts';
import { sizeOf } from '../../share/partition/window.ts';
import type { DelayedOperation } from '../partitions/purgatory.ts';
import type { Reply } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import type { DeliveredRecords, ShareLeader } from '../share/share-leader.ts';
import { FINAL_EPOCH, INITIAL_EPOCH, type SessionPartition, type ShareSession } from '../share/share-session.ts';
import { LeaderHints } from './current-leader.ts';
import { MAX_BYTES_PER_SLICE } from './fetch-call.ts';
import { type ByPartition, leaderHintFor, type PartitionAcknowledgeResult } from './share-acknowledgements.ts';

export interface ShareFetchOptions {
  readonly services: BrokerServices;
  readonly request: ShareFetchRequest;
  readonly context: RequestContext;
  readonly reply: Reply<typeof shareFetchResponse.fields>;
  readonly groupId: string;
  readonly session: ShareSession;
}

interface PartitionResponse {
  readonly partitionIndex: number;
  errorCode: number;
  acknowledgeErrorCode: number;
  acknowledgeErrorMessage: string | null;
  currentLeader: { leaderId: number; leaderEpoch: number } | undefined;
  records: Buffer;
  acquiredRecords: readonly AcquiredRecords[];
}

interface PartitionStatus {
  readonly entry: SessionPartition;
  readonly leader: ShareLeader;
  /** The available bytes at the last check. */
  sizeBytes: number;
}

const BATCH_OPTIMIZED = 0;
const RECORD_LIMIT = 1;

/**
 * Serves one ShareFetch request after its acknowledgements are written: waits for records, acquires them, responds.
 * Acquiring and responding are one step, so a disconnected member gets no locks, and no records are buffered outside
 * the network memory limit.
 */
export class ShareFetchCall implements DelayedOperation {
  readonly isClientFetch = true;
  readonly #options: ShareFetchOptions;
  readonly #nextEpoch: number;
  readonly #statuses: PartitionStatus[] = [];
  readonly #responses: ByPartition<PartitionResponse> = new Map();
  readonly #leaderHints = new LeaderHints();
  /** The partitions by their purgatory watch keys. */
  readonly #watched = new Map<object, PartitionStatus>();
  #minBytes = 0;
  #availableBytes = 0;
  #areAllLoading = false;

  constructor(options: ShareFetchOptions) {
    this.#options = options;
    this.#nextEpoch = options.session.epoch;
  }

  get #limitBytes(): number {
    const { request, services, context } = this.#options;
    const maxBytes = Math.min(request.maxBytes, context.quotaMeter?.maxFetchBytes ?? request.maxBytes);
    return Math.min(maxBytes, services.config.number('fetch.max.bytes'), services.listeners.memory.fairShareBytes);
  }

  runAfterAcknowledge(acknowledged: ByPartition<PartitionAcknowledgeResult>): void {
    for (const [topicId, partitions] of acknowledged) {
      for (const [partition, { errorCode, errorMessage }] of partitions) {
        const response = this.#responseOf(topicId, partition);
        response.acknowledgeErrorCode = errorCode;
        response.acknowledgeErrorMessage = errorMessage;
      }
    }
    // The purgatory goes first: members that already wait get the in-flight capacity and the records that were just
    // released.
    scheduleMicrotask(() => this.run());
  }

  run(): void {
    const { services, reply } = this.#options;
    const start = (): void => {
      try {
        withoutStackTraces(() => this.#start());
      } catch (error) {
        reply.fail(error);
      }
    };
    if (services.listeners.scheduler.isBudgetExhausted) services.listeners.scheduler.enqueue(start);
    else start();
  }

  #start(): void {
    const { services, request, context, session } = this.#options;
    if (request.shareSessionEpoch === FINAL_EPOCH) session.close();
    if (session.isOpen && !request.isRenewAck && context.channel.isConnected()) this.#resolvePartitions();
    const waitedMs = services.clock.monotonicMs() - context.receivedAtMs;
    const waitMs = Math.ceil(Math.min(request.maxWaitMs, services.fetch.maxFetchWaitMs) - waitedMs);
    this.#minBytes = Math.min(request.minBytes, this.#limitBytes);
    this.#areAllLoading = this.#statuses.every(({ leader }) => leader.sharePartition === undefined);
    if (this.#statuses.length === 0 || this.isReady()) this.complete();
    else {
      for (const status of this.#statuses)
        this.#watched.set(status.leader, status).set(status.leader.partition, status);
      const keys = [session, ...this.#watched.keys()];
      services.replicaManager.purgatory.tryCompleteElseWatch(this, keys, waitMs, context.channel);
    }
  }

  #resolvePartitions(): void {
    const { services, request, context, session, groupId } = this.#options;
    const { shareAcquireMode: mode, maxRecords, maxBytes } = request;
    // Kafka has no better error for it (ShareAcquireMode.forId).
    if (mode !== BATCH_OPTIMIZED && mode !== RECORD_LIMIT) throw new KafkaError('UNKNOWN_SERVER_ERROR');
    for (const entry of session.partitions) {
      const { topicId, topicName, partition: index } = entry;
      const fault = context.injectedErrorOf?.(topicName ?? '', index);
      try {
        if (topicName === undefined) this.#addToResponse(entry, ErrorCode.UNKNOWN_TOPIC_ID);
        else if (fault !== undefined) this.#addToResponse(entry, fault);
        else if (!context.access.authorize('READ', 'TOPIC', topicName))
          this.#addToResponse(entry, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        else if (services.image.topicById(topicId)?.partitions[index] === undefined) {
          this.#addToResponse(entry, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
        } else if (maxRecords !== 0 && maxBytes > 0) {
          const partition = services.replicaManager.getOrThrow(topicName, index);
          this.#statuses.push({ entry, leader: services.share.delivery.findOrLoad(groupId, partition), sizeBytes: 0 });
        }
      } catch (error) {
        this.#fail(entry, error);
      }
    }
  }

  isReady(changedKey?: object): boolean {
    if (!this.#options.session.isOpen) return true;
    const changed = changedKey && this.#watched.get(changedKey);
    if (changed !== undefined && !this.#updateAvailableBytes(changed)) return false;
    // Other members may have taken records that were counted before.
    this.#availableBytes = 0;
    for (const status of this.#statuses) status.sizeBytes = 0;
    return this.#statuses.some((status) => this.#updateAvailableBytes(status));
  }

  /**
   * Updates the available bytes of a partition; true when the fetch can complete. A failed load does not complete it,
   * because clients would retry at once.
   */
  #updateAvailableBytes(status: PartitionStatus): boolean {
    const { leader } = status;
    if (!leader.partition.isLeader) return true;
    try {
      const sizeBytes = leader.availableBytes(this.#minBytes);
      this.#availableBytes += sizeBytes - status.sizeBytes;
      status.sizeBytes = sizeBytes;
      return this.#availableBytes >= this.#minBytes && leader.fetchOffset() !== undefined;
    } catch {
      // The read meets the same error and reports it.
      return true;
    }
  }

  complete(): void {
    const { services, session, groupId, reply, context } = this.#options;
    context.quotaMeter?.resume();
    // The member may have sent another request on another connection.
    const isSuperseded = session.epoch !== this.#nextEpoch;
    // Kafka locks the records first, and drops them from a response that is above the quota. They would stay locked and
    // lose a delivery attempt. Here the records are delivered, and the next request has to pause.
    const mayFetch = context.quotaMeter?.mayFetch(0) ?? true;
    if (session.isOpen && !isSuperseded && mayFetch) this.#deliver();
    reply({
      errorCode: isSuperseded ? ErrorCode.INVALID_SHARE_SESSION_EPOCH : ErrorCode.NONE,
      acquisitionLockTimeoutMs: services.share.delivery.settings(groupId).lockDurationMs,
      responses: [...this.#responses].map(([topicId, responses]) => ({ topicId, partitions: [...responses.values()] })),
      nodeEndpoints: this.#leaderHints.endpoints,
    });
  }

  #deliver(): void {
    const { services, request, session } = this.#options;
    const { maxRecords, batchSize, shareAcquireMode } = request;
    const acquireRequest = {
      memberId: session.memberId,
      maxRecords,
      batchSize,
      isRecordLimit: shareAcquireMode === RECORD_LIMIT,
    };
    const maxBytes = services.listeners.scheduler.hasQueuedTasks
      ? Math.min(this.#limitBytes, MAX_BYTES_PER_SLICE)
      : this.#limitBytes;
    let sizeBytes = 0;
    for (const { entry, leader } of this.#statuses) {
      if (leader.error !== undefined) this.#fail(entry, leader.error);
      if (leader.fetchOffset() === undefined) continue;
      try {
        const mayRead = acquireRequest.maxRecords > 0 && sizeBytes < maxBytes && leader.availableBytes(1) > 0;
        const delivered = mayRead ? leader.deliver(acquireRequest, maxBytes - sizeBytes, sizeBytes === 0) : undefined;
        this.#addToResponse(entry, ErrorCode.NONE, delivered);
        if (delivered === undefined) continue;
        session.markServed(entry);
        sizeBytes += delivered.records.length;
        for (const range of delivered.acquiredRecords) acquireRequest.maxRecords -= sizeOf(range);
        // Kafka responds with the partition that is loaded first. librdkafka's test 0179 relies on it.
        if (this.#areAllLoading && sizeBytes >= this.#minBytes) acquireRequest.maxRecords = 0;
      } catch (error) {
        this.#fail(entry, error);
      }
    }
  }

  #fail(entry: SessionPartition, error: unknown): void {
    if (!(error instanceof KafkaError)) {
      this.#options.services.logger.error(`reading ${entry.topicName}-${entry.partition} failed`, error);
    }
    this.#addToResponse(entry, errorCodeOf(error));
  }

  /** Adds a partition to the response. An incremental response omits partitions with nothing new. */
  #addToResponse(entry: SessionPartition, errorCode: number, delivered?: DeliveredRecords): void {
    const { services, request, context } = this.#options;
    if (request.shareSessionEpoch !== INITIAL_EPOCH) {
      if (!entry.mustRespond && errorCode === ErrorCode.NONE && delivered === undefined) return;
      entry.mustRespond = errorCode !== ErrorCode.NONE;
    }
    const { topicId, partition } = entry;
    const response = Object.assign(this.#responseOf(topicId, partition), delivered);
    response.errorCode = errorCode;
    response.currentLeader = leaderHintFor(services, context, this.#leaderHints, { topicId, partition, errorCode });
  }

  #responseOf(topicId: Uuid, partition: number): PartitionResponse {
    const responses = getOrInsert(this.#responses, topicId, () => new Map<number, PartitionResponse>());
    return getOrInsert(responses, partition, emptyResponse);
  }
}

function emptyResponse(partitionIndex: number): PartitionResponse {
  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    acknowledgeErrorCode: ErrorCode.NONE,
    acknowledgeErrorMessage: null,
    currentLeader: undefined,
    records: EMPTY_BUFFER,
    acquiredRecords: [],
  };
}
