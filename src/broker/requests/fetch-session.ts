/**
 * Incremental fetch sessions (KIP-227): a client lists its partitions only once. Later requests contain only changes,
 * and responses contain only partitions with news.
 */

import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { type Uuid, ZERO_UUID } from '../../base/uuid.ts';
import type { ErrorName } from '../../protocol/error-codes.ts';
import type { FetchRequest } from '../../protocol/messages/01-fetch.ts';

const NO_SESSION = 0;
const INITIAL_EPOCH = 0;
const FINAL_EPOCH = -1;
// Kafka's MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS.
const EVICTION_MS = 120_000;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;

/** A partition in a fetch session: the request for it, and the offsets in its last response. */
export class FetchPartition {
  /** The topic's name; undefined while the topic id is unknown. */
  topicName: string | undefined;
  readonly topicId: Uuid;
  readonly partition: number;
  fetchOffset = 0;
  maxBytes = 0;
  /** The leader epoch in the request; -1 = none. */
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  followerLogStartOffset = -1;
  sentHighWatermark = -1;
  sentLogStartOffset = -1;

  constructor(topicName: string | undefined, topicId: Uuid, partition: number) {
    this.topicName = topicName;
    this.topicId = topicId;
    this.partition = partition;
  }

  update(request: FetchRequest['topics'][number]['partitions'][number]): void {
    this.fetchOffset = request.fetchOffset;
    this.maxBytes = request.partitionMaxBytes;
    this.currentLeaderEpoch = request.currentLeaderEpoch;
    this.lastFetchedEpoch = request.lastFetchedEpoch;
    this.followerLogStartOffset = request.logStartOffset;
  }
}

/** The parts of a partition's answer that a session needs. */
export interface FetchPartitionAnswer {
  readonly request: FetchPartition;
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly recordsSizeBytes: number;
  readonly preferredReadReplica: number;
  readonly hasDivergingEpoch: boolean;
}

/** The partitions of one Fetch request, including those of its session. */
export interface FetchContext<A extends FetchPartitionAnswer = FetchPartitionAnswer> {
  /** Set when the session does not exist or has another epoch. The response then contains only this error. */
  readonly error: ErrorName | undefined;
  readonly partitions: Iterable<FetchPartition>;
  /** Selects the answers to send, and the session id for the response. Called once. */
  respond(answers: readonly A[]): { error: ErrorName | undefined; sessionId: number; answers: readonly A[] };
}

/** The partitions of a session in the order in which they are served. They can be looked up by topic and number. */
class PartitionSet {
  readonly #inOrder = new Set<FetchPartition>();
  readonly #byTopic = new Map<string, Map<number, FetchPartition>>();

  get size(): number {
    return this.#inOrder.size;
  }

  [Symbol.iterator](): Iterator<FetchPartition> {
    return this.#inOrder[Symbol.iterator]();
  }

  find(topicKey: string, partition: number): FetchPartition | undefined {
    return this.#byTopic.get(topicKey)?.get(partition);
  }

  add(partition: FetchPartition): void {
    const key = topicKeyOf(partition.topicName, partition.topicId);
    const topicPartitions = this.#byTopic.get(key);
    if (topicPartitions === undefined) this.#byTopic.set(key, new Map([[partition.partition, partition]]));
    else topicPartitions.set(partition.partition, partition);
    this.#inOrder.add(partition);
  }

  remove(topicKey: string, index: number): void {
    const topicPartitions = this.#byTopic.get(topicKey);
    const partition = topicPartitions?.get(index);
    if (topicPartitions === undefined || partition === undefined) return;
    topicPartitions.delete(index);
    if (topicPartitions.size === 0) this.#byTopic.delete(topicKey);
    this.#inOrder.delete(partition);
  }

  has(partition: FetchPartition): boolean {
    return this.#inOrder.has(partition);
  }

  moveToEnd(partition: FetchPartition): void {
    this.#inOrder.delete(partition);
    this.#inOrder.add(partition);
  }
}

// A session uses either topic names or topic ids, so the two types of key never mix.
function topicKeyOf(topicName: string | undefined, topicId: Uuid): string {
  return topicId === ZERO_UUID ? (topicName ?? '') : topicId;
}

class FetchSession {
  readonly id: number;
  readonly isPrivileged: boolean;
  readonly usesTopicIds: boolean;
  readonly partitions: PartitionSet;
  readonly createdMs: number;
  lastUsedMs: number;
  epoch = INITIAL_EPOCH + 1;
  /** The number of partitions at the last use. Kafka also compares sessions by their state at the last use. */
  size = 0;
  canBeEvictedByAll = false;
  canBeEvictedByPrivileged = false;

  constructor(id: number, isPrivileged: boolean, usesTopicIds: boolean, partitions: PartitionSet, nowMs: number) {
    this.id = id;
    this.isPrivileged = isPrivileged;
    this.usesTopicIds = usesTopicIds;
    this.partitions = partitions;
    this.createdMs = nowMs;
    this.lastUsedMs = nowMs;
    this.touch(nowMs);
  }

  touch(nowMs: number): void {
    this.lastUsedMs = nowMs;
    this.size = this.partitions.size;
    this.canBeEvictedByAll = nowMs - this.createdMs > EVICTION_MS;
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
  partitionsOf(sessionId: number): Iterable<FetchPartition> {
    return this.#sessions.get(sessionId)?.partitions ?? [];
  }

  /**
   * Creates the context of a request. `topicNameOf` finds the names of topic ids (version 13 and later). A session
   * looks up unknown ids again for each request.
   */
  newContext<A extends FetchPartitionAnswer>(
    request: FetchRequest,
    apiVersion: number,
    isFollower: boolean,
    topicNameOf: (id: Uuid) => string | undefined,
  ): FetchContext<A> {
    const usesTopicIds = apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
    if (request.sessionEpoch === INITIAL_EPOCH || request.sessionEpoch === FINAL_EPOCH) {
      if (request.sessionId !== NO_SESSION) this.#sessions.delete(request.sessionId);
      const partitions = new PartitionSet();
      mergeRequest(partitions, request, usesTopicIds, topicNameOf);
      if (request.sessionEpoch === FINAL_EPOCH) return sessionless(partitions);
      return this.#full(partitions, usesTopicIds, isFollower);
    }
    const session = this.#sessions.get(request.sessionId);
    if (session === undefined) return failed('FETCH_SESSION_ID_NOT_FOUND');
    if (session.epoch !== request.sessionEpoch) return failed('INVALID_FETCH_SESSION_EPOCH');
    if (session.usesTopicIds !== usesTopicIds) return failed('FETCH_SESSION_TOPIC_ID_ERROR');
    return this.#incremental(session, request, topicNameOf);
  }

  #full<A extends FetchPartitionAnswer>(
    partitions: PartitionSet,
    usesTopicIds: boolean,
    isFollower: boolean,
  ): FetchContext<A> {
    return {
      error: undefined,
      partitions,
      respond: (answers) => {
        for (const { request, highWatermark, logStartOffset, hasDivergingEpoch } of answers) {
          request.sentHighWatermark = hasDivergingEpoch ? -1 : highWatermark;
          request.sentLogStartOffset = logStartOffset;
        }
        return { error: undefined, sessionId: this.#create(partitions, usesTopicIds, isFollower), answers };
      },
    };
  }

  #incremental<A extends FetchPartitionAnswer>(
    session: FetchSession,
    request: FetchRequest,
    topicNameOf: (id: Uuid) => string | undefined,
  ): FetchContext<A> {
    mergeRequest(session.partitions, request, session.usesTopicIds, topicNameOf);
    for (const topic of request.forgottenTopicsData) {
      const key = session.usesTopicIds ? topic.topicId : topic.topic;
      for (const partition of topic.partitions) session.partitions.remove(key, partition);
    }
    if (session.partitions.size === 0) {
      this.#sessions.delete(session.id);
      return sessionless(session.partitions);
    }
    session.touch(this.#clock.nowMs());
    session.epoch = nextEpoch(session.epoch);
    const expectedEpoch = session.epoch;
    for (const partition of session.partitions) {
      if (partition.topicName === undefined) partition.topicName = topicNameOf(partition.topicId);
    }
    return {
      error: undefined,
      partitions: session.partitions,
      respond: (answers) => {
        // While this request waited, the client may have repeated it on another connection.
        if (session.epoch !== expectedEpoch) {
          return { error: 'INVALID_FETCH_SESSION_EPOCH', sessionId: session.id, answers: [] };
        }
        return { error: undefined, sessionId: session.id, answers: selectChanged(session, answers) };
      },
    };
  }

  #create(partitions: PartitionSet, usesTopicIds: boolean, isPrivileged: boolean): number {
    const nowMs = this.#clock.nowMs();
    if (this.#sessions.size >= this.#maxSessions && !this.#evictFor(partitions.size, isPrivileged, nowMs)) {
      return NO_SESSION;
    }
    let id: number;
    do id = 1 + this.#random.int(0x7ffffffe);
    while (this.#sessions.has(id));
    this.#sessions.set(id, new FetchSession(id, isPrivileged, usesTopicIds, partitions, nowMs));
    return id;
  }

  // Removes a stale session first. Otherwise the new session may replace an older one of lower value: a consumer's
  // before a follower's, and then the one with fewer partitions.
  #evictFor(size: number, isPrivileged: boolean, nowMs: number): boolean {
    let oldest: FetchSession | undefined;
    let cheapest: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      if (oldest === undefined || session.lastUsedMs < oldest.lastUsedMs) oldest = session;
      const isEvictable = isPrivileged ? session.canBeEvictedByPrivileged : session.canBeEvictedByAll;
      if (isEvictable && (cheapest === undefined || compareValue(session, cheapest) < 0)) cheapest = session;
    }
    if (oldest === undefined) return false;
    if (nowMs - oldest.lastUsedMs > EVICTION_MS) return this.#sessions.delete(oldest.id);
    if (cheapest === undefined || compareValue({ isPrivileged, size, id: 0 }, cheapest) < 0) return false;
    return this.#sessions.delete(cheapest.id);
  }
}

interface SessionValue {
  readonly isPrivileged: boolean;
  readonly size: number;
  readonly id: number;
}

function compareValue(a: SessionValue, b: SessionValue): number {
  if (a.isPrivileged !== b.isPrivileged) return a.isPrivileged ? 1 : -1;
  return a.size - b.size || a.id - b.id;
}

function mergeRequest(
  partitions: PartitionSet,
  request: FetchRequest,
  usesTopicIds: boolean,
  topicNameOf: (id: Uuid) => string | undefined,
): void {
  for (const topic of request.topics) {
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    const topicName = usesTopicIds ? topicNameOf(topic.topicId) : topic.topic;
    const key = topicKeyOf(topicName, topicId);
    for (const requestedPartition of topic.partitions) {
      let partition = partitions.find(key, requestedPartition.partition);
      if (partition === undefined) {
        partition = new FetchPartition(topicName, topicId, requestedPartition.partition);
        partitions.add(partition);
      }
      partition.update(requestedPartition);
    }
  }
}

function sessionless<A extends FetchPartitionAnswer>(partitions: PartitionSet): FetchContext<A> {
  return {
    error: undefined,
    partitions,
    respond: (answers) => ({ error: undefined, sessionId: NO_SESSION, answers }),
  };
}

function failed<A extends FetchPartitionAnswer>(error: ErrorName): FetchContext<A> {
  return { error, partitions: [], respond: () => ({ error, sessionId: NO_SESSION, answers: [] }) };
}

function selectChanged<A extends FetchPartitionAnswer>(session: FetchSession, answers: readonly A[]): A[] {
  return answers.filter((answer) => {
    const { request } = answer;
    if (!session.partitions.has(request)) return false;
    const hasRecords = answer.recordsSizeBytes > 0;
    const isError = answer.errorCode !== 0;
    const mustRespond =
      hasRecords ||
      isError ||
      answer.highWatermark !== request.sentHighWatermark ||
      answer.logStartOffset !== request.sentLogStartOffset ||
      answer.preferredReadReplica >= 0 ||
      answer.hasDivergingEpoch;
    // After an error or a diverging epoch, the next successful answer must be sent even if no offset has changed: the
    // follower has not used the offsets of this one.
    request.sentHighWatermark = isError || answer.hasDivergingEpoch ? -1 : answer.highWatermark;
    request.sentLogStartOffset = answer.logStartOffset;
    // Partitions with records move to the end, so that all partitions are served despite the size limit.
    if (hasRecords) session.partitions.moveToEnd(request);
    return mustRespond;
  });
}
