import { deleteConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { resultOf } from '../../../client/results.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { printLine } from '../../framework/render.ts';
import { JavaException, rootCauseMessage } from '../../java/errors.ts';
import type { GroupKind } from '../../targeting/sibling-tools.ts';
import { isTerminalOutput } from '../../terminal/terminal.ts';
import { missingGroupText } from '../admin/not-found-messages.ts';
import { printProblem } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { columnWidth, futureException, type GroupsContext, MISSING, printError, throwableText } from './context.ts';
import { groupsOfKind } from './list.ts';
import { parseTopicPartitions } from './reset.ts';

export const quoteGroupIds = (groups: readonly string[]) => groups.map((group) => `'${group}'`).join(', ');

/**
 * The named groups of a kind, or all, in Kafka's order. DeleteGroups deletes groups of any type, so callers must send
 * only those in `empty`.
 */
export async function deletionPlan(
  context: GroupsContext,
  kind: 'share' | 'streams',
  groupIds: readonly string[] | undefined,
) {
  const states = new Map((await groupsOfKind(context, kind)).map(({ groupId, groupState }) => [groupId, groupState]));
  const requested = inHashMapOrder([...new Set(groupIds ?? states.keys())], (group) => group);
  return { states, requested, empty: requested.filter((group) => states.get(group) === 'Empty') };
}

/** The terminal message for a group that was not deleted. */
async function deletionErrorText(
  { client }: GroupsContext,
  kind: GroupKind,
  group: string,
  error: Error,
): Promise<Message> {
  const errorName = error instanceof KafkaError ? error.errorName : undefined;
  if (errorName === 'NON_EMPTY_GROUP') return `the ${kind} group ${group} has members; stop them before it is deleted`;
  // Kafka's tool for streams groups reports a missing group with a Java exception.
  if (errorName === 'GROUP_ID_NOT_FOUND' || error instanceof JavaException) {
    return (await missingGroupText(client, group, kind)) ?? `${group} is not a ${kind} group, so it was not deleted`;
  }
  return hintText`the group ${group} was not deleted: ${rootCauseMessage(error)}`;
}

/** Prints which groups were deleted, and why the others were not. */
export async function printDeletions(
  context: GroupsContext,
  kind: GroupKind,
  results: ReadonlyMap<string, Error | undefined>,
): Promise<void> {
  const { io, json } = context;
  const deleted: string[] = [];
  const failed: { group: string; error: Error }[] = [];
  for (const [group, error] of results) {
    if (error !== undefined) failed.push({ group, error });
    else deleted.push(group);
  }
  if (json) {
    printJson(io, { deleted, failed: failed.map(({ group, error }) => ({ group, error: throwableText(error) })) });
    return;
  }
  if (failed.length === 0) {
    printLine(io, `Deletion of requested ${kind} groups (${quoteGroupIds(deleted)}) was successful.`);
    return;
  }
  if (!isTerminalOutput(io)) printError(io, `Deletion of some ${kind} groups failed:`);
  for (const { group, error } of failed) {
    if (isTerminalOutput(io)) printProblem(io, await deletionErrorText(context, kind, group, error));
    else printLine(io, `* Group '${group}' could not be deleted due to: ${throwableText(error)}`);
  }
  if (deleted.length > 0) {
    io.stdout.write(
      `\nThese ${kind} groups were deleted successfully: ${quoteGroupIds(deleted)}${kind === 'streams' ? '.' : ''}\n`,
    );
  }
}

// The result for one partition. Partition -1 means that the topic could not be looked up.
type PartitionResult = TopicPartition & { readonly error: KafkaError | undefined };

/** Runs `--delete-offsets`. */
export async function deleteOffsets(context: GroupsContext, group: string, topics: readonly string[]): Promise<void> {
  const outcomes: PartitionResult[] = [];
  const partitions = new Map<string, TopicPartition>();
  const add = (topicPartition: TopicPartition) => partitions.set(nameOfPartition(topicPartition), topicPartition);
  for (const text of topics)
    if (text.includes(':')) for (const topicPartition of parseTopicPartitions(text)) add(topicPartition);
  const { client, timeoutMs } = context;
  const topicsWithoutPartitions = topics.filter((text) => !text.includes(':'));
  for (const [topic, result] of await describeTopics(client, topicsWithoutPartitions, { timeoutMs })) {
    if (result instanceof KafkaError) outcomes.push({ topic, partition: -1, error: result });
    else for (const { partition } of result.partitions) add({ topic, partition });
  }
  const results = await resultOf(deleteConsumerGroupOffsets(client, group, [...partitions.values()], { timeoutMs }));
  for (const [name, { topic, partition }] of partitions) {
    outcomes.push({ topic, partition, error: results instanceof KafkaError ? results : results.get(name) });
  }
  const first = results instanceof KafkaError ? results : [...results.values()].find((error) => error !== undefined);
  report(context, group, first, outcomes);
}

export const GROUP_ERRORS = [
  'INVALID_GROUP_ID',
  'GROUP_ID_NOT_FOUND',
  'GROUP_AUTHORIZATION_FAILED',
  'NON_EMPTY_GROUP',
] as const;
const PARTITION_ERRORS = ['GROUP_SUBSCRIBED_TO_TOPIC', 'TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'];

function report(
  { io, json }: GroupsContext,
  group: string,
  error: KafkaError | undefined,
  outcomes: PartitionResult[],
): void {
  outcomes.sort((a, b) => (a.topic + a.partition < b.topic + b.partition ? -1 : 1));
  const statusOf = (failure: KafkaError | undefined) =>
    failure === undefined ? 'Successful' : `Error: ${futureException(failure).message}`;
  if (json) {
    const rows = outcomes.map((outcome) => ({ ...outcome, error: undefined, status: statusOf(outcome.error) }));
    printJson(io, { group, error: error?.errorName, offsets: rows });
    return;
  }
  const groupError = GROUP_ERRORS.find((name) => name === error?.errorName);
  if (error === undefined) printLine(io, `Request succeeded for deleting offsets from group ${group}.`);
  else if (groupError !== undefined) printError(io, namedError(groupError).message);
  else if (PARTITION_ERRORS.includes(error.errorName)) {
    printError(io, 'Encountered some partition-level error, see the follow-up details.');
  } else printError(io, `Encountered some unknown error: ${error.errorName}`);
  const topicWidth = columnWidth(15, outcomes, ({ topic }) => topic);
  const row = (topic: string, partition: string, status: string) => {
    io.stdout.write(`\n${topic.padEnd(topicWidth)} ${partition.padEnd(10)} ${status.padEnd(15)}`);
  };
  row('TOPIC', 'PARTITION', 'STATUS');
  for (const { topic, partition, error: failure } of outcomes) {
    row(topic, partition < 0 ? MISSING : String(partition), statusOf(failure));
  }
  io.stdout.write('\n');
}
