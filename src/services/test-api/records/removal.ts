/** Removes all records of the tests' topics. The topics, their configs and their end offsets stay. */

import { purgePartitions } from '../../../admin/operations/empty-topics.ts';
import { resourceReport, throwUnlessDone } from '../../../admin/operations/outcome.ts';
import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
} from '../../../client/admin/configs.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { isRetriable } from '../../../common/network/errors.ts';
import type { LogStartOffsetUpdate } from '../../../server/broker/operations.ts';
import { alterConfigsAndWait, type TopicIds, topicIdsOf } from '../changes.ts';
import { listOwnedTopics } from '../external-cluster/ownership.ts';
import { callBroker } from '../force/brokers.ts';
import type { TestApiSession } from '../session.ts';

const CLEANUP_POLICY = 'cleanup.policy';
const POLL_MS = 2;
const RETRY_MS = 20;
/** A crashed follower leaves the ISR within this time. */
const CATCH_UP_TIMEOUT_MS = 30_000;
/** A paused broker does not respond, and catches up with its leaders when it resumes. */
const OPERATION_TIMEOUT_MS = 2500;

/** A non-empty partition with its end offset. */
type NonEmptyPartition = TopicPartition & LogStartOffsetUpdate;

/**
 * Advances log start offsets on all ottla brokers, so that the change survives a kill. Returns the ids of the brokers
 * that applied it.
 */
export async function advanceLogStartOffsets(
  session: TestApiSession,
  starts: readonly LogStartOffsetUpdate[],
): Promise<Set<number>> {
  const { clock, target } = session;
  const appliedBrokerIds = new Set<number>();
  await Promise.all(
    target.brokers().map(async ({ id, operations }) => {
      let error: Partial<KafkaError> | undefined;
      const hasCompleted = await pollUntil({ clock, timeoutMs: CATCH_UP_TIMEOUT_MS, pauseMs: POLL_MS }, async () => {
        error = await callBroker(session, () => operations.startLogsAt(starts), OPERATION_TIMEOUT_MS).then(
          () => undefined,
          (failure: Partial<KafkaError>) => failure,
        );
        return error?.errorName !== 'OFFSET_NOT_AVAILABLE';
      });
      if (!hasCompleted) throw error;
      if (error === undefined) appliedBrokerIds.add(id);
    }),
  );
  session.checkOpen();
  return appliedBrokerIds;
}

/** Throws the first error of a partition that still exists. */
async function findNonEmpty(client: KafkaClient, topics: TopicIds): Promise<NonEmptyPartition[]> {
  const partitions = [...topics].flatMap(([topic, topicId]) =>
    (client.metadata.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, topicId, partition })),
  );
  // A new leader's high watermark lags at first, and records above it would survive. ListOffsets returns no end offset
  // until it has caught up.
  const offsetsAt = (time: number) => listOffsetsAt(client, partitions, time);
  const [starts, ends] = await Promise.all([offsetsAt(OffsetSpec.EARLIEST), offsetsAt(OffsetSpec.LATEST)]);
  return partitions.flatMap((found) => {
    const [start, end] = [starts, ends].map((offsets) => offsets.get(nameOfPartition(found)));
    if (start instanceof KafkaError || end instanceof KafkaError) throw end instanceof KafkaError ? end : start;
    return end === undefined || end.offset === start?.offset ? [] : { ...found, offset: end.offset };
  });
}

/** Empties the topics that this test run owns in the external cluster (OTTLA_USE), optionally only the named ones. */
export function removeOwnedRecords(session: TestApiSession, names?: readonly string[]): Promise<void> {
  return removeWithDeleteRecords(session, async (client) => {
    const ownedTopics = [...((await listOwnedTopics(client, session.target)) ?? [])];
    return new Map(ownedTopics.filter(([name]) => names?.includes(name) !== false));
  });
}

export async function removeRecords(session: TestApiSession, client: KafkaClient): Promise<void> {
  const listings = (await listTopics(client)).filter(({ name }) => name !== SCHEMAS_TOPIC);
  const topics = new Map(listings.map(({ name, topicId }) => [name, topicId]));
  const nonEmpty = await findNonEmpty(client, topics);
  if (nonEmpty.length === 0) return;
  const appliedBrokerIds = await advanceLogStartOffsets(session, nonEmpty);
  // The remaining leaders are Apache Kafka brokers, or do not accept ottla's operations.
  const rest = nonEmpty.filter(
    ({ topic, partition }) => !appliedBrokerIds.has(client.metadata.leader(topic, partition)?.id ?? -1),
  );
  const names = rest.map(({ topic }) => topic);
  if (rest.length > 0) await removeWithDeleteRecords(session, (noRetryClient) => topicIdsOf(noRetryClient, names));
}

type TopicIdLookup = (client: KafkaClient) => Promise<TopicIds>;

/**
 * DeleteRecords and config changes identify a topic only by name, so the topic id is checked right before each request
 * and each retry.
 */
function removeWithDeleteRecords(session: TestApiSession, lookUpTopicIds: TopicIdLookup): Promise<void> {
  const isTransient = (error: unknown): boolean =>
    hasErrorName(error, 'POLICY_VIOLATION') || hasErrorName(error, 'OFFSET_OUT_OF_RANGE');
  return session.withClient(
    (client) => withRetries(client, () => tryRemoval(client, lookUpTopicIds), isTransient),
    [['retries', '0']],
  );
}

/** Retries on retriable errors until `default.api.timeout.ms`. */
async function withRetries(
  client: KafkaClient,
  action: () => Promise<void>,
  isTransient = (_error: unknown): boolean => false,
): Promise<void> {
  const polling = client.pollOptions(client.config.defaultApiTimeoutMs, RETRY_MS);
  let lastError: unknown;
  const isDone = await pollUntil(polling, () =>
    action().then(
      () => true,
      (error: unknown) => {
        if (!isRetriable(error) && !isTransient(error)) throw error;
        lastError = error;
      },
    ),
  );
  if (!isDone) throw lastError;
}

function hasErrorName(error: unknown, errorName: string): boolean {
  return error instanceof KafkaError && error.errorName === errorName;
}

async function tryRemoval(client: KafkaClient, lookUpTopicIds: TopicIdLookup): Promise<void> {
  let nonEmpty = await findNonEmpty(client, await lookUpTopicIds(client));
  const dropRecreatedTopics = async (): Promise<void> => {
    const currentIds = nonEmpty.length === 0 ? undefined : await lookUpTopicIds(client);
    nonEmpty = nonEmpty.filter(({ topic, topicId }) => currentIds?.get(topic) === topicId);
  };
  /** Leaves in `nonEmpty` the partitions whose deletion was rejected because they are compacted. */
  const remove = async (): Promise<KafkaError | undefined> => {
    await dropRecreatedTopics();
    const logs = nonEmpty.map((found) => ({ ...found, endOffset: found.offset }));
    const results = await purgePartitions({ client }, logs);
    const reports = logs.map((log) => {
      const result = results.get(nameOfPartition(log)) ?? { outcome: 'done' };
      return resourceReport({ client }, 'topic', log.topic, 'emptied', result);
    });
    throwUnlessDone(reports, (failure) => hasErrorName(failure, 'POLICY_VIOLATION'));
    nonEmpty = nonEmpty.filter((_, i) => reports[i]?.outcome !== 'done');
    return reports.find(({ failure }) => failure !== undefined)?.failure;
  };
  if ((await remove()) === undefined) return;
  // Kafka does not delete records of topics that are only compacted, so `delete` is added to their policy for a moment.
  const policies = await policyRestoreOps(client, [...new Set(nonEmpty.map(({ topic }) => topic))]);
  await dropRecreatedTopics();
  const changed = new Map(nonEmpty.flatMap(({ topic, topicId }) => (policies.has(topic) ? [[topic, topicId]] : [])));
  const ops = [{ name: CLEANUP_POLICY, op: AlterConfigOpType.SET, value: 'compact,delete' }];
  try {
    await alterConfigsAndWait(client, new Map(Array.from(changed.keys(), (topic) => [topic, ops])));
    // A broker reports a new config shortly before its logs apply it.
    let rejection: KafkaError | undefined;
    const polling = {
      clock: client.environment.clock,
      timeoutMs: client.config.defaultApiTimeoutMs / 10,
      pauseMs: POLL_MS,
    };
    await pollUntil(polling, async () => {
      rejection = await remove();
      return rejection === undefined;
    });
    if (rejection !== undefined) throw rejection;
  } finally {
    await restorePolicies(client, lookUpTopicIds, changed, policies);
  }
}

/**
 * The operations that restore the current policies. A policy with `delete` is skipped: a concurrent call added it, and
 * will revert it.
 */
async function policyRestoreOps(client: KafkaClient, topics: readonly string[]): Promise<Map<string, AlterConfigOp>> {
  const resources = topics.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const policies = new Map<string, AlterConfigOp>();
  for (const { resource, error, entries } of await describeConfigs(client, resources, { names: [CLEANUP_POLICY] })) {
    if (error !== undefined) throw error;
    const { source, value = null } = entries[0] ?? {};
    const isTopicOverride = source === ConfigSource.DYNAMIC_TOPIC_CONFIG;
    const op = isTopicOverride ? { op: AlterConfigOpType.SET, value } : { op: AlterConfigOpType.DELETE, value: null };
    if (value?.includes('delete') === false) policies.set(resource.name, { name: CLEANUP_POLICY, ...op });
  }
  return policies;
}

/** Retries, because otherwise the next attempt would take the temporary policy for the original one. */
async function restorePolicies(
  client: KafkaClient,
  lookUpTopicIds: TopicIdLookup,
  changed: TopicIds,
  policies: ReadonlyMap<string, AlterConfigOp>,
): Promise<void> {
  if (changed.size === 0) return;
  await withRetries(client, async () => {
    const currentIds = await lookUpTopicIds(client);
    const remaining = [...policies].filter(
      ([topic]) => changed.has(topic) && currentIds.get(topic) === changed.get(topic),
    );
    await alterConfigsAndWait(client, new Map(remaining.map(([topic, op]) => [topic, [op]])));
  });
}
