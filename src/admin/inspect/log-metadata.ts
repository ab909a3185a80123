/** Reads the offsets, producers and topic configs of partitions in one round trip. */
import { ConfigResourceType, type DescribedConfigs, describeConfigs } from '../../client/admin/configs.ts';
import { describeProducers, type ProducerState } from '../../client/admin/producers.ts';
import { getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient, Results } from '../../client/index.ts';
import { successfulResults } from '../../client/results.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { namedError } from '../../common/network/errors.ts';
import { firstRecentOffsets, isMetadataOnly, type RecentOffsets } from './metadata-only.ts';
import { type LogOffsets, readLogOffsets, type TopicInfo } from './topics.ts';
import { shortTimeout } from './transactions.ts';

type TopicIdPartition = TopicPartition & { readonly topicId: string };

export interface LogMetadata {
  /** By `topic-partition`. */
  readonly offsets: Results<string, LogOffsets>;
  /** The partitions whose offsets were read. */
  readonly logs: readonly (TopicIdPartition & LogOffsets)[];
  /** By topic. */
  readonly configs: ReadonlyMap<string, DescribedConfigs>;
  /** By `topic-partition`, for the topics that the user may read. */
  readonly producers: Results<string, ProducerState[]>;
  /** The first offset of the last day in each partition. Only read by a client that must not fetch records. */
  readonly recent: RecentOffsets | undefined;
}

/**
 * @param partitions those of `topics` whose leaders respond
 * @param allTopics the topics of the cluster
 * @param configNames must include `cleanup.policy`; `all` reads every config
 */
export async function readLogMetadata(
  client: KafkaClient,
  topics: readonly TopicInfo[],
  partitions: readonly TopicIdPartition[],
  allTopics: ReadonlyMap<string, TopicInfo>,
  configNames: readonly string[] | 'all' = ['cleanup.policy'],
): Promise<LogMetadata> {
  const resources = topics.map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
  if (topics.length === 0)
    return { offsets: new Map(), logs: [], configs: new Map(), producers: new Map(), recent: undefined };
  const allowed = await getAuthorizedOperations(client);
  const readable = partitions.filter(({ topic }) => allowed.onTopic('READ', topic));
  const describable = resources.filter(({ name }) => allowed.onTopic('DESCRIBE_CONFIGS', name));
  // A broker responds in order, so the producer states cover every offset that it returned before.
  const [offsets, producers, described, recent] = await Promise.all([
    readLogOffsets(client, partitions),
    describeProducers(client, readable, shortTimeout(client)),
    describeConfigs(client, describable, configNames === 'all' ? {} : { names: configNames }),
    isMetadataOnly(client) ? firstRecentOffsets(client, readable, allowed, allTopics) : undefined,
  ]);
  const error = namedError('TOPIC_AUTHORIZATION_FAILED');
  const denied = resources.map((resource): DescribedConfigs => ({ resource, error, entries: [] }));
  const configs = new Map([...denied, ...described].map((result) => [result.resource.name, result]));
  const found = successfulResults(offsets);
  const logs = partitions.flatMap((topicPartition) => {
    const log = found.get(nameOfPartition(topicPartition));
    return log === undefined ? [] : { ...topicPartition, ...log };
  });
  return { offsets, logs, configs, producers, recent };
}
