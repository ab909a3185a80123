import { deleteGroups } from '../../../client/admin/groups/group-changes.ts';
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroups,
  listShareGroupOffsets,
} from '../../../client/admin/groups/share-groups.ts';
import { resultsFor } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { isTerminalOutput } from '../../terminal/terminal.ts';
import { missingGroup } from '../admin/not-found-messages.ts';
import { type Column, printColumns } from '../group-tools/columns.ts';
import { type GroupsContext, printError, throwableText } from '../group-tools/context.ts';
import type { PlannedOffset } from '../group-tools/csv.ts';
import { deletionPlan, GROUP_ERRORS, printDeletions } from '../group-tools/delete.ts';
import {
  checkPartitions,
  confirmAndSetOffsets,
  partitionsOfTopics,
  planOffsets,
  printPlans,
  type ResetScenario,
} from '../group-tools/reset.ts';
import { javaFailure, printProblem, terseError } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';

/** Runs `--delete` for some groups, or for all. */
export async function deleteShareGroups(
  context: GroupsContext,
  groupIds: readonly string[] | undefined,
): Promise<void> {
  const { client, timeoutMs } = context;
  const { states, requested, empty } = await deletionPlan(context, 'share', groupIds);
  const results = await deleteGroups(client, empty, { timeoutMs, callName: 'deleteShareGroups' });
  const resultOf = (group: string) => {
    if (results.has(group)) return results.get(group);
    if (states.has(group)) return namedError('NON_EMPTY_GROUP', `Share group '${group}' is not EMPTY.`);
    return namedError('GROUP_ID_NOT_FOUND', `Group '${group}' is not a share group.`);
  };
  await printDeletions(context, 'share', new Map(requested.map((group) => [group, resultOf(group)])));
}

const TOPIC_ERRORS = ['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'];
const STATUS_COLUMNS: readonly Column<{ topic: string; status: string }>[] = [
  { piped: ['TOPIC', 15], terminal: {}, cell: (row) => row.topic },
  { piped: ['STATUS', 0], terminal: {}, cell: (row) => row.status },
];

/** Runs `--delete-offsets`. */
export async function deleteOffsets(
  context: GroupsContext,
  group: string,
  givenTopics: readonly string[],
): Promise<void> {
  const { client, io, timeoutMs } = context;
  const topics = [...new Set(givenTopics)].sort();
  const results = await resultsFor(topics, deleteShareGroupOffsets(client, group, topics, { timeoutMs }));
  const rows = topics.map((topic) => {
    const error = results.get(topic);
    return { topic, status: error === undefined ? 'Successful' : `Error: ${error.message}` };
  });
  const error = [...results.values()].find((result) => result !== undefined);
  if (context.json) return printJson(io, { group, error: error?.errorName, topics: rows });
  if (error !== undefined && !TOPIC_ERRORS.includes(error.errorName)) {
    const isGroupError = GROUP_ERRORS.some((name) => name === error.errorName);
    printError(io, isGroupError ? error.message : `Encounter some unknown error: ${throwableText(error)}`);
  }
  await printColumns(io, STATUS_COLUMNS, rows);
}

interface ShareResetOptions {
  readonly group: string;
  /** The values of `--topic`; none means all partitions of the group. */
  readonly topics: readonly string[];
  readonly scenario: ResetScenario;
  readonly execute: boolean;
  readonly exportCsv: boolean;
  /** True to prompt for executing the plan after it was shown. */
  readonly promptsToExecute: boolean;
}

/** Runs `--reset-offsets`. It creates a group that does not exist. */
export async function resetOffsets(context: GroupsContext, request: ShareResetOptions): Promise<void> {
  const { client, io, timeoutMs } = context;
  const { group, topics, scenario, exportCsv } = request;
  const groupOffsets = (await existsWithoutMembers(context, group))
    ? await listShareGroupOffsets(client, group, { timeoutMs })
    : [];
  const previousOffsets = new Map<string, number>();
  for (const { topic, partition, startOffset } of groupOffsets) {
    if (startOffset !== undefined) previousOffsets.set(partitionName(topic, partition), startOffset);
  }
  const partitions = topics.length > 0 ? await partitionsOfTopics(context, topics) : groupOffsets;
  await checkPartitions(context, partitions);
  const groupOptions = [group];
  const offsets = await planOffsets(context, {
    scenario,
    group,
    groupOptions,
    partitions,
    currentOffsets: async () => previousOffsets,
  });
  const missing = isTerminalOutput(io) && offsets.length > 0 ? await missingGroup(client, group, ['share']) : undefined;
  if (request.execute) await setOffsets(context, group, offsets);
  const plans = offsets.length === 0 ? [] : [{ group, previousOffsets, offsets }];
  await printPlans(context, { groupOptions, exportCsv }, plans);
  if (missing !== undefined) {
    const name = JSON.stringify(group);
    const text = request.execute
      ? `there was no share group ${name}, so this reset has created it`
      : `there is no share group ${name}, so this reset would create it`;
    printProblem(io, text + missing.suggestion);
  }
  if (request.promptsToExecute) await confirmAndSetOffsets(context, plans, setOffsets);
}

/** False when there is no such share group. Throws when the group has members or cannot be described. */
async function existsWithoutMembers({ client, timeoutMs }: GroupsContext, group: string): Promise<boolean> {
  const description = (await describeShareGroups(client, [group], { timeoutMs })).get(group);
  if (description instanceof KafkaError) {
    if (description.errorName === 'GROUP_ID_NOT_FOUND') return false;
    throw javaFailure(description, { stderr: `${description.message}\n` });
  }
  if (description?.state === 'Empty' || description?.state === 'Dead') return true;
  const reason = `the share group ${safeLine(group)} has members; stop them before its offsets are reset`;
  throw terseError(`Share group '${group}' is not empty.`, 'NON_EMPTY_GROUP', reason);
}

async function setOffsets(
  { client, timeoutMs }: GroupsContext,
  group: string,
  offsets: readonly PlannedOffset[],
): Promise<void> {
  const names = offsets.map(nameOfPartition);
  const results = await resultsFor(names, alterShareGroupOffsets(client, group, offsets, { timeoutMs }));
  const failed = names.filter((name) => results.get(name) !== undefined);
  const error = results.get(failed[0] ?? '');
  if (error === undefined) return;
  throw new KafkaError(
    error.errorName,
    `${error.message} Failed altering group offsets for the following partitions: [${failed.join(', ')}]`,
  );
}
