import { retentionText, type TopicGroup, type TopicOverview } from '../../../admin/inspect/overview/topics.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import type { CommandContext } from '../../framework/context.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { countCell, lagText } from '../admin/status.ts';

const MAX_GROUPS = 3;
/** Time lag below this is normal between two offset commits, and is not shown. */
const MIN_LAG_MS = 10_000;

/**
 * The label of a group's problem in a topic. Its partition and offset (`place`) are left to the note below the table,
 * except for a group blocked by an open transaction (`held`).
 */
function problemIn(topic: string, status: TopicGroup['status']): string[] {
  if (status === undefined || status.severity === 'note') return [];
  const { kind, label, place, topics } = status;
  if (topics.length > 0 && !topics.includes(topic)) return [];
  return [place !== null && kind !== 'held' ? kind : label];
}

/** @param isTerminal false for a pipe, where scripts expect only the lag, in the stable format `3 behind` */
export function groupText(topicGroup: TopicGroup, topic: string, isTerminal: boolean): string {
  const { group, lag, isLagPartial, status } = topicGroup;
  const lagMs = status?.lagMs ?? 0;
  // The time lag is that of the whole group, so it is shown only when this topic accounts for all of the lag.
  const time = !isLagPartial && lagMs >= MIN_LAG_MS && status?.lag === lag ? `, ${durationText(lagMs, 'short')}` : '';
  const lagDetail = isTerminal ? `lag ${lagText(topicGroup)}${time}` : `${lagText(topicGroup)} behind`;
  const details = [...(isTerminal ? problemIn(topic, status) : []), ...(lag || isLagPartial ? [lagDetail] : [])];
  return details.length === 0 ? group : `${group} (${details.join(', ')})`;
}

/** The cell with the groups that consume the topic (`readBy`). */
function groupsText({ topic, readBy, unavailable }: TopicOverview, isTerminal: boolean): string {
  if (readBy.length === 0 && unavailable?.groups !== undefined) return 'unknown';
  const texts = readBy.slice(0, MAX_GROUPS).map((group) => groupText(group, topic, isTerminal));
  return `${texts.join(', ')}${readBy.length > MAX_GROUPS ? ` and ${readBy.length - MAX_GROUPS} more` : ''}`;
}

/** @param columns the terminal width; undefined for a pipe, whose set of columns is kept stable for scripts */
export function overviewTable(topics: readonly TopicOverview[], columns?: number): Promise<string> {
  const isTerminal = columns !== undefined;
  const hasLag = topics.some(({ readBy }) => readBy.some(({ lag }) => lag));
  const head = [
    'Topic',
    'Partitions',
    ...(isTerminal ? [{ title: 'Replicas', dropOrder: 5 }] : []),
    'Records',
    { title: 'Size', dropOrder: 3 },
    { title: 'Retention', dropOrder: 2 },
    { title: 'Groups', dropOrder: hasLag ? 4 : 1, shorten: 'end' } as const,
  ];
  const rows = topics.map((topic) => [
    topic.topic,
    String(topic.partitions),
    ...(isTerminal ? [String(topic.replicationFactor)] : []),
    countCell(topic.records, topic.isEstimate),
    topic.sizeBytes === null ? '-' : sizeText(topic.sizeBytes, 'down'),
    retentionText(topic),
    groupsText(topic, isTerminal),
  ]);
  return terminalTable(head, rows, columns);
}

/** Explains what transactions do to the numbers of the table; empty when no topic has any. */
export function transactionsNote(
  topics: readonly TopicOverview[],
  explainsEstimates: boolean,
  io: CommandContext,
): Message {
  const line = (matches: (topic: TopicOverview) => boolean, text: Message): Message => {
    const names = topics.filter(matches).map(({ topic }) => topic);
    return names.length === 0 ? '' : hintText`${names.join(', ')}: ${text}\n`;
  };
  return joinMessages([
    line(
      ({ isEstimate }) => explainsEstimates && isEstimate === true,
      'the numbers may include aborted or compacted records, and one for the end of each transaction',
    ),
    line(
      ({ openTransactions = 0 }) => openTransactions > 0,
      hintText`a transaction is open, and read_committed consumers wait for it. To see it: [[${suggestOnTarget(io, 'ottla transactions list')}]]`,
    ),
  ]);
}
