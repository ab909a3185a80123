import { METADATA_TOPIC } from '../../common/base/internal-topics.ts';
import { isPort } from '../../common/base/system/listen.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import type { RaftCore } from './raft-core.ts';
import type { RaftNodeOptions } from './raft-options.ts';
import type { RaftDestination, RaftEndpoint, RaftRequestContext } from './raft-types.ts';
import type { KRaftControlState } from './voters/control-state.ts';

/** The information about the quorum in every raft response. */
export interface ResponseLeader {
  readonly errorCode: number;
  /** The leader's id; -1 when it is unknown. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly nodeEndpoints: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
}

/** The id of the first bootstrap server. The ids of the others are lower. */
const FIRST_BOOTSTRAP_ID = -2;

/**
 * The nodes to query for the leader: the bootstrap servers and the other voters in the log. Kafka queries only the
 * bootstrap servers, so its nodes cannot find the voters when the bootstrap servers are no longer voters.
 */
export function leaderDiscoveryNodes(options: RaftNodeOptions, control: KRaftControlState): () => RaftDestination[] {
  const { nodeId, listenerName, staticVoters } = options;
  const servers = options.bootstrapServers.map(({ host, port }, i) => ({
    id: FIRST_BOOTSTRAP_ID - i,
    host,
    port,
  }));
  const bootstrap = servers.length === 0 ? staticVoters : servers;
  const isBootstrapServer = (voter: RaftDestination): boolean =>
    bootstrap.some(({ host, port }) => host === voter.host && port === voter.port);
  return () => {
    const voters = control.voters.ids.filter((id) => id !== nodeId);
    const reachable = voters.flatMap((id) => control.voters.destination(id, listenerName) ?? []);
    return [...bootstrap, ...reachable.filter((voter) => !isBootstrapServer(voter))];
  };
}

/** The highest valid epoch, so that there is always a next one. */
export const MAX_EPOCH = 0x7ffffffe;

/** The result of handling a response. True: done, send the next request. False: back off. Undefined: not handled yet. */
export type ResponseHandling = boolean | undefined;

/** The leader's endpoint on the request's listener; empty when it is unknown or `apiVersion` is below `sinceVersion`. */
export function leaderNodeEndpoints(
  core: RaftCore,
  context: RaftRequestContext,
  sinceVersion: number,
): { nodeId: number; host: string; port: number }[] {
  const { leaderId, leaderEndpoints } = core.state;
  const endpoint = leaderEndpoints.find((listener) => listener.name === context.listenerName);
  if (context.apiVersion < sinceVersion || endpoint === undefined || leaderId === undefined) return [];
  return [{ nodeId: leaderId, host: endpoint.host, port: endpoint.port }];
}

/** True when a message is about the metadata partition, and only that one. */
export function isMetadataPartition(
  topics: readonly { readonly partitions: readonly object[]; readonly topicName?: string; readonly name?: string }[],
): boolean {
  const [topic] = topics;
  if (topics.length !== 1 || topic === undefined || topic.partitions.length !== 1) return false;
  return (topic.topicName ?? topic.name) === METADATA_TOPIC;
}

export function hasValidClusterId(core: RaftCore, clusterId: string | null): boolean {
  return clusterId === null || clusterId === core.options.clusterId;
}

/** The endpoints of the leader in a response, from the response itself or from the voters record. */
function responseEndpoints(core: RaftCore, response: ResponseLeader): readonly RaftEndpoint[] {
  const { leaderId, nodeEndpoints } = response;
  if (leaderId < 0) return [];
  // Fetch and UpdateRaftVoter responses have an int32 port. This node passes it on in responses that have a uint16.
  const endpoint = nodeEndpoints.find(({ nodeId, port }) => nodeId === leaderId && isPort(port));
  if (endpoint === undefined) return core.controlState.voters.endpoints(leaderId);
  return [{ name: core.options.listenerName, host: endpoint.host, port: endpoint.port }];
}

function hasConsistentLeader(core: RaftCore, epoch: number, leaderId: number | undefined): boolean {
  const { state } = core;
  if (leaderId === undefined) return true;
  if (leaderId === core.localKey.id) return state.name === 'Leader' && state.epoch === epoch;
  return epoch !== state.epoch || state.leaderId === undefined || state.leaderId === leaderId;
}

/** A leader that has lost its metadata log is contradicted by every response, until the others elect a new one. */
const lastContradictions = new WeakMap<RaftCore, string>();

/** Applies the epoch and leader of a message. Returns false when they contradict the known leader of the epoch. */
export function maybeTransition(
  core: RaftCore,
  epoch: number,
  leaderId: number | undefined,
  endpoints: readonly RaftEndpoint[],
): boolean {
  const { state } = core;
  if (epoch < state.epoch) return true;
  if (epoch > MAX_EPOCH) return false;
  if (!hasConsistentLeader(core, epoch, leaderId)) {
    const message = `a peer names node ${leaderId} as the leader of epoch ${epoch}, but here it is ${state.leaderId ?? 'unknown'} in epoch ${state.epoch}`;
    if (lastContradictions.get(core) !== message) core.options.logger.error(message);
    lastContradictions.set(core, message);
    return false;
  }
  const canFollow = leaderId !== undefined && leaderId !== core.localKey.id && core.canReach(endpoints);
  if (epoch > state.epoch) {
    if (canFollow) core.becomeFollower(epoch, leaderId, endpoints);
    else core.becomeUnattached(epoch);
  } else if (canFollow && state.name !== 'Leader' && state.name !== 'Resigned') {
    // This node did not know the leader, or not all its listeners.
    const hasNewEndpoints = state.leaderId === undefined || endpoints.length > state.leaderEndpoints.length;
    if (hasNewEndpoints) core.becomeFollower(epoch, leaderId, endpoints);
  }
  return true;
}

/** Handles the errors about epochs and leaders that every response can have. */
export function handleCommonResponse(core: RaftCore, response: ResponseLeader): ResponseHandling {
  const { errorCode, leaderEpoch } = response;
  const leaderId = response.leaderId < 0 ? undefined : response.leaderId;
  const endpoints = responseEndpoints(core, response);
  const { state } = core;
  // The response is about an old epoch, or the peer does not know the current epoch yet.
  if (leaderEpoch < state.epoch || errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH) return true;
  const isAboutEpoch =
    leaderEpoch > state.epoch ||
    errorCode === ErrorCode.FENCED_LEADER_EPOCH ||
    errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER;
  if (isAboutEpoch) return maybeTransition(core, leaderEpoch, leaderId, endpoints);
  if (leaderId !== undefined && (state.leaderId === undefined || state.name === 'Unattached')) {
    if (!maybeTransition(core, leaderEpoch, leaderId, endpoints)) return false;
    return errorCode === ErrorCode.NONE ? undefined : true;
  }
  if (errorCode === ErrorCode.BROKER_NOT_AVAILABLE) return false;
  if (errorCode === ErrorCode.INVALID_VOTER_KEY) {
    core.options.logger.info('a voter rejected a request because it was for another replica');
    return true;
  }
  return undefined;
}
