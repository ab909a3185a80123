/** Deletes all records of topics. Offsets are not reset, so groups and connected consumers are not disturbed. */

import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { deleteRecords, listOffsetsAt, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import { successfulResults, unwrapResults } from '../../client/results.ts';
import { INTERNAL_TOPICS } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { formatList } from '../inspect/format.ts';
import { type LogOffsets, readLogOffsets } from '../inspect/topics.ts';
import {
  authorizationError,
  filterResponsiveIsr,
  permissionsFor,
  requireLeaders,
  requireTopics,
} from './cluster-checks.ts';
import {
  type AdminContext,
  type ChangePlan,
  changeFailure,
  type ItemReport,
  type ItemResult,
  type PlanItem,
  rejectAllIfInvalid,
  resourceReport,
  resultWithPermissionHint,
} from './outcome.ts';
import { executeStep, mergeResults } from './step.ts';

export interface TopicPurge extends PlanItem {
  /** The partitions that have records. Records that arrive after the plan stay. */
  readonly logs: readonly (TopicPartition & LogOffsets & { readonly topicId: string })[];
}

export interface PurgeReport extends ItemReport {
  /** The partitions of the plan that are known to be emptied. */
  readonly logs: TopicPurge['logs'];
}

/** Deletes the records before `endOffset`. The results are keyed by `topic-partition`. */
export function purgePartitions(
  context: AdminContext,
  logs: readonly (TopicPartition & Pick<LogOffsets, 'endOffset'>)[],
): Promise<Map<string, ItemResult>> {
  const { client } = context;
  const deletions = logs.map(({ topic, partition, endOffset }) => ({ topic, partition, beforeOffset: endOffset }));
  return executeStep(context, {
    keys: logs.map(nameOfPartition),
    send: (options) => deleteRecords(client, deletions, options),
    async findApplied(names, requestOptions) {
      const pendingNames = new Set(names);
      const pending = logs.filter((log) => pendingNames.has(nameOfPartition(log)));
      const starts = successfulResults(await listOffsetsAt(client, pending, OffsetSpec.EARLIEST, requestOptions));
      const emptied = pending.filter((log) => (starts.get(nameOfPartition(log))?.offset ?? -1) >= log.endOffset);
      return (await filterResponsiveIsr(client, emptied, requestOptions)).map(nameOfPartition);
    },
  });
}

function compactedError(): KafkaError {
  const hint = 'Delete the topic and create it again, or write a record without a value for each key';
  return new KafkaError('POLICY_VIOLATION', `it is compacted, and so keeps the newest record of each key. ${hint}`);
}

/**
 * Those of the topics that are compact-only. A topic whose configs the user may not describe is left to the broker to
 * check.
 */
async function findCompactedTopics({ client }: AdminContext, names: readonly string[]): Promise<Set<string>> {
  const resources = names.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: ['cleanup.policy'] });
  const isCompacted = (policy: string): boolean => policy.includes('compact') && !policy.includes('delete');
  return new Set(
    described.flatMap(({ resource, entries }) => (isCompacted(entries[0]?.value ?? '') ? resource.name : [])),
  );
}

function purgeReport(
  context: AdminContext,
  { name, logs }: TopicPurge,
  results: ReadonlyMap<string, ItemResult>,
): PurgeReport {
  const partitionResults = logs.flatMap((log) => results.get(nameOfPartition(log)) ?? []);
  const emptied = logs.filter((log) => results.get(nameOfPartition(log))?.outcome === 'done');
  const result = resultWithPermissionHint(mergeResults(partitionResults), `Delete on topic ${name}`);
  if (result.outcome === 'done' || emptied.length === 0)
    return { ...resourceReport(context, 'topic', name, 'emptied', result), logs: emptied };
  const summary = `topic ${name} was emptied in ${formatList(emptied, nameOfPartition)}, and may still have records in its other partitions`;
  return {
    name,
    outcome: result.outcome,
    failure: changeFailure(context, 'topic', name, summary, result),
    logs: emptied,
  };
}

/** Plans to empty topics. Throws KafkaError when one is missing, or lacks a leader. */
export async function planTopicPurge(
  context: AdminContext,
  names: readonly string[],
): Promise<ChangePlan<TopicPurge, PurgeReport>> {
  const topics = await requireTopics(context, names);
  await requireLeaders(context, topics, 'deleted');
  const partitionsOf = ({ name: topic, id: topicId, partitions }: (typeof topics)[number]) =>
    partitions.map((_, partition) => ({ topic, partition, topicId }));
  const [offsets, compacted, permissions] = await Promise.all([
    readLogOffsets(context.client, topics.flatMap(partitionsOf)).then(unwrapResults),
    findCompactedTopics(context, names),
    permissionsFor(context, names.length),
  ]);
  const validate = (name: string): KafkaError | undefined => {
    if (INTERNAL_TOPICS.has(name)) return new KafkaError('INVALID_TOPIC_EXCEPTION', 'Kafka keeps its own state in it');
    if (compacted.has(name)) return compactedError();
    return permissions.onTopic('DELETE', name)
      ? undefined
      : authorizationError('TOPIC_AUTHORIZATION_FAILED', 'Delete', `topic ${name}`);
  };
  const items = topics.map((topic): TopicPurge => {
    const logs = partitionsOf(topic).flatMap((topicPartition) => {
      const log = offsets.get(nameOfPartition(topicPartition));
      return log !== undefined && log.endOffset > log.startOffset ? { ...topicPartition, ...log } : [];
    });
    return { name: topic.name, logs, validationError: logs.length === 0 ? undefined : validate(topic.name) };
  });
  const apply = async (): Promise<PurgeReport[]> => {
    const rejected = rejectAllIfInvalid(items);
    if (rejected !== undefined)
      return Array.from(rejected, ([name, result]) => ({
        ...resourceReport(context, 'topic', name, 'emptied', result),
        logs: [],
      }));
    const results = await purgePartitions(
      context,
      items.flatMap(({ logs }) => logs),
    );
    return items.map((item) => purgeReport(context, item, results));
  };
  return { items, apply };
}
