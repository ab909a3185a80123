import { groupBy } from '../../../common/base/get-or-insert.ts';
import type { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Connection } from '../../../common/network/connection.ts';
import { errorOf, namedError } from '../../../common/network/errors.ts';
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from '../../../common/protocol/messages/34-alter-replica-log-dirs.ts';
import {
  type DescribeLogDirsResponse,
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../../../common/protocol/messages/35-describe-log-dirs.ts';
import type { KafkaClient } from '../../client.ts';
import { resultOf, resultsFor } from '../../results.ts';
import type { CallOptions, Results } from '../../types.ts';
import { partitionsByTopic } from '../by-topic.ts';

export interface ReplicaInfo extends TopicPartition {
  readonly sizeBytes: number;
  readonly offsetLag: number;
  readonly isFuture: boolean;
}

export interface LogDirDescription {
  readonly logDir: string;
  readonly error: KafkaError | undefined;
  readonly replicas: readonly ReplicaInfo[];
  /** -1 when the broker did not report it. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  readonly isCordoned: boolean;
}

/** With `includeReplicas: false`, only the directories themselves are described. */
type DescribeOptions = CallOptions & { readonly includeReplicas?: boolean };

/** The log directories of brokers, by broker id. */
export async function describeLogDirs(
  client: KafkaClient,
  brokerIds: readonly number[],
  options: DescribeOptions = {},
): Promise<Results<number, LogDirDescription[]>> {
  const described = brokerIds.map(async (id) => [id, await resultOf(describeOnBroker(client, id, options))] as const);
  return new Map(await Promise.all(described));
}

async function describeOnBroker(
  client: KafkaClient,
  brokerId: number,
  options: DescribeOptions,
): Promise<LogDirDescription[]> {
  const response = await client.request({
    name: 'describeLogDirs',
    node: brokerId,
    timeoutMs: options.timeoutMs,
    request: describeLogDirsRequest,
    response: describeLogDirsResponse,
    body: () => ({ topics: options.includeReplicas === false ? [] : null }),
  });
  // Up to version 2 a broker rejects the request with an empty response.
  if (response.results.length > 0) return response.results.map(logDirDescription);
  throw errorOf(response.errorCode) ?? namedError('CLUSTER_AUTHORIZATION_FAILED');
}

/**
 * The log directories, without their replicas, of a broker that may be missing in the metadata. Empty on an error
 * response.
 */
export async function describeLogDirsOnConnection(
  connection: Connection,
  timeoutMs: number,
): Promise<LogDirDescription[]> {
  const { results } = await connection.send(
    describeLogDirsRequest,
    describeLogDirsResponse,
    { topics: [] },
    { timeoutMs },
  );
  return results.map(logDirDescription);
}

function logDirDescription(dir: DescribeLogDirsResponse['results'][number]): LogDirDescription {
  const replicas = dir.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, partitionSize: sizeBytes, offsetLag, isFutureKey: isFuture }) => {
      return { topic, partition, sizeBytes, offsetLag, isFuture };
    }),
  );
  const { logDir, totalBytes, usableBytes, isCordoned } = dir;
  return { logDir, error: errorOf(dir.errorCode), replicas, totalBytes, usableBytes, isCordoned };
}

type ReplicaMove = TopicPartition & { readonly brokerId: number; readonly logDir: string };

/** Moves replicas to log directories of their brokers; results by `topic-partition-broker`. */
export async function alterReplicaLogDirs(
  client: KafkaClient,
  moves: readonly ReplicaMove[],
): Promise<Results<string, undefined>> {
  const pendingResults = [...groupBy(moves, ({ brokerId }) => brokerId)].map(([brokerId, brokerMoves]) => {
    const keys = brokerMoves.map(({ topic, partition }) => `${topic}-${partition}-${brokerId}`);
    return resultsFor(keys, alterOnBroker(client, brokerId, brokerMoves));
  });
  return new Map((await Promise.all(pendingResults)).flatMap((results) => [...results]));
}

async function alterOnBroker(client: KafkaClient, brokerId: number, moves: readonly ReplicaMove[]) {
  const dirs = [...groupBy(moves, ({ logDir }) => logDir)].map(([path, dirMoves]) => ({
    path,
    topics: partitionsByTopic(dirMoves).map(([name, partitions]) => ({ name, partitions })),
  }));
  const response = await client.request({
    name: 'alterReplicaLogDirs',
    node: brokerId,
    request: alterReplicaLogDirsRequest,
    response: alterReplicaLogDirsResponse,
    body: () => ({ dirs }),
  });
  const results: Results<string, undefined> = new Map();
  for (const { topicName, partitions } of response.results) {
    for (const { partitionIndex, errorCode } of partitions) {
      results.set(`${topicName}-${partitionIndex}-${brokerId}`, errorOf(errorCode));
    }
  }
  return results;
}
