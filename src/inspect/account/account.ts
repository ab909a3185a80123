/**
 * Computes a group's consumption: how many records it has read, has waiting, has skipped or has lost to deletion.
 * `ottla groups`, `ottla topics`, the doctor, the web UI and the test waits all use {@link computeConsumption}. Kafka's
 * tools and the metrics count offsets instead.
 */
import { within } from '../../base/waiting/deadline.ts';
import type { BrokerAccount } from '../../broker/operations.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import { topicsReadBy } from '../../client/admin/groups/streams-groups.ts';
import { comparePartitions, type KafkaClient, nameOfPartition } from '../../client/index.ts';
import { ifAnswered, succeeded } from '../../client/results.ts';
import { type AccountSource, readAccounts } from '../accounts.ts';
import type { GroupFacts, GroupPartitionFacts } from '../groups.ts';
import type { CountedLog, RecordCounter } from '../record-counter.ts';
import { type LogOffsets, type Logs, readLogOffsets, readTopics, type TopicFacts } from '../topics.ts';
import { furtherTopics } from './further-topics.ts';
import { Histories } from './histories.ts';
import type { DroppedRecords, MissedRecords, PartitionAccount, Recreation } from './kinds.ts';
import { type Ledger, ledgerOf, shareLedgerOf } from './ledger.ts';
import { common, type Spans, sizeOf, span, union, without } from './spans.ts';
import { droppedIn } from './totals.ts';

type Topics = ReadonlyMap<string, TopicFacts>;

export interface AccountOptions {
  /** The timeout of each request. */
  readonly timeoutMs?: number | undefined;
  /** The unresponsive brokers, which are not queried. */
  readonly silent?: ReadonlySet<number> | undefined;
  /**
   * Topics and log offsets that the caller has already read. The default is each partition's `log`; missing ones are
   * fetched.
   */
  readonly topics?: Topics | undefined;
  readonly logs?: Logs | undefined;
  /** True when the counter already tracks `logs`. */
  readonly isCounted?: boolean | undefined;
  /** True when the result is used for a group status, which needs more diagnostics. */
  readonly isForStatus?: boolean;
}

export interface Accounted<G> {
  /**
   * The groups, with all partitions of their topics in order. Each partition with a leader has its log offsets and
   * consumption.
   */
  readonly groups: G[];
  /** What the brokers reported about these groups and their topics. */
  readonly seen: BrokerAccount;
}

/** A share group also lists partitions that it has never read. */
const isOwn = ({ committed, member }: GroupPartitionFacts): boolean => committed !== null || member !== undefined;

/** The topics that a group subscribes to or has committed in. A streams group names its topics also while it has no tasks. */
export function topicsOfGroup({ partitions, members, subtopologies = [] }: GroupFacts): Set<string> {
  return new Set([
    ...partitions.filter(isOwn).map(({ topic }) => topic),
    ...members.flatMap(({ subscribedTopics }) => subscribedTopics),
    ...subtopologies.flatMap(topicsReadBy),
  ]);
}

function allPartitions(group: GroupFacts, names: Iterable<string>, topics: Topics): GroupPartitionFacts[] {
  const partitions = new Map(group.partitions.filter(isOwn).map((entry) => [nameOfPartition(entry), entry]));
  for (const topic of group.offsetsError === undefined ? names : []) {
    for (const partition of topics.get(topic)?.partitions.keys() ?? []) {
      const entry = { topic, partition, committed: null };
      if (!partitions.has(nameOfPartition(entry))) partitions.set(nameOfPartition(entry), entry);
    }
  }
  return [...partitions.values()].sort(comparePartitions);
}

async function withTopics(client: KafkaClient, names: readonly string[], options: AccountOptions): Promise<Topics> {
  const { topics: known = new Map(), timeoutMs } = options;
  const missing = names.filter((name) => !known.has(name));
  if (missing.length === 0) return known;
  return new Map([...known, ...((await ifAnswered(readTopics(client, missing, { timeoutMs }))) ?? [])]);
}

/**
 * Drops log offsets that end before a committed offset, so that they are fetched from the leader. A follower learns the
 * high watermark later than a consumer, and a caller may have read end offsets and commits concurrently.
 */
function withoutStaleLogs(logs: Logs, groups: readonly GroupFacts[]): Logs {
  const current = new Map(logs);
  for (const entry of groups.flatMap(({ partitions }) => partitions)) {
    const log = logs.get(nameOfPartition(entry));
    if (log !== undefined && (entry.committed ?? 0) > log.endOffset) current.delete(nameOfPartition(entry));
  }
  return current;
}

async function withLogs(
  client: KafkaClient,
  partitions: readonly GroupPartitionFacts[],
  topics: Topics,
  options: AccountOptions,
): Promise<Logs> {
  const { silent, timeoutMs } = options;
  const known =
    options.logs ??
    new Map(partitions.flatMap((entry) => (entry.log ? [[nameOfPartition(entry), entry.log] as const] : [])));
  // Skip partitions without a responsive leader.
  const missing = partitions.filter((entry) => {
    const leader = topics.get(entry.topic)?.partitions[entry.partition]?.leader ?? -1;
    return !known.has(nameOfPartition(entry)) && leader >= 0 && !silent?.has(leader);
  });
  if (missing.length === 0) return known;
  const unique = [...new Map(missing.map((entry) => [nameOfPartition(entry), entry])).values()];
  return new Map([...known, ...succeeded(await readLogOffsets(client, unique, { timeoutMs }))]);
}

interface Classified {
  readonly entry: GroupPartitionFacts;
  readonly log: LogOffsets | undefined;
  readonly ledger: Ledger | undefined;
  readonly dropped?: DroppedRecords | undefined;
  readonly recreated?: Recreation | undefined;
}

const openSpans = ({ waiting, mayWait, skipped }: Ledger): Spans => union(waiting, mayWait, ...skipped.values());
/** Without a fetch history these would be all records before the commit, which are not worth fetching. */
const pastSpans = ({ read, unknown, unknownCause }: Ledger): Spans =>
  unknownCause === 'no-history' ? [] : union(read, unknown);

/**
 * The logs that need an exact count, excluding control records and compaction gaps, each from the first relevant
 * offset.
 */
function logsToCount(
  classified: readonly Classified[],
  topics: Topics,
  options: AccountOptions,
  spansOf: (ledger: Ledger) => Spans,
): CountedLog[] {
  const logs = new Map<string, CountedLog>();
  for (const { entry, log, ledger } of classified) {
    const name = nameOfPartition(entry);
    if (log === undefined || ledger === undefined || (options.isCounted && options.logs?.has(name))) continue;
    const [first] = spansOf(ledger);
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

function counted({ entry, log, ledger, dropped, recreated }: Classified, counter: RecordCounter): GroupPartitionFacts {
  const { topic, partition, committed, member, unfinishedCount } = entry;
  const bare = { topic, partition, committed, unfinishedCount, ...(member && { member }) };
  if (log === undefined || ledger === undefined) return bare;
  const countsOf = (spans: Spans) =>
    spans.map(([offset, endOffset]) => counter.count({ topic, partition, offset, endOffset }));
  const gone = span(0, log.startOffset);
  // Deleted offsets all count as records: only a long-running counter knows the markers among them, and a new one must
  // agree with it.
  const countOf = (spans: Spans): number =>
    countsOf(without(spans, gone)).reduce((sum, { count }) => sum + count, sizeOf(common(spans, gone)));
  const isExact = (spans: Spans): boolean => countsOf(without(spans, gone)).every((part) => part.isExact);
  const missed = [...ledger.skipped, ['deleted', ledger.deleted] as const].flatMap(
    ([cause, spans]): MissedRecords[] => {
      const count = countOf(spans);
      return count === 0 ? [] : [{ topic, partition, offset: spans[0]?.[0] ?? 0, count, cause }];
    },
  );
  // A share group acknowledges records in any order, and the broker counts the unacknowledged ones.
  const waiting = Math.min(countOf(ledger.waiting), unfinishedCount ?? Number.POSITIVE_INFINITY);
  const skipped = union(...ledger.skipped.values());
  const counts = {
    read: countOf(ledger.read) + countOf(ledger.waiting) - waiting,
    waiting,
    skipped: countOf(skipped),
    deleted: countOf(ledger.deleted),
    unknown: countOf(ledger.unknown),
  };
  const mayWait = countOf(ledger.mayWait);
  const isKnown = committed !== null || ledger.unknownCause !== 'no-history' || ledger.waiting.length > 0;
  const hasPlace = isKnown && (ledger.waiting.length > 0 || mayWait === 0);
  const behind = span(committed ?? log.startOffset, log.startOffset);
  // A single offset that was sent and never committed is most likely the marker of a transaction.
  const unclearLoss = sizeOf(common(ledger.unknown, behind));
  const possibleCount = countOf(common(ledger.unknown, ledger.possibleSkip?.offsets ?? []));
  const account: PartitionAccount = {
    counts,
    missed,
    mayWait,
    lossMs: ledger.lossMs,
    pendingLoss: sizeOf(common(ledger.deleted, behind)) + (unclearLoss > 1 ? unclearLoss : 0),
    unknownCause: counts.unknown === 0 ? null : ledger.unknownCause,
    next: hasPlace ? (ledger.waiting[0]?.[0] ?? Math.max(committed ?? 0, log.endOffset)) : null,
    ...(!isExact(skipped) && { isSkipEstimate: true }),
    ...(ledger.possibleSkip &&
      possibleCount > 0 && { possibleSkip: { clientId: ledger.possibleSkip.clientId, count: possibleCount } }),
    ...(recreated &&
      missed.some(({ offset, cause }) => offset === 0 && (cause === 'seek' || cause === 'latest')) && { recreated }),
    ...(dropped && { dropped }),
  };
  const isLagEstimate = unfinishedCount === undefined && !isExact(ledger.waiting);
  return { ...bare, log, account, lag: hasPlace ? waiting : undefined, ...(isLagEstimate && { isLagEstimate }) };
}

/** Classifies every record of the topics that the groups subscribe to, have been assigned, or have committed in. */
export async function accountFor<G extends GroupFacts>(
  client: KafkaClient,
  groups: readonly G[],
  { source, counter }: { readonly source: AccountSource; readonly counter: RecordCounter },
  given: AccountOptions = {},
): Promise<Accounted<G>> {
  const options = { ...given, logs: given.logs && withoutStaleLogs(given.logs, groups) };
  const groupIds = groups.map(({ groupId }) => groupId);
  const own = groups.map(topicsOfGroup);
  const ask = (names: readonly string[]) =>
    readAccounts(source, {
      groupIds,
      topics: names,
      ...(options.isForStatus && { growingTopics: names, wantsRefusals: true }),
    });
  const namesOf = (): string[] => [...new Set(own.flatMap((names) => [...names]))];
  // End offsets are read before the fetch history, so that a record in flight does not look skipped.
  let topics = await withTopics(client, namesOf(), options);
  const partitionsOf = () => groups.map((group, at) => allPartitions(group, own[at] ?? [], topics));
  let logs = await withLogs(client, partitionsOf().flat(), topics, options);
  const asked = namesOf();
  let seen = await (groups.length === 0 ? readAccounts(async () => [], {}) : ask(asked));
  const coordinated = new Map(seen.groups.map((group) => [group.groupId, group]));
  for (const [at, group] of groups.entries())
    for (const name of furtherTopics(group, coordinated.get(group.groupId), seen)) own[at]?.add(name);
  if (namesOf().length > asked.length) {
    topics = await withTopics(client, namesOf(), { ...options, topics });
    logs = await withLogs(client, partitionsOf().flat(), topics, { ...options, logs });
    seen = await ask(namesOf());
  }
  const histories = new Histories(seen, topics);
  // After a leader change, several brokers report the share partition. The most advanced one sorts last, and wins.
  const runs = seen.shareRuns.toSorted((a, b) => a.stateEpoch - b.stateEpoch || a.offset - b.offset);
  const shares = groupBy(runs, (share) => `${nameOfPartition(share)} ${share.groupId}`);
  const partitions = partitionsOf();
  const classified = groups.map((group, at) => {
    const historyOf = histories.of(group);
    return (partitions[at] ?? []).map((entry): Classified => {
      const log = logs.get(nameOfPartition(entry));
      if (log === undefined) return { entry, log, ledger: undefined };
      const [floorOffset, history] = [histories.floorOffsetOf(entry), historyOf(entry)];
      if (group.groupType !== 'share')
        return {
          entry,
          log,
          ledger: ledgerOf(entry.committed, log, floorOffset, history),
          recreated: history?.recreated,
        };
      const share = shares.get(`${nameOfPartition(entry)} ${group.groupId}`) ?? [];
      const ledger = shareLedgerOf(entry.committed, log, floorOffset, share.at(-1), history !== undefined);
      return { entry, log, ledger, dropped: droppedIn(share) };
    });
  });
  const count = (spansOf: typeof openSpans) =>
    counter.follow(client, logsToCount(classified.flat(), topics, options, spansOf));
  // Count the lag first, so that a long history does not exhaust the limits. Test waits need nothing else.
  const counting = count(openSpans).then(() => (options.isForStatus ? count(pastSpans) : undefined));
  await (options.timeoutMs === undefined
    ? counting
    : within(client.environment.clock, options.timeoutMs, counting, true));
  const accounted = groups.map((group, at) => ({
    ...group,
    partitions: (classified[at] ?? []).map((one) => counted(one, counter)),
  }));
  return { groups: accounted, seen };
}
