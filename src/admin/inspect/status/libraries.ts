/** Client library behaviours that change what their fetches and commits mean. */
import { isNamedLikeChangelogOf } from '../../../common/base/internal-topics.ts';
import type { FetchHistoryView } from '../../../server/broker/operations.ts';
import type { Consumer } from './consumers.ts';
import { type LaggingPartition, lastCommitMs, offsetAt } from './offset-history.ts';
import type { GroupEvidence, PartitionEvidence } from './types.ts';

const FETCHES_ON_DEMAND = /^(?:apache-kafka-java|kgo|kafka-python|aiokafka)/;
/** kafkajs does not report its name. */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';
const LIBRDKAFKA = /rdkafka|^confluent-kafka/;
const COMMITS_ON_TIMER = /rdkafka|confluent-kafka|aiokafka/;
/** The default of `auto.commit.interval.ms`. */
const AUTO_COMMIT_INTERVAL_MS = 5000;
const TICK_SLACK_MS = 400;
const MIN_REFETCHES = 3;
const SLACK_MS = 2000;

/** True when the library fetches only after the application has taken the records before. Others, above all librdkafka, fetch far ahead. */
export function fetchesOnDemand({ software }: FetchHistoryView, { assignor }: GroupEvidence): boolean {
  return assignor === KAFKAJS_ASSIGNOR || FETCHES_ON_DEMAND.test(software);
}

/** True for a library whose automatic commits include the record that the application is processing. */
export function commitsRecordInProgress(client: {
  readonly software?: string | undefined;
  readonly clientId: string;
}): boolean {
  return COMMITS_ON_TIMER.test(`${client.software} ${client.clientId}`);
}

/**
 * The partitions whose last committed record the consumer may still be processing; empty unless its commits look automatic.
 * librdkafka and aiokafka commit on a timer, and include the record that they have just handed to the application.
 * Faust and Quix Streams use these libraries and a timer too, but commit only processed records.
 */
export function autoCommittedInFlight(
  { session, clientId, partitions }: Consumer,
  fetchHistory: FetchHistoryView | undefined,
  { groupId, members }: GroupEvidence,
): PartitionEvidence[] {
  const isFrameworkTopic = (name: string): boolean =>
    isNamedLikeChangelogOf(groupId, name) || name.includes(`repartition__${groupId}--`);
  if (members.some(({ topics }) => topics.some(isFrameworkTopic))) return [];
  if (session === undefined || !commitsRecordInProgress({ software: fetchHistory?.software, clientId })) return [];
  const commitTimes = partitions.flatMap((partition) => partition.commitHistory.map(([timeMs]) => timeMs));
  const times = [
    session.connectedMs,
    ...commitTimes.filter((timeMs) => timeMs > session.connectedMs).sort((a, b) => a - b),
  ];
  const distinct = times.filter((timeMs, i) => timeMs - (times[i - 1] ?? 0) > TICK_SLACK_MS);
  // The timer starts before the coordinator is found. So the time of the connection counts only until there are two commits.
  const commits = distinct.slice(distinct.length > 2 ? 1 : 0).slice(-3);
  const ticks = commits.slice(1).map((timeMs, i) => (timeMs - (commits[i] ?? 0)) / AUTO_COMMIT_INTERVAL_MS);
  const isNearInteger = (tick: number): boolean =>
    Math.abs(tick - Math.round(tick)) * AUTO_COMMIT_INTERVAL_MS < TICK_SLACK_MS;
  if (ticks.length === 0 || !ticks.every(isNearInteger)) return [];
  return partitions.filter(
    (it) => lastCommitMs(it) >= (commits.at(-1) ?? 0) && (it.next ?? 0) > (it.log?.startOffset ?? 0),
  );
}

/** True when heartbeats without fetches most likely mean `pause()`. In a hang, librdkafka goes on fetching, and kafkajs sends no heartbeat. */
export function isLikelyPaused(fetchHistory: FetchHistoryView | undefined, { assignor }: GroupEvidence): boolean {
  return assignor === KAFKAJS_ASSIGNOR || LIBRDKAFKA.test(fetchHistory?.software ?? '');
}

/** True when the consumer goes back to one record again and again. librdkafka may have committed it when it handed it out. */
export function isRetryingRecord(partition: LaggingPartition, fetchHistory: FetchHistoryView | undefined): boolean {
  if (fetchHistory === undefined || fetchHistory.repeatCount < MIN_REFETCHES) return false;
  return fetchHistory.repeatedOffset >= partition.next || fetchHistory.repeatedMs > lastCommitMs(partition) + SLACK_MS;
}

/**
 * True when the consumer has sought to before its committed offset. librdkafka commits nothing until it passes that
 * offset again.
 */
export function isReplaying(partition: LaggingPartition, fetchHistory: FetchHistoryView | undefined): boolean {
  if (fetchHistory === undefined) return false;
  const { repeatCount, repeatedOffset, repeatedMs, firstOffset, firstMs } = fetchHistory;
  const [offset, timeMs] = repeatCount > 0 ? [repeatedOffset, repeatedMs] : [firstOffset, firstMs];
  const isBehind = offset < (offsetAt(partition.commitHistory, timeMs) ?? 0) - 1;
  return isBehind && lastCommitMs(partition) < timeMs + AUTO_COMMIT_INTERVAL_MS + SLACK_MS;
}
