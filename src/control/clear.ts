import { INTERNAL_TOPICS, SCHEMAS_TOPIC } from '../base/internal-topics.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { AlterConfigOpType, ConfigResourceType, ConfigSource, describeConfigs } from '../client/admin/configs.ts';
import { deleteGroups } from '../client/admin/groups/group-changes.ts';
import { listGroups } from '../client/admin/groups/list-groups.ts';
import { listTopics } from '../client/admin/topics/list-topics.ts';
import { deleteRecords, listOffsetsAt, OffsetSpec } from '../client/admin/topics/offsets.ts';
import { describeTransactions, fenceProducers } from '../client/admin/transactions.ts';
import type { KafkaClient } from '../client/index.ts';
import { succeeded } from '../client/results.ts';
import { partitionName, type Results, type TopicPartition } from '../client/types.ts';
import { transactionalIds } from '../inspect/transactions.ts';
import { checkOptions, shown } from './options.ts';
import type { Session } from './session.ts';
import type { Target } from './target.ts';
import { alterEverywhere, deleteEverywhere } from './topic-changes.ts';
import { ownGroups, ownTopics } from './use/ownership.ts';
import { notWithRealKafka } from './use/refusal.ts';

const UP_TO_THE_END = -1;
const POLICY = 'cleanup.policy';
/** A cluster needs up to 9 s to notice a killed broker, and then its partitions and groups move. */
const PATIENTLY = { timeoutMs: 30_000 };
/** Errors that mean that there is nothing left to remove. */
const GONE = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'GROUP_ID_NOT_FOUND', 'NON_EMPTY_GROUP']);

/** Options of `clear`. */
export interface ClearOptions {
  /**
   * True to remove the schemas of the registry, too. The next schema gets the id 1 again, so serializers that remember ids must be
   * created again. The default is false.
   */
  readonly schemas?: boolean;
  /** True to write the seeds again afterwards, and the first records of the option `topics`. The default is false. */
  readonly reseed?: boolean;
}

/** Throws KafkaError INVALID_REQUEST for wrong arguments of `clear`. */
export function checkClear(options: ClearOptions): void {
  if (typeof options !== 'object') {
    const problem = `clear affects all topics and takes only { schemas, reseed }, received ${JSON.stringify(options)}`;
    throw new KafkaError('INVALID_REQUEST', problem);
  }
  checkOptions('clear', options, ['schemas', 'reseed']);
  if (typeof (options.reseed ?? false) !== 'boolean')
    throw new KafkaError('INVALID_REQUEST', `reseed must be true or false, received ${shown(options.reseed)}`);
}

/**
 * Removes the faults, the records of all topics except Kafka's internal ones, and all groups without members. By default the
 * schemas stay, because serializers remember their ids. With OTTLA_USE it touches only what the run owns.
 */
export async function clear(session: Session, options: ClearOptions): Promise<void> {
  session.checkOpen();
  const { use } = session.target;
  if (use !== undefined && options.schemas) throw notWithRealKafka(use, 'clearing the schemas');
  if (options.reseed) await (await import('./seeds/front.ts')).reseed(session, options);
  else await session.withClient((client) => clearWith(session, client, options));
}

/** The work of {@link clear} without a reseed. */
export async function clearWith({ target }: Session, client: KafkaClient, { schemas }: ClearOptions): Promise<void> {
  // A broker that cannot be reached by HTTP has no faults: it has just stopped, or it never got any.
  if (target.use === undefined) await Promise.allSettled(target.brokers().map(({ steering }) => steering.forget()));
  // This asks every broker, so it also waits until the cluster has noticed a killed one.
  await abortTransactions(client, target);
  // A registry notices that its topic is a new one, and starts again without schemas.
  const clearSchemas = deleteEverywhere(client, schemas ? [SCHEMAS_TOPIC] : []);
  await Promise.all([clearTopics(client, target), clearGroups(client, target), clearSchemas]);
}

/** A transaction that a test has left open would hide all records of the next test from read_committed consumers. */
export async function abortTransactions(client: KafkaClient, target: Target): Promise<void> {
  const own = ownTopics(target);
  if (own?.size === 0) return;
  let ids = await transactionalIds(client, { states: ['Ongoing'], ...PATIENTLY });
  if (own !== undefined && ids.length > 0) {
    ids = [...succeeded(await describeTransactions(client, ids))].flatMap(([id, { topicPartitions }]) => {
      const topics = topicPartitions.map(({ topic }) => topic).filter((topic) => !INTERNAL_TOPICS.has(topic));
      return topics.length > 0 && topics.every((topic) => own.has(topic)) ? id : [];
    });
  }
  if (ids.length > 0) throwFirst([...(await fenceProducers(client, ids)).values()]);
}

async function clearTopics(client: KafkaClient, target: Target): Promise<void> {
  const own = ownTopics(target);
  const names = (await listTopics(client)).map(({ name }) => name);
  const partitions = names
    .filter((name) => own?.has(name) ?? name !== SCHEMAS_TOPIC)
    .flatMap((topic) =>
      (client.metadata.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
    );
  // A new leader's high watermark lags at first, and records above it would stay. It names no end until it has caught up.
  const ends = target.kind === 'cluster' ? await listOffsetsAt(client, partitions, OffsetSpec.LATEST) : undefined;
  const hasEnd = ({ topic, partition }: TopicPartition) =>
    !(ends?.get(partitionName(topic, partition)) instanceof KafkaError);
  const results = await deleteAll(client, partitions.filter(hasEnd));
  const compacted = partitions.filter(({ topic, partition }) =>
    isPolicyViolation(results.get(partitionName(topic, partition))),
  );
  if (compacted.length > 0) await clearCompacted(client, compacted);
  throwFirst([...results.values(), ...(ends?.values() ?? [])].filter((result) => !isPolicyViolation(result)));
}

function deleteAll(client: KafkaClient, partitions: readonly TopicPartition[]): Promise<Results<string, number>> {
  return deleteRecords(
    client,
    partitions.map((found) => ({ ...found, beforeOffset: UP_TO_THE_END })),
  );
}

function isPolicyViolation(result: unknown): boolean {
  return result instanceof KafkaError && result.errorName === 'POLICY_VIOLATION';
}

// Kafka does not delete records of topics that are only compacted, so `delete` is added to their policy for a moment.
async function clearCompacted(client: KafkaClient, partitions: readonly TopicPartition[]): Promise<void> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const resources = topics.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: [POLICY] });
  throwFirst(described.map(({ error }) => error));
  const restorations = described.map(({ resource, entries: [policy] }) => {
    const isOwn = policy?.source === ConfigSource.DYNAMIC_TOPIC_CONFIG;
    const op = isOwn
      ? { op: AlterConfigOpType.SET, value: policy.value }
      : { op: AlterConfigOpType.DELETE, value: null };
    return { topic: resource.name, ops: [{ name: POLICY, ...op }] };
  });
  const ops = [{ name: POLICY, op: AlterConfigOpType.SET, value: 'compact,delete' }];
  try {
    await alterEverywhere(
      client,
      topics.map((topic) => ({ topic, ops })),
    );
    throwFirst([...(await deleteAll(client, partitions)).values()]);
  } finally {
    await alterEverywhere(client, restorations);
  }
}

/** Deletes the groups without members. */
export async function clearGroups(client: KafkaClient, target: Target): Promise<void> {
  const { groups, errors } = await listGroups(client, { states: ['Empty'], ...PATIENTLY });
  throwFirst(errors);
  const ids = await ownGroups(
    client,
    target,
    groups.map(({ groupId }) => groupId),
  );
  if (ids.length > 0) throwFirst([...(await deleteGroups(client, ids)).values()]);
}

function throwFirst(results: readonly unknown[]): void {
  for (const result of results) if (result instanceof KafkaError && !GONE.has(result.errorName)) throw result;
}
