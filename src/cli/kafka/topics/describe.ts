import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { type ConfigEntry, ConfigResourceType, ConfigSource, describeConfigs } from '../../../client/admin/configs.ts';
import type { TopicDescription, TopicPartitionInfo } from '../../../client/admin/topics/describe-topics.ts';
import { listPartitionReassignments, type PartitionReassignment } from '../../../client/admin/topics/partitions.ts';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient, Node } from '../../../client/index.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import type { CommandContext } from '../../framework/context.ts';
import { wrappedLines } from '../../framework/message-layout.ts';
import { plainTable } from '../../terminal/table-width.ts';
import { loadChalk, printColoured } from '../../terminal/terminal.ts';
import { printJson } from '../output/json-output.ts';
import type { TopicsCommandLine } from './options.ts';

interface DescribedTopic {
  readonly description: TopicDescription;
  /** All configs in the order of Kafka's output. */
  readonly configs: readonly ConfigEntry[];
  readonly partitions: readonly DescribedPartition[];
}

interface DescribedPartition {
  readonly info: TopicPartitionInfo;
  readonly reassignment: PartitionReassignment | undefined;
}

function ids(nodes: readonly Node[]): string {
  return nodes.map(({ id }) => id).join(',');
}

/** Returns the replication factor without the replicas that a running reassignment adds. */
function replicationFactor({ info, reassignment }: DescribedPartition): number {
  if (reassignment === undefined) return info.replicas.length;
  const { replicas, addingReplicas, removingReplicas } = reassignment;
  const changing = [...addingReplicas, ...removingReplicas];
  const isRunning = info.replicas.some(({ id }) => changing.includes(id));
  return isRunning ? replicas.length - addingReplicas.length : info.replicas.length;
}

function overrides(topic: DescribedTopic): ConfigEntry[] {
  return topic.configs.filter(({ source }) => source !== ConfigSource.DEFAULT_CONFIG);
}

function topicFields(topic: DescribedTopic): string[] {
  const { name, topicId, partitions } = topic.description;
  const first = topic.partitions[0];
  return [
    `Topic: ${name}`,
    ...(topicId === ZERO_UUID ? [] : [`TopicId: ${topicId}`]),
    `PartitionCount: ${partitions.length}`,
    `ReplicationFactor: ${first === undefined ? 0 : replicationFactor(first)}`,
    `Configs: ${overrides(topic)
      .map((config) => `${config.name}=${config.value}`)
      .join(',')}`,
  ];
}

function partitionFields({ info, reassignment }: DescribedPartition): string[] {
  const { eligibleLeaderReplicas, lastKnownElr } = info;
  return [
    `Partition: ${info.partition}`,
    `Leader: ${info.leader === null ? 'none' : info.leader.id}`,
    `Replicas: ${ids(info.replicas)}`,
    `Isr: ${ids(info.isr)}`,
    ...(reassignment === undefined
      ? []
      : [
          `Adding Replicas: ${reassignment.addingReplicas.join(',')}`,
          `Removing Replicas: ${reassignment.removingReplicas.join(',')}`,
        ]),
    `Elr: ${eligibleLeaderReplicas === undefined ? 'N/A' : ids(eligibleLeaderReplicas)}`,
    `LastKnownElr: ${lastKnownElr === undefined ? 'N/A' : ids(lastKnownElr)}`,
  ];
}

/** The filter for options such as `--under-replicated-partitions`; undefined when none of them is set. */
function partitionFilter(
  line: TopicsCommandLine,
  liveBrokers: ReadonlySet<number>,
): ((topic: DescribedTopic, partition: DescribedPartition) => boolean) | undefined {
  const minIsr = (topic: DescribedTopic) =>
    Number(topic.configs.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1);
  const filters: ((topic: DescribedTopic, partition: DescribedPartition) => boolean)[] = [];
  if (line.has('under-replicated-partitions')) {
    filters.push((_, partition) => replicationFactor(partition) > partition.info.isr.length);
  }
  if (line.has('unavailable-partitions')) {
    filters.push((_, { info }) => info.leader === null || !liveBrokers.has(info.leader.id));
  }
  if (line.has('under-min-isr-partitions')) {
    filters.push((topic, { info }) => info.leader === null || info.isr.length < minIsr(topic));
  }
  if (line.has('at-min-isr-partitions')) filters.push((topic, { info }) => info.isr.length === minIsr(topic));
  if (filters.length === 0) return undefined;
  return (topic, partition) => filters.some((filter) => filter(topic, partition));
}

// Brokers without this API or without permission count as having no reassignments.
async function reassignmentsOf(
  admin: KafkaClient,
  partitions: readonly TopicPartition[],
): Promise<PartitionReassignment[]> {
  try {
    return (await getAuthorizedOperations(admin)).onCluster('DESCRIBE')
      ? await listPartitionReassignments(admin, partitions)
      : [];
  } catch (error) {
    const isUnavailable =
      error instanceof KafkaError && ['UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED'].includes(error.errorName);
    if (isUnavailable) return [];
    throw error;
  }
}

async function withConfigsAndReassignments(
  admin: KafkaClient,
  descriptions: readonly TopicDescription[],
): Promise<DescribedTopic[]> {
  const ordered = inHashMapOrder(descriptions, ({ name }) => name);
  const resources = ordered.map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
  const partitions = ordered.flatMap((topic) =>
    topic.partitions.map(({ partition }) => ({ topic: topic.name, partition })),
  );
  const [configs, reassignments] = await Promise.all([
    resources.length === 0 ? [] : describeConfigs(admin, resources),
    partitions.length === 0 ? [] : reassignmentsOf(admin, partitions),
  ]);
  const byPartition = new Map(reassignments.map((reassignment) => [nameOfPartition(reassignment), reassignment]));
  return ordered.map((description, i) => {
    const described = configs[i];
    if (described?.error !== undefined) throw described.error;
    return {
      description,
      configs: inHashMapOrder(described?.entries ?? [], ({ name }) => name),
      partitions: description.partitions.map((info) => ({
        info,
        reassignment: byPartition.get(partitionName(description.name, info.partition)),
      })),
    };
  });
}

function asJson(topics: readonly DescribedTopic[]): unknown {
  return topics.map((topic) => ({
    topic: topic.description.name,
    topicId: topic.description.topicId,
    isInternal: topic.description.isInternal,
    configs: Object.fromEntries(overrides(topic).map(({ name, value }) => [name, value])),
    partitions: topic.partitions.map(({ info, reassignment }) => ({
      partition: info.partition,
      leader: info.leader?.id ?? null,
      replicas: info.replicas.map(({ id }) => id),
      isr: info.isr.map(({ id }) => id),
      addingReplicas: reassignment?.addingReplicas ?? [],
      removingReplicas: reassignment?.removingReplicas ?? [],
      elr: info.eligibleLeaderReplicas?.map(({ id }) => id) ?? null,
      lastKnownElr: info.lastKnownElr?.map(({ id }) => id) ?? null,
    })),
  }));
}

/** A topic and its selected partitions. */
interface SelectedTopic {
  readonly topic: DescribedTopic;
  readonly partitions: readonly DescribedPartition[];
}

/** A label with its value; a line breaks only between two of them. */
const FIELD = /\S+(?: \S+)*/g;

/** Kafka's labels, which tutorials explain, aligned and within the window. */
async function terminalText(selected: readonly SelectedTopic[], columns: number): Promise<string> {
  const chalk = await loadChalk();
  const sorted = selected.toSorted((a, b) => (a.topic.description.name < b.topic.description.name ? -1 : 1));
  const blocks = sorted.map(({ topic, partitions }) => {
    const [name = '', ...fields] = topicFields(topic).slice(0, -1).map(safeLine);
    const configs = overrides(topic).map((config) => safeLine(`${config.name}=${config.value}`));
    const rows = partitions.map((partition) =>
      partitionFields(partition).filter((field) => !/Elr: (?:N\/A)?$/.test(field)),
    );
    const aligned = plainTable(rows).split('\n');
    const lines = [
      ...wrappedLines(fields.join('  '), columns - 2, FIELD),
      ...(configs.length === 0 ? ['-'] : configs).map((config, i) => `${i === 0 ? 'Configs:' : '        '} ${config}`),
      ...partitions.map(({ info: { leader, isr, replicas } }, i) => {
        const line = wrappedLines(aligned[i] ?? '', columns - 4, FIELD).join('\n    ');
        return leader === null ? chalk.red(line) : isr.length < replicas.length ? chalk.yellow(line) : line;
      }),
    ];
    return `${chalk.bold(name)}\n${lines.map((line) => `  ${line}\n`).join('')}`;
  });
  return blocks.join('\n');
}

/** Prints topics for `--describe`: lines for a pipe, aligned for a terminal, a document for JSON. */
export async function printDescriptions(
  { line, admin, io }: { readonly line: TopicsCommandLine; readonly admin: KafkaClient; readonly io: CommandContext },
  descriptions: readonly TopicDescription[],
): Promise<void> {
  const [topics, cluster] = await Promise.all([
    withConfigsAndReassignments(admin, descriptions),
    describeCluster(admin),
  ]);
  const filter = partitionFilter(line, new Set(cluster.nodes.map(({ id }) => id)));
  const onlyOverridden = line.has('topics-with-overrides');
  const selected = topics
    .filter((topic) => !onlyOverridden || filter !== undefined || overrides(topic).length > 0)
    .map((topic) => ({
      topic,
      partitions: onlyOverridden ? [] : topic.partitions.filter((partition) => filter?.(topic, partition) ?? true),
    }));
  if (line.output === 'json') {
    printJson(io, asJson(selected.map(({ topic, partitions }) => ({ ...topic, partitions }))));
  } else if (io.terminal.stdout) {
    const found = filter === undefined ? selected : selected.filter(({ partitions }) => partitions.length > 0);
    const emptyMessage = filter === undefined ? 'There are no such topics.\n' : 'No partition matches.\n';
    printColoured(io, found.length === 0 ? emptyMessage : await terminalText(found, io.columns));
  } else {
    for (const { topic, partitions } of selected) {
      if (filter === undefined) io.stdout.write(`${topicFields(topic).join('\t')}\n`);
      for (const partition of partitions)
        io.stdout.write(`\tTopic: ${topic.description.name}\t${partitionFields(partition).join('\t')}\n`);
    }
  }
}
