/**
 * Configures the topology of a streams group against the cluster's topics: the number of tasks, and the internal
 * topics.
 */
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { StreamsGroupTopologyValue } from '../records/streams.ts';
import { compareNames } from './tasks.ts';

export type Topology = StreamsGroupTopologyValue;
export type Subtopology = Topology['subtopologies'][number];
/** A repartition or changelog topic. 0 partitions or replicas leave the number to the broker. */
export type InternalTopic = Subtopology['stateChangelogTopics'][number];

/** The statuses of a heartbeat response. They are not errors: the member stays in the group. */
export const StatusCode = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

/** A subtopology in which every internal topic has its number of partitions. */
interface ConfiguredSubtopology extends Subtopology {
  readonly taskCount: number;
}

export interface ConfiguredTopology {
  /** The subtopologies, sorted by id; none while source topics are missing or wrongly partitioned. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology>;
  readonly missingTopics: readonly InternalTopic[];
  /** The reason why no task can run; undefined when the topology is ready. */
  readonly notReadyStatus: Status | undefined;
}

/** Gives the number of partitions of a topic; 0 when it is not known. */
type PartitionCount = (topic: string) => number;

/** A small request can name one large topic in many subtopologies, or chain thousands of them. These limit its work. */
const MAX_INPUT_PARTITIONS = 20_000;
const MAX_REPARTITION_STEPS = 1_000_000;
const MAX_NAMES_IN_STATUS = 3;
/** A status must fit into a string of the protocol, also with the longest topic names. */
const MAX_COUNTS_IN_STATUS = 100;

export function invalidTopology(message: string): KafkaError {
  return new KafkaError('STREAMS_INVALID_TOPOLOGY', message);
}

/** The topics that the tasks of a subtopology read. */
export function inputTopics({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...new Set([...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)])];
}

/** The topics that must exist before tasks are assigned. */
export function requiredTopics({ subtopologies }: Topology): string[] {
  return subtopologies.flatMap((sub) => [...inputTopics(sub), ...sub.stateChangelogTopics.map(({ name }) => name)]);
}

export function sortedById<T extends Subtopology>(subtopologies: readonly T[]): T[] {
  return [...subtopologies].sort((a, b) => compareNames(a.subtopologyId, b.subtopologyId));
}

/** Throws STREAMS_INVALID_TOPOLOGY when no change of topics can make the topology work. */
export function configureTopology(topology: Topology, existingPartitionCount: PartitionCount): ConfiguredTopology {
  // The order can affect partition counts, which must match the internal topics that Kafka created.
  const subtopologies = inHashMapOrder(topology.subtopologies, (sub) => sub.subtopologyId);
  const sources = new Set(subtopologies.flatMap((sub) => sub.sourceTopics));
  const missingSources = [...sources].filter((topic) => existingPartitionCount(topic) === 0).sort();
  if (missingSources.length > 0) {
    return notReady(StatusCode.MISSING_SOURCE_TOPICS, `Source topics ${summarizeNames(missingSources)} are missing.`);
  }
  const internalCounts = repartitionCounts(subtopologies, existingPartitionCount);
  const count: PartitionCount = (topic) => existingPartitionCount(topic) || (internalCounts.get(topic) ?? 0);
  const mismatch = enforceCopartitioning(subtopologies, count, internalCounts);
  if (mismatch !== undefined) return notReady(StatusCode.INCORRECTLY_PARTITIONED_TOPICS, mismatch);
  if (subtopologies.flatMap(inputTopics).reduce((sum, topic) => sum + count(topic), 0) > MAX_INPUT_PARTITIONS) {
    throw invalidTopology(`The topology reads more than ${MAX_INPUT_PARTITIONS} partitions.`);
  }
  const withTaskCounts = subtopologies.map((sub) => ({ ...sub, taskCount: largest(inputTopics(sub), count) }));
  for (const { subtopologyId, taskCount, stateChangelogTopics } of withTaskCounts) {
    if (taskCount === 0) throw invalidTopology(`No source topics found for subtopology ${subtopologyId}`);
    for (const { name } of stateChangelogTopics) internalCounts.set(name, taskCount);
  }
  const withCount = (topic: InternalTopic): InternalTopic => ({
    ...topic,
    partitions: topic.partitions || (internalCounts.get(topic.name) ?? 0),
    topicConfigs: inHashMapOrder(topic.topicConfigs, ({ key }) => key),
  });
  const configured = sortedById(withTaskCounts).map((sub) => ({
    ...sub,
    repartitionSourceTopics: sub.repartitionSourceTopics.map(withCount),
    stateChangelogTopics: sub.stateChangelogTopics.map(withCount),
  }));
  return compareInternalTopics(configured, existingPartitionCount);
}

function compareInternalTopics(
  configured: ConfiguredSubtopology[],
  existingPartitionCount: PartitionCount,
): ConfiguredTopology {
  const topics = configured.flatMap((sub) => [...sub.repartitionSourceTopics, ...sub.stateChangelogTopics]);
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const missingTopics: InternalTopic[] = [];
  for (const topic of inHashMapOrder([...byName.values()], ({ name }) => name)) {
    const found = existingPartitionCount(topic.name);
    if (found === 0) missingTopics.push(topic);
    else if (found !== topic.partitions) {
      return notReady(
        StatusCode.INCORRECTLY_PARTITIONED_TOPICS,
        `Existing topic ${topic.name} has different number of partitions: expected ${topic.partitions}, found ${found}`,
      );
    }
  }
  const statusDetail = `Internal topics are missing: ${summarizeNames(missingTopics.map(({ name }) => name))}`;
  return {
    subtopologies: new Map(configured.map((sub) => [sub.subtopologyId, sub])),
    missingTopics,
    notReadyStatus:
      missingTopics.length === 0 ? undefined : { statusCode: StatusCode.MISSING_INTERNAL_TOPICS, statusDetail },
  };
}

// A repartition topic without a fixed number gets as many partitions as the largest input of the subtopology that writes it.
function repartitionCounts(
  subtopologies: readonly Subtopology[],
  existingPartitionCount: PartitionCount,
): Map<string, number> {
  const topics = subtopologies.flatMap((sub) => sub.repartitionSourceTopics);
  const counts = new Map(topics.filter((topic) => topic.partitions > 0).map((topic) => [topic.name, topic.partitions]));
  const failure = 'Failed to compute number of partitions for all repartition topics';
  let steps = 0;
  for (let writers = subtopologies; writers.length > 0;) {
    const sizeBefore = counts.size;
    const waiting: Subtopology[] = [];
    for (const writer of writers) {
      const { sourceTopics, repartitionSourceTopics, repartitionSinkTopics } = writer;
      steps += repartitionSourceTopics.length + repartitionSinkTopics.length;
      const sinks = repartitionSinkTopics.filter((topic) => !counts.has(topic));
      const repartitioned = largest(repartitionSourceTopics, ({ name }) => counts.get(name) ?? 0);
      const count = Math.max(largest(sourceTopics, existingPartitionCount), repartitioned);
      if (count > 0) for (const topic of sinks) counts.set(topic, count);
      else if (sinks.length > 0) waiting.push(writer);
    }
    if (waiting.length > 0 && (counts.size === sizeBefore || steps > MAX_REPARTITION_STEPS)) {
      throw invalidTopology(`${failure}. There may be loops in the topology that cannot be resolved.`);
    }
    writers = waiting;
  }
  if (topics.some(({ name }) => !counts.has(name))) {
    throw invalidTopology(`${failure}, because a repartition source topic is never used as a sink topic.`);
  }
  return counts;
}

/**
 * Gives topics that are joined the same number of partitions, in `internalCounts`. Returns the reason when that is not possible.
 * A join of repartition topics alone follows the fixed topics of the whole topology (CopartitionedTopicsEnforcer.enforce).
 */
function enforceCopartitioning(
  subtopologies: readonly Subtopology[],
  count: PartitionCount,
  internalCounts: Map<string, number>,
): string | undefined {
  const topics = subtopologies.flatMap((sub) => sub.repartitionSourceTopics);
  const repartitioned = new Set(topics.map(({ name }) => name));
  const fixed = new Set(topics.filter((topic) => topic.partitions > 0).map(({ name }) => name));
  const fixedCounts = new Set([...fixed].map(count));
  for (const joined of subtopologies.flatMap(copartitionedTopics)) {
    const sources = joined.filter((topic) => !repartitioned.has(topic));
    const [common = largest(joined, count), other] = sources.length > 0 ? new Set(sources.map(count)) : fixedCounts;
    if (other !== undefined) {
      const listedTopics = (sources.length > 0 ? sources : joined).slice(0, MAX_COUNTS_IN_STATUS);
      const counts = listedTopics.map((topic) => `${topic}=${count(topic)}`).join(', ');
      return `Following topics do not have the same number of partitions: [{${counts}}]`;
    }
    for (const topic of joined) {
      if (fixed.has(topic) && count(topic) !== common) {
        return (
          `Number of partitions [${count(topic)}] of repartition topic [${topic}] ` +
          `doesn't match number of partitions [${common}] of the source topic.`
        );
      }
      if (repartitioned.has(topic)) internalCounts.set(topic, common);
    }
  }
  return undefined;
}

// A copartition group names its topics by their positions in the subtopology.
function copartitionedTopics(sub: Subtopology): string[][] {
  return sub.copartitionGroups
    .map((group) => [
      ...group.sourceTopics.flatMap((i) => sub.sourceTopics[i] ?? []),
      ...group.repartitionSourceTopics.flatMap((i) => sub.repartitionSourceTopics[i]?.name ?? []),
    ])
    .filter((topics) => topics.length > 0)
    .map((topics) => [...new Set(topics)].sort());
}

function largest<T>(items: readonly T[], count: (item: T) => number): number {
  return items.reduce((max, item) => Math.max(max, count(item)), 0);
}

function notReady(statusCode: number, statusDetail: string): ConfiguredTopology {
  return { subtopologies: new Map(), missingTopics: [], notReadyStatus: { statusCode, statusDetail } };
}

/** Lists the first few names, and counts the others. */
export function summarizeNames(names: readonly string[], others = 'additional topics'): string {
  const head = names.slice(0, MAX_NAMES_IN_STATUS).join(', ');
  return names.length > MAX_NAMES_IN_STATUS ? `${head} and ${names.length - MAX_NAMES_IN_STATUS} ${others}` : head;
}
