import { deleteGroups } from '../../../client/admin/groups/group-changes.ts';
import { type DescribedStreamsGroup, subtopologiesOf } from '../../../client/admin/groups/streams-groups.ts';
import { deleteTopics } from '../../../client/admin/topics/topic-changes.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { printLine, printMessage } from '../../framework/render.ts';
import { illegalArgument } from '../../java/errors.ts';
import { isTerminalOutput } from '../../terminal/terminal.ts';
import { missingGroupText } from '../admin/not-found-messages.ts';
import {
  futureException,
  type GroupsContext,
  printError,
  runtimeException,
  throwableText,
} from '../group-tools/context.ts';
import { deletionPlan, printDeletions, quoteGroupIds } from '../group-tools/delete.ts';
import { committedOffsets } from '../group-tools/offsets.ts';
import {
  checkPartitions,
  confirmAndSetOffsets,
  currentOffsets,
  type GroupPlan,
  NO_SCENARIO,
  partitionsOfTopics,
  planOffsets,
  printPlans,
  type ResetOffsetsOptions,
  setOffsets,
} from '../group-tools/reset.ts';
import { describeGroup } from './describe.ts';
import { looksInternal } from './topology.ts';

const PLAN_WIDTHS = { group: 30, topic: 30, offset: 15 };

async function requireGroup(context: GroupsContext, groupId: string): Promise<DescribedStreamsGroup> {
  const group = await describeGroup(context, groupId);
  if (group instanceof KafkaError) throw runtimeException(futureException(group));
  return group;
}

/** The partitions of source topics for which the group has offsets. */
export async function inputPartitions(context: GroupsContext, groupId: string): Promise<TopicPartition[]> {
  const sources = new Set(subtopologiesOf(await requireGroup(context, groupId)).flatMap((sub) => sub.sourceTopics));
  return [...(await committedOffsets(context, groupId)).values()].filter((it) => it.committed && sources.has(it.topic));
}

// A KTable can reuse its source topic as its changelog. That is a user topic, and so may be any topic whose name does
// not look internal.
function deletableTopics({ io }: GroupsContext, group: DescribedStreamsGroup): string[] {
  const subtopologies = subtopologiesOf(group);
  const topics = new Set(
    subtopologies
      .flatMap((sub) => [...sub.repartitionSourceTopics, ...sub.stateChangelogTopics])
      .map(({ name }) => name),
  );
  for (const topic of subtopologies.flatMap((sub) => sub.sourceTopics)) topics.delete(topic);
  for (const topic of topics) {
    if (looksInternal(topic, group.groupId)) continue;
    topics.delete(topic);
    printError(
      io,
      `The internal topic '${topic}' is not inferred as internal and thus will not be deleted with the group '${group.groupId}'.`,
    );
  }
  return [...topics];
}

/** Deletes topics, and returns the failures. */
export async function deleteInternalTopics(
  { client, timeoutMs }: GroupsContext,
  topics: readonly string[],
): Promise<{ topic: string; error: KafkaError }[]> {
  if (topics.length === 0) return [];
  const results = await deleteTopics(client, [...new Set(topics)], { timeoutMs });
  return inHashMapOrder([...results], ([topic]) => topic).flatMap(([topic, error]) =>
    error === undefined ? [] : { topic, error },
  );
}

/** Runs `--delete`. */
export async function deleteStreamsGroups(
  context: GroupsContext,
  groupIds: readonly string[],
  withTopics: boolean,
): Promise<void> {
  const { client, io, timeoutMs } = context;
  const { states, requested, empty } = await deletionPlan(context, 'streams', groupIds);
  const topics = new Map<string, string[]>();
  for (const group of withTopics ? empty : [])
    topics.set(group, deletableTopics(context, await requireGroup(context, group)));
  const results = await deleteGroups(client, empty, { timeoutMs, callName: 'deleteConsumerGroups' });
  const topicsOfDeletedGroups = [...topics].filter(
    ([group, names]) => names.length > 0 && results.get(group) === undefined,
  );
  let failuresText = '';
  for (const [group, names] of topicsOfDeletedGroups) {
    const failures = await deleteInternalTopics(context, names);
    for (const { topic } of failures) printLine(io, `Failed to delete internal topic: ${topic}`);
    if (failures[0] === undefined) continue;
    failuresText += `* Internal topics of the streams group '${group}' could not be deleted due to: ${throwableText(failures[0].error)}\n`;
  }
  const resultOf = (group: string) => {
    if (results.has(group)) return results.get(group);
    if (states.has(group)) return namedError('NON_EMPTY_GROUP', `Streams group '${group}' is not EMPTY.`);
    return illegalArgument(`Group '${group}' does not exist or is not a streams group.`);
  };
  await printDeletions(context, 'streams', new Map(requested.map((group) => [group, resultOf(group)])));
  if (failuresText !== '') printMessage(io, `Deletion of some associated internal topics failed:\n${failuresText}`);
  else if (topicsOfDeletedGroups.length > 0) {
    const groups = quoteGroupIds(topicsOfDeletedGroups.map(([group]) => group));
    printLine(io, `Deletion of associated internal topics of the streams groups (${groups}) was successful.`);
  }
}

interface StreamsResetOptions extends ResetOffsetsOptions {
  /** The internal topics to delete after the offsets are set. */
  readonly internalTopics: readonly string[] | 'all';
}

/** Runs `--reset-offsets`. */
export async function resetOffsets(context: GroupsContext, request: StreamsResetOptions): Promise<void> {
  const plans: GroupPlan[] = [];
  for (const group of inHashMapOrder([...new Set(request.groups)], (name) => name))
    plans.push(await resetGroup(context, request, group));
  await printPlans(context, request, plans, PLAN_WIDTHS);
  if (request.promptsToExecute) await confirmAndSetOffsets(context, plans);
}

async function resetGroup(context: GroupsContext, request: StreamsResetOptions, group: string): Promise<GroupPlan> {
  const description = await describeGroup(context, group);
  const isUnknown = description instanceof KafkaError;
  if (isUnknown && description.errorName !== 'GROUP_ID_NOT_FOUND') throw runtimeException(futureException(description));
  if (!isUnknown && description.members.length > 0) {
    const requirement = `Assignments can only be reset if the group '${group}' is inactive`;
    printError(context.io, `${requirement}, but the current state is ${description.groupState}.`);
    return { group, previousOffsets: new Map(), offsets: [] };
  }
  const previousOffsets = await currentOffsets(context, group);
  const partitions = await partitionsToReset(context, request, group, previousOffsets);
  const scenario = request.scenario ?? request.rejectOrPrompt(NO_SCENARIO, 'scenario');
  // Kafka's tool goes on and deletes the state of an application whose offsets it has not reset.
  if (partitions === undefined) return { group, previousOffsets, offsets: [] };
  const { groupOptions, internalTopics } = request;
  const offsets = await planOffsets(context, {
    scenario,
    group,
    groupOptions,
    partitions,
    currentOffsets: async () => previousOffsets,
  });
  if (request.execute && offsets.length > 0) await setOffsets(context, group, offsets);
  if (request.execute && !isUnknown) {
    const [failure] = await deleteInternalTopics(
      context,
      internalTopics === 'all' ? deletableTopics(context, description) : internalTopics,
    );
    const failed = `Deleting internal topics for group '${group}' failed`;
    if (failure?.error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION')
      printError(context.io, `${failed} because the topics do not exist.`);
    else if (failure !== undefined)
      printError(context.io, `${failed} due to ${throwableText(failure.error)}`, futureException(failure.error));
  }
  return { group, previousOffsets, offsets };
}

/** The partitions to reset; undefined when the group has no offset for one of them. */
async function partitionsToReset(
  context: GroupsContext,
  request: StreamsResetOptions,
  group: string,
  committed: GroupPlan['previousOffsets'],
) {
  if (request.allTopics) return inputPartitions(context, group);
  if (request.topics.length === 0 && request.scenario?.kind !== 'from-file') {
    request.rejectOrPrompt('One of the reset scopes should be defined: --all-input-topics, --input-topic.', 'scope');
  }
  const partitions = await partitionsOfTopics(context, request.topics);
  await checkPartitions(context, partitions);
  const { client, io } = context;
  const uncommitted = partitions.map(nameOfPartition).filter((name) => !committed.has(name));
  if (uncommitted.length === 0) return partitions;
  if (isTerminalOutput(io)) {
    const withoutOffsets = `the group ${safeLine(group)} has no offsets for ${uncommitted.join(', ')}, so nothing was reset`;
    printError(io, (await missingGroupText(client, group, 'streams')) ?? withoutOffsets);
  } else printError(io, `One or more topics are not part of the group '${group}'.`);
  return undefined;
}
