/**
 * Decides whether a consumer is stalled. A broker sees only fetches and commits, and a slow batch or a rare commit looks like a
 * hang for a while. So a pause is first `unknown`, and a stall only when no healthy application explains it.
 */

import { durationText } from '../../base/text/durations.ts';
import type { SeenReading } from '../../broker/operations.ts';
import { nameOfPartition } from '../../client/types.ts';
import { type CommandPrefix, listed } from '../words.ts';
import type { Cadence } from './commit-cadence.ts';
import { type Consumer, openReadings } from './consumers.ts';
import { committedAhead, fetchesOnDemand, pausesOnPurpose, repeats, replays } from './libraries.ts';
import * as messages from './messages.ts';
import { firstArrival, isWaiting, lastMoveMs, maxOf, sumOf, type Waiting } from './offset-history.ts';
import type { Assessment, GroupEvidence, PartitionEvidence } from './types.ts';

/** Consumers commit every five seconds by default, and Kafka Streams every 30 seconds. */
const PAUSE_MS = 10_000;
const STREAMS_PAUSE_MS = 40_000;
const SLACK_MS = 2000;
/** An external cluster must be observed for this long to see one commit at the default interval. */
export const WATCH_MS = 5500;
/** Few applications commit less often than once a minute. */
const RARE_COMMIT_MS = 65_000;
/** `max.poll.interval.ms`: a member that needs longer for its records loses its partitions. */
const LONG_PAUSE_MS = 300_000;
/** A fetch waits for up to five seconds at the broker, and heartbeats come as often. */
const FETCH_PAUSE_MS = 7000;
const HEARTBEAT_PAUSE_MS = 10_000;
/** The consumer of a retry topic pauses until its next record is due. */
const PLANNED_PAUSE_MS = 30_000;
/** The time that an application may take for a record when nothing is known about it. Large batches have quick records. */
const SMALL_BATCH = { count: 30, recordMs: 1200 };
const LARGE_BATCH_RECORD_MS = 300;

/** A partition whose commit has not moved for longer than usual. */
interface Stall {
  readonly partition: Waiting;
  readonly sinceMs: number;
  /** The length of the pause, without the time in which the consumer was busy with older records. */
  readonly pauseMs: number;
  /** Undefined when the consumer's connection is not known for certain. */
  readonly reading: SeenReading | undefined;
  readonly isFetching: boolean;
  /** True when a connection that may be the consumer's has stopped fetching. */
  readonly mayHaveStopped: boolean;
}

/**
 * What a consumer does while it does not commit; {@link CAUSES} describes each. `outside` means that no fetch history
 * is available.
 */
type Cause = 'repeats' | 'replays' | 'pauses' | 'silent' | 'holds' | 'ignores' | 'fetches' | 'unseen' | 'outside';

function stallOf(partition: Waiting, consumer: Consumer, cadence: Cadence, evidence: GroupEvidence): Stall {
  const { nowMs, watchedSinceMs } = evidence;
  const readings = openReadings(consumer, partition);
  const assignedMs =
    watchedSinceMs ??
    consumer.life?.assignedMs ??
    (consumer.memberId === null ? maxOf(readings, (reading) => reading.firstMs) : nowMs);
  const awaitedMs = maxOf(readings, (reading) =>
    reading.awaitedOffset <= partition.log.endOffset - partition.lag && reading.awaitedOffset <= partition.next + 1
      ? reading.awaitedUntilMs
      : 0,
  );
  const reading = readings.length === 1 ? readings[0] : undefined;
  // A new member that fails at the same record does not reset the stall.
  const beginMs = repeats(partition, reading) ? 0 : assignedMs;
  const sinceMs = Math.max(lastMoveMs(partition), firstArrival(partition, nowMs).toMs, beginMs, awaitedMs);
  // An application with a backlog works through one partition after the other.
  const busyMs = maxOf(cadence.moves, ({ timeMs, arrival }) => {
    const isBehind = timeMs - arrival.toMs > cadence.pauseMs + SLACK_MS || arrival.fromMs <= sinceMs;
    return isBehind && timeMs - sinceMs <= 2 * (timeMs - arrival.fromMs) ? timeMs : 0;
  });
  return {
    partition,
    sinceMs,
    pauseMs: nowMs - Math.max(sinceMs, busyMs),
    reading,
    isFetching: readings.some(({ lastMs }) => nowMs - lastMs < FETCH_PAUSE_MS),
    mayHaveStopped: readings.length === 0 || readings.some(({ lastMs }) => nowMs - lastMs >= FETCH_PAUSE_MS),
  };
}

/** The time that a consumer may need for the records that it has fetched and not committed. */
function batchMs(stalls: readonly Stall[], { recordMs }: Cadence): number {
  const held = stalls.map(({ partition: { next, lag }, reading, isFetching }) => {
    const { sentOffset = next, sentFromOffset = next } = isFetching ? {} : (reading ?? {});
    return {
      count: Math.max(0, Math.min(lag, sentOffset - next)),
      isBegun: sentFromOffset < next && next < sentOffset,
    };
  });
  // An application that commits in the middle of a batch does not wait for its end.
  if (held.some(({ isBegun }) => isBegun)) return 0;
  const total = sumOf(held, (batch) => batch.count);
  const small = Math.min(total, SMALL_BATCH.count);
  const guessMs = small * SMALL_BATCH.recordMs + (total - small) * LARGE_BATCH_RECORD_MS;
  if (recordMs === undefined) return Math.min(guessMs, LONG_PAUSE_MS);
  return Math.min(Math.max(2 * total * recordMs.min, Math.min(guessMs, 2 * total * recordMs.max)), LONG_PAUSE_MS);
}

function hasCommit({ committed }: PartitionEvidence): boolean {
  return committed !== null;
}

function commonDivisor(a: number, b: number): number {
  return b === 0 ? a : commonDivisor(b, a % b);
}

/** Assesses a consumer that goes on fetching and does not commit. */
function assessFetching(stall: Stall, uncommitted: number, { steps }: Cadence, evidence: GroupEvidence) {
  const takesRecords = stall.reading !== undefined && fetchesOnDemand(stall.reading, evidence);
  const isLong = stall.pauseMs >= RARE_COMMIT_MS;
  if (takesRecords) {
    const isOverdue = uncommitted > 2 * maxOf(steps, (step) => step) && (steps.length >= 2 || isLong);
    return isOverdue && steps.length > 0 ? 'stalled' : 'reads';
  }
  // A cache reads from the start each time, and never commits.
  if (steps.length === 0) return isLong && evidence.partitions.some(hasCommit) ? 'stalled' : 'unclear';
  // It may commit after every so many records.
  return steps.length >= 2 && steps.reduce(commonDivisor) > uncommitted ? 'unclear' : 'stalled';
}

function causeOf(
  stall: Stall,
  stalls: readonly Stall[],
  consumer: Consumer,
  cadence: Cadence,
  evidence: GroupEvidence,
): readonly [Cause, 'stalled' | 'unclear' | 'reads'] {
  const { partition, reading, pauseMs } = stall;
  const { nowMs, account } = evidence;
  if (account === null) {
    const isOld = nowMs - firstArrival(partition, nowMs).toMs >= RARE_COMMIT_MS;
    const isOverdue = cadence.steps.length >= 2 && pauseMs >= PAUSE_MS;
    return ['outside', isOld || isOverdue ? 'stalled' : 'unclear'];
  }
  if (repeats(partition, reading)) return ['repeats', 'stalled'];
  if (consumer.life !== undefined && nowMs - consumer.life.heardMs >= HEARTBEAT_PAUSE_MS && stall.mayHaveStopped)
    return ['silent', 'stalled'];
  if (pauseMs < LONG_PAUSE_MS && replays(partition, reading)) return ['replays', 'unclear'];
  if (stall.isFetching) {
    const uncommitted = sumOf(consumer.partitions, ({ lag }) => lag ?? 0);
    // The commits of the other partitions show that this one is left out.
    const isLeftOut = cadence.moves.filter(({ timeMs }) => timeMs > stall.sinceMs + PAUSE_MS / 2).length >= 2;
    return [
      stall.mayHaveStopped ? 'unseen' : 'fetches',
      isLeftOut ? 'stalled' : assessFetching(stall, uncommitted, cadence, evidence),
    ];
  }
  if (consumer.life !== undefined && nowMs - stall.sinceMs < PLANNED_PAUSE_MS && pausesOnPurpose(reading, evidence))
    return ['pauses', 'unclear'];
  const holds = (reading?.sentOffset ?? 0) > partition.next;
  return [holds ? 'holds' : 'ignores', pauseMs < batchMs(stalls, cadence) ? 'unclear' : 'stalled'];
}

const UNSUBSCRIBED =
  'is assigned this partition without subscribing to its topic: two applications probably share the group id.';
const CAUSES: Readonly<Record<Cause, string>> = {
  repeats: 'keeps fetching that record again: it is probably a poison record.',
  replays: 'is replaying older records.',
  pauses: 'has probably paused the partition.',
  silent: 'is connected, but sends no fetches or heartbeats: it hangs in a record, or its process is frozen.',
  holds: 'received the records and stopped fetching: it hangs in one of them, or has paused the partition.',
  ignores: 'does not fetch the partition: it is busy with other records, or has paused it.',
  fetches: 'still fetches, which its library may do in the background: it hangs in a record, or does not commit.',
  unseen:
    'hangs in a record, or does not commit. Another application has the same client.id, so its fetches do not show which.',
  outside: 'hangs in a record, is dead, or does not commit.',
};

/** Checks the lagging partitions of one consumer for a stall; undefined when its commits are no later than usual. */
export function stallStatus(
  consumer: Consumer,
  waiting: readonly Waiting[],
  cadence: Cadence,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const { groupType, assignor, account } = evidence;
  const leastMs =
    groupType === 'streams' || assignor === 'stream' ? STREAMS_PAUSE_MS : account === null ? WATCH_MS : PAUSE_MS;
  const usualPauseMs = Math.max(leastMs, 2 * cadence.pauseMs + SLACK_MS, cadence.maxPauseMs + SLACK_MS);
  const all = waiting.map((partition) => stallOf(partition, consumer, cadence, evidence));
  const found = all
    .filter(({ pauseMs }) => pauseMs >= usualPauseMs)
    .map((stall) => ({ stall, result: causeOf(stall, all, consumer, cadence, evidence) }))
    // An application most likely hangs in the partition of its last commit.
    .sort(
      (a, b) =>
        Number(b.result[0] === 'repeats') - Number(a.result[0] === 'repeats') ||
        lastMoveMs(b.stall.partition) - lastMoveMs(a.stall.partition),
    );
  const worst = ['stalled', 'unclear', 'reads'].flatMap(
    (wanted) => found.find(({ result }) => result[1] === wanted) ?? [],
  )[0];
  if (worst === undefined) return undefined;
  const stalled = found.map(({ stall }) => stall.partition);
  return assessmentOf(worst.stall, worst.result, stalled, consumer, evidence, prefix);
}

function assessmentOf(
  { partition, sinceMs, reading }: Stall,
  [cause, result]: ReturnType<typeof causeOf>,
  stalled: readonly Waiting[],
  consumer: Consumer,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment {
  const { nowMs, partitions } = evidence;
  const place = {
    ...messages.placeOf(partition),
    ...(cause === 'repeats' && reading && { offset: reading.repeatedOffset }),
  };
  const [group, client] = [messages.groupText(evidence), messages.clientText(consumer)];
  const bound = cause === 'outside' ? 'at least ' : '';
  const time = `${bound}${durationText(nowMs - sinceMs)}`;
  const elsewhere = cause === 'repeats' || cause === 'ignores' ? '' : messages.elsewhereText(stalled, partition);
  const isAll = partitions.filter(isWaiting).length === stalled.length;
  const scope = isAll ? '' : ` in ${listed(stalled, nameOfPartition)}`;
  const hasCommits = partitions.some(hasCommit);
  const base = {
    sinceMs,
    place,
    client: consumer.clientId,
    topics: messages.topicsOf(stalled),
    evidence: [`${messages.lagText(stalled, nowMs)}${scope}`, messages.nextText(stalled)],
    ...messages.showRecordCommand(prefix, place),
  };
  if (result !== 'stalled' && cause === 'fetches' && !hasCommits && nowMs - sinceMs >= RARE_COMMIT_MS) {
    const sentence = `${group} has never committed an offset, although ${client} has been fetching for ${time}. Each restart follows auto.offset.reset.`;
    const kind = result === 'reads' ? 'working' : 'unknown';
    return { kind, severity: 'note', rule: 'nothing-committed', sentence, sinceMs, client: consumer.clientId };
  }
  if (result === 'unclear') {
    const sentence = `${group} has not committed past ${messages.placeText(place)} for ${time}. Consumer ${client} may be slow, paused or stuck.`;
    return { ...base, kind: 'unknown', severity: 'note', rule: 'group-unclear', sentence };
  }
  const isOneBehind = cause === 'fetches' && hasCommits && isAll && stalled.every(({ lag }) => lag === 1);
  const offByOne = isOneBehind
    ? ' Committing the offset of a record instead of the next offset also leaves a lag of 1.'
    : '';
  if (result === 'reads') {
    const sentence = `${group} is working: ${client} is consuming, but has not committed for ${time}.${offByOne}`;
    return { kind: 'working', severity: 'note', rule: 'group-working', sentence, sinceMs, client: consumer.clientId };
  }
  const fetchedMs = maxOf(consumer.partitions, (partition) =>
    maxOf(openReadings(consumer, partition), ({ lastMs }) => lastMs),
  );
  const wanted = evidence.members.find(({ memberId }) => memberId === partition.memberId)?.topics ?? [];
  const isUnwanted = evidence.groupType === 'classic' && wanted.length > 0 && !wanted.includes(place.topic);
  const isHanging = cause !== 'repeats' && maxOf(consumer.partitions, lastMoveMs) <= sinceMs + PAUSE_MS;
  // A partition without lag comes first: it is quiet, so its last record is the least likely to be a coincidence.
  const suspects = (isHanging ? committedAhead(consumer, reading) : [])
    .sort((a, b) => (a.lag ?? 0) - (b.lag ?? 0))
    .map(({ topic, partition, next }) => ({ topic, partition, offset: (next ?? 0) - 1 }));
  const [suspect] = suspects;
  const hint =
    suspect && ` Auto-commit includes the record in progress, so check ${listed(suspects, messages.placeText)} first.`;
  return {
    ...base,
    ...(suspect && messages.showRecordCommand(prefix, suspect, 2)),
    kind: 'standing',
    severity: nowMs - sinceMs > LONG_PAUSE_MS ? 'problem' : 'warning',
    rule: hasCommits ? 'group-stands-still' : 'nothing-committed',
    sentence: `${messages.stalledText(evidence, place, sinceMs, bound)}${hasCommits ? '' : ', and has never committed an offset'}. Consumer ${client} ${isUnwanted ? UNSUBSCRIBED : CAUSES[cause]}${hint ?? ''}${offByOne || elsewhere}`,
    notFetchingSinceMs: reading !== undefined && nowMs - fetchedMs >= PAUSE_MS ? fetchedMs : null,
  };
}
