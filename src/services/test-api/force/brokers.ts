/** Finds the brokers that an action needs, and retries while leaders and coordinators are moving. */

import { pollUntil } from '../../../common/base/async/deadline.ts';
import { coordinatorPartition } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { PartitionView, TopicView } from '../../../server/broker/operations.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations } from '../test-cluster.ts';

const POLL_MS = 10;
/** Longer than the 9 s after which Kafka's defaults replace a dead leader. */
const TIMEOUT_MS = 30_000;
const OPERATION_TIMEOUT_MS = 60_000;
/** A paused broker does not respond; the cluster soon fences it. */
const VIEW_TIMEOUT_MS = 2500;
const RETRIABLE_ERRORS: ReadonlySet<string> = new Set([
  'BROKER_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
  'NOT_LEADER_OR_FOLLOWER',
  'OFFSET_NOT_AVAILABLE',
]);

/** A topic's partitions, and the active brokers, all with up-to-date metadata. */
export interface TopicTopology {
  readonly topic: string;
  /** The active brokers by node id. */
  readonly brokers: ReadonlyMap<number, AsyncOperations>;
  /** The partitions, each with the high watermark of its leader. Empty when there is no such topic. */
  readonly partitions: readonly PartitionView[];
  /** The number of partitions that the coordinators of an internal topic use; they ignore those that were added later. */
  readonly usedPartitionCount: number;
}

/**
 * Awaits a broker operation until the timeout or the end of the session. The timer also keeps the process alive, which
 * the timers of an in-process broker do not.
 */
export function callBroker<T>(
  session: TestApiSession,
  operation: () => Promise<T>,
  timeoutMs = OPERATION_TIMEOUT_MS,
): Promise<T> {
  let abort = (): void => {};
  const timedOut = new Promise<never>((_, reject) => {
    abort = () => reject(new KafkaError('REQUEST_TIMED_OUT', `a broker did not respond within ${timeoutMs} ms`));
  });
  const timer = session.clock.schedule(timeoutMs, abort);
  return session.using({ close: abort }, () => Promise.race([operation(), timedOut])).finally(() => timer.cancel());
}

/** Retries on retriable errors. Throws the last error on timeout. */
export async function retryTransient<T>(
  session: TestApiSession,
  attempt: () => Promise<T>,
  timeoutMs = TIMEOUT_MS,
): Promise<T> {
  const { clock, target } = session;
  let lastError: unknown;
  const done = await pollUntil({ clock, timeoutMs, pauseMs: POLL_MS }, async () => {
    try {
      return { result: await callBroker(session, attempt) };
    } catch (error) {
      if (!(error instanceof KafkaError && RETRIABLE_ERRORS.has(error.errorName) && target.brokers().length > 0))
        throw error;
      lastError = error;
      return undefined;
    }
  });
  if (done === undefined) throw lastError;
  return done.result;
}

type AnyView = Pick<TopicView, 'nodeId' | 'metadataOffset' | 'activeIds'>;

/**
 * Queries all brokers for their metadata view. Throws a retriable error unless every active broker has caught up with
 * the highest metadata offset in the first responses.
 */
export async function queryActiveBrokers<View extends AnyView>(
  session: TestApiSession,
  query: (operations: AsyncOperations) => Promise<View>,
): Promise<{ newest: View; brokers: { operations: AsyncOperations; view: View }[] }> {
  const running = session.target.brokers();
  if (running.length === 0) throw new KafkaError('BROKER_NOT_AVAILABLE', 'this call needs a running ottla broker');
  const results = await Promise.allSettled(
    running.map(async ({ operations }) => ({
      operations,
      view: await callBroker(session, () => query(operations), VIEW_TIMEOUT_MS),
    })),
  );
  const responses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const [newest] = responses.map(({ view }) => view).sort((a, b) => b.metadataOffset - a.metadataOffset);
  if (newest === undefined) {
    const error: unknown = results.find((result) => result.status === 'rejected')?.reason;
    const isTimeout = error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT';
    throw isTimeout ? new KafkaError('BROKER_NOT_AVAILABLE', 'no broker responds') : error;
  }
  const brokers: { operations: AsyncOperations; view: View }[] = [];
  for (const id of newest.activeIds.toSorted((a, b) => a - b)) {
    const response = responses.find(({ view }) => view.nodeId === id);
    if (response === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${id} does not respond`);
    const isBehind = (view: View): boolean => view.metadataOffset < newest.metadataOffset;
    const view = isBehind(response.view) ? await query(response.operations) : response.view;
    if (isBehind(view)) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${id} does not have the latest metadata`);
    brokers.push({ operations: response.operations, view });
  }
  return { newest, brokers };
}

async function readTopology(session: TestApiSession, topic: string): Promise<TopicTopology> {
  const { newest, brokers } = await queryActiveBrokers(session, (operations) => operations.viewTopic(topic));
  const partitions = newest.partitions.map((partition, index) => ({
    ...partition,
    highWatermark: brokers.find(({ view }) => view.nodeId === partition.leader)?.view.partitions[index]?.highWatermark,
  }));
  const byId = new Map(brokers.map(({ view, operations }) => [view.nodeId, operations]));
  return { topic, partitions, brokers: byId, usedPartitionCount: newest.usedPartitionCount ?? partitions.length };
}

/** Like {@link readTopology}, but throws UNKNOWN_TOPIC_OR_PARTITION for a topic that does not exist. */
export async function requireTopology(session: TestApiSession, topic: string): Promise<TopicTopology> {
  const topology = await readTopology(session, topic);
  if (topology.partitions.length > 0) return topology;
  throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${safeLine(topic)}`);
}

/**
 * The leader of a partition. Throws LEADER_NOT_AVAILABLE when there is none, and a retriable error while it is not
 * serving yet.
 */
export function leaderOf(
  { topic, brokers, partitions }: TopicTopology,
  index: number,
): PartitionView & { readonly highWatermark: number; readonly operations: AsyncOperations } {
  const partition = partitions[index];
  if (partition === undefined) {
    const known = partitions.length === 1 ? 'only the partition 0' : `the partitions 0 to ${partitions.length - 1}`;
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `the topic ${topic} has ${known}, asked for ${index}`);
  }
  const { leader, highWatermark } = partition;
  const operations = brokers.get(leader);
  if (operations === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `${topic}-${index} has no leader`);
  if (highWatermark !== undefined) return { ...partition, highWatermark, operations };
  throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `broker ${leader} does not serve ${topic}-${index}`);
}

/**
 * Runs an operation on the coordinator of a key. It avoids FindCoordinator, which would create the internal topic.
 * @param notFound the error for a cluster that has no such topic yet
 */
export function runOnCoordinator<T>(
  session: TestApiSession,
  { topic, key, notFound }: { readonly topic: string; readonly key: string; readonly notFound: KafkaError },
  operation: (coordinator: AsyncOperations, topology: TopicTopology) => Promise<T>,
): Promise<T> {
  return retryTransient(session, async () => {
    const topology = await readTopology(session, topic);
    if (topology.partitions.length === 0) throw notFound;
    return operation(leaderOf(topology, coordinatorPartition(key, topology.usedPartitionCount)).operations, topology);
  });
}
