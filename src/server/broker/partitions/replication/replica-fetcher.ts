import type { Timer } from '../../../../common/base/clock.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { FetchSession, type SessionFetchPosition } from '../../../../common/network/fetch-session.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode, errorNameOf } from '../../../../common/protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../../../common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../common/protocol/messages/02-list-offsets.ts';
import { isDiskFailure } from '../../../log/directories/disk-watch.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';
import type { DataLossListener } from './data-loss.ts';
import { metadataBackoffMs } from './expected-followers.ts';
import { appendFetched, beginFollowing, resetToLeader, truncationOffset } from './follower-log.ts';
import type { ReplicaHealth } from './replica-reader.ts';
import type { ReplicationQuota } from './replication-quota.ts';

/** The broker's options for fetchers, without the prefix `replica.`. */
interface FetchSettings {
  readonly fetchWaitMaxMs: number;
  readonly fetchMinBytes: number;
  /** The limit per partition. */
  readonly fetchMaxBytes: number;
  readonly fetchResponseMaxBytes: number;
  readonly fetchBackoffMs: number;
  readonly socketTimeoutMs: number;
}

export interface ReplicaFetcherOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  /** The connection to the leader's broker; the fetcher closes it. */
  readonly channel: Pick<NodeChannel, 'send' | 'disconnect' | 'close'>;
  readonly leaderId: number;
  readonly settings: FetchSettings;
  readonly quota: ReplicationQuota;
  readonly dataLoss: Pick<DataLossListener, 'beforeTruncation'>;
  brokerEpoch(): number;
  onWriteError(error: unknown): void;
  checkLeader(partition: Partition, done: (health: ReplicaHealth) => void): void;
}

interface PartitionFetchState {
  readonly leaderEpoch: number;
  /** The monotonic time at which this broker began to follow in that epoch. */
  readonly addedMs: number;
  /** The partition is not fetched before this monotonic time, after an error. */
  notBeforeMs: number;
  /** True while the partition waits for a new leader epoch or for the leader's offsets. */
  isSuspended: boolean;
  /** True when the last response brought the log to the leader's high watermark. Such a replica is never throttled. */
  isInSync: boolean;
}

type PartitionData = FetchResponse['responses'][number]['partitions'][number];

/** Fetch with the follower's broker epoch (KIP-903). Without it, no leader adds the follower to the ISR. */
const FIRST_VERSION_WITH_BROKER_EPOCH = 15;
/** ListOffsets with leader epochs. */
const FIRST_VERSION_WITH_LEADER_EPOCHS = 4;
const LATEST = -1;
const EARLIEST = -2;
/** The delay after the log of a partition could not be written. */
const STORAGE_BACKOFF_MS = 5000;
/** The delay before the quota is checked again when all partitions are throttled. */
const THROTTLE_BACKOFF_MS = 100;

/**
 * Fetches all partitions that this broker follows from one leader, one request at a time in a session. Each fetch starts
 * at the end of the partition's log. A response is used only if log end and leader epoch are still those of the request.
 */
export class ReplicaFetcher {
  readonly #options: ReplicaFetcherOptions;
  readonly #states = new Map<Partition, PartitionFetchState>();
  readonly #byTopicId = new Map<string, Map<number, Partition>>();
  /** The partitions whose entry in the session may have to change. A request skips all others. */
  readonly #dirty = new Set<Partition>();
  readonly #session = new FetchSession<Partition>();
  #isInFlight = false;
  #isClosed = false;
  #nextWarningMs = 0;
  #timer: Timer | undefined;

  constructor(options: ReplicaFetcherOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#states.size === 0;
  }

  /** Starts to fetch the partition in its current leader epoch. Throws KAFKA_STORAGE_ERROR. */
  add(partition: Partition): void {
    beginFollowing(partition.log);
    this.#states.set(partition, {
      leaderEpoch: partition.leaderEpoch,
      addedMs: this.#options.clock.monotonicMs(),
      notBeforeMs: 0,
      isSuspended: false,
      isInSync: false,
    });
    const topicPartitions = this.#byTopicId.get(partition.topicId);
    if (topicPartitions === undefined)
      this.#byTopicId.set(partition.topicId, new Map([[partition.partition, partition]]));
    else topicPartitions.set(partition.partition, partition);
    this.#dirty.add(partition);
    this.#scheduleFetch(0);
  }

  /** Reports that the offsets of a partition's log may have changed. The next request has them. */
  markDirty(partition: Partition): void {
    this.#dirty.add(partition);
  }

  remove(partition: Partition): void {
    if (!this.#states.delete(partition)) return;
    this.#dirty.add(partition);
    const topicPartitions = this.#byTopicId.get(partition.topicId);
    if (topicPartitions?.get(partition.partition) !== partition) return;
    topicPartitions.delete(partition.partition);
    if (topicPartitions.size === 0) this.#byTopicId.delete(partition.topicId);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#states.clear();
    this.#byTopicId.clear();
    this.#options.channel.close();
  }

  #scheduleFetch(delayMs: number): void {
    if (this.#isClosed || this.#isInFlight) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.schedule(delayMs, () => this.#fetch());
  }

  #fetch(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#isClosed || this.#isInFlight) return;
    const { settings, nodeId, brokerEpoch, channel } = this.#options;
    const nextMs = this.#updateSession();
    const request = this.#session.next(settings.fetchMaxBytes);
    if (request === undefined) {
      if (Number.isFinite(nextMs)) this.#scheduleFetch(Math.max(1, nextMs - this.#options.clock.monotonicMs()));
      return;
    }
    this.#isInFlight = true;
    // The leader must respond before the next partition that is omitted from this request is due.
    const untilNextMs = Math.max(0, nextMs - this.#options.clock.monotonicMs());
    channel.send(
      fetchRequest,
      fetchResponse,
      {
        replicaState: { replicaId: nodeId, replicaEpoch: brokerEpoch() },
        maxWaitMs: Math.ceil(Math.min(settings.fetchWaitMaxMs, untilNextMs)),
        minBytes: settings.fetchMinBytes,
        maxBytes: settings.fetchResponseMaxBytes,
        isolationLevel: 0,
        ...request,
      },
      settings.socketTimeoutMs,
      ({ response, error }) => {
        this.#isInFlight = false;
        if (this.#isClosed) return;
        if (response === undefined) this.#onFetchFailed(error);
        else this.#handleResponse(response);
      },
      FIRST_VERSION_WITH_BROKER_EPOCH,
    );
  }

  /** Brings the session up to date. Returns the monotonic time at which a partition that is left out wants to be fetched. */
  #updateSession(): number {
    const { clock, quota } = this.#options;
    const nowMs = clock.monotonicMs();
    const isQuotaExceeded = quota.isExceeded;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const partition of this.#dirty) {
      const state = this.#states.get(partition);
      if (state?.isSuspended === false && state.notBeforeMs <= nowMs && !partition.prepareFetch())
        this.#startOver(partition, state);
      if (state === undefined || state.isSuspended) {
        this.#session.forget(partition);
        this.#dirty.delete(partition);
        continue;
      }
      const isDelayed = state.notBeforeMs > nowMs;
      if (
        isDelayed ||
        (isQuotaExceeded && !state.isInSync && quota.isThrottled(partition.topic, partition.partition))
      ) {
        this.#session.forget(partition);
        nextMs = Math.min(nextMs, isDelayed ? state.notBeforeMs : nowMs + THROTTLE_BACKOFF_MS);
        continue;
      }
      this.#session.set(partition, positionOf(partition, state));
      // A replica that lags may be throttled at any time.
      if (state.isInSync) this.#dirty.delete(partition);
    }
    return nextMs;
  }

  // This may be the last copy of its records, so the leader must first show that it serves them all. A fetch could add the replica to the ISR.
  #startOver(partition: Partition, state: PartitionFetchState): void {
    state.isSuspended = true;
    const resume = (delayMs: number): void => {
      state.isSuspended = false;
      this.#delay(state, delayMs);
      this.#scheduleFetch(0);
    };
    const retry = (): void => resume(this.#leaderBackoffMs(state));
    const proceed = (health: ReplicaHealth): void => {
      if (this.#isClosed || this.#states.get(partition) !== state) return;
      this.#dirty.add(partition);
      try {
        if (health === 'whole') partition.startOver();
        else if (health === 'damaged') partition.keepLog();
        if (partition.prepareFetch()) resume(0);
        else retry();
      } catch (error) {
        this.#appendFailed(partition, state, error);
      }
    };
    this.#listOffset(partition, state, LATEST, retry, () => {
      if (partition.log.sizeBytes === 0) proceed('whole');
      else if (partition.isr.includes(this.#options.nodeId)) proceed('unknown');
      else this.#options.checkLeader(partition, proceed);
    });
  }

  // Delays all partitions, because the connection broke or the leader is unresponsive.
  #onFetchFailed(error: KafkaError): void {
    const { logger, leaderId, settings, clock } = this.#options;
    if (clock.monotonicMs() >= this.#nextWarningMs) {
      logger.warn(`fetching from broker ${leaderId} failed: ${error.message}`);
      this.#nextWarningMs = clock.monotonicMs() + settings.fetchBackoffMs;
    }
    this.#session.handleError(false);
    this.#delayAll();
    this.#scheduleFetch(0);
  }

  #delayAll(): void {
    for (const [partition, state] of this.#states) {
      this.#delay(state, this.#leaderBackoffMs(state));
      this.#dirty.add(partition);
    }
  }

  #delay(state: PartitionFetchState, delayMs = this.#options.settings.fetchBackoffMs): void {
    state.notBeforeMs = this.#options.clock.monotonicMs() + delayMs;
  }

  /** The backoff after an error of the leader. It starts short, because a new leader may not know its role yet. */
  #leaderBackoffMs({ addedMs }: PartitionFetchState): number {
    const { clock, settings } = this.#options;
    return metadataBackoffMs(clock.monotonicMs() - addedMs, settings.fetchBackoffMs);
  }

  #handleResponse(response: FetchResponse): void {
    const { errorCode, sessionId } = response;
    if (errorCode !== ErrorCode.NONE) {
      this.#options.logger.info(`broker ${this.#options.leaderId} ended the fetch session: ${errorNameOf(errorCode)}`);
      this.#session.handleError(errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
      // The broker may have just restarted and know no metadata yet; it must not be flooded with requests.
      const isUnknown =
        errorCode !== ErrorCode.FETCH_SESSION_ID_NOT_FOUND && errorCode !== ErrorCode.INVALID_FETCH_SESSION_EPOCH;
      if (isUnknown) this.#delayAll();
      this.#fetch();
      return;
    }
    this.#session.handleResponse(sessionId);
    for (const { topicId, partitions } of response.responses) {
      const topicPartitions = this.#byTopicId.get(topicId);
      if (topicPartitions === undefined) continue;
      for (const data of partitions) {
        const partition = topicPartitions.get(data.partitionIndex);
        if (partition !== undefined) this.#handlePartition(partition, data);
      }
    }
    this.#fetch();
  }

  #handlePartition(partition: Partition, data: PartitionData): void {
    const state = this.#states.get(partition);
    const sent = this.#session.sentPosition(partition);
    // The partition may have been removed and added again, or have a new leader epoch, since the request was sent.
    if (state === undefined || state.isSuspended || sent === undefined) return;
    if (sent.currentLeaderEpoch !== state.leaderEpoch || sent.fetchOffset !== partition.log.logEndOffset) return;
    const { errorCode } = data;
    this.#dirty.add(partition);
    try {
      if (errorCode !== ErrorCode.NONE) this.#handleError(partition, state, errorCode);
      else if (data.divergingEpoch.endOffset >= 0) this.#truncate(partition, data.divergingEpoch);
      else this.#append(partition, state, data);
    } catch (error) {
      this.#appendFailed(partition, state, error);
    }
  }

  #append(partition: Partition, state: PartitionFetchState, data: PartitionData): void {
    const { sizeBytes, isHighWatermarkMoved } = appendFetched(partition.log, state.leaderEpoch, data);
    state.isInSync = partition.log.logEndOffset >= data.highWatermark;
    if (sizeBytes > 0) {
      const { quota } = this.#options;
      if (quota.isThrottled(partition.topic, partition.partition)) quota.record(sizeBytes);
    } else if ((data.records?.length ?? 0) > 0) {
      // The records have a leader epoch that is not yet in the metadata of this broker.
      this.#delay(state);
    }
    if (isHighWatermarkMoved) partition.onOffsetsChanged();
  }

  #truncateTo(partition: Partition, offset: number): void {
    this.#options.dataLoss.beforeTruncation(partition, offset);
    partition.log.truncateTo(offset);
  }

  #truncate(partition: Partition, diverging: { epoch: number; endOffset: number }): void {
    const before = partition.log.logEndOffset;
    this.#truncateTo(partition, truncationOffset(partition.log, diverging));
    const { logEndOffset } = partition.log;
    const { logger } = this.#options;
    logger.info(
      `${partition}: truncated from ${before} to ${logEndOffset}, the leader's epoch ${diverging.epoch} ends at ${diverging.endOffset}`,
    );
    partition.onOffsetsChanged();
  }

  #appendFailed(partition: Partition, state: PartitionFetchState, error: unknown): void {
    const { logger } = this.#options;
    if (
      error instanceof KafkaError &&
      (error.errorName === 'CORRUPT_MESSAGE' || error.errorName === 'INVALID_RECORD')
    ) {
      // The leader may have truncated its log during the read; the next fetch may succeed.
      logger.error(`${partition}: the records from the leader cannot be appended`, error);
      this.#delay(state);
      return;
    }
    if (error instanceof KafkaError && error.errorName === 'KAFKA_STORAGE_ERROR') {
      this.#options.onWriteError(error);
      // A full disk may get free space again. A failed disk takes its partitions offline anyway.
      if (!isDiskFailure(error))
        logger.error(`${partition}: the records from the leader cannot be written, trying again later`, error);
      state.isSuspended = false;
      state.notBeforeMs = this.#options.clock.monotonicMs() + STORAGE_BACKOFF_MS;
      this.#scheduleFetch(this.#options.settings.fetchBackoffMs);
      return;
    }
    logger.error(`${partition}: replication has stopped until its leader changes`, error);
    state.isSuspended = true;
  }

  #handleError(partition: Partition, state: PartitionFetchState, errorCode: number): void {
    const { logger } = this.#options;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      this.#handleOutOfRange(partition, state);
      return;
    }
    // The partition is added again when the metadata has the newer epoch.
    if (errorCode === ErrorCode.FENCED_LEADER_EPOCH) {
      logger.info(`${partition}: the leader has a newer epoch than ${state.leaderEpoch}`);
      state.isSuspended = true;
      return;
    }
    const backoffMs = this.#leaderBackoffMs(state);
    if (backoffMs === this.#options.settings.fetchBackoffMs)
      logger.info(`${partition}: broker ${this.#options.leaderId} answered ${errorNameOf(errorCode)}, trying again`);
    this.#delay(state, backoffMs);
  }

  #handleOutOfRange(partition: Partition, state: PartitionFetchState): void {
    state.isSuspended = true;
    const retry = (error: unknown): void => {
      this.#options.logger.warn(`${partition}: the leader's offsets are unknown: ${String(error)}`);
      state.isSuspended = false;
      this.#delay(state);
      this.#scheduleFetch(this.#options.settings.fetchBackoffMs);
    };
    // Both requests are sent at once. A later one would wait behind a fetch on the same connection.
    let latest: number | undefined;
    let earliest: number | undefined;
    const resetWhenKnown = (): void => {
      if (latest !== undefined && earliest !== undefined) this.#resetTo(partition, state, latest, earliest);
    };
    this.#listOffset(partition, state, LATEST, retry, (offset) => {
      latest = offset;
      resetWhenKnown();
    });
    this.#listOffset(partition, state, EARLIEST, retry, (offset) => {
      earliest = offset;
      resetWhenKnown();
    });
  }

  #resetTo(partition: Partition, state: PartitionFetchState, latest: number, earliest: number): void {
    try {
      const before = partition.log.logEndOffset;
      resetToLeader(partition.log, latest, earliest, (offset) => this.#truncateTo(partition, offset));
      const { logEndOffset } = partition.log;
      this.#options.logger.warn(
        `${partition}: offset ${before} is out of the leader's range ${earliest} to ${latest}, fetching from ${logEndOffset}`,
      );
      state.isSuspended = false;
      partition.onOffsetsChanged();
      this.#scheduleFetch(0);
    } catch (error) {
      this.#appendFailed(partition, state, error);
    }
  }

  #listOffset(
    partition: Partition,
    state: PartitionFetchState,
    timestamp: number,
    failed: (error: unknown) => void,
    done: (offset: number) => void,
  ): void {
    const { channel, nodeId, settings } = this.#options;
    const requestedPartition = {
      partitionIndex: partition.partition,
      currentLeaderEpoch: state.leaderEpoch,
      timestamp,
    };
    channel.send(
      listOffsetsRequest,
      listOffsetsResponse,
      { replicaId: nodeId, topics: [{ name: partition.topic, partitions: [requestedPartition] }] },
      settings.socketTimeoutMs,
      ({ response, error }) => {
        if (this.#isClosed || this.#states.get(partition) !== state) return;
        this.#dirty.add(partition);
        const data = response?.topics[0]?.partitions[0];
        if (data === undefined) failed(error ?? 'the answer is empty');
        else if (data.errorCode !== ErrorCode.NONE) failed(errorNameOf(data.errorCode));
        else done(data.offset);
      },
      FIRST_VERSION_WITH_LEADER_EPOCHS,
    );
  }
}

function positionOf({ log }: Partition, { leaderEpoch }: PartitionFetchState): SessionFetchPosition {
  const { logStartOffset, logEndOffset, latestEpoch = -1 } = log;
  return { fetchOffset: logEndOffset, logStartOffset, currentLeaderEpoch: leaderEpoch, lastFetchedEpoch: latestEpoch };
}
