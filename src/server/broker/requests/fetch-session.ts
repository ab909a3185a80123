/**
 * Incremental fetch sessions (KIP-227): a client lists its partitions only once. Later requests and responses contain
 * only the partitions that have changed.
 */

import type { Clock } from '../../../common/base/clock.ts';
import type { Random } from '../../../common/base/random.ts';
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import type { ErrorName } from '../../../common/protocol/error-codes.ts';
import type { FetchRequest } from '../../../common/protocol/messages/01-fetch.ts';
import type { IdleFetchSet } from '../partitions/idle-fetches.ts';
import { type CachedPartition, CachedPartitions } from './fetch-partitions.ts';

const NO_SESSION = 0;
const INITIAL_EPOCH = 0;
const FINAL_EPOCH = -1;
// Kafka's MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS.
const MIN_EVICTION_AGE_MS = 120_000;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;

/** The fields of a partition's fetch result that a session needs. */
export interface FetchPartitionResult {
  readonly request: CachedPartition;
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly recordsSizeBytes: number;
  readonly preferredReadReplica: number;
  readonly hasDivergingEpoch: boolean;
}

/**
 * Everything besides its partitions that determines the results of a fetch, such as the sender. When it differs from
 * that of the last request, all idle partitions wake. Undefined differs from everything.
 */
type FetchFingerprint = readonly (string | number)[] | undefined;

/** The sender of a Fetch request. */
export interface FetchSender {
  readonly apiVersion: number;
  readonly isFollower: boolean;
  readonly fingerprint: FetchFingerprint;
  /** Where to register a partition as idle after a result with only offsets; undefined when it must stay active. */
  idleSetFor(result: FetchPartitionResult): IdleFetchSet | undefined;
}

/** The partitions of one Fetch request, including those of its session. */
export interface FetchContext<A extends FetchPartitionResult = FetchPartitionResult> {
  /** Set when the session does not exist or has another epoch. The response then contains only this error. */
  readonly error: ErrorName | undefined;
  readonly partitions: CachedPartitions;
  /** The partitions that are not idle, in the order in which they are served. */
  readonly active: readonly CachedPartition[];
  /** Selects the results to send, and the session id for the response. Called once. */
  respond(results: readonly A[]): { error: ErrorName | undefined; sessionId: number; results: readonly A[] };
}

class FetchSession {
  readonly id: number;
  readonly isPrivileged: boolean;
  readonly usesTopicIds: boolean;
  readonly partitions: CachedPartitions;
  fingerprint: FetchFingerprint;
  readonly createdMs: number;
  lastUsedMs: number;
  epoch = INITIAL_EPOCH + 1;
  /** The number of partitions at the last use. Kafka also compares sessions by their state at the last use. */
  size = 0;
  canBeEvictedByAll = false;
  canBeEvictedByPrivileged = false;

  constructor(id: number, sender: FetchSender, partitions: CachedPartitions, nowMs: number) {
    this.id = id;
    this.isPrivileged = sender.isFollower;
    this.usesTopicIds = sender.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
    this.fingerprint = sender.fingerprint;
    this.partitions = partitions;
    this.createdMs = nowMs;
    this.lastUsedMs = nowMs;
    this.touch(nowMs);
  }

  touch(nowMs: number): void {
    this.lastUsedMs = nowMs;
    this.size = this.partitions.size;
    this.canBeEvictedByAll = nowMs - this.createdMs > MIN_EVICTION_AGE_MS;
    this.canBeEvictedByPrivileged = !this.isPrivileged || this.canBeEvictedByAll;
  }
}

function nextEpoch(epoch: number): number {
  return epoch === 0x7fffffff ? 1 : epoch + 1;
}

/** All fetch sessions of a broker. */
export class FetchSessionCache {
  readonly #maxSessions: number;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #sessions = new Map<number, FetchSession>();

  /** @param maxSessions `max.incremental.fetch.session.cache.slots` */
  constructor(maxSessions: number, clock: Clock, random: Random) {
    this.#maxSessions = maxSessions;
    this.#clock = clock;
    this.#random = random;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** The partitions of a session; none when it does not exist. */
  partitionsOf(sessionId: number): Iterable<CachedPartition> {
    return this.#sessions.get(sessionId)?.partitions.all() ?? [];
  }

  /**
   * Creates the context of a request. `topicNameOf` finds the names of topic ids (version 13 and later). A session
   * looks up unknown ids again for each request.
   */
  newContext<A extends FetchPartitionResult>(
    request: FetchRequest,
    sender: FetchSender,
    topicNameOf: (id: Uuid) => string | undefined,
  ): FetchContext<A> {
    const usesTopicIds = sender.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
    if (request.sessionEpoch === INITIAL_EPOCH || request.sessionEpoch === FINAL_EPOCH) {
      this.#close(request.sessionId);
      const partitions = new CachedPartitions();
      partitions.lastFetchMs = this.#clock.nowMs();
      mergeRequest(partitions, request, usesTopicIds, topicNameOf);
      if (request.sessionEpoch === FINAL_EPOCH) return sessionlessContext(partitions);
      return this.#fullContext(partitions, sender);
    }
    const session = this.#sessions.get(request.sessionId);
    if (session === undefined) return errorContext('FETCH_SESSION_ID_NOT_FOUND');
    if (session.epoch !== request.sessionEpoch) return errorContext('INVALID_FETCH_SESSION_EPOCH');
    if (session.usesTopicIds !== usesTopicIds) return errorContext('FETCH_SESSION_TOPIC_ID_ERROR');
    session.partitions.onWake = undefined;
    if (!isSameFingerprint(session.fingerprint, sender.fingerprint)) session.partitions.wakeAll();
    session.fingerprint = sender.fingerprint;
    return this.#incrementalContext(session, request, sender, topicNameOf);
  }

  #fullContext<A extends FetchPartitionResult>(partitions: CachedPartitions, sender: FetchSender): FetchContext<A> {
    return {
      error: undefined,
      partitions,
      active: partitions.active(),
      respond: (results) => {
        partitions.onWake = undefined;
        const sessionId = this.#create(partitions, sender);
        if (sessionId !== NO_SESSION) for (const result of results) recordSent(partitions, result, sender);
        return { error: undefined, sessionId, results };
      },
    };
  }

  #incrementalContext<A extends FetchPartitionResult>(
    session: FetchSession,
    request: FetchRequest,
    sender: FetchSender,
    topicNameOf: (id: Uuid) => string | undefined,
  ): FetchContext<A> {
    const { partitions } = session;
    mergeRequest(partitions, request, session.usesTopicIds, topicNameOf);
    for (const topic of request.forgottenTopicsData) {
      const key = session.usesTopicIds ? topic.topicId : topic.topic;
      for (const partition of topic.partitions) partitions.remove(key, partition);
    }
    if (partitions.size === 0) {
      this.#close(session.id);
      return sessionlessContext(partitions);
    }
    // Must come after all wake-ups: only the partitions that are still idle count as fetched again.
    partitions.lastFetchMs = this.#clock.nowMs();
    session.touch(partitions.lastFetchMs);
    session.epoch = nextEpoch(session.epoch);
    const expectedEpoch = session.epoch;
    const active = partitions.active();
    for (const partition of active) partition.topicName ??= topicNameOf(partition.topicId);
    return {
      error: undefined,
      partitions,
      active,
      respond: (results) => {
        // While this request waited, the client may have repeated it on another connection.
        if (session.epoch !== expectedEpoch) {
          return { error: 'INVALID_FETCH_SESSION_EPOCH', sessionId: session.id, results: [] };
        }
        return { error: undefined, sessionId: session.id, results: this.#selectChanged(session, sender, results) };
      },
    };
  }

  #selectChanged<A extends FetchPartitionResult>(
    session: FetchSession,
    sender: FetchSender,
    results: readonly A[],
  ): A[] {
    const { partitions } = session;
    partitions.onWake = undefined;
    const isOpen = this.#sessions.get(session.id) === session;
    return results.filter((result) => {
      const mustRespond = hasChanges(result);
      recordSent(partitions, result, isOpen ? sender : undefined);
      // Partitions with records move to the end, so that all partitions are served despite the size limit.
      if (result.recordsSizeBytes > 0) partitions.moveToEnd(result.request);
      return mustRespond;
    });
  }

  #create(partitions: CachedPartitions, sender: FetchSender): number {
    const nowMs = this.#clock.nowMs();
    if (this.#sessions.size >= this.#maxSessions && !this.#evictFor(partitions.size, sender.isFollower, nowMs)) {
      return NO_SESSION;
    }
    let id: number;
    do id = 1 + this.#random.int(0x7ffffffe);
    while (this.#sessions.has(id));
    this.#sessions.set(id, new FetchSession(id, sender, partitions, nowMs));
    return id;
  }

  // Waking unregisters the idle partitions from their replicas.
  #close(sessionId: number): boolean {
    this.#sessions.get(sessionId)?.partitions.wakeAll();
    return this.#sessions.delete(sessionId);
  }

  // Removes a stale session first. Otherwise the new session may replace an older one of lower value: a consumer's
  // before a follower's, and then the one with fewer partitions.
  #evictFor(size: number, isPrivileged: boolean, nowMs: number): boolean {
    let oldest: FetchSession | undefined;
    let lowestPriority: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      if (oldest === undefined || session.lastUsedMs < oldest.lastUsedMs) oldest = session;
      const isEvictable = isPrivileged ? session.canBeEvictedByPrivileged : session.canBeEvictedByAll;
      if (isEvictable && (lowestPriority === undefined || comparePriority(session, lowestPriority) < 0))
        lowestPriority = session;
    }
    if (oldest === undefined) return false;
    if (nowMs - oldest.lastUsedMs > MIN_EVICTION_AGE_MS) return this.#close(oldest.id);
    if (lowestPriority === undefined || comparePriority({ isPrivileged, size, id: 0 }, lowestPriority) < 0)
      return false;
    return this.#close(lowestPriority.id);
  }
}

interface EvictionKey {
  readonly isPrivileged: boolean;
  readonly size: number;
  readonly id: number;
}

function comparePriority(a: EvictionKey, b: EvictionKey): number {
  if (a.isPrivileged !== b.isPrivileged) return a.isPrivileged ? 1 : -1;
  return a.size - b.size || a.id - b.id;
}

function mergeRequest(
  partitions: CachedPartitions,
  request: FetchRequest,
  usesTopicIds: boolean,
  topicNameOf: (id: Uuid) => string | undefined,
): void {
  for (const topic of request.topics) {
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    const topicName = usesTopicIds ? topicNameOf(topic.topicId) : topic.topic;
    for (const requested of topic.partitions)
      partitions.getOrAdd(topicName, topicId, requested.partition).update(requested);
  }
}

function isSameFingerprint(a: FetchFingerprint, b: FetchFingerprint): boolean {
  return a !== undefined && b !== undefined && a.every((value, i) => value === b[i]);
}

function sessionlessContext<A extends FetchPartitionResult>(partitions: CachedPartitions): FetchContext<A> {
  return {
    error: undefined,
    partitions,
    active: partitions.active(),
    respond: (results) => ({ error: undefined, sessionId: NO_SESSION, results }),
  };
}

function errorContext<A extends FetchPartitionResult>(error: ErrorName): FetchContext<A> {
  const partitions = new CachedPartitions();
  return { error, partitions, active: [], respond: () => ({ error, sessionId: NO_SESSION, results: [] }) };
}

function hasChanges(result: FetchPartitionResult): boolean {
  const { request } = result;
  return (
    result.recordsSizeBytes > 0 ||
    result.errorCode !== 0 ||
    result.highWatermark !== request.sentHighWatermark ||
    result.logStartOffset !== request.sentLogStartOffset ||
    result.preferredReadReplica >= 0 ||
    result.hasDivergingEpoch
  );
}

/**
 * Records the offsets of a result, and marks its partition idle if it had nothing else. `sender` is undefined when the
 * session has ended.
 */
function recordSent(partitions: CachedPartitions, result: FetchPartitionResult, sender: FetchSender | undefined): void {
  const { request } = result;
  // After an error or a diverging epoch, the next successful result must be sent even if no offset has changed: the
  // follower has not used the offsets of this one.
  request.sentHighWatermark = result.errorCode !== 0 || result.hasDivergingEpoch ? -1 : result.highWatermark;
  request.sentLogStartOffset = result.logStartOffset;
  const idleSet = hasChanges(result) ? undefined : sender?.idleSetFor(result);
  if (idleSet !== undefined) partitions.markIdle(request, idleSet);
}
