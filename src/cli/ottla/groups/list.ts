import { type GroupOverview, groupOverviewJson, groupOverviews } from '../../../admin/inspect/overview/groups.ts';
import { groupStateLabel } from '../../../admin/inspect/state-labels.ts';
import { STATUS_LABELS } from '../../../admin/inspect/status/kinds.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { hintText, joinMessages, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import { aclsMayHideTopics } from '../../connection/security/hidden-topics.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import type { CommandResult } from '../../framework/render.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { type Cell, terminalTable } from '../../terminal/terminal.ts';
import { type AdminOptions, exactOption, groupOptions } from '../admin/options.ts';
import {
  estimatesNote,
  incompleteStatusNote,
  lagText,
  observerFor,
  paragraph,
  statusNotes,
  widthOf,
} from '../admin/status.ts';
import { type GroupsSession, groupUnavailableNotes, rejectedGroups, requireGroups, withGroups } from './session.ts';

export const list = defineCommand({
  name: 'list',
  aliases: ['ls'],
  summary: 'List groups with their members, lag and status',
  keywords: 'lag',
  arguments: { '[group...]': 'List only these groups' },
  options: () => [exactOption(), groupOptions()],
  examples: { 'ottla groups list': 'List all groups', 'ottla groups list -w': 'Refresh the list every second' },
  watch: true,
  json: 'document',
  run: (args, options: AdminOptions, io) => withGroups(args, options, io, listGroups),
});

const TOPICS_COLUMN = { title: 'Topics', dropOrder: 2, shorten: 'middle' } as const;
const COLUMNS = ['Group', { title: 'Type', dropOrder: 1 }, 'Members', 'Lag', TOPICS_COLUMN, 'Status'];

/**
 * For a stalled (`standing`) or crash-looping group, the partition and offset (`place`) are left to the note below the
 * table.
 */
function statusCell({ status, state }: GroupOverview, io: CommandContext): Cell {
  if (status === null) return groupStateLabel(state);
  const { kind, label, place, severity } = status;
  const text = place !== null && (kind === 'standing' || kind === 'crashing') ? STATUS_LABELS[kind] : label;
  if (!io.terminal.stdout) return text;
  if (severity !== 'note') return { text, colour: severity === 'problem' ? 'red' : 'yellow' };
  return kind === 'caught-up' || kind === 'working' ? { text, colour: 'green' } : text;
}

async function rejectionNote(session: GroupsSession): Promise<Message> {
  const [first, ...others] = (await rejectedGroups(session)).values();
  const more =
    others.length === 0
      ? ''
      : hintText` For ${pluralize(others.length, 'more such group')}, run: [[${suggestOnTarget(session.io, 'ottla doctor')}]]`;
  return first === undefined ? '' : hintText`${safeMessage(first)}${more}\n`;
}

async function listGroups(session: GroupsSession): Promise<CommandResult<ReturnType<typeof groupOverviewJson>[]>> {
  const { admin, incompleteReason, io, initialMetadata, names } = session;
  const listings = names.length === 0 ? session.listings : await requireGroups(session, names);
  const groups = await groupOverviews(admin, listings, initialMetadata, await observerFor(session));
  const incompleteNote =
    incompleteReason === undefined ? '' : paragraph(`${incompleteReason}, so groups and numbers may be missing.`);
  if (io.output === 'json') {
    io.stderr.write(incompleteNote + incompleteStatusNote(io));
    return { json: groups.map(groupOverviewJson) };
  }
  if (groups.length === 0 && incompleteReason === undefined) {
    const isLimited = await aclsMayHideTopics(admin);
    const end = isLimited
      ? ', or none that you may see.'
      : hintText` yet. To create one: [[${suggestOnTarget(io, 'ottla consume TOPIC -g NAME')}]]`;
    io.stderr.write(hintText`There are no groups${end}\n`);
  }
  const rows = groups.map((it) => {
    const members = String(it.members?.length ?? '-');
    const topics = it.topics.join(', ') || (it.unavailable === undefined ? '' : 'unknown');
    return [it.group, it.type, members, lagText(it), topics, statusCell(it, io)];
  });
  const statuses = groups.flatMap(({ status }) => status ?? []);
  const estimates = groups.some(({ isLagEstimate }) => isLagEstimate) ? estimatesNote(session) : '';
  const rejections = names.length === 0 && incompleteReason === undefined ? await rejectionNote(session) : '';
  return {
    view: () => (rows.length === 0 ? '' : terminalTable(COLUMNS, rows, widthOf(io))),
    notes: () =>
      joinMessages([incompleteNote, groupUnavailableNotes(groups), estimates, statusNotes(statuses, io), rejections]),
  };
}
