import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { asNonRetriable, errorOf, namedError, throwIfError } from '../../../common/network/errors.ts';
import {
  type DescribeQuorumResponse,
  describeQuorumRequest,
  describeQuorumResponse,
} from '../../../common/protocol/messages/55-describe-quorum.ts';
import { addRaftVoterRequest, addRaftVoterResponse } from '../../../common/protocol/messages/80-add-raft-voter.ts';
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from '../../../common/protocol/messages/81-remove-raft-voter.ts';
import type { KafkaClient, NodeChoice } from '../../client.ts';
import type { CallOptions, Uuid } from '../../types.ts';

export interface QuorumReplicaState {
  readonly replicaId: number;
  readonly replicaDirectoryId: Uuid;
  readonly logEndOffset: number;
  /** In ms since 1970, -1 when not known. */
  readonly lastFetchTimestamp: number;
  readonly lastCaughtUpTimestamp: number;
}

export interface RaftVoterEndpoint {
  readonly listener: string;
  readonly host: string;
  readonly port: number;
}

export interface QuorumInfo {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumReplicaState[];
  readonly observers: readonly QuorumReplicaState[];
  /** Node id -> its endpoints. */
  readonly nodes: ReadonlyMap<number, readonly RaftVoterEndpoint[]>;
}

type ReplicaState = DescribeQuorumResponse['topics'][number]['partitions'][number]['currentVoters'][number];

function replicaState(replica: ReplicaState): QuorumReplicaState {
  const { replicaId, replicaDirectoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp } = replica;
  return { replicaId, replicaDirectoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp };
}

/** The state of the quorum of controllers (KIP-595). With `node`, this broker forwards the request. */
export function describeMetadataQuorum(
  client: KafkaClient,
  options: CallOptions & { readonly node?: NodeChoice } = {},
): Promise<QuorumInfo> {
  return client.call({
    name: 'describeMetadataQuorum',
    node: options.node ?? 'any',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    attempt: async (connection, timeoutMs) => {
      const body = { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
      const response = await connection.send(describeQuorumRequest, describeQuorumResponse, body, { timeoutMs });
      return quorumInfo(response);
    },
  });
}

function quorumInfo(response: DescribeQuorumResponse): QuorumInfo {
  throwIfError(response.errorCode, response.errorMessage);
  const partition = response.topics.find((topic) => topic.topicName === METADATA_TOPIC)?.partitions[0];
  if (partition === undefined) {
    throw namedError('UNKNOWN_SERVER_ERROR', `DescribeMetadataQuorum received no partition of ${METADATA_TOPIC}`);
  }
  throwIfError(partition.errorCode, partition.errorMessage);
  const nodes = response.nodes.map(
    ({ nodeId, listeners }) =>
      [nodeId, listeners.map(({ name, host, port }) => ({ listener: name, host, port }))] as const,
  );
  return {
    leaderId: partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    highWatermark: partition.highWatermark,
    voters: partition.currentVoters.map(replicaState),
    observers: partition.observers.map(replicaState),
    nodes: new Map(nodes),
  };
}

const VOTER_CHANGE = {
  node: 'any',
  servedByControllers: true,
  // Only NOT_CONTROLLER leads to another attempt. After a timeout the caller must check whether the change took place.
  check({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): void {
    const error = errorOf(errorCode, errorMessage);
    if (error !== undefined) throw asNonRetriable(error);
  },
} as const;

/** Makes a controller a voter (KIP-853). */
export async function addRaftVoter(
  client: KafkaClient,
  voterId: number,
  voterDirectoryId: Uuid,
  endpoints: readonly RaftVoterEndpoint[],
): Promise<void> {
  const listeners = endpoints.map(({ listener, host, port }) => ({ name: listener, host, port }));
  await client.request({
    ...VOTER_CHANGE,
    name: 'addRaftVoter',
    request: addRaftVoterRequest,
    response: addRaftVoterResponse,
    body: (timeoutMs) => ({ clusterId: null, timeoutMs, voterId, voterDirectoryId, listeners }),
  });
}

/** Removes a controller from the voters (KIP-853). */
export async function removeRaftVoter(client: KafkaClient, voterId: number, voterDirectoryId: Uuid): Promise<void> {
  await client.request({
    ...VOTER_CHANGE,
    name: 'removeRaftVoter',
    request: removeRaftVoterRequest,
    response: removeRaftVoterResponse,
    body: () => ({ clusterId: null, voterId, voterDirectoryId }),
  });
}
