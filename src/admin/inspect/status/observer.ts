/** Observes groups: computes their consumption, gathers the remaining evidence, and derives their statuses. */
import { effectiveTimeoutMs } from '../../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { mapInSlices, runStepsInSlices } from '../../../common/base/async/steps.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { FetchHistoryView } from '../../../server/broker/operations.ts';
import { type ConsumptionOptions, computeConsumption } from '../consumption/consumption.ts';
import type { DiagnosticsSource } from '../diagnostics.ts';
import type { CommandPrefix } from '../format.ts';
import type { GroupInfo } from '../groups.ts';
import { RecordCounter } from '../record-counter.ts';
import { findRecordTimestamps } from '../record-times.ts';
import { evidenceOf } from './evidence.ts';
import { groupStatusOf, isFinishedConsoleGroup } from './group-status.ts';
import { hasLag, type LaggingPartition, lastCommitMs, oldestLagArrival } from './offset-history.ts';
import { withTransactions } from './open-transactions.ts';
import { withRejections } from './rejections.ts';
import { SampledHistory } from './samples.ts';
import type { GroupEvidence, GroupStatus, PartitionEvidence } from './types.ts';

/** The maximum number of record timestamps, and of record offsets, looked up per observation. */
const MAX_LOOKUPS = 50;
const MAX_CACHED_LOOKUPS = 5000;
const REQUEST_TIMEOUT_MS = 2000;

export interface Observation<G> {
  /** The groups in input order, with the consumption of each partition. */
  readonly groups: G[];
  /** Groups of other protocols, such as Connect's, have no evidence and no status. */
  readonly evidence: GroupEvidence[];
  readonly statuses: Map<string, GroupStatus>;
}

interface SharedState {
  /** An observer whose samples this one continues. */
  readonly previous?: GroupObserver | undefined;
  /** The counter of records, if other views share it. */
  readonly counter?: RecordCounter;
}

function readsTopics({ groupType, protocolType }: GroupInfo): boolean {
  return groupType !== 'classic' || protocolType === 'consumer' || protocolType === '';
}

const keyOf = (entry: PartitionEvidence): string =>
  `${nameOfPartition(entry)} ${entry.next} ${entry.commitHistory.at(-1)?.[0]}`;

/** The last consumer of a group that got the next record, and has since given up the partition or asked for the record again. */
function failedFetchOf(entry: LaggingPartition, { state, history }: GroupEvidence): FetchHistoryView | undefined {
  return entry.fetchHistories.findLast(
    (it) =>
      (it.repeatedOffset === entry.next ||
        (it.firstOffset <= entry.next &&
          entry.next < it.sentOffset &&
          (state === 'Empty' || (it.closedMs ?? -1) >= lastCommitMs(entry)))) &&
      [history?.committer, ...(history?.sessions ?? [])].some((client) => client?.clientId === it.clientId),
  );
}

export class GroupObserver {
  readonly counter: RecordCounter;
  /** True when the timeout may have cut short the last lookup of record ages and open transactions. */
  hasTimedOut = false;
  readonly #source: DiagnosticsSource;
  readonly #prefix: CommandPrefix;
  readonly #samples: SampledHistory;
  #timestamps = new Map<string, number>();
  #recordOffsets = new Map<string, number>();

  constructor(source: DiagnosticsSource, prefix: CommandPrefix, { previous, counter }: SharedState = {}) {
    this.counter = counter ?? previous?.counter ?? new RecordCounter();
    this.#samples = previous === undefined ? new SampledHistory() : previous.#samples;
    this.#source = source;
    this.#prefix = prefix;
  }

  /** The groups with their consumption, for callers that need no status. */
  async withConsumption<G extends GroupInfo>(
    client: KafkaClient,
    groups: readonly G[],
    options?: ConsumptionOptions,
  ): Promise<G[]> {
    return (await this.#computeConsumption(client, groups, options)).groups;
  }

  async observe<G extends GroupInfo>(
    client: KafkaClient,
    found: readonly G[],
    options: ConsumptionOptions = {},
  ): Promise<Observation<G>> {
    const { timeoutMs = effectiveTimeoutMs(client, REQUEST_TIMEOUT_MS) } = options;
    const { clock } = client.environment;
    // Taken first: the group offsets were read earlier, and a status must not count the time of the requests below.
    const nowMs = clock.nowMs();
    const { groups, diagnostics } = await this.#computeConsumption(client, found, { ...options, isForStatus: true });
    const reported = await runStepsInSlices(evidenceOf(groups.filter(readsTopics), diagnostics, nowMs), clock);
    const sampled = await mapInSlices(clock, reported, (group) => {
      const evidence = withRejections(group, diagnostics);
      return evidence.history === null ? this.#samples.add(evidence) : evidence;
    });
    const startMs = clock.monotonicMs();
    const [times, offsets, withOpenTransactions = sampled] = await Promise.all([
      ignoreKafkaError(this.#timestampsOf(client, sampled, timeoutMs)),
      this.#recordOffsetsOf(client, sampled, timeoutMs),
      ignoreKafkaError(withTransactions(client, sampled, { timeoutMs })),
    ]);
    this.hasTimedOut = client.network.throttle.isActive || clock.monotonicMs() - startMs >= timeoutMs;
    const evidence = await mapInSlices(clock, withOpenTransactions, (group) => ({
      ...group,
      partitions: group.partitions.map((entry) => {
        const nextRecordMs = times?.get(keyOf(entry)) ?? null;
        const nextRecordOffset = offsets.get(`${nameOfPartition(entry)} ${group.groupId}`);
        return (nextRecordMs ?? nextRecordOffset) === undefined ? entry : { ...entry, nextRecordMs, nextRecordOffset };
      }),
    }));
    const finishedIds = new Set(evidence.filter(isFinishedConsoleGroup).map(({ groupId }) => groupId));
    const statuses = new Map(
      await mapInSlices(clock, evidence, (group): [string, GroupStatus] => [
        group.groupId,
        groupStatusOf(isFinishedConsoleGroup(group) ? { ...group, partitions: [] } : group, this.#prefix),
      ]),
    );
    const visibleGroups = groups.map((group) =>
      finishedIds.has(group.groupId) ? { ...group, partitions: [] } : group,
    );
    return { groups: visibleGroups, evidence, statuses };
  }

  #computeConsumption<G extends GroupInfo>(
    client: KafkaClient,
    groups: readonly G[],
    options: ConsumptionOptions | undefined,
  ) {
    const sources = { source: this.#source, counter: this.counter };
    return computeConsumption(client, groups, sources, {
      ...options,
      timeoutMs: options?.timeoutMs ?? effectiveTimeoutMs(client, REQUEST_TIMEOUT_MS),
    });
  }

  /** Finds each next record at which a consumer may have failed. Markers, aborted records or compaction gaps may lie before it. */
  async #recordOffsetsOf(
    client: KafkaClient,
    groups: readonly GroupEvidence[],
    timeoutMs: number,
  ): Promise<ReadonlyMap<string, number | undefined>> {
    if (this.#recordOffsets.size > MAX_CACHED_LOOKUPS) this.#recordOffsets = new Map();
    const cache = this.#recordOffsets;
    const lookups = groups.flatMap((group) =>
      group.partitions.filter(hasLag).flatMap((entry) => {
        const fetch = failedFetchOf(entry, group);
        // The time of the fetch tells a recreated topic from its predecessor.
        const key = `${keyOf(entry)} ${fetch?.firstMs} ${fetch?.readsCommitted}`;
        return fetch ? { name: `${nameOfPartition(entry)} ${group.groupId}`, key, entry, fetch } : [];
      }),
    );
    // A status names the partition with the latest commit.
    const unknown = lookups
      .filter(({ key }) => !cache.has(key))
      .sort((a, b) => lastCommitMs(b.entry) - lastCommitMs(a.entry));
    await Promise.all(
      unknown.slice(0, MAX_LOOKUPS).map(async ({ key, entry, fetch }) => {
        const { findRecordOffset } = await import('../offset-gaps.ts');
        const offset = await findRecordOffset(
          client,
          { ...entry, offset: entry.next },
          fetch.readsCommitted,
          timeoutMs,
        );
        if (offset !== undefined) cache.set(key, offset);
      }),
    );
    return new Map(lookups.map(({ name, key }) => [name, cache.get(key)]));
  }

  /** Finds the timestamp of each next record that is older than the history of its partition. */
  async #timestampsOf(
    client: KafkaClient,
    groups: readonly GroupEvidence[],
    timeoutMs: number,
  ): Promise<ReadonlyMap<string, number>> {
    // Another observation may still use the old map.
    if (this.#timestamps.size > MAX_CACHED_LOOKUPS) this.#timestamps = new Map();
    const cache = this.#timestamps;
    const old = groups.flatMap(({ partitions, nowMs }) =>
      partitions.filter(hasLag).filter((entry) => oldestLagArrival(entry, nowMs).fromMs === 0),
    );
    const unknown = old.filter((entry) => !cache.has(keyOf(entry))).slice(0, MAX_LOOKUPS);
    // Markers may lie before the first record.
    const positions = unknown.map((entry) => ({ ...entry, offset: entry.log.endOffset - entry.lag }));
    const times = await findRecordTimestamps(client, positions, timeoutMs);
    for (const [at, entry] of unknown.entries()) if (times[at] !== undefined) cache.set(keyOf(entry), times[at]);
    return cache;
  }
}
