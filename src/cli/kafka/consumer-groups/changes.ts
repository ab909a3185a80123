import { describeConsumerGroups, type GroupDescription } from '../../../client/admin/groups/describe-groups.ts';
import { deleteGroups } from '../../../client/admin/groups/group-changes.ts';
import type { Result } from '../../../client/types.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { withProgress } from '../../terminal/progress.ts';
import { futureException, type GroupsContext, printError, runtimeException } from '../group-tools/context.ts';
import type { PlannedOffset } from '../group-tools/csv.ts';
import { printDeletions } from '../group-tools/delete.ts';
import { requireConsumerGroup } from '../group-tools/describe.ts';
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

/** Runs `--delete`. */
export async function deleteConsumerGroups(context: GroupsContext, groupIds: readonly string[]): Promise<void> {
  const { client, timeoutMs } = context;
  const results = await deleteGroups(client, groupIds, { timeoutMs, callName: 'deleteConsumerGroups' });
  await printDeletions(context, 'consumer', results);
}

/** Runs `--reset-offsets`: plans the new offsets, sets them unless it is a dry run, and prints the plan. */
export async function resetOffsets(context: GroupsContext, request: ResetOffsetsOptions): Promise<void> {
  const { client, timeoutMs, io } = context;
  const described = await describeConsumerGroups(client, request.groups, { timeoutMs });
  const plans: GroupPlan[] = [];
  await withProgress(io, { label: 'Planning', unit: 'groups', total: described.size }, async (progress) => {
    for (const [group, description] of described) {
      const previousOffsets = io.terminal.stdout && !context.json ? await currentOffsets(context, group) : new Map();
      plans.push({ group, previousOffsets, offsets: await planOf(context, request, group, description) });
      progress.advanceTo(plans.length);
    }
  });
  await printPlans(context, request, plans);
  if (request.promptsToExecute) await confirmAndSetOffsets(context, plans);
}

async function planOf(
  context: GroupsContext,
  request: ResetOffsetsOptions,
  group: string,
  description: Result<GroupDescription>,
): Promise<readonly PlannedOffset[]> {
  if (description instanceof KafkaError && description.errorName !== 'GROUP_ID_NOT_FOUND') {
    throw runtimeException(futureException(description));
  }
  if (!(description instanceof KafkaError))
    requireConsumerGroup(description, (error) => runtimeException(futureException(error)));
  const state = description instanceof KafkaError ? 'Dead' : description.state;
  if (state === 'Empty' || state === 'Dead') return resetGroup(context, request, group);
  const requirement = `Assignments can only be reset if the group '${group}' is inactive`;
  printError(context.io, `${requirement}, but the current state is ${state}.`);
  return [];
}

async function resetGroup(
  context: GroupsContext,
  request: ResetOffsetsOptions,
  group: string,
): Promise<PlannedOffset[]> {
  const partitions = await scopeOf(context, request, group);
  await checkPartitions(context, partitions);
  const scenario = request.scenario ?? request.rejectOrPrompt(NO_SCENARIO, 'scenario');
  const planned = await planOffsets(context, {
    scenario,
    group,
    groupOptions: request.groupOptions,
    partitions,
    currentOffsets: () => currentOffsets(context, group),
  });
  if (request.execute) await setOffsets(context, group, planned);
  return planned;
}

async function scopeOf(context: GroupsContext, request: ResetOffsetsOptions, group: string): Promise<TopicPartition[]> {
  // A negative commit has no current offset. Kafka's tool fails for it, and a move to the log end would skip its records.
  const isRelative = request.scenario?.kind === 'to-current' || request.scenario?.kind === 'shift-by';
  if (request.allTopics)
    return [...(await committedOffsets(context, group)).values()].filter((it) => it.committed || !isRelative);
  if (request.topics.length > 0) return partitionsOfTopics(context, request.topics);
  if (request.scenario?.kind !== 'from-file') {
    request.rejectOrPrompt('One of the reset scopes should be defined: --all-topics, --topic.', 'scope');
  }
  return [];
}
