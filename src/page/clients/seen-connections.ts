import { getOrInsert } from '../../base/get-or-insert.ts';
import { type FindOwners, findSocketOwners, machineKey } from '../../base/system/processes/socket-owners.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { partitionName } from '../../client/index.ts';
import { isLoopback } from '../../http/addresses.ts';
import type { CountedLog } from '../../inspect/record-counter.ts';
import type { PageContext } from '../context.ts';
import { Rates } from '../rates.ts';
import { counterOf, followLogs } from '../record-counts.ts';
import type { SeenConnection, TopicRead, TopicUse } from './api.ts';
import { isKafkaClient, kindOf, summaryOf } from './client-summaries.ts';
import { programOf } from './names.ts';
import type { Wiretap } from './wiretap.ts';

const AVERAGE_MS = 5000;
/** A closed connection is shown for this long after its last activity. */
const REMEMBERED_MS = 15 * 60_000;
const MAX_CLOSED = 1000;
const MAX_GROUPS = 20;
/**
 * A consumer omits a partition from its fetches while it has buffered records for it. After this long it counts as
 * unassigned.
 */
const GIVEN_UP_MS = 30_000;

/** A consumer's position in a partition. The times are monotonic. */
interface Position {
  offset: number;
  fetchedMs: number;
  /** The last poll at which it had advanced or had no lag. */
  movedMs: number;
}

/** The state of a connection that is accumulated across polls. */
interface Memory {
  /** Undefined until it is looked up. */
  process: SeenConnection['process'] | undefined;
  readonly groups: Set<string>;
  readonly reads: Map<string, { recordCount: number; readonly positions: Map<number, Position> }>;
  /** The last poll at which it was open. */
  openMs: number;
}

type RateOf = (name: string, sum: number) => Pick<TopicUse, 'recordsPerSecond' | 'isRateUnknown'>;

/** Describes the connections of this broker. It works only when polled, and derives rates from the previous poll. */
export class SeenConnections {
  readonly #context: PageContext;
  readonly #broker: BrokerView;
  readonly #findOwners: FindOwners;
  readonly #memories = new Map<ConnectionView, Memory>();
  readonly #rates = new Rates(AVERAGE_MS);
  /** The time since which each rate is measured without a break. */
  #measuredSince = new Map<string, number>();
  #lookedMs = Number.NEGATIVE_INFINITY;
  #lookUp: Promise<void> = Promise.resolve();

  constructor(context: PageContext, broker: BrokerView, findOwners = findSocketOwners) {
    this.#context = context;
    this.#broker = broker;
    this.#findOwners = findOwners;
  }

  async look(tap: Wiretap | undefined): Promise<SeenConnection[]> {
    const present = this.#broker.connections().filter(isKafkaClient);
    for (const info of [...present, ...this.#broker.recentWriters()]) getOrInsert(this.#memories, info, newMemory);
    // Lookups are serialized, so that a poll waits for a process lookup that an earlier poll has started.
    this.#lookUp = this.#lookUp.then(() => this.#findProcesses(present));
    await this.#lookUp;
    const logs = this.#fetchedLogs(present);
    await followLogs(this.#context, [...logs.values()]);
    const open = new Set(this.#broker.connections());
    const nowMs = this.#context.clock.monotonicMs();
    const measuredSince = new Map<string, number>();
    const wasWatched = nowMs - this.#lookedMs < AVERAGE_MS;
    const rateOf: RateOf = (name, sum) => {
      // A new counter was 0 at the last poll.
      if (!this.#measuredSince.has(name) && wasWatched) this.#rates.of(name, 0, this.#lookedMs);
      const sinceMs = wasWatched ? (this.#measuredSince.get(name) ?? this.#lookedMs) : nowMs;
      measuredSince.set(name, sinceMs);
      const recordsPerSecond = this.#rates.of(name, sum, nowMs);
      return { recordsPerSecond, isRateUnknown: (recordsPerSecond === 0 && nowMs - sinceMs < AVERAGE_MS) || undefined };
    };
    const seen: SeenConnection[] = [];
    let closedCount = 0;
    for (const [info, memory] of [...this.#memories].reverse()) {
      const isClosed = !open.has(info);
      if (!isClosed) memory.openMs = nowMs;
      if (info.groupId && memory.groups.size < MAX_GROUPS) memory.groups.add(info.groupId);
      const writes = this.#writesOf(info, nowMs, rateOf).filter(({ idleMs }) => !isClosed || idleMs < REMEMBERED_MS);
      const wasMember = memory.groups.size > 0 && nowMs - memory.openMs < REMEMBERED_MS;
      if (isClosed && (!(writes.length > 0 || wasMember) || ++closedCount > MAX_CLOSED)) {
        this.#memories.delete(info);
        continue;
      }
      const reads = isClosed ? [] : this.#readsOf(info, memory, logs, nowMs, rateOf);
      const groups = [...memory.groups];
      seen.push({
        summary: summaryOf(this.#broker, info, tap, groups),
        host: info.remoteAddress,
        isClosed,
        process: memory.process ?? null,
        groups,
        committedGroup: info.committedGroupId || null,
        transactionalId: info.transactionalId ?? null,
        writes,
        reads,
      });
    }
    this.#rates.keepOnly(new Set(measuredSince.keys()));
    this.#measuredSince = measuredSince;
    this.#lookedMs = nowMs;
    return seen;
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
    for (const info of connections.filter((connection) => kindOf(connection) === 'client')) {
      for (const { topicName, partition } of info.fetched) add(topicName ?? '', partition);
      for (const [topic, { positions }] of this.#memories.get(info)?.reads ?? [])
        for (const partition of positions.keys()) add(topic, partition);
    }
    return logs;
  }

  async #findProcesses(connections: readonly ConnectionView[]): Promise<void> {
    const sockets = connections.flatMap((info) => {
      const memory = this.#memories.get(info);
      if (memory === undefined || memory.process !== undefined) return [];
      memory.process = null;
      const isLocal = isLoopback(info.remoteAddress) || info.remoteAddress === info.localAddress;
      return isLocal && kindOf(info) === 'client' ? [{ port: info.remotePort, peerPort: info.localPort, memory }] : [];
    });
    if (sockets.length === 0) return;
    const machine = await machineKey();
    for (const [{ memory }, { pid, command }] of await this.#findOwners(sockets)) {
      const program = programOf(command);
      if (program !== undefined) memory.process = { key: `${machine} ${pid}`, program, pid };
    }
  }

  #writesOf(info: ConnectionView, nowMs: number, rateOf: RateOf): TopicUse[] {
    return [...(this.#broker.writtenBy(info) ?? [])].flatMap(([topicId, { recordCount, lastMs }]) => {
      const topic = this.#broker.metadata.topicById(topicId)?.name;
      if (topic === undefined) return [];
      const { recordsPerSecond, isRateUnknown } = rateOf(`write ${info.id} ${topicId}`, recordCount);
      const idleMs = Math.round(nowMs - lastMs);
      return { topic, recordsPerSecond, isRateUnknown: idleMs < AVERAGE_MS ? isRateUnknown : undefined, idleMs };
    });
  }

  #readsOf(
    info: ConnectionView,
    { reads }: Memory,
    logs: ReadonlyMap<string, CountedLog>,
    nowMs: number,
    rateOf: RateOf,
  ): TopicRead[] {
    if (kindOf(info) !== 'client') return [];
    const fetchedMs = info.lastFetchMs;
    const counter = counterOf(this.#context);
    for (const { topicName = '', partition, fetchOffset } of info.fetched) {
      const log = logs.get(partitionName(topicName, partition));
      if (log === undefined) continue;
      // Later offsets are counted in the next poll.
      const offset = Math.min(fetchOffset, log.endOffset);
      const read = getOrInsert(reads, topicName, () => ({ recordCount: 0, positions: new Map<number, Position>() }));
      const position = getOrInsert(read.positions, partition, () => ({ offset, fetchedMs, movedMs: nowMs }));
      read.recordCount += counter.count({
        topic: topicName,
        partition,
        offset: position.offset,
        endOffset: offset,
      }).count;
      if (offset !== position.offset) position.movedMs = nowMs;
      Object.assign(position, { offset, fetchedMs });
    }
    return [...reads].flatMap(([topic, { recordCount, positions }]) => {
      const partitions = [...positions].flatMap(([partition, position]) => {
        const log = logs.get(partitionName(topic, partition));
        if (log === undefined || fetchedMs - position.fetchedMs > GIVEN_UP_MS) {
          positions.delete(partition);
          return [];
        }
        const { count: lag, isExact } = counter.count({ ...log, offset: Math.max(position.offset, log.startOffset) });
        if (lag === 0) position.movedMs = nowMs;
        const [stalledMs = 0, idleMs = 0] = [position.movedMs, position.fetchedMs].map((ms) => Math.round(nowMs - ms));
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

function newMemory(): Memory {
  return { process: undefined, groups: new Set(), reads: new Map(), openMs: Number.NEGATIVE_INFINITY };
}
