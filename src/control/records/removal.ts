/** Removes all records of the tests' topics. The topics, their configs and their end offsets stay. */
import { SCHEMAS_TOPIC } from '../../base/internal-topics.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { LogStart } from '../../broker/operations.ts';
import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
  incrementalAlterConfigs,
} from '../../client/admin/configs.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { deleteRecords, listOffsetsAt, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../client/index.ts';
import { partitionName, type TopicPartition } from '../../client/types.ts';
import { isRetriable } from '../../network/errors.ts';
import { answerOf } from '../force/brokers.ts';
import type { Session } from '../session.ts';
import { alterEverywhere, type TopicIds, topicIdsOf } from '../topic-changes.ts';
import { ownTopics } from '../use/ownership.ts';

const POLICY = 'cleanup.policy';
const POLL_MS = 2;
const RETRY_MS = 20;
/** A follower that has stopped without a word leaves the ISR within this time. */
const CATCH_UP_MS = 30_000;
/** A frozen broker does not answer, and follows its leaders when it runs again. */
const OPERATION_TIMEOUT_MS = 2500;

/** A partition with records, and the offset after them. */
type Filled = TopicPartition & LogStart;

/** Moves the starts of logs on all brokers of ottla, so that it lasts through a kill. Returns the ids of the brokers that have obeyed. */
export async function startLogsAt(session: Session, starts: readonly LogStart[]): Promise<Set<number>> {
  const { clock, target } = session;
  const deadlineMs = clock.monotonicMs() + CATCH_UP_MS;
  const obeyed = new Set<number>();
  await Promise.all(
    target.brokers().map(async ({ id, operations }) => {
      for (;;) {
        const error = await answerOf(session, () => operations.startLogsAt(starts), OPERATION_TIMEOUT_MS).catch(
          (failure: Partial<KafkaError>) => failure,
        );
        if (error === undefined) obeyed.add(id);
        if (error?.errorName !== 'OFFSET_NOT_AVAILABLE') return;
        if (clock.monotonicMs() > deadlineMs) throw error;
        await new Promise<void>((resolve) => clock.schedule(POLL_MS, resolve));
      }
    }),
  );
  session.checkOpen();
  return obeyed;
}

/** Throws the first error of a partition that still exists. */
async function findFilled(client: KafkaClient, topics: TopicIds): Promise<Filled[]> {
  const partitions = [...topics].flatMap(([topic, topicId]) =>
    (client.metadata.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, topicId, partition })),
  );
  // A new leader's high watermark lags at first, and records above it would stay. It names no end until it has caught up.
  const at = (time: number) => listOffsetsAt(client, partitions, time);
  const [starts, ends] = await Promise.all([at(OffsetSpec.EARLIEST), at(OffsetSpec.LATEST)]);
  return partitions.flatMap((found) => {
    const [start, end] = [starts, ends].map((offsets) => offsets.get(partitionName(found.topic, found.partition)));
    if (start instanceof KafkaError || end instanceof KafkaError) throw end instanceof KafkaError ? end : start;
    return end === undefined || end.offset === start?.offset ? [] : { ...found, offset: end.offset };
  });
}

/** Empties the topics of the run in the Kafka of OTTLA_USE, or those among some names. */
export function removeOwnRecords(session: Session, names?: readonly string[]): Promise<void> {
  return removeByProtocol(session, async (client) => {
    const own = [...((await ownTopics(client, session.target)) ?? [])];
    return new Map(own.filter(([name]) => names?.includes(name) !== false));
  });
}

export async function removeRecords(session: Session, client: KafkaClient): Promise<void> {
  const listed = (await listTopics(client)).filter(({ name }) => name !== SCHEMAS_TOPIC);
  const topics = new Map(listed.map(({ name, topicId }) => [name, topicId]));
  const filled = await findFilled(client, topics);
  if (filled.length === 0) return;
  const obeyed = await startLogsAt(session, filled);
  // The other leaders are brokers of Apache Kafka, or run no operations.
  const rest = filled.filter(({ topic, partition }) => !obeyed.has(client.metadata.leader(topic, partition)?.id ?? -1));
  const names = rest.map(({ topic }) => topic);
  if (rest.length > 0) await removeByProtocol(session, (single) => topicIdsOf(single, names));
}

type TopicsOf = (client: KafkaClient) => Promise<TopicIds>;

/**
 * DeleteRecords and the changes of configs know a topic only by its name. So the id is checked right before each request, and no
 * request is repeated without a new check.
 */
function removeByProtocol(session: Session, topicsOf: TopicsOf): Promise<void> {
  const work = async (client: KafkaClient): Promise<void> => {
    const deadlineMs = session.clock.monotonicMs() + client.config.defaultApiTimeoutMs;
    for (;;) {
      try {
        return await tryRemoval(client, topicsOf);
      } catch (error) {
        const isPassing =
          isRetriable(error) || hasName(error, 'POLICY_VIOLATION') || hasName(error, 'OFFSET_OUT_OF_RANGE');
        if (!isPassing || session.clock.monotonicMs() > deadlineMs) throw error;
        await client.sleep(RETRY_MS);
      }
    }
  };
  return session.withClient(work, [['retries', '0']]);
}

function hasName(error: unknown, errorName: string): boolean {
  return error instanceof KafkaError && error.errorName === errorName;
}

async function tryRemoval(client: KafkaClient, topicsOf: TopicsOf): Promise<void> {
  let filled = await findFilled(client, await topicsOf(client));
  const check = async (): Promise<void> => {
    const present = filled.length === 0 ? undefined : await topicsOf(client);
    filled = filled.filter(({ topic, topicId }) => present?.get(topic) === topicId);
  };
  /** Keeps the partitions that have refused because they are compacted. */
  const remove = async (): Promise<KafkaError | undefined> => {
    await check();
    const results = await deleteRecords(
      client,
      filled.map((found) => ({ ...found, beforeOffset: found.offset })),
    );
    const errors = [...results.values()].filter((result) => result instanceof KafkaError);
    for (const error of errors) if (!hasName(error, 'POLICY_VIOLATION')) throw error;
    filled = filled.filter(
      ({ topic, partition }) => results.get(partitionName(topic, partition)) instanceof KafkaError,
    );
    return errors[0];
  };
  if ((await remove()) === undefined) return;
  // Kafka does not delete records of topics that are only compacted, so `delete` is added to their policy for a moment.
  const policies = await policiesOf(client, [...new Set(filled.map(({ topic }) => topic))]);
  await check();
  const changed = new Map(filled.flatMap(({ topic, topicId }) => (policies.has(topic) ? [[topic, topicId]] : [])));
  const ops = [{ name: POLICY, op: AlterConfigOpType.SET, value: 'compact,delete' }];
  try {
    const resources = Array.from(changed.keys(), (name) => ({ type: ConfigResourceType.TOPIC, name }));
    const alterations = resources.map((resource) => ({ resource, ops }));
    for (const error of await incrementalAlterConfigs(client, alterations)) if (error) throw error;
    const deadlineMs = client.environment.clock.monotonicMs() + client.config.defaultApiTimeoutMs / 10;
    for (let refusal = await remove(); refusal !== undefined; refusal = await remove()) {
      if (client.environment.clock.monotonicMs() > deadlineMs) throw refusal;
      await client.sleep(POLL_MS);
    }
  } finally {
    await restorePolicies(client, topicsOf, changed, policies);
  }
}

/** The changes that bring back the present policies. A policy with `delete` is left out: another call has added it, and takes it back. */
async function policiesOf(client: KafkaClient, topics: readonly string[]): Promise<Map<string, AlterConfigOp>> {
  const resources = topics.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const policies = new Map<string, AlterConfigOp>();
  for (const { resource, error, entries } of await describeConfigs(client, resources, { names: [POLICY] })) {
    if (error !== undefined) throw error;
    const { source, value = null } = entries[0] ?? {};
    const isOwn = source === ConfigSource.DYNAMIC_TOPIC_CONFIG;
    const op = isOwn ? { op: AlterConfigOpType.SET, value } : { op: AlterConfigOpType.DELETE, value: null };
    if (value?.includes('delete') === false) policies.set(resource.name, { name: POLICY, ...op });
  }
  return policies;
}

/** This must not be given up at the first failure, because the next attempt would take the changed policy for the topic's own. */
async function restorePolicies(
  client: KafkaClient,
  topicsOf: TopicsOf,
  changed: TopicIds,
  policies: ReadonlyMap<string, AlterConfigOp>,
): Promise<void> {
  const { clock } = client.environment;
  const deadlineMs = clock.monotonicMs() + client.config.defaultApiTimeoutMs;
  while (changed.size > 0) {
    try {
      const present = await topicsOf(client);
      const remaining = [...policies].filter(
        ([topic]) => changed.has(topic) && present.get(topic) === changed.get(topic),
      );
      return await alterEverywhere(
        client,
        remaining.map(([topic, op]) => ({ topic, ops: [op] })),
      );
    } catch (error) {
      if (!isRetriable(error) || clock.monotonicMs() > deadlineMs) throw error;
      await client.sleep(RETRY_MS);
    }
  }
}
