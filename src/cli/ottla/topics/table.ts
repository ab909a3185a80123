import { retentionText, type TopicGroup, type TopicOverview } from '../../../admin/inspect/overview/topics.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import type { CommandContext } from '../../framework/context.ts';
import { displayWidth } from '../../framework/display-width.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { COLUMN_GAP, shortenTo } from '../../terminal/table-width.ts';
import { type Cell, terminalTable, textOf } from '../../terminal/terminal.ts';
import { countCell, lagText } from '../admin/status.ts';

const MAX_GROUPS = 3;
/** A column is dropped rather than shorten a group's name below this width. */
const MIN_GROUP_WIDTH = 8;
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

/** The cell with the groups that consume the topic (`readBy`), for a pipe. */
function groupsText({ topic, readBy, unavailable }: TopicOverview): string {
  if (readBy.length === 0 && unavailable?.groups !== undefined) return 'unknown';
  const texts = readBy.slice(0, MAX_GROUPS).map((group) => groupText(group, topic, false));
  return `${texts.join(', ')}${readBy.length > MAX_GROUPS ? ` and ${readBy.length - MAX_GROUPS} more` : ''}`;
}

/** The same cell for a terminal. To fit `width` it names fewer groups, and at last only a shortened one with its lag. */
function fittedGroupsText(overview: TopicOverview, width: number): string {
  const { topic, readBy } = overview;
  const isPlain = (it: TopicGroup) => Number(groupText(it, topic, true) === it.group);
  const groups = readBy.toSorted((a, b) => isPlain(a) - isPlain(b));
  const [first] = groups;
  if (first === undefined) return groupsText(overview);
  const more = (count: number) => (groups.length > count ? ` +${groups.length - count}` : '');
  for (let count = MAX_GROUPS; count > 0; count--) {
    const text =
      groups
        .slice(0, count)
        .map((it) => groupText(it, topic, true))
        .join(', ') + more(count);
    if (displayWidth(text) <= width) return text;
  }
  const suffix = (first.lag || first.isLagPartial ? ` (lag ${lagText(first)})` : '') + more(1);
  return shortenTo(first.group, Math.max(width - suffix.length, MIN_GROUP_WIDTH), 'middle') + suffix;
}

/**
 * @param columns the terminal width; undefined for a pipe, whose set of columns is kept stable for scripts
 * @param inSync a text such as `2 of 3` for each under-replicated topic
 */
export function overviewTable(
  topics: readonly TopicOverview[],
  columns?: number,
  inSync?: ReadonlyMap<string, string>,
): Promise<string> {
  const isTerminal = columns !== undefined;
  const hasLag = topics.some(({ readBy }) => readBy.some(({ lag }) => lag));
  const replicasCell = ({ topic, replicationFactor }: TopicOverview): Cell => {
    const text = inSync?.get(topic);
    return text === undefined ? String(replicationFactor) : { text, colour: 'yellow' };
  };
  const head = [
    { title: 'Topic' },
    { title: 'Partitions' },
    ...(isTerminal ? [{ title: 'Replicas', dropOrder: 5 }] : []),
    { title: 'Records' },
    { title: 'Size', dropOrder: 3 },
    { title: 'Retention', dropOrder: 2 },
  ];
  const rows = topics.map((topic) => [
    topic.topic,
    String(topic.partitions),
    ...(isTerminal ? [replicasCell(topic)] : []),
    countCell(topic.records, topic.isEstimate),
    topic.sizeBytes === null ? '-' : sizeText(topic.sizeBytes, 'down'),
    retentionText(topic),
  ]);
  const freeWidth = head.reduce(
    (free, { title }, i) =>
      free - COLUMN_GAP - rows.reduce((widest, row) => Math.max(widest, textOf(row[i]).length), title.length),
    columns ?? 0,
  );
  for (const [i, topic] of topics.entries())
    rows[i]?.push(isTerminal ? fittedGroupsText(topic, freeWidth) : groupsText(topic));
  return terminalTable([...head, { title: 'Groups', dropOrder: hasLag ? 4 : 1, shorten: 'end' }], rows, columns);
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
