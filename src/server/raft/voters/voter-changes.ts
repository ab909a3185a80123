import type { Timer } from '../../../common/base/clock.ts';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, type ErrorName, errorCodeOf, errorNameOf } from '../../../common/protocol/error-codes.ts';
import type {
  DescribeQuorumRequest,
  DescribeQuorumResponseInput,
} from '../../../common/protocol/messages/55-describe-quorum.ts';
import type {
  AddRaftVoterRequest,
  AddRaftVoterResponseInput,
} from '../../../common/protocol/messages/80-add-raft-voter.ts';
import type {
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponseInput,
} from '../../../common/protocol/messages/81-remove-raft-voter.ts';
import type {
  UpdateRaftVoterRequest,
  UpdateRaftVoterResponseInput,
} from '../../../common/protocol/messages/82-update-raft-voter.ts';
import type { LeaderState } from '../election/epoch-state.ts';
import { hasValidClusterId, isMetadataPartition } from '../leader-discovery.ts';
import type { RaftCore } from '../raft-core.ts';
import type { RaftEndpoint, RaftRequestContext, RaftResult, ReplicaKey } from '../raft-types.ts';
import type { ReplicaProgress } from '../replication/leader-progress.ts';
import { validateLeaderRequest } from '../replication/replication.ts';
import { quorumControlRecords } from '../storage/snapshot-format.ts';
import { matchesReplica, replicaKey, replicaName, type VoterNode, type VoterSet } from './voter-set.ts';

/** DescribeQuorum: the response also has the voters' directory ids and endpoints. */
const FIRST_VERSION_WITH_ERROR_MESSAGES = 2;
const KRAFT_VERSION_FEATURE = 'kraft.version';

type VoterChangeReply = (error: ErrorName, message?: string) => void;

/** The voter change that is in progress. There is at most one. */
interface PendingChange {
  readonly kind: 'add' | 'remove';
  readonly voter: ReplicaKey;
  readonly endpoints: readonly RaftEndpoint[];
  readonly timer: Timer;
  reply: VoterChangeReply | undefined;
  readonly ackWhenCommitted: boolean;
  /** The offset of the voters record; undefined until it is in the log. */
  offset: number | undefined;
}

/**
 * Handles AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter on the leader (KIP-853), one change of one voter at a time.
 *
 * Only a majority can change a voter's address. When all controllers get new ports, `--controllers-at` redirects requests until each
 * has sent UpdateRaftVoter. kraft.version is in control records, so the raft layer raises it after UpdateFeatures has checked all
 * updates.
 */
export class VoterChanges {
  readonly #core: RaftCore;
  #pending: PendingChange | undefined;
  /** The voters with the data that they sent to this leader, while kraft.version is 0 and the log has no voters. */
  #volatileVoters: VoterSet | undefined;

  constructor(core: RaftCore) {
    this.#core = core;
  }

  handleAdd(request: AddRaftVoterRequest, reply: (response: AddRaftVoterResponseInput) => void): void {
    this.#runChange(reply, (respond) => this.#add(request, respond));
  }

  handleRemove(request: RemoveRaftVoterRequest, reply: (response: RemoveRaftVoterResponseInput) => void): void {
    this.#runChange(reply, (respond) => this.#remove(request, respond));
  }

  /** Runs `change`, which sends the response. If it throws a KafkaError, the response contains that error. */
  #runChange(
    reply: (response: AddRaftVoterResponseInput & RemoveRaftVoterResponseInput) => void,
    change: (respond: VoterChangeReply) => void,
  ): void {
    const respond: VoterChangeReply = (error, message) =>
      reply({ errorCode: ErrorCode[error], errorMessage: message ?? null });
    try {
      change(respond);
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorName === 'KAFKA_STORAGE_ERROR') throw error;
      const message = error.message === error.errorName ? null : error.message;
      reply({ errorCode: errorCodeOf(error), errorMessage: message });
    }
  }

  #checkLeader(clusterId: string | null): void {
    const core = this.#core;
    if (!hasValidClusterId(core, clusterId)) {
      throw new KafkaError(
        'INCONSISTENT_CLUSTER_ID',
        `The given id "${clusterId}" doesn't match the cluster id "${core.options.clusterId}"`,
      );
    }
    const error = validateLeaderRequest(core, core.epoch);
    if (error !== undefined) throw new KafkaError(error);
  }

  #add(request: AddRaftVoterRequest, respond: VoterChangeReply): void {
    const core = this.#core;
    this.#checkLeader(request.clusterId);
    const voter = replicaKey(request.voterId, request.voterDirectoryId);
    if (voter.id < 0 || voter.directoryId === undefined) {
      throw new KafkaError('INVALID_REQUEST', "Add voter request didn't include a valid voter");
    }
    const { listenerName } = core.options;
    const endpoint = request.listeners.find((listener) => listener.name === listenerName);
    if (endpoint === undefined) {
      const names = request.listeners.map((listener) => listener.name).join(', ');
      throw new KafkaError(
        'INVALID_REQUEST',
        `Add voter request didn't include the endpoint (${names}) for the default listener ${listenerName}`,
      );
    }
    const voters = this.#changeableVoters('adding');
    if (voters.has(voter.id)) {
      throw new KafkaError(
        'DUPLICATE_VOTER',
        `The voter id for ${replicaName(voter)} is already part of the set of voters ${voters}.`,
      );
    }
    const { state } = core;
    const sent = core.requests.trySend(
      { id: voter.id, host: endpoint.host, port: endpoint.port },
      'ApiVersions',
      () => ({ clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.4.0' }),
      (result) => {
        core.runOrFail(() => {
          if (core.state === state) this.#handleApiVersions(voter, result);
        });
        return result.error === undefined;
      },
    );
    if (!sent.isSent) {
      throw new KafkaError('REQUEST_TIMED_OUT', `New voter ${replicaName(voter)} is not ready to receive requests`);
    }
    this.#startChange('add', voter, request.listeners, request.ackWhenCommitted, sent.waitMs, respond);
  }

  #startChange(
    kind: 'add' | 'remove',
    voter: ReplicaKey,
    endpoints: readonly RaftEndpoint[],
    ackWhenCommitted: boolean,
    timeoutMs: number,
    reply: VoterChangeReply,
  ): PendingChange {
    const timer = this.#core.options.clock.schedule(timeoutMs, () => {
      if (this.#pending?.timer === timer) this.#completeChange('REQUEST_TIMED_OUT');
    });
    this.#pending = {
      kind,
      voter,
      endpoints: endpoints.map(({ name, host, port }) => ({ name, host, port })),
      timer,
      reply,
      ackWhenCommitted,
      offset: undefined,
    };
    return this.#pending;
  }

  #completeChange(error: ErrorName, message?: string): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    this.#pending = undefined;
    pending.timer.cancel();
    pending.reply?.(error, message);
  }

  /** Returns the voters. Throws when they cannot be changed now. */
  #changeableVoters(action: 'adding' | 'removing'): VoterSet {
    const { state, controlState } = this.#core;
    const waitingFor = (text: string): KafkaError =>
      new KafkaError('REQUEST_TIMED_OUT', `Request timed out waiting for ${text}`);
    if (this.#pending !== undefined) throw waitingFor('leader to handle previous voter change request');
    const { highWatermark } = state;
    if (highWatermark === undefined) throw waitingFor('leader to establish HWM and fence previous voter changes');
    if (!controlState.isReconfigurable) {
      throw new KafkaError(
        'UNSUPPORTED_VERSION',
        `Cluster doesn't support ${action} voter because the ${KRAFT_VERSION_FEATURE} feature is ${controlState.kraftVersion}`,
      );
    }
    const { votersOffset } = controlState;
    if (votersOffset === undefined || votersOffset >= highWatermark) {
      throw waitingFor(`voters to commit the latest voter change at ${votersOffset} with HWM ${highWatermark}`);
    }
    return controlState.voters;
  }

  // The new voter must support the finalized kraft.version. It must have caught up, so that it does not delay commits.
  #handleApiVersions(voter: ReplicaKey, result: RaftResult<'ApiVersions'>): void {
    const pending = this.#pending;
    if (pending?.kind !== 'add' || pending.voter !== voter || pending.offset !== undefined) return;
    try {
      const updated = this.#votersWithAdded(pending, result);
      pending.offset = this.#core.appendControl([{ type: 'kraftVoters', value: updated.encode() }]);
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorName === 'KAFKA_STORAGE_ERROR') throw error;
      this.#completeChange(errorNameOf(errorCodeOf(error)), error.message);
      return;
    }
    if (pending.ackWhenCommitted) return;
    pending.reply?.('NONE');
    pending.reply = undefined;
  }

  #votersWithAdded({ voter, endpoints }: PendingChange, result: RaftResult<'ApiVersions'>): VoterSet {
    const core = this.#core;
    const error = result.response === undefined ? result.error.errorName : errorNameOf(result.response.errorCode);
    if (result.response === undefined || error !== 'NONE') {
      throw new KafkaError(
        'REQUEST_TIMED_OUT',
        `Aborted add voter operation for since API_VERSIONS returned an error ${error}`,
      );
    }
    const range = result.response.supportedFeatures.find((feature) => feature.name === KRAFT_VERSION_FEATURE);
    const { kraftVersion, voters } = core.controlState;
    if (range === undefined || range.minVersion > kraftVersion || range.maxVersion < kraftVersion) {
      throw new KafkaError(
        'INVALID_REQUEST',
        `Aborted add voter operation for ${replicaName(voter)} since the ${KRAFT_VERSION_FEATURE} range ` +
          `(min: ${range?.minVersion ?? 0}, max: ${range?.maxVersion ?? 0}) doesn't support the finalized version ${kraftVersion}`,
      );
    }
    const { state } = core;
    if (state.name !== 'Leader' || !state.progress.isCaughtUp(voter, core.now)) {
      throw new KafkaError(
        'REQUEST_TIMED_OUT',
        `Aborted add voter operation for ${replicaName(voter)} since it is lagging behind`,
      );
    }
    const supportedKRaftVersions = { min: range.minVersion, max: range.maxVersion };
    const updated = voters.withAdded({ key: voter, endpoints, supportedKRaftVersions });
    if (updated === undefined) throw new KafkaError('DUPLICATE_VOTER');
    return updated;
  }

  #remove(request: RemoveRaftVoterRequest, respond: VoterChangeReply): void {
    const core = this.#core;
    this.#checkLeader(request.clusterId);
    const voter = replicaKey(request.voterId, request.voterDirectoryId);
    if (voter.id < 0 || voter.directoryId === undefined) {
      throw new KafkaError('INVALID_REQUEST', "Remove voter request didn't include a valid voter");
    }
    const voters = this.#changeableVoters('removing');
    const updated = voters.withRemoved(voter);
    if (updated === undefined) {
      throw new KafkaError(
        'VOTER_NOT_FOUND',
        `Cannot remove voter ${replicaName(voter)} from the set of voters ${voters}`,
      );
    }
    const pending = this.#startChange('remove', voter, [], true, core.options.config.requestTimeoutMs, respond);
    // With one remaining voter, the record may be committed before this call returns.
    pending.offset = core.log.endOffset;
    core.appendControl([{ type: 'kraftVoters', value: updated.encode() }]);
  }

  /** Ends the pending change if its record is committed. */
  onHighWatermarkUpdated(state: LeaderState): void {
    const pending = this.#pending;
    if (pending?.offset === undefined || (state.highWatermark ?? 0) <= pending.offset) return;
    this.#completeChange('NONE');
    // A leader that removed itself leads until the other voters have committed the change. Then it resigns.
    if (pending.kind === 'remove' && !this.#core.isVoter) state.isResignRequested = true;
  }

  /** Ends the pending change, because this node is no longer the leader. */
  onLeadershipLost(): void {
    this.#volatileVoters = undefined;
    this.#completeChange('NOT_LEADER_OR_FOLLOWER');
  }

  handleUpdate(request: UpdateRaftVoterRequest, context: RaftRequestContext): UpdateRaftVoterResponseInput {
    const core = this.#core;
    const respond = (error: ErrorName): UpdateRaftVoterResponseInput => updateVoterResponse(core, context, error);
    if (!hasValidClusterId(core, request.clusterId)) return respond('INCONSISTENT_CLUSTER_ID');
    const leaderError = validateLeaderRequest(core, request.currentLeaderEpoch);
    if (leaderError !== undefined) return respond(leaderError);
    const { minSupportedVersion: min, maxSupportedVersion: max } = request.kRaftVersionFeature;
    const key = replicaKey(request.voterId, request.voterDirectoryId);
    const hasEndpoint = request.listeners.some((listener) => listener.name === core.options.listenerName);
    if (key.id < 0 || key.directoryId === undefined || !hasEndpoint || min < 0 || max < min) {
      return respond('INVALID_REQUEST');
    }
    const { state, controlState } = core;
    if (state.name !== 'Leader' || this.#pending !== undefined || state.highWatermark === undefined) {
      return respond('REQUEST_TIMED_OUT');
    }
    const { kraftVersion, votersOffset } = controlState;
    if (controlState.isReconfigurable && (votersOffset === undefined || votersOffset >= state.highWatermark)) {
      return respond('REQUEST_TIMED_OUT');
    }
    if (min > kraftVersion || max < kraftVersion) return respond('INVALID_REQUEST');
    const voter: VoterNode = {
      key,
      endpoints: request.listeners.map(({ name, host, port }) => ({ name, host, port })),
      supportedKRaftVersions: { min, max },
    };
    if (!this.#storeUpdate(voter)) return respond('VOTER_NOT_FOUND');
    state.progress.updateCheckQuorum(key, core.now);
    return respond('NONE');
  }

  /** Raises kraft.version from 0 to 1; see {@link RaftNode.upgradeKRaftVersion}. */
  upgradeKRaftVersion(version: number, isValidationOnly: boolean): boolean {
    const { controlState, localVoterNode } = this.#core;
    const from = controlState.kraftVersion;
    if (version === from) return false;
    const invalidUpgrade = (reason: string): KafkaError =>
      new KafkaError(
        'INVALID_UPDATE_VERSION',
        `Invalid upgrade of ${KRAFT_VERSION_FEATURE} to KRAFT_VERSION_${version} because ${reason}`,
      );
    if (version < from) throw invalidUpgrade('the new version is a downgrade');
    const voters = this.#volatileVoters ?? controlState.voters.withUpdatedIgnoringDirectory(localVoterNode);
    const isSupported = voters?.nodes.every(({ key, supportedKRaftVersions: { min, max } }) => {
      return key.directoryId !== undefined && min <= version && version <= max;
    });
    if (voters === undefined || isSupported !== true) throw invalidUpgrade('not all of the voters support it');
    if (!isValidationOnly) this.#core.appendControl(quorumControlRecords(version, voters));
    return true;
  }

  #storeUpdate(voter: VoterNode): boolean {
    const core = this.#core;
    if (core.controlState.isReconfigurable) {
      const updated = core.controlState.voters.withUpdated(voter);
      if (updated !== undefined) core.appendControl([{ type: 'kraftVoters', value: updated.encode() }]);
      return updated !== undefined;
    }
    const currentVoters =
      this.#volatileVoters ?? core.controlState.voters.withUpdatedIgnoringDirectory(core.localVoterNode);
    const updated = currentVoters?.withUpdatedIgnoringDirectory(voter);
    if (updated !== undefined) this.#volatileVoters = updated;
    return updated !== undefined;
  }
}

function updateVoterResponse(
  core: RaftCore,
  context: RaftRequestContext,
  error: ErrorName,
): UpdateRaftVoterResponseInput {
  const { epoch, leaderId, leaderEndpoints } = core.state;
  const endpoint = leaderEndpoints.find((listener) => listener.name === context.listenerName);
  const address = endpoint === undefined ? {} : { host: endpoint.host, port: endpoint.port };
  return {
    errorCode: ErrorCode[error],
    currentLeader: { leaderId: leaderId ?? -1, leaderEpoch: epoch, ...address },
  };
}

/** Handles DescribeQuorum: the voters and observers with their progress. Only the leader knows it. */
export function handleDescribeQuorum(
  core: RaftCore,
  request: DescribeQuorumRequest,
  context: RaftRequestContext,
): DescribeQuorumResponseInput {
  const hasMessage = context.apiVersion >= FIRST_VERSION_WITH_ERROR_MESSAGES;
  if (!isMetadataPartition(request.topics) || request.topics[0]?.partitions[0]?.partitionIndex !== 0) {
    const partitionError = (partitionIndex: number) => ({
      partitionIndex,
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ...(hasMessage ? { errorMessage: 'This server does not host this topic-partition.' } : {}),
    });
    return {
      topics: request.topics.map(({ topicName, partitions }) => ({
        topicName,
        partitions: partitions.map(({ partitionIndex }) => partitionError(partitionIndex)),
      })),
    };
  }
  const { state } = core;
  if (state.name !== 'Leader') {
    const errorMessage =
      'For requests intended only for the leader, this error indicates that the broker is not the current leader. ' +
      'For requests intended for any replica, this error indicates that the broker is not a replica of the topic partition.';
    const partition = {
      partitionIndex: 0,
      errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ...(hasMessage ? { errorMessage } : {}),
    };
    return { topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }] };
  }
  const now = core.now;
  const describe = (replica: ReplicaProgress) => {
    const isLocal = matchesReplica(replica.key, core.localKey);
    return {
      replicaId: replica.key.id,
      ...(hasMessage ? { replicaDirectoryId: replica.key.directoryId ?? ZERO_UUID } : {}),
      logEndOffset: isLocal ? core.log.endOffset : (replica.endOffset ?? -1),
      lastFetchTimestamp: isLocal ? now.timestampMs : replica.lastFetchTimestamp,
      lastCaughtUpTimestamp: isLocal ? now.timestampMs : replica.lastCaughtUpTimestamp,
    };
  };
  const { voters } = state.progress;
  const partition = {
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    leaderId: core.localKey.id,
    leaderEpoch: state.epoch,
    highWatermark: state.highWatermark ?? -1,
    currentVoters: voters.map(describe),
    observers: state.progress.observers(now).map(describe),
  };
  const nodes = voters.map(({ key, endpoints }) => ({ nodeId: key.id, listeners: endpoints }));
  return {
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    ...(hasMessage ? { nodes } : {}),
  };
}
