import { type GroupListing, listGroups } from '../../../client/admin/groups/list-groups.ts';
import { ClientError, hasReason } from '../../../common/network/errors.ts';
import { printDataLine } from '../../framework/render.ts';
import { illegalArgument } from '../../java/errors.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { printJson } from '../output/json-output.ts';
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
  return listGroupsOrThrow(context, { types: [KINDS[kind].type], states: filter });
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
        : await noGroupsMessage(context, kind),
    );
  } else if (stateFilter === undefined) {
    for (const [group] of rows) printDataLine(io, `${group}`);
  } else {
    const width = columnWidth(15, rows, ([group]) => group);
    for (const [group, state] of [['GROUP', 'STATE'] as const, ...rows])
      printDataLine(io, `${group.padEnd(width)} ${state}`);
  }
}

/** Parses the names in a filter of `--list`. Throws the error from `createError` for an unknown name. */
export function parseNames(input: string, names: readonly string[], createError: () => Error): string[] {
  const parts = input.split(',');
  while (parts.length > 1 && parts.at(-1) === '') parts.pop();
  return parts.map((part) => {
    const lowerCaseName = part.trim().toLowerCase();
    const name = names.find((candidate) => candidate.toLowerCase() === lowerCaseName);
    if (name === undefined) throw createError();
    return name;
  });
}

/** Converts a `--state` list such as `stable,empty` to Kafka's names of the states. */
export function parseStates(input: string, states: readonly string[]): string[] {
  const message = `Invalid state list '${input}'. Valid states are: ${states.join(', ')}`;
  return parseNames(input, states, () => illegalArgument(message));
}

/** The groups of all brokers. Throws when any broker fails. */
export async function listGroupsOrThrow(
  { client, timeoutMs }: GroupsContext,
  filters: { states: readonly string[]; types: readonly string[]; protocolTypes?: readonly string[] },
): Promise<readonly GroupListing[]> {
  try {
    const { groups, errors } = await listGroups(client, { timeoutMs, ...filters });
    if (errors[0] !== undefined) throw errors[0];
    return groups;
  } catch (error) {
    throw hasReason(error, 'no-broker-to-list') ? NO_BROKERS : error;
  }
}

// Java's client first looks for all brokers. If that fails, this is its only message.
const NO_BROKERS = new ClientError(
  'org.apache.kafka.common.KafkaException',
  'BROKER_NOT_AVAILABLE',
  'Failed to find brokers to send ListGroups',
);

export async function noGroupsMessage({ client }: GroupsContext, kind: string): Promise<string> {
  const { hiddenByAclsSuffix } = await import('../../connection/security/hidden-topics.ts');
  return `There are no ${kind} groups${await hiddenByAclsSuffix(client)}.`;
}
