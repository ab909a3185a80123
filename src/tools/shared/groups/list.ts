import type { GroupListing } from '../../../client/admin/groups/list-groups.ts';
import { listedGroups, noGroupsSentence, parseStates } from '../../kafka/consumer-groups/list.ts';
import { printJson } from '../json-output.ts';
import { writeTable } from '../terminal/terminal.ts';
import { printLine } from '../tool.ts';
import { columnWidth, futureException, type GroupsContext, runtimeException } from './context.ts';

const KINDS = {
  share: { type: 'Share', states: ['Empty', 'Dead', 'Stable'] },
  streams: { type: 'Streams', states: ['Empty', 'Dead', 'Stable', 'Reconciling', 'Assigning', 'NotReady'] },
};
type Kind = keyof typeof KINDS;

/** The share groups or streams groups in some states, or all. */
export function groupsOfKind(
  context: GroupsContext,
  kind: Kind,
  states: readonly string[] = [],
): Promise<readonly GroupListing[]> {
  // Brokers know this state by another name in a filter, so Kafka's own tool never finds it.
  const filter = states.includes('NotReady') ? [...states, 'not_ready'] : states;
  return listedGroups(context, { types: [KINDS[kind].type], states: filter });
}

/** Runs `--list`. The filter is undefined without `--state`, and empty when that option has no value. */
export async function printGroupsOfKind(
  context: GroupsContext,
  kind: Kind,
  stateFilter: string | undefined,
): Promise<void> {
  const { io } = context;
  const states = stateFilter === undefined || stateFilter === '' ? [] : parseStates(stateFilter, KINDS[kind].states);
  const groups = await groupsOfKind(context, kind, states).catch((error: unknown) => {
    if (stateFilter !== undefined) throw futureException(error);
    throw kind === 'share' ? error : runtimeException(futureException(error));
  });
  const rows = groups.map(({ groupId, groupState }) => [groupId, groupState] as const);
  if (context.json) {
    printJson(
      io,
      rows.map(([group, state]) => ({ group, state })),
    );
  } else if (io.terminal.stdout) {
    const sorted = rows.toSorted(([a], [b]) => (a < b ? -1 : 1));
    await writeTable(
      io,
      ['Group', 'State'],
      sorted,
      states.length > 0 || rows.length > 0
        ? `No ${kind} group matches the filter.`
        : await noGroupsSentence(context, kind),
    );
  } else if (stateFilter === undefined) {
    for (const [group] of rows) printLine(io, `${group}`);
  } else {
    const width = columnWidth(
      15,
      rows.map(([group]) => group),
    );
    for (const [group, state] of [['GROUP', 'STATE'] as const, ...rows])
      printLine(io, `${group.padEnd(width)} ${state}`);
  }
}
