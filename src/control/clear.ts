import { SCHEMAS_TOPIC } from '../base/internal-topics.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../client/admin/configs.ts';
import { deleteGroups } from '../client/admin/groups/group-changes.ts';
import { listGroups } from '../client/admin/groups/list-groups.ts';
import { describeTopics } from '../client/admin/topics/describe-topics.ts';
import { listTopics } from '../client/admin/topics/list-topics.ts';
import { deleteRecords } from '../client/admin/topics/offsets.ts';
import { deleteTopics } from '../client/admin/topics/topic-changes.ts';
import { fenceProducers } from '../client/admin/transactions.ts';
import type { KafkaClient } from '../client/index.ts';
import { partitionName, type Results, type TopicPartition } from '../client/types.ts';
import { transactionalIds } from '../inspect/transactions.ts';
import { checkOptions } from './options.ts';
import type { Session } from './session.ts';

const UP_TO_THE_END = -1;
/** Errors that mean that there is nothing left to remove. */
const GONE = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'GROUP_ID_NOT_FOUND', 'NON_EMPTY_GROUP']);

/** Options of `clear`. */
export interface ClearOptions {
  /**
   * True to remove the schemas of the registry, too. The next schema gets the id 1 again, so serializers that remember ids must be
   * created again. The default is false.
   */
  readonly schemas?: boolean;
}

/** Throws KafkaError INVALID_REQUEST for wrong arguments of `clear`. */
export function checkClear(options: ClearOptions): void {
  if (typeof options !== 'object') {
    const problem = `clear affects all topics and takes only { schemas }, received ${JSON.stringify(options)}`;
    throw new KafkaError('INVALID_REQUEST', problem);
  }
  checkOptions('clear', options, ['schemas']);
}

/**
 * Removes the faults, the records of all topics except Kafka's internal ones, and all groups without members. By default the
 * schemas stay, because serializers remember their ids.
 */
export async function clear(session: Session, { schemas = false }: ClearOptions): Promise<void> {
  session.checkOpen();
  // A broker that cannot be reached by HTTP has no faults: it has just stopped, or it never got any.
  await Promise.allSettled(session.target.brokers().map(({ steering }) => steering.forget()));
  await session.withClient(async (client) => {
    await abortTransactions(client);
    await Promise.all([clearTopics(client), clearGroups(client), schemas ? clearSchemas(client) : undefined]);
  });
}

// A transaction that a test has left open would hide all records of the next test from read_committed consumers.
async function abortTransactions(client: KafkaClient): Promise<void> {
  const openIds = await transactionalIds(client, { states: ['Ongoing'] });
  if (openIds.length > 0) throwFirst([...(await fenceProducers(client, openIds)).values()]);
}

// A registry notices that the topic is a new one, and starts again without schemas.
async function clearSchemas(client: KafkaClient): Promise<void> {
  throwFirst([...(await deleteTopics(client, [SCHEMAS_TOPIC])).values()]);
}

async function clearTopics(client: KafkaClient): Promise<void> {
  const names = (await listTopics(client)).map(({ name }) => name).filter((name) => name !== SCHEMAS_TOPIC);
  const descriptions = await describeTopics(client, names);
  const partitions = [...descriptions.values()].flatMap((topic) =>
    topic instanceof KafkaError ? [] : topic.partitions.map(({ partition }) => ({ topic: topic.name, partition })),
  );
  const results = await deleteAll(client, partitions);
  const compacted = partitions.filter(({ topic, partition }) =>
    isPolicyViolation(results.get(partitionName(topic, partition))),
  );
  if (compacted.length > 0) await clearCompacted(client, compacted);
  throwFirst([...results.values()].filter((result) => !isPolicyViolation(result)));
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
  const alter = (op: number): Promise<(KafkaError | undefined)[]> =>
    incrementalAlterConfigs(
      client,
      topics.map((name) => ({
        resource: { type: ConfigResourceType.TOPIC, name },
        ops: [{ name: 'cleanup.policy', op, value: 'delete' }],
      })),
    );
  throwFirst(await alter(AlterConfigOpType.APPEND));
  const results = await deleteAll(client, partitions);
  throwFirst(await alter(AlterConfigOpType.SUBTRACT));
  throwFirst([...results.values()]);
}

async function clearGroups(client: KafkaClient): Promise<void> {
  const { groups } = await listGroups(client, { states: ['Empty'] });
  if (groups.length === 0) return;
  const results = await deleteGroups(
    client,
    groups.map(({ groupId }) => groupId),
  );
  throwFirst([...results.values()]);
}

function throwFirst(results: readonly unknown[]): void {
  for (const result of results) if (result instanceof KafkaError && !GONE.has(result.errorName)) throw result;
}
