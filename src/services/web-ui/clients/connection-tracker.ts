import type { CountedLog } from '../../../admin/inspect/record-counter.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { isLoopback } from '../../../common/base/hosts.ts';
import { type FindOwners, findSocketOwners, machineKey } from '../../../common/base/system/processes/socket-owners.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { BrokerView, ConnectionView } from '../../../server/broker/broker-view.ts';
import type { WebUiContext } from '../context.ts';
import { RateTracker } from '../rates.ts';
import { recordCounterOf, updateRecordCounts } from '../record-counts.ts';
import type { ObservedConnection, TopicActivity, TopicFetchActivity } from './api.ts';
import { connectionKindOf, isKafkaClient, summarizeConnection } from './client-summaries.ts';
import { programOf } from './names.ts';
import type { RequestTap } from './request-tap.ts';

const RATE_WINDOW_MS = 5000;
/** A closed connection is shown for this long after its last activity. */
const CLOSED_RETENTION_MS = 15 * 60_000;
const MAX_CLOSED = 1000;
const MAX_GROUPS = 20;
/**
 * A consumer omits a partition from its fetches while it has buffered records for it. After this long it counts as
 * unassigned.
 */
const POSITION_EXPIRY_MS = 30_000;

/** A consumer's position in a partition. The times are monotonic. */
interface FetchPosition {
  offset: number;
  fetchedMs: number;
  /** The last poll at which it had advanced or had no lag. */
  progressMs: number;
}

/** The state of a connection that is accumulated across polls. */
interface TrackedState {
  /** Undefined until it is looked up. */
  process: ObservedConnection['process'] | undefined;
  readonly groups: Set<string>;
  readonly reads: Map<string, { recordCount: number; readonly positions: Map<number, FetchPosition> }>;
  /** The last poll at which it was open. */
  lastOpenMs: number;
}

type RateOf = (name: string, sum: number) => Pick<TopicActivity, 'recordsPerSecond' | 'isRateUnknown'>;

/** Describes the connections of this broker. It works only when polled, and derives rates from the previous poll. */
export class ConnectionTracker {
  readonly #context: WebUiContext;
  readonly #broker: BrokerView;
  readonly #findOwners: FindOwners;
  readonly #states = new Map<ConnectionView, TrackedState>();
  readonly #rates = new RateTracker(RATE_WINDOW_MS);
  /** The time since which each rate is measured without a break. */
  #measuredSince = new Map<string, number>();
  #lastPollMs = Number.NEGATIVE_INFINITY;
  #processLookup: Promise<void> = Promise.resolve();

  constructor(context: WebUiContext, broker: BrokerView, findOwners = findSocketOwners) {
    this.#context = context;
    this.#broker = broker;
    this.#findOwners = findOwners;
  }

  async poll(tap: RequestTap | undefined): Promise<ObservedConnection[]> {
    const current = this.#broker.connections().filter(isKafkaClient);
    for (const info of [...current, ...this.#broker.recentProducers()])
      getOrInsert(this.#states, info, newTrackedState);
    // Lookups are serialized, so that a poll waits for a process lookup that an earlier poll has started.
    this.#processLookup = this.#processLookup.then(() => this.#findProcesses(current));
    await this.#processLookup;
    const logs = this.#fetchedLogs(current);
    await updateRecordCounts(this.#context, [...logs.values()]);
    const open = new Set(this.#broker.connections());
    const nowMs = this.#context.clock.monotonicMs();
    const measuredSince = new Map<string, number>();
    const wasPolledRecently = nowMs - this.#lastPollMs < RATE_WINDOW_MS;
    const rateOf: RateOf = (name, sum) => {
      // A new counter was 0 at the last poll.
      if (!this.#measuredSince.has(name) && wasPolledRecently) this.#rates.sample(name, 0, this.#lastPollMs);
      const sinceMs = wasPolledRecently ? (this.#measuredSince.get(name) ?? this.#lastPollMs) : nowMs;
      measuredSince.set(name, sinceMs);
      const recordsPerSecond = this.#rates.sample(name, sum, nowMs);
      return {
        recordsPerSecond,
        isRateUnknown: (recordsPerSecond === 0 && nowMs - sinceMs < RATE_WINDOW_MS) || undefined,
      };
    };
    const observed: ObservedConnection[] = [];
    let closedCount = 0;
    for (const [info, state] of [...this.#states].reverse()) {
      const isClosed = !open.has(info);
      if (!isClosed) state.lastOpenMs = nowMs;
      if (info.groupId && state.groups.size < MAX_GROUPS) state.groups.add(info.groupId);
      const writes = this.#produceActivity(info, nowMs, rateOf).filter(
        ({ idleMs }) => !isClosed || idleMs < CLOSED_RETENTION_MS,
      );
      const wasMember = state.groups.size > 0 && nowMs - state.lastOpenMs < CLOSED_RETENTION_MS;
      if (isClosed && (!(writes.length > 0 || wasMember) || ++closedCount > MAX_CLOSED)) {
        this.#states.delete(info);
        continue;
      }
      const reads = isClosed ? [] : this.#fetchActivity(info, state, logs, nowMs, rateOf);
      const groups = [...state.groups];
      observed.push({
        summary: summarizeConnection(this.#broker, info, tap, groups),
        host: info.remoteAddress,
        isClosed,
        process: state.process ?? null,
        groups,
        committedGroup: info.committedGroupId || null,
        transactionalId: info.transactionalId ?? null,
        writes,
        reads,
      });
    }
    this.#rates.retainAll(new Set(measuredSince.keys()));
    this.#measuredSince = measuredSince;
    this.#lastPollMs = nowMs;
    return observed;
  }

  /** The current offsets of the local logs that applications fetch from, by `topic-partition`. */
  #fetchedLogs(connections: readonly ConnectionView[]): Map<string, CountedLog> {
    const logs = new Map<string, CountedLog>();
    const add = (topic: string, partition: number): void => {
      const log = this.#broker.replica(topic, partition)?.log;
      const topicId = this.#broker.metadata.topic(topic)?.id;
      if (log === undefined || topicId === undefined) return;
      const { logStartOffset: startOffset, highWatermark: endOffset, sizeBytes } = log;
      logs.set(partitionName(topic, partition), { topic, topicId, partition, startOffset, endOffset, sizeBytes });
    };
    for (const info of connections.filter((connection) => connectionKindOf(connection) === 'client')) {
      for (const { topicName, partition } of info.fetchedPartitions) add(topicName ?? '', partition);
      for (const [topic, { positions }] of this.#states.get(info)?.reads ?? [])
        for (const partition of positions.keys()) add(topic, partition);
    }
    return logs;
  }

  async #findProcesses(connections: readonly ConnectionView[]): Promise<void> {
    const sockets = connections.flatMap((info) => {
      const state = this.#states.get(info);
      if (state === undefined || state.process !== undefined) return [];
      state.process = null;
      const isLocal = isLoopback(info.remoteAddress) || info.remoteAddress === info.localAddress;
      return isLocal && connectionKindOf(info) === 'client'
        ? [{ port: info.remotePort, peerPort: info.localPort, state }]
        : [];
    });
    if (sockets.length === 0) return;
    const machine = await machineKey();
    for (const [{ state }, { pid, command }] of await this.#findOwners(sockets)) {
      const program = programOf(command);
      if (program !== undefined) state.process = { key: `${machine} ${pid}`, program, pid };
    }
  }

  #produceActivity(info: ConnectionView, nowMs: number, rateOf: RateOf): TopicActivity[] {
    return [...(this.#broker.producedBy(info) ?? [])].flatMap(([topicId, { recordCount, lastMs }]) => {
      const topic = this.#broker.metadata.topicById(topicId)?.name;
      if (topic === undefined) return [];
      const { recordsPerSecond, isRateUnknown } = rateOf(`write ${info.id} ${topicId}`, recordCount);
      const idleMs = Math.round(nowMs - lastMs);
      return { topic, recordsPerSecond, isRateUnknown: idleMs < RATE_WINDOW_MS ? isRateUnknown : undefined, idleMs };
    });
  }

  #fetchActivity(
    info: ConnectionView,
    { reads }: TrackedState,
    logs: ReadonlyMap<string, CountedLog>,
    nowMs: number,
    rateOf: RateOf,
  ): TopicFetchActivity[] {
    if (connectionKindOf(info) !== 'client') return [];
    const fetchedMs = info.lastFetchMs;
    const counter = recordCounterOf(this.#context);
    for (const { topicName = '', partition, fetchOffset } of info.fetchedPartitions) {
      const log = logs.get(partitionName(topicName, partition));
      if (log === undefined) continue;
      // Later offsets are counted in the next poll.
      const offset = Math.min(fetchOffset, log.endOffset);
      const read = getOrInsert(reads, topicName, () => ({
        recordCount: 0,
        positions: new Map<number, FetchPosition>(),
      }));
      const position = getOrInsert(read.positions, partition, () => ({ offset, fetchedMs, progressMs: nowMs }));
      read.recordCount += counter.count({
        topic: topicName,
        partition,
        offset: position.offset,
        endOffset: offset,
      }).count;
      if (offset !== position.offset) position.progressMs = nowMs;
      Object.assign(position, { offset, fetchedMs });
    }
    return [...reads].flatMap(([topic, { recordCount, positions }]) => {
      const partitions = [...positions].flatMap(([partition, position]) => {
        const log = logs.get(partitionName(topic, partition));
        if (log === undefined || fetchedMs - position.fetchedMs > POSITION_EXPIRY_MS) {
          positions.delete(partition);
          return [];
        }
        const { count: lag, isExact } = counter.count({ ...log, offset: Math.max(position.offset, log.startOffset) });
        if (lag === 0) position.progressMs = nowMs;
        const [stalledMs = 0, idleMs = 0] = [position.progressMs, position.fetchedMs].map((ms) =>
          Math.round(nowMs - ms),
        );
        return { partition, lag, isLagEstimate: !isExact || undefined, stalledMs, idleMs };
      });
      if (partitions.length === 0) {
        reads.delete(topic);
        return [];
      }
      const rate = rateOf(`read ${info.id} ${topic}`, recordCount);
      return { topic, ...rate, idleMs: Math.round(nowMs - fetchedMs), partitions };
    });
  }
}

function newTrackedState(): TrackedState {
  return { process: undefined, groups: new Set(), reads: new Map(), lastOpenMs: Number.NEGATIVE_INFINITY };
}
