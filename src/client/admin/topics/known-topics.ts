import { pollUntil } from '../../../common/base/async/deadline.ts';
import type { KafkaError } from '../../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import type { Connection } from '../../../common/network/connection.ts';
import { errorOf, isRetriable, namedError, timeoutError } from '../../../common/network/errors.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../common/protocol/messages/02-list-offsets.ts';
import { metadataRequest, metadataResponse } from '../../../common/protocol/messages/03-metadata.ts';
import type { KafkaClient } from '../../client.ts';
import { metadataBody } from '../../metadata.ts';
import type { CallOptions } from '../../types.ts';
import { queryAllBrokers } from '../all-brokers.ts';
import { OffsetSpec } from './offsets.ts';

const POLL_MS = 10;

export interface KnownTopicsOptions extends CallOptions {
  /** The brokers to wait for. The default is every broker that is not fenced. */
  readonly brokerIds?: readonly number[];
}

/** A topic that a broker does not know or serve. */
interface UnreadyTopic {
  readonly topic: string;
  readonly error: KafkaError;
}

/**
 * Waits until every broker knows the topics and serves the partitions that it leads. The controller responds to
 * CreateTopics before the brokers have applied the change. Partitions without a leader are not waited for.
 * Rejects with REQUEST_TIMED_OUT, or with a non-retriable error such as TOPIC_AUTHORIZATION_FAILED.
 */
export async function waitUntilTopicsKnown(
  client: KafkaClient,
  names: readonly string[],
  { brokerIds, timeoutMs = client.config.defaultApiTimeoutMs }: KnownTopicsOptions = {},
): Promise<void> {
  if (names.length === 0) return;
  const topics = [...new Set(names)];
  const waitForBroker = async (node: number): Promise<void> => {
    let unready: UnreadyTopic | undefined;
    const isKnown = await pollUntil(client.pollOptions(timeoutMs, POLL_MS), async () => {
      unready = await client.call({
        name: 'waitUntilTopicsKnown',
        node,
        timeoutMs,
        attempt: (connection, attemptTimeoutMs) => findUnreadyTopic(connection, node, topics, attemptTimeoutMs),
      });
      if (unready !== undefined && !isRetriable(unready.error)) throw unready.error;
      return unready === undefined;
    });
    if (isKnown === undefined)
      throw timeoutError(`broker ${node} does not serve topic ${unready?.topic} after ${timeoutMs} ms`, unready?.error);
  };
  await (brokerIds === undefined ? queryAllBrokers(client, waitForBroker) : Promise.all(brokerIds.map(waitForBroker)));
}

/** The expected state of a topic after a change. */
export interface ExpectedTopic {
  readonly topicId?: string | undefined;
  /** The minimum number of partitions. */
  readonly partitionCount?: number | undefined;
}

/** Checks one broker once. Returns the retriable error for which it does not serve the topics yet, if any. */
export async function findUnservedTopic(
  client: KafkaClient,
  topics: ReadonlyMap<string, ExpectedTopic>,
  { node, timeoutMs }: { readonly node: number; readonly timeoutMs: number },
): Promise<KafkaError | undefined> {
  const unready = await client.call({
    name: 'waitUntilTopicsKnown',
    node,
    timeoutMs,
    attempt: (connection, attemptTimeoutMs) =>
      findUnreadyTopic(connection, node, [...topics.keys()], attemptTimeoutMs, topics),
  });
  return unready !== undefined && isRetriable(unready.error) ? unready.error : undefined;
}

async function findUnreadyTopic(
  connection: Connection,
  brokerId: number,
  names: readonly string[],
  timeoutMs: number,
  expected?: ReadonlyMap<string, ExpectedTopic>,
): Promise<UnreadyTopic | undefined> {
  const named = names.map((name) => ({ name }));
  const metadata = await connection.send(metadataRequest, metadataResponse, (version) => metadataBody(named, version), {
    timeoutMs,
  });
  const topics = [];
  for (const { name, errorCode, topicId, partitions } of metadata.topics) {
    const { topicId: expectedId = ZERO_UUID, partitionCount = 0 } = expected?.get(name ?? '') ?? {};
    const isBehind = partitions.length < partitionCount || (expectedId !== ZERO_UUID && expectedId !== topicId);
    const error = errorOf(errorCode) ?? (isBehind ? namedError('UNKNOWN_TOPIC_OR_PARTITION') : undefined);
    if (error !== undefined) return { topic: name ?? '', error };
    const queries = partitions
      .filter(({ leaderId }) => leaderId === brokerId)
      .map(({ partitionIndex }) => ({ partitionIndex, timestamp: OffsetSpec.EARLIEST }));
    if (queries.length > 0) topics.push({ name: name ?? '', partitions: queries });
  }
  if (topics.length === 0) return undefined;
  // Apache Kafka names itself as the leader before it has opened the log.
  const body = { replicaId: -1, topics, timeoutMs };
  const offsets = await connection.send(listOffsetsRequest, listOffsetsResponse, body, { timeoutMs });
  for (const { name, partitions } of offsets.topics) {
    for (const { errorCode } of partitions) {
      const error = errorOf(errorCode);
      if (error !== undefined) return { topic: name, error };
    }
  }
  return undefined;
}
