import { memberName } from '../../../admin/doctor/member-name.ts';
import { nameText } from '../../../admin/inspect/format.ts';
import { type GroupOverview, groupOverviewJson, groupOverviews } from '../../../admin/inspect/overview/groups.ts';
import { partitionsByTopic } from '../../../client/admin/by-topic.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { messageText } from '../../framework/render.ts';
import { suggestionText } from '../../targeting/suggested-command.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { type AdminOptions, exactOption, groupOptions } from '../admin/options.ts';
import { incompleteStatusNote, lagText, observerFor, paragraph, widthOf } from '../admin/status.ts';
import { groupUnavailableNotes, requireGroups, selectGroups, withGroups } from './session.ts';

export const describe = defineCommand({
  name: 'describe',
  aliases: ['info', 'get', 'lag'],
  summary: 'Show the offsets, lag and members of groups',
  keywords: 'member offset assignment position behind progress who backlog pending',
  arguments: { '[group...]': 'Groups to describe' },
  options: () => [exactOption(), option('-s, --print-summary'), groupOptions()],
  examples: { 'ottla groups describe billing': 'Show the consumer and the lag of each partition' },
  watch: true,
  json: 'document',
  run: (args, options: AdminOptions, io) =>
    withGroups(args, options, io, async (session) => {
      const listings = await requireGroups(session, await selectGroups(session, 'describe'));
      const groups = await groupOverviews(session.admin, listings, session.initialMetadata, await observerFor(session));
      if (io.output === 'json') io.stderr.write(incompleteStatusNote(io));
      const view = async () => (await Promise.all(groups.map((group) => groupText(group, io)))).join('\n');
      return {
        json: groups.map(groupOverviewJson),
        view,
        notes: () => groupUnavailableNotes(groups) + incompleteStatusNote(io),
      };
    }),
});

const PARTITION_COLUMNS = ['Topic', 'Partition', 'Committed', { title: 'End offset', dropOrder: 1 }, 'Lag'] as const;
/** Records that the group never consumed. A column is shown only when its count is not zero. */
const MISSED_COLUMNS = [
  { title: 'Skipped', field: 'skipped' },
  { title: 'Deleted', field: 'deleted' },
] as const;
const CLIENT_COLUMN = { title: 'Client', shorten: 'middle' } as const;
const MEMBER_COLUMNS = [
  'Client',
  { title: 'Host', dropOrder: 2 },
  { title: 'Partitions', shorten: 'end' },
  { title: 'Member id', dropOrder: 1, shorten: 'middle' },
] as const;

async function groupText(overview: GroupOverview, io: CommandContext): Promise<string> {
  const { group, type, state, lag, status, partitions } = overview;
  const members = overview.members ?? [];
  const summary = [type, state, ...(overview.members ? [pluralize(members.length, 'member')] : ['members unknown'])];
  if (lag !== null) summary.push(`lag ${lagText(overview)}`);
  else if (overview.unavailable?.offsets ?? overview.unavailable?.lag) summary.push('lag unknown');
  const title = `Group ${nameText(group)}`;
  // `sentence` is the status message. That of a stopped group has its members and its lag.
  const isInStatus = io.terminal.stdout && status?.kind === 'stopped' && status.sentence.startsWith(`${title} `);
  const lines = isInStatus
    ? [`${title} (${type}, ${state})${status.sentence.slice(title.length)}`]
    : [`${title}: ${summary.join(', ')}`, status?.sentence ?? []].flat();
  const parts = [messageText(io, lines.map(paragraph).join(''))];
  // A command stays on one line, so that it can be copied. The one that has just run is left out.
  if (status !== null && status.severity !== 'note' && !status.command?.startsWith('ottla groups describe '))
    parts[0] += suggestionText(status, io);
  const clients = new Map(
    members.map((it) => [it.memberId, io.terminal.stdout ? memberName(it, members) : it.clientId]),
  );
  const missed = MISSED_COLUMNS.filter(({ field }) => overview.records[field] > 0);
  const partitionRows = partitions.map(({ topic, partition, committed, endOffset, lag, memberId, records }) =>
    [
      topic,
      partition,
      committed,
      endOffset,
      lag,
      ...missed.map(({ field }) => records?.[field]),
      clients.get(memberId ?? ''),
    ].map((cell) => String(cell ?? '-')),
  );
  const columns = [...PARTITION_COLUMNS, ...missed.map(({ title }) => title), CLIENT_COLUMN];
  if (partitionRows.length > 0) parts.push(await terminalTable(columns, partitionRows, widthOf(io)));
  const memberRows = members.map(({ host, memberId, partitions: assignment }) => {
    const owned = partitionsByTopic(assignment).map(([topic, numbers]) => `${topic}:${numbers.join(',')}`);
    return [clients.get(memberId) ?? '', host, owned.join(' ') || 'none', memberId];
  });
  if (memberRows.length > 0) parts.push(await terminalTable(MEMBER_COLUMNS, memberRows, widthOf(io)));
  return parts.join('\n');
}
