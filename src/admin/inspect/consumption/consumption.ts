/**
 * Computes a group's consumption: how many records it has read, has waiting, has skipped or has lost to deletion.
 * `ottla groups`, `ottla topics`, the doctor, the web UI and the test waits all use {@link computeConsumption}. Kafka's
 * tools and the metrics count offsets instead.
 */

import { topicsReadBy } from '../../../client/admin/groups/streams-groups.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../../client/results.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { mapInSlices, runStepsInSlices } from '../../../common/base/async/steps.ts';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { isNamedLikeChangelogOf } from '../../../common/base/internal-topics.ts';
import { comparePartitions, nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { BrokerDiagnostics } from '../../../server/broker/operations.ts';
import type { DroppedRecords, MissedRecords, PartitionConsumption, TopicRecreation } from '../consumption-types.ts';
import { type DiagnosticsSource, readDiagnostics } from '../diagnostics.ts';
import type { GroupInfo, GroupPartitionInfo } from '../groups.ts';
import { hasNoTransactions } from '../metadata-only.ts';
import type { CountedLog, RecordCounter } from '../record-counter.ts';
import { type LogOffsets, type LogOffsetsByPartition, readLogOffsets, readTopics, type TopicInfo } from '../topics.ts';
import { classifyOffsets, classifyShareOffsets, type OffsetClassification } from './classification.ts';
import { PartitionHistories } from './histories.ts';
import { inferredTopics } from './inferred-topics.ts';
import { intersect, type OffsetRanges, offsetRange, sizeOf, subtract, union } from './offset-ranges.ts';
import { mergeDroppedRecords } from './totals.ts';

type Topics = ReadonlyMap<string, TopicInfo>;

export interface ConsumptionOptions {
  /** The timeout of each request. */
  readonly timeoutMs?: number | undefined;
  /** The unresponsive brokers, which are not queried. */
  readonly unresponsive?: ReadonlySet<number> | undefined;
  /**
   * Topics and log offsets that the caller has already read. The default is each partition's `log`; missing ones are
   * fetched.
   */
  readonly topics?: Topics | undefined;
  readonly logs?: LogOffsetsByPartition | undefined;
  /** True when the counter already tracks `logs`. */
  readonly isCounted?: boolean | undefined;
  /** True when the result is used for a group status, which needs more diagnostics. */
  readonly isForStatus?: boolean;
}

export interface ConsumptionResult<G> {
  /**
   * The groups, with all partitions of their topics in order. Each partition with a leader has its log offsets and
   * consumption.
   */
  readonly groups: G[];
  /** What the brokers reported about these groups and their topics. */
  readonly diagnostics: BrokerDiagnostics;
}

/** A share group also lists partitions that it has never read. */
const isUsedByGroup = ({ committed, member }: GroupPartitionInfo): boolean =>
  committed !== null || member !== undefined;

/**
 * The topics that a group subscribes to or has committed in. A streams group names its topics also while it has no tasks.
 * Faust and Quix Streams also subscribe to their own changelogs, but read them only to restore state, and never commit them.
 */
export function topicsOfGroup(
  { groupId, partitions, members, subtopologies = [] }: GroupInfo,
  inferred: readonly string[] = [],
): Set<string> {
  const names = [
    ...partitions.filter(isUsedByGroup).map(({ topic }) => topic),
    ...members.flatMap(({ subscribedTopics }) => subscribedTopics),
    ...inferred,
  ];
  const committed = new Set(partitions.flatMap((it) => (it.committed === null ? [] : it.topic)));
  const inputs = names.filter((name) => committed.has(name) || !isNamedLikeChangelogOf(groupId, name));
  // An application with state has an input.
  return new Set([...(inputs.length > 0 ? inputs : names), ...subtopologies.flatMap(topicsReadBy)]);
}

function allPartitions(group: GroupInfo, names: ReadonlySet<string>, topics: Topics): GroupPartitionInfo[] {
  const used = group.partitions.filter((entry) => isUsedByGroup(entry) && names.has(entry.topic));
  const partitions = new Map(used.map((entry) => [nameOfPartition(entry), entry]));
  for (const topic of group.offsetsError === undefined ? names : []) {
    for (const partition of topics.get(topic)?.partitions.keys() ?? []) {
      const entry = { topic, partition, committed: null };
      if (!partitions.has(nameOfPartition(entry))) partitions.set(nameOfPartition(entry), entry);
    }
  }
  return [...partitions.values()].sort(comparePartitions);
}

async function withTopics(client: KafkaClient, names: readonly string[], options: ConsumptionOptions): Promise<Topics> {
  const { topics: known = new Map(), timeoutMs } = options;
  const missing = names.filter((name) => !known.has(name));
  if (missing.length === 0) return known;
  return new Map([...known, ...((await ignoreKafkaError(readTopics(client, missing, { timeoutMs }))) ?? [])]);
}

/**
 * Drops log offsets that end before a committed offset, so that they are fetched from the leader. A follower learns the
 * high watermark later than a consumer, and a caller may have read end offsets and commits concurrently.
 */
function withoutStaleLogs(logs: LogOffsetsByPartition, groups: readonly GroupInfo[]): LogOffsetsByPartition {
  const current = new Map(logs);
  for (const entry of groups.flatMap(({ partitions }) => partitions)) {
    const log = logs.get(nameOfPartition(entry));
    if (log !== undefined && (entry.committed ?? 0) > log.endOffset) current.delete(nameOfPartition(entry));
  }
  return current;
}

async function withLogs(
  client: KafkaClient,
  partitions: readonly GroupPartitionInfo[],
  topics: Topics,
  options: ConsumptionOptions,
): Promise<LogOffsetsByPartition> {
  const { unresponsive, timeoutMs } = options;
  const known =
    options.logs ??
    new Map(partitions.flatMap((entry) => (entry.log ? [[nameOfPartition(entry), entry.log] as const] : [])));
  // Skip partitions without a responsive leader.
  const missing = partitions.filter((entry) => {
    const leader = topics.get(entry.topic)?.partitions[entry.partition]?.leader ?? -1;
    return !known.has(nameOfPartition(entry)) && leader >= 0 && !unresponsive?.has(leader);
  });
  if (missing.length === 0) return known;
  const unique = [...new Map(missing.map((entry) => [nameOfPartition(entry), entry])).values()];
  return new Map([...known, ...successfulResults(await readLogOffsets(client, unique, { timeoutMs }))]);
}

interface ClassifiedPartition {
  readonly entry: GroupPartitionInfo;
  readonly log: LogOffsets | undefined;
  readonly classification: OffsetClassification | undefined;
  /** The records that a share group archived at its delivery count limit. */
  readonly dropped?: DroppedRecords | undefined;
  readonly recreated?: TopicRecreation | undefined;
}

const unreadRanges = ({ waiting, possibleLag, skipped }: OffsetClassification): OffsetRanges =>
  union(waiting, possibleLag, ...skipped.values());
/** Without a fetch history these would be all records before the commit, which are not worth fetching. */
const pastRanges = ({ read, unknown, unknownCause }: OffsetClassification): OffsetRanges =>
  unknownCause === 'no-history' ? [] : union(read, unknown);

/**
 * The logs that need an exact count, excluding control records and compaction gaps, each from the first relevant
 * offset.
 */
function logsToCount(
  classified: readonly ClassifiedPartition[],
  topics: Topics,
  options: ConsumptionOptions,
  rangesOf: (classification: OffsetClassification) => OffsetRanges,
): CountedLog[] {
  const logs = new Map<string, CountedLog>();
  for (const { entry, log, classification } of classified) {
    const name = nameOfPartition(entry);
    if (log === undefined || classification === undefined || (options.isCounted && options.logs?.has(name))) continue;
    const [first] = rangesOf(classification);
    if (first === undefined || first[0] >= (logs.get(name)?.fromOffset ?? Number.POSITIVE_INFINITY)) continue;
    const { topic, partition } = entry;
    logs.set(name, {
      topic,
      partition,
      ...log,
      topicId: topics.get(topic)?.id ?? '',
      sizeBytes: null,
      fromOffset: first[0],
    });
  }
  return [...logs.values()];
}

function withCounts(
  { entry, log, classification, dropped, recreated }: ClassifiedPartition,
  counter: RecordCounter,
): GroupPartitionInfo {
  const { topic, partition, committed, member, shareLag } = entry;
  if (log === undefined || classification === undefined)
    return { topic, partition, committed, shareLag, ...(member && { member }) };
  const countsOf = (ranges: OffsetRanges) =>
    ranges.map(([offset, endOffset]) => counter.count({ topic, partition, offset, endOffset }));
  const deletedRange = offsetRange(0, log.startOffset);
  // Deleted offsets all count as records: only a long-running counter knows the markers among them, and a new one must
  // agree with it.
  const countOf = (ranges: OffsetRanges): number =>
    countsOf(subtract(ranges, deletedRange)).reduce(
      (sum, { count }) => sum + count,
      sizeOf(intersect(ranges, deletedRange)),
    );
  const isExact = (ranges: OffsetRanges): boolean =>
    countsOf(subtract(ranges, deletedRange)).every((part) => part.isExact);
  const missed = [...classification.skipped, ['deleted', classification.deleted] as const].flatMap(
    ([cause, ranges]): MissedRecords[] => {
      const count = countOf(ranges);
      return count === 0 ? [] : [{ topic, partition, offset: ranges[0]?.[0] ?? 0, count, cause }];
    },
  );
  // A share group acknowledges records in any order, and the broker counts the unacknowledged ones.
  const waiting = Math.min(countOf(classification.waiting), shareLag ?? Number.POSITIVE_INFINITY);
  const skipped = union(...classification.skipped.values());
  const counts = {
    read: countOf(classification.read) + countOf(classification.waiting) - waiting,
    waiting,
    skipped: countOf(skipped),
    deleted: countOf(classification.deleted),
    unknown: countOf(classification.unknown),
  };
  const possibleLag = countOf(classification.possibleLag);
  const isKnown =
    committed !== null || classification.unknownCause !== 'no-history' || classification.waiting.length > 0;
  const hasPosition = isKnown && (classification.waiting.length > 0 || possibleLag === 0);
  const deletedAfterCommit = offsetRange(committed ?? log.startOffset, log.startOffset);
  const deletedUncommitted = intersect(classification.deletedUncommitted, classification.unknown);
  const passed = subtract(intersect(classification.passedUncommitted, classification.unknown), deletedRange);
  const passedCount = countOf(passed);
  const possibleCount = countOf(intersect(classification.unknown, classification.ambiguousSkip?.offsets ?? []));
  const consumption: PartitionConsumption = {
    counts,
    missed,
    possibleLag,
    lastDataLossAtMs: classification.lastDataLossAtMs,
    deletedUnreadCount: sizeOf(intersect(union(classification.deleted, deletedUncommitted), deletedAfterCommit)),
    ...(deletedUncommitted[0] && {
      deletedUncommitted: { offset: deletedUncommitted[0][0], count: sizeOf(deletedUncommitted) },
    }),
    ...(passed[0] && passedCount > 0 && { passedUncommitted: { offset: passed[0][0], count: passedCount } }),
    unknownCause: counts.unknown === 0 ? null : classification.unknownCause,
    next: hasPosition ? (classification.waiting[0]?.[0] ?? Math.max(committed ?? 0, log.endOffset)) : null,
    ...(!isExact(skipped) && { isSkipEstimate: true }),
    ...(classification.ambiguousSkip &&
      possibleCount > 0 && {
        ambiguousSkip: { clientId: classification.ambiguousSkip.clientId, count: possibleCount },
      }),
    ...(recreated &&
      missed.some(({ offset, cause }) => offset === 0 && (cause === 'seek' || cause === 'latest')) && { recreated }),
    ...(dropped && { dropped }),
  };
  const isLagEstimate = shareLag === undefined && !isExact(classification.waiting);
  return {
    topic,
    partition,
    committed,
    shareLag,
    ...(member && { member }),
    log,
    consumption,
    lag: hasPosition ? waiting : undefined,
    ...(isLagEstimate && { isLagEstimate }),
  };
}

/** Classifies every record of the topics that the groups subscribe to, have been assigned, or have committed in. */
export async function computeConsumption<G extends GroupInfo>(
  client: KafkaClient,
  groups: readonly G[],
  { source, counter }: { readonly source: DiagnosticsSource; readonly counter: RecordCounter },
  input: ConsumptionOptions = {},
): Promise<ConsumptionResult<G>> {
  const { clock } = client.environment;
  const options = { ...input, logs: input.logs && withoutStaleLogs(input.logs, groups) };
  const groupIds = groups.map(({ groupId }) => groupId);
  const topicsByGroup = await mapInSlices(clock, groups, (group) => topicsOfGroup(group));
  const queryDiagnostics = (names: readonly string[]) =>
    readDiagnostics(source, {
      groupIds,
      topics: names,
      ...(options.isForStatus && { endOffsetTopics: names, includeRejections: true }),
    });
  const namesOf = (): string[] => [...new Set(topicsByGroup.flatMap((names) => [...names]))];
  // End offsets are read before the fetch history, so that a record in flight does not look skipped.
  let topics = await withTopics(client, namesOf(), options);
  const partitionsOf = () =>
    mapInSlices(clock, groups, (group, index) => allPartitions(group, topicsByGroup[index] ?? new Set(), topics));
  let partitions = await partitionsOf();
  let logs = await withLogs(client, partitions.flat(), topics, options);
  const queriedTopics = namesOf();
  let diagnostics = await (groups.length === 0 ? readDiagnostics(async () => [], {}) : queryDiagnostics(queriedTopics));
  const diagnosticsByGroup = new Map(diagnostics.groups.map((group) => [group.groupId, group]));
  const inferred = await mapInSlices(clock, groups, (group, index) =>
    [...topicsOfGroup(group, inferredTopics(group, diagnosticsByGroup.get(group.groupId), diagnostics))].filter(
      (name) => !topicsByGroup[index]?.has(name),
    ),
  );
  for (const [index, names] of inferred.entries()) for (const name of names) topicsByGroup[index]?.add(name);
  const hasNewTopics = namesOf().length > queriedTopics.length;
  if (hasNewTopics) topics = await withTopics(client, namesOf(), { ...options, topics });
  if (inferred.some((names) => names.length > 0)) partitions = await partitionsOf();
  if (hasNewTopics) {
    logs = await withLogs(client, partitions.flat(), topics, { ...options, logs });
    diagnostics = await queryDiagnostics(namesOf());
  }
  const histories = await runStepsInSlices(PartitionHistories.index(diagnostics, topics), clock);
  // After a leader change, several brokers report the share partition. The most advanced one sorts last, and wins.
  const shareHistories = diagnostics.shareRanges.toSorted((a, b) => a.stateEpoch - b.stateEpoch || a.offset - b.offset);
  const shares = groupBy(shareHistories, (share) => `${nameOfPartition(share)} ${share.groupId}`);
  const hasDeletions = diagnostics.deliveries.some(({ deletions }) => deletions.length > 0);
  const mayHaveMarkers = !(options.isForStatus && hasDeletions && (await hasNoTransactions(client)));
  const classified = await mapInSlices(clock, groups, (group, index) => {
    const historyOf = histories.of(group);
    return (partitions[index] ?? []).map((entry): ClassifiedPartition => {
      const log = logs.get(nameOfPartition(entry));
      if (log === undefined) return { entry, log, classification: undefined };
      // Records before `testStartOffset` belong to earlier tests, and do not count as missed.
      const [testStartOffset, history] = [histories.testStartOffsetOf(entry), historyOf(entry)];
      if (group.groupType !== 'share')
        return {
          entry,
          log,
          classification: classifyOffsets(entry.committed, log, testStartOffset, history, mayHaveMarkers),
          recreated: history?.recreated,
        };
      const share = shares.get(`${nameOfPartition(entry)} ${group.groupId}`) ?? [];
      const classification = classifyShareOffsets(
        entry.committed,
        log,
        testStartOffset,
        share.at(-1),
        history !== undefined,
      );
      return { entry, log, classification, dropped: mergeDroppedRecords(share) };
    });
  });
  const count = (rangesOf: typeof unreadRanges) =>
    counter.refresh(client, logsToCount(classified.flat(), topics, options, rangesOf));
  // Count the lag first, so that a long history does not exhaust the limits. `waitForGroup` needs nothing else.
  const counting = count(unreadRanges).then(() => (options.isForStatus ? count(pastRanges) : undefined));
  await (options.timeoutMs === undefined ? counting : withTimeout(clock, options.timeoutMs, counting, true));
  const countedGroups = await mapInSlices(clock, groups, (group, index) => ({
    ...group,
    partitions: (classified[index] ?? []).map((one) => withCounts(one, counter)),
  }));
  return { groups: countedGroups, diagnostics };
}
