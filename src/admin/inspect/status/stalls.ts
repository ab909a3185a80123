/**
 * Decides whether a consumer is stalled (the status kind `standing`, with the offset in `place`). A broker sees only
 * fetches and commits, and a slow batch or a rare commit looks like a hang for a while. So a gap in commits is first
 * `unknown`, and a stall only when no healthy behaviour explains it.
 */

import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { FetchHistoryView } from '../../../server/broker/operations.ts';
import { type CommandPrefix, formatList } from '../format.ts';
import type { CommitCadence } from './commit-cadence.ts';
import { type Consumer, hasDeparted, openFetchHistories } from './consumers.ts';
import { autoCommittedInFlight, fetchesOnDemand, isLikelyPaused, isReplaying, isRetryingRecord } from './libraries.ts';
import * as messages from './messages.ts';
import { hasLag, type LaggingPartition, lastCommitMs, maxOf, oldestLagArrival, sumOf } from './offset-history.ts';
import type { Assessment, GroupEvidence, PartitionEvidence } from './types.ts';

/** Consumers commit every five seconds by default, and Kafka Streams every 30 seconds. */
const MIN_COMMIT_GAP_MS = 10_000;
const STREAMS_MIN_COMMIT_GAP_MS = 40_000;
const SLACK_MS = 2000;
/** An external cluster must be observed for this long to see one commit at the default interval. */
export const MIN_OBSERVATION_MS = 5500;
/** Few applications commit less often than once a minute. */
const MAX_COMMIT_INTERVAL_MS = 65_000;
/** `max.poll.interval.ms`: a member that needs longer for its records loses its partitions. */
const MAX_POLL_INTERVAL_MS = 300_000;
/** A fetch waits for up to five seconds at the broker, and heartbeats come as often. */
const MAX_FETCH_GAP_MS = 7000;
const MAX_HEARTBEAT_GAP_MS = 10_000;
/** The consumer of a retry topic pauses until its next record is due. */
const MAX_DELIBERATE_PAUSE_MS = 30_000;
/** The assumed processing time per record when there are no commits to measure it by. It is lower for large batches. */
const SMALL_BATCH = { count: 30, recordMs: 1200 };
const LARGE_BATCH_RECORD_MS = 300;

/** A partition whose commit has not moved for longer than usual. */
interface Stall {
  readonly partition: LaggingPartition;
  readonly sinceMs: number;
  /** The time without a commit, excluding the time in which the consumer was busy with older records. */
  readonly commitGapMs: number;
  /** Undefined when the consumer's connection is not known for certain. */
  readonly fetchHistory: FetchHistoryView | undefined;
  readonly isFetching: boolean;
  /** True when a connection that may be the consumer's has stopped fetching. */
  readonly mayHaveStopped: boolean;
}

/**
 * What a consumer does while it does not commit; {@link CAUSES} describes each. `no-history` means that no fetch history
 * is available.
 */
type Cause =
  | 'retrying'
  | 'replaying'
  | 'paused'
  | 'unresponsive'
  | 'processing'
  | 'not-fetching'
  | 'fetching'
  | 'ambiguous'
  | 'no-history';

function stallOf(
  partition: LaggingPartition,
  consumer: Consumer,
  cadence: CommitCadence,
  evidence: GroupEvidence,
): Stall {
  const { nowMs, watchedSinceMs } = evidence;
  const fetchHistories = openFetchHistories(consumer, partition);
  const assignedMs =
    watchedSinceMs ??
    consumer.session?.assignedMs ??
    (consumer.memberId === null ? maxOf(fetchHistories, (fetchHistory) => fetchHistory.firstMs) : nowMs);
  const caughtUpUntilMs = maxOf(fetchHistories, (fetchHistory) =>
    fetchHistory.awaitedOffset <= partition.log.endOffset - partition.lag &&
    fetchHistory.awaitedOffset <= partition.next + 1
      ? fetchHistory.awaitedUntilMs
      : 0,
  );
  const fetchHistory = fetchHistories.length === 1 ? fetchHistories[0] : undefined;
  // A new member that fails at the same record does not reset the stall.
  const beginMs = isRetryingRecord(partition, fetchHistory) ? 0 : assignedMs;
  const sinceMs = Math.max(lastCommitMs(partition), oldestLagArrival(partition, nowMs).toMs, beginMs, caughtUpUntilMs);
  // An application with a backlog works through one partition after the other.
  const busyUntilMs = maxOf(cadence.advances, ({ timeMs, arrival }) => {
    const isBehind = timeMs - arrival.toMs > cadence.longestGapMs + SLACK_MS || arrival.fromMs <= sinceMs;
    return isBehind && timeMs - sinceMs <= 2 * (timeMs - arrival.fromMs) ? timeMs : 0;
  });
  return {
    partition,
    sinceMs,
    commitGapMs: nowMs - Math.max(sinceMs, busyUntilMs),
    fetchHistory,
    isFetching: fetchHistories.some(({ lastMs }) => nowMs - lastMs < MAX_FETCH_GAP_MS),
    mayHaveStopped:
      fetchHistories.length === 0 || fetchHistories.some(({ lastMs }) => nowMs - lastMs >= MAX_FETCH_GAP_MS),
  };
}

/** The time that a consumer may need for the records that it has fetched and not committed. */
function estimateBatchProcessingMs(stalls: readonly Stall[], { msPerRecord }: CommitCadence): number {
  const batches = stalls.map(({ partition: { next, lag }, fetchHistory, isFetching }) => {
    const { sentOffset = next, sentFromOffset = next } = isFetching ? {} : (fetchHistory ?? {});
    return {
      count: Math.max(0, Math.min(lag, sentOffset - next)),
      isPartlyCommitted: sentFromOffset < next && next < sentOffset,
    };
  });
  // An application that commits in the middle of a batch does not wait for its end.
  if (batches.some(({ isPartlyCommitted }) => isPartlyCommitted)) return 0;
  const total = sumOf(batches, (batch) => batch.count);
  const small = Math.min(total, SMALL_BATCH.count);
  const guessMs = small * SMALL_BATCH.recordMs + (total - small) * LARGE_BATCH_RECORD_MS;
  if (msPerRecord === undefined) return Math.min(guessMs, MAX_POLL_INTERVAL_MS);
  return Math.min(
    Math.max(2 * total * msPerRecord.min, Math.min(guessMs, 2 * total * msPerRecord.max)),
    MAX_POLL_INTERVAL_MS,
  );
}

function hasCommit({ committed }: PartitionEvidence): boolean {
  return committed !== null;
}

function gcd(a: number, b: number): number {
  return b === 0 ? a : gcd(b, a % b);
}

/** Assesses a consumer that goes on fetching and does not commit. */
function assessFetching(stall: Stall, uncommitted: number, { commitSizes }: CommitCadence, evidence: GroupEvidence) {
  const isPolling = stall.fetchHistory !== undefined && fetchesOnDemand(stall.fetchHistory, evidence);
  const isLong = stall.commitGapMs >= MAX_COMMIT_INTERVAL_MS;
  if (isPolling) {
    const isOverdue = uncommitted > 2 * maxOf(commitSizes, (step) => step) && (commitSizes.length >= 2 || isLong);
    return isOverdue && commitSizes.length > 0 ? 'stalled' : 'consuming';
  }
  // A consumer that fills a cache reads from the start each time, and never commits.
  if (commitSizes.length === 0) return isLong && evidence.partitions.some(hasCommit) ? 'stalled' : 'unclear';
  // It may commit after every so many records.
  return commitSizes.length >= 2 && commitSizes.reduce(gcd) > uncommitted ? 'unclear' : 'stalled';
}

function causeOf(
  stall: Stall,
  stalls: readonly Stall[],
  consumer: Consumer,
  cadence: CommitCadence,
  evidence: GroupEvidence,
): readonly [Cause, 'stalled' | 'unclear' | 'consuming'] {
  const { partition, fetchHistory, commitGapMs } = stall;
  const { nowMs, history } = evidence;
  if (history === null) {
    const isOld = nowMs - oldestLagArrival(partition, nowMs).toMs >= MAX_COMMIT_INTERVAL_MS;
    const isOverdue = cadence.commitSizes.length >= 2 && commitGapMs >= MIN_COMMIT_GAP_MS;
    return ['no-history', isOld || isOverdue ? 'stalled' : 'unclear'];
  }
  if (isRetryingRecord(partition, fetchHistory)) return ['retrying', 'stalled'];
  if (
    consumer.session !== undefined &&
    nowMs - consumer.session.lastHeartbeatMs >= MAX_HEARTBEAT_GAP_MS &&
    stall.mayHaveStopped
  )
    return ['unresponsive', 'stalled'];
  if (commitGapMs < MAX_POLL_INTERVAL_MS && isReplaying(partition, fetchHistory)) return ['replaying', 'unclear'];
  if (stall.isFetching) {
    const uncommitted = sumOf(consumer.partitions, ({ lag }) => lag ?? 0);
    // The commits of the other partitions show that this one is left out.
    const isLeftOut =
      cadence.advances.filter(({ timeMs }) => timeMs > stall.sinceMs + MIN_COMMIT_GAP_MS / 2).length >= 2;
    return [
      stall.mayHaveStopped ? 'ambiguous' : 'fetching',
      isLeftOut ? 'stalled' : assessFetching(stall, uncommitted, cadence, evidence),
    ];
  }
  if (
    consumer.session !== undefined &&
    nowMs - stall.sinceMs < MAX_DELIBERATE_PAUSE_MS &&
    isLikelyPaused(fetchHistory, evidence)
  )
    return ['paused', 'unclear'];
  const hasUncommittedRecords = (fetchHistory?.sentOffset ?? 0) > partition.next;
  return [
    hasUncommittedRecords ? 'processing' : 'not-fetching',
    commitGapMs < estimateBatchProcessingMs(stalls, cadence) ? 'unclear' : 'stalled',
  ];
}

const UNSUBSCRIBED =
  'is assigned this partition without subscribing to its topic: two applications probably share the group id.';
const CAUSES: Readonly<Record<Cause, string>> = {
  retrying: 'keeps fetching that record again: it is probably a poison record.',
  replaying: 'is replaying older records.',
  paused: 'has probably paused the partition.',
  unresponsive: 'is connected, but sends no fetches or heartbeats: it hangs in a record, or its process is frozen.',
  processing: 'received the records and stopped fetching: it hangs in one of them, or has paused the partition.',
  'not-fetching': 'does not fetch the partition: it is busy with other records, or has paused it.',
  fetching: 'still fetches, which its library may do in the background: it hangs in a record, or does not commit.',
  ambiguous:
    'hangs in a record, or does not commit. Another application has the same client.id, so its fetches do not show which.',
  'no-history': 'hangs in a record, is dead, or does not commit.',
};

/** Checks the lagging partitions of one consumer for a stall; undefined when its commits are no later than usual. */
export function stallStatus(
  consumer: Consumer,
  lagging: readonly LaggingPartition[],
  cadence: CommitCadence,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  // A library also leaves for an application that hangs, but then it stays connected.
  if (hasDeparted(consumer.session) && lagging.every((it) => openFetchHistories(consumer, it).length === 0))
    return undefined;
  const { groupType, assignor, history } = evidence;
  const minGapMs =
    groupType === 'streams' || assignor === 'stream'
      ? STREAMS_MIN_COMMIT_GAP_MS
      : history === null
        ? MIN_OBSERVATION_MS
        : MIN_COMMIT_GAP_MS;
  const stallThresholdMs = Math.max(
    minGapMs,
    2 * cadence.longestGapMs + SLACK_MS,
    cadence.longestGapUpperBoundMs + SLACK_MS,
  );
  const all = lagging.map((partition) => stallOf(partition, consumer, cadence, evidence));
  const found = all
    .filter(({ commitGapMs }) => commitGapMs >= stallThresholdMs)
    .map((stall) => ({ stall, result: causeOf(stall, all, consumer, cadence, evidence) }))
    // An application most likely hangs in the partition of its last commit.
    .sort(
      (a, b) =>
        Number(b.result[0] === 'retrying') - Number(a.result[0] === 'retrying') ||
        lastCommitMs(b.stall.partition) - lastCommitMs(a.stall.partition),
    );
  const worst = ['stalled', 'unclear', 'consuming'].flatMap(
    (level) => found.find(({ result }) => result[1] === level) ?? [],
  )[0];
  if (worst === undefined) return undefined;
  const stalled = found.map(({ stall }) => stall.partition);
  return assessmentOf(worst.stall, worst.result, stalled, consumer, evidence, prefix);
}

function assessmentOf(
  { partition, sinceMs, fetchHistory }: Stall,
  [cause, result]: ReturnType<typeof causeOf>,
  stalled: readonly LaggingPartition[],
  consumer: Consumer,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment {
  const { nowMs, partitions } = evidence;
  const position = {
    ...messages.positionOf(partition),
    ...(cause === 'retrying' && fetchHistory && { offset: fetchHistory.repeatedOffset }),
  };
  const [group, client] = [messages.groupText(evidence), messages.clientText(consumer)];
  const durationPrefix = cause === 'no-history' ? 'at least ' : '';
  const time = `${durationPrefix}${durationText(nowMs - sinceMs)}`;
  const otherSuspects =
    cause === 'retrying' || cause === 'not-fetching' ? '' : messages.otherSuspectsText(stalled, partition);
  const areAllStalled = partitions.filter(hasLag).length === stalled.length;
  const scope = areAllStalled ? '' : ` in ${formatList(stalled, nameOfPartition)}`;
  const hasCommits = partitions.some(hasCommit);
  const base = {
    sinceMs,
    place: position,
    client: consumer.clientId,
    topics: messages.topicsOf(stalled),
    evidence: [`${messages.lagText(stalled, nowMs)}${scope}`, messages.nextRecordText(stalled)],
    ...messages.showRecordCommand(prefix, position),
  };
  if (result !== 'stalled' && cause === 'fetching' && !hasCommits && nowMs - sinceMs >= MAX_COMMIT_INTERVAL_MS) {
    const message = `${group} has never committed an offset, although ${client} has been fetching for ${time}. Each restart follows auto.offset.reset.`;
    const kind = result === 'consuming' ? 'working' : 'unknown';
    return { kind, severity: 'note', rule: 'nothing-committed', sentence: message, sinceMs, client: consumer.clientId };
  }
  if (result === 'unclear') {
    const message = `${group} has not committed past ${messages.positionText(position)} for ${time}. Consumer ${client} may be slow, paused or stuck.`;
    return { ...base, kind: 'unknown', severity: 'note', rule: 'group-unclear', sentence: message };
  }
  const isOneBehind = cause === 'fetching' && hasCommits && areAllStalled && stalled.every(({ lag }) => lag === 1);
  const offByOne = isOneBehind
    ? ' Committing the offset of a record instead of the next offset also leaves a lag of 1.'
    : '';
  if (result === 'consuming') {
    const message = `${group} is working: ${client} is consuming, but has not committed for ${time}.${offByOne}`;
    return {
      kind: 'working',
      severity: 'note',
      rule: 'group-working',
      sentence: message,
      sinceMs,
      client: consumer.clientId,
    };
  }
  const fetchedMs = maxOf(consumer.partitions, (partition) =>
    maxOf(openFetchHistories(consumer, partition), ({ lastMs }) => lastMs),
  );
  const subscribed = evidence.members.find(({ memberId }) => memberId === partition.memberId)?.topics ?? [];
  const isUnsubscribed =
    evidence.groupType === 'classic' && subscribed.length > 0 && !subscribed.includes(position.topic);
  const isHanging = cause !== 'retrying' && maxOf(consumer.partitions, lastCommitMs) <= sinceMs + MIN_COMMIT_GAP_MS;
  // A partition without lag comes first: it is quiet, so its last record is the least likely to be a coincidence.
  const suspects = (isHanging ? autoCommittedInFlight(consumer, fetchHistory, evidence) : [])
    .sort((a, b) => (a.lag ?? 0) - (b.lag ?? 0))
    .map(({ topic, partition, next }) => ({ topic, partition, offset: (next ?? 0) - 1 }));
  const [suspect] = suspects;
  const hint =
    suspect &&
    ` If it uses auto-commit, which includes the record in progress, check ${formatList(suspects, messages.positionText)} first.`;
  return {
    ...base,
    ...(suspect && messages.showRecordCommand(prefix, suspect, 2)),
    kind: 'standing',
    severity: nowMs - sinceMs > MAX_POLL_INTERVAL_MS ? 'problem' : 'warning',
    rule: hasCommits ? 'group-stands-still' : 'nothing-committed',
    sentence: `${messages.stalledText(evidence, position, sinceMs, durationPrefix)}${hasCommits ? '' : ', and has never committed an offset'}. Consumer ${client} ${isUnsubscribed ? UNSUBSCRIBED : CAUSES[cause]}${hint ?? ''}${offByOne || otherSuspects}`,
    notFetchingSinceMs: fetchHistory !== undefined && nowMs - fetchedMs >= MIN_COMMIT_GAP_MS ? fetchedMs : null,
  };
}
