import type { GroupListing } from '../../../client/admin/groups/list-groups.ts';
import { illegalArgument } from '../../java/errors.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { columnWidth, futureException, type GroupsContext, runtimeException } from '../group-tools/context.ts';
import { listGroupsOrThrow, noGroupsMessage, parseNames, parseStates } from '../group-tools/list.ts';
import { printJson } from '../output/json-output.ts';

// The states in the order in which Kafka prints them.
export const STATES = [
  'Empty',
  'Dead',
  'Stable',
  'Reconciling',
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
] as const;
const TYPES = ['Consumer', 'Classic'] as const;

/** Converts a `--type` list to Kafka's names of the types. */
export function parseTypes(input: string): string[] {
  const message = `Invalid types list '${input.toLowerCase()}'. Valid types are: ${TYPES.join(', ')}`;
  return parseNames(input, TYPES, () => illegalArgument(message));
}

// The filter of Kafka's ListGroupsOptions.forConsumerGroups.
const CONSUMER_GROUPS = { protocolTypes: ['', 'consumer'], types: ['Classic', 'Consumer'] };

async function consumerGroups(
  context: GroupsContext,
  filters: { states?: readonly string[]; types?: readonly string[] },
): Promise<readonly GroupListing[]> {
  const types = filters.types === undefined || filters.types.length === 0 ? CONSUMER_GROUPS.types : filters.types;
  const states = filters.states ?? [];
  return listGroupsOrThrow(context, { ...CONSUMER_GROUPS, types, states }).catch((error: unknown) => {
    throw futureException(error);
  });
}

/** The IDs of all consumer groups, of both protocols. */
export async function listGroupIds(context: GroupsContext): Promise<string[]> {
  try {
    return (await consumerGroups(context, {})).map((group) => group.groupId);
  } catch (error) {
    throw runtimeException(error);
  }
}

/** Runs `--list`. A filter is undefined when its option was not given, and empty when the option had no value. */
export async function printGroups(context: GroupsContext, stateFilter?: string, typeFilter?: string): Promise<void> {
  const { io } = context;
  const isTable = io.terminal.stdout && !context.json;
  if (stateFilter === undefined && typeFilter === undefined && !context.json && !isTable) {
    for (const groupId of await listGroupIds(context)) io.stdout.write(`${groupId}\n`);
    return;
  }
  const types = typeFilter === undefined || typeFilter === '' ? [] : parseTypes(typeFilter);
  const states = stateFilter === undefined || stateFilter === '' ? [] : parseStates(stateFilter, STATES);
  const groups = await consumerGroups(context, { states, types });
  if (context.json) {
    printJson(
      io,
      groups.map((group) => ({ group: group.groupId, type: typeName(group), state: stateName(group) })),
    );
    return;
  }
  if (isTable) {
    const sorted = groups.toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
    const rows = sorted.map((group) => [group.groupId, typeName(group), stateName(group)]);
    const isFiltered = stateFilter !== undefined || typeFilter !== undefined;
    const emptyMessage =
      isFiltered || rows.length > 0
        ? 'No consumer group matches the filter.'
        : await noGroupsMessage(context, 'consumer');
    await writeTable(
      io,
      ['Group', { title: 'Type', dropOrder: 1 }, { title: 'State', dropOrder: 2 }],
      rows,
      emptyMessage,
    );
    return;
  }
  const idWidth = columnWidth(15, groups, (group) => group.groupId);
  const row = (group: string, type: string, state: string) => {
    const typeCell = typeFilter === undefined ? '' : ` ${type.padEnd(20)}`;
    const stateCell = stateFilter === undefined ? '' : ` ${state.padEnd(20)}`;
    io.stdout.write(`${group.padEnd(idWidth + 10)}${typeCell}${stateCell}\n`);
  };
  row('GROUP', 'TYPE', 'STATE');
  for (const group of groups) row(group.groupId, typeName(group), stateName(group));
}

function typeName({ groupType }: GroupListing): string {
  return groupType === '' ? 'Unknown' : `${groupType[0]?.toUpperCase()}${groupType.slice(1)}`;
}

function stateName({ groupState }: GroupListing): string {
  return groupState === '' ? 'Unknown' : groupState;
}
