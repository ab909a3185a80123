import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { METADATA_TOPIC_ID, ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, type ErrorName } from '../../../common/protocol/error-codes.ts';
import type {
  FetchRequest,
  FetchRequestInput,
  FetchResponse,
  FetchResponseInput,
} from '../../../common/protocol/messages/01-fetch.ts';
import type {
  FetchSnapshotRequest,
  FetchSnapshotRequestInput,
  FetchSnapshotResponse,
  FetchSnapshotResponseInput,
} from '../../../common/protocol/messages/59-fetch-snapshot.ts';
import { baseOffset } from '../../../common/records/record-batch.ts';
import { logUnexpectedError } from '../election/elections.ts';
import type { FollowerState, SnapshotDownload } from '../election/epoch-state.ts';
import { handleCommonResponse, hasValidClusterId, leaderNodeEndpoints } from '../leader-discovery.ts';
import type { RaftCore } from '../raft-core.ts';
import type { OffsetAndEpoch, RaftDestination, RaftRequestContext } from '../raft-types.ts';
import type { ValidOffsetAndEpoch } from '../storage/metadata-log.ts';
import { isBootstrapSnapshot, parseSnapshot } from '../storage/snapshot-format.ts';
import { replicaKey } from '../voters/voter-set.ts';

/** The largest response, even if the peer requests more. The largest batch fits into it. */
const MAX_RESPONSE_BYTES = 8 * 1024 * 1024;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;
/** Fetch: the response has the directory ids and endpoints of KIP-853. */
const FIRST_VERSION_WITH_ENDPOINTS = 17;
/** FetchSnapshot: the response has the leader's endpoints. */
const FIRST_VERSION_WITH_SNAPSHOT_ENDPOINTS = 1;
/** The largest valid snapshot, because Kafka limits the positions in FetchSnapshot to this value. */
const MAX_SNAPSHOT_BYTES = 0x7fffffff;

type FetchPartitionRequest = FetchRequest['topics'][number]['partitions'][number];
type FetchPartitionResponse = NonNullable<
  NonNullable<NonNullable<FetchResponseInput['responses']>[number]['partitions']>[number]
>;

/** Checks a request that only a leader can serve. Returns the error, or undefined when it is valid. */
export function validateLeaderRequest(core: RaftCore, epoch: number): ErrorName | undefined {
  if (epoch < core.epoch) return 'FENCED_LEADER_EPOCH';
  if (epoch > core.epoch) return 'UNKNOWN_LEADER_EPOCH';
  if (core.state.name !== 'Leader') return 'NOT_LEADER_OR_FOLLOWER';
  return core.isShuttingDown ? 'BROKER_NOT_AVAILABLE' : undefined;
}

function fetchResponse(
  core: RaftCore,
  context: RaftRequestContext,
  error: ErrorName,
  partition: FetchPartitionResponse = {},
): FetchResponseInput {
  const { epoch, leaderId } = core.state;
  const usesTopicId = context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
  return {
    responses: [
      {
        ...(usesTopicId ? { topicId: METADATA_TOPIC_ID } : { topic: METADATA_TOPIC }),
        partitions: [
          {
            partitionIndex: 0,
            errorCode: ErrorCode[error],
            highWatermark: -1,
            logStartOffset: core.log.startOffset,
            currentLeader: { leaderId: leaderId ?? -1, leaderEpoch: epoch },
            records: [],
            ...partition,
          },
        ],
      },
    ],
    nodeEndpoints: leaderNodeEndpoints(core, context, FIRST_VERSION_WITH_ENDPOINTS),
  };
}

/** Handles a Fetch of the metadata topic. The fetch offset tells which records the replica has on its disk (KIP-595). */
export function handleFetch(
  core: RaftCore,
  request: FetchRequest,
  context: RaftRequestContext,
  reply: (response: FetchResponseInput) => void,
): void {
  const errorResponse = validateFetch(core, request, context);
  const partition = request.topics[0]?.partitions[0];
  if (errorResponse !== undefined || partition === undefined) {
    reply(errorResponse ?? { errorCode: ErrorCode.INVALID_REQUEST });
    return;
  }
  const fetch: ReplicaFetch = {
    partition,
    replicaId: request.replicaState.replicaId >= 0 ? request.replicaState.replicaId : request.replicaId,
    maxBytes: Math.min(request.maxBytes, MAX_RESPONSE_BYTES),
  };
  const result = serveFetch(core, fetch, context);
  if (result.mustReplyNow || request.maxWaitMs === 0) {
    reply(result.response);
    return;
  }
  core.fetchPurgatory.add(partition.fetchOffset, request.maxWaitMs, {
    complete: () => reply(serveFetch(core, fetch, context).response),
    expire: () => reply(result.response),
    fail: () => reply(fetchResponse(core, context, 'NOT_LEADER_OR_FOLLOWER')),
  });
}

function validateFetch(
  core: RaftCore,
  request: FetchRequest,
  context: RaftRequestContext,
): FetchResponseInput | undefined {
  if (!hasValidClusterId(core, request.clusterId)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID };
  const [topic] = request.topics;
  const partition = topic?.partitions[0];
  const isMetadata = topic?.topicId === METADATA_TOPIC_ID || topic?.topic === METADATA_TOPIC;
  if (request.topics.length !== 1 || topic?.partitions.length !== 1 || partition?.partition !== 0 || !isMetadata) {
    return { errorCode: ErrorCode.INVALID_REQUEST };
  }
  const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = partition;
  const hasImpossibleEpoch = lastFetchedEpoch < 0 || lastFetchedEpoch > currentLeaderEpoch;
  if (request.maxWaitMs < 0 || fetchOffset < 0 || hasImpossibleEpoch) {
    return fetchResponse(core, context, 'INVALID_REQUEST');
  }
  return undefined;
}

interface ReplicaFetch {
  readonly partition: FetchPartitionRequest;
  readonly replicaId: number;
  readonly maxBytes: number;
}

interface FetchResult {
  readonly response: FetchResponseInput;
  /** True when the response must not wait for new data. */
  readonly mustReplyNow: boolean;
}

function serveFetch(core: RaftCore, fetch: ReplicaFetch, context: RaftRequestContext): FetchResult {
  const { partition, replicaId } = fetch;
  const error = validateLeaderRequest(core, partition.currentLeaderEpoch);
  if (error !== undefined) return { response: fetchResponse(core, context, error), mustReplyNow: true };
  const { state, log } = core;
  if (state.name !== 'Leader' || replicaId === core.localKey.id) {
    return { response: fetchResponse(core, context, 'INVALID_REQUEST'), mustReplyNow: true };
  }
  const position = validatePosition(core, partition.fetchOffset, partition.lastFetchedEpoch);
  if (position.kind !== 'valid') {
    const highWatermark = state.highWatermark ?? -1;
    const details =
      position.kind === 'diverging'
        ? { divergingEpoch: { epoch: position.end.epoch, endOffset: position.end.offset } }
        : { snapshotId: { endOffset: position.id.offset, epoch: position.id.epoch } };
    return { response: fetchResponse(core, context, 'NONE', { highWatermark, ...details }), mustReplyNow: true };
  }
  const { chunks, sizeBytes } = log.read(partition.fetchOffset, fetch.maxBytes, log.endOffset);
  if (replicaId >= 0) {
    const key = replicaKey(replicaId, partition.replicaDirectoryId);
    const hasMoved = state.progress.updateReplica(key, partition.fetchOffset, log.endOffset, core.now);
    if (hasMoved) core.onUpdateLeaderHighWatermark(state);
  }
  const highWatermark = state.highWatermark ?? -1;
  const response = fetchResponse(core, context, 'NONE', { highWatermark, records: chunks });
  return { response, mustReplyNow: sizeBytes > 0 || partition.highWatermark < highWatermark };
}

// A follower with an empty log catches up faster with a snapshot. The bootstrap snapshot is never replicated.
function validatePosition(core: RaftCore, fetchOffset: number, lastFetchedEpoch: number): ValidOffsetAndEpoch {
  const latest = core.log.snapshots.latest;
  if (fetchOffset === 0 && latest !== undefined && !isBootstrapSnapshot(latest))
    return { kind: 'snapshot', id: latest };
  return core.log.validate(fetchOffset, lastFetchedEpoch);
}

/** Handles FetchSnapshot: returns a part of a snapshot file (KIP-630). */
export function handleFetchSnapshot(
  core: RaftCore,
  request: FetchSnapshotRequest,
  context: RaftRequestContext,
): FetchSnapshotResponseInput {
  if (!hasValidClusterId(core, request.clusterId)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID };
  const [topic] = request.topics;
  const partition = topic?.partitions[0];
  if (request.topics.length !== 1 || topic?.partitions.length !== 1 || partition === undefined) {
    return { errorCode: ErrorCode.INVALID_REQUEST };
  }
  const buildResponse = (error: ErrorName, fields: object = {}): FetchSnapshotResponseInput => ({
    topics: [
      {
        name: topic.name,
        partitions: [
          {
            index: partition.partition,
            errorCode: ErrorCode[error],
            currentLeader: { leaderId: core.state.leaderId ?? -1, leaderEpoch: core.epoch },
            unalignedRecords: [],
            ...fields,
          },
        ],
      },
    ],
    nodeEndpoints: leaderNodeEndpoints(core, context, FIRST_VERSION_WITH_SNAPSHOT_ENDPOINTS),
  });
  if (topic.name !== METADATA_TOPIC || partition.partition !== 0) return buildResponse('UNKNOWN_TOPIC_OR_PARTITION');
  const error = validateLeaderRequest(core, partition.currentLeaderEpoch);
  if (error !== undefined) return buildResponse(error);
  const { state, log } = core;
  const id: OffsetAndEpoch = { offset: partition.snapshotId.endOffset, epoch: partition.snapshotId.epoch };
  if (!log.snapshots.has(id) || isBootstrapSnapshot(id)) return buildResponse('SNAPSHOT_NOT_FOUND');
  const size = log.snapshots.sizeBytes(id);
  const { position } = partition;
  if (position < 0 || position >= size) return buildResponse('POSITION_OUT_OF_RANGE');
  const chunk = log.snapshots.readChunk(id, position, Math.min(request.maxBytes, MAX_RESPONSE_BYTES));
  const { replicaId } = request;
  if (state.name === 'Leader' && replicaId >= 0 && replicaId !== core.localKey.id) {
    state.progress.updateCheckQuorum(replicaKey(replicaId, partition.replicaDirectoryId), core.now);
  }
  const snapshotId = { endOffset: id.offset, epoch: id.epoch };
  return buildResponse('NONE', { snapshotId, size, position, unalignedRecords: chunk });
}

export function buildFetchRequest(core: RaftCore): FetchRequestInput {
  const { config, directoryId, clusterId } = core.options;
  const { offset, epoch } = core.log.end;
  const { probeBatch } = core.logMatch;
  const partition = {
    partition: 0,
    currentLeaderEpoch: core.epoch,
    fetchOffset: probeBatch === undefined ? offset : baseOffset(probeBatch, 0),
    lastFetchedEpoch: epoch,
    replicaDirectoryId: directoryId,
    highWatermark: core.state.highWatermark ?? -1,
  };
  return {
    clusterId,
    replicaState: { replicaId: core.localKey.id },
    maxWaitMs: config.fetchMaxWaitMs,
    maxBytes: config.fetchMaxBytes,
    topics: [{ topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }],
  };
}

export function buildFetchSnapshotRequest(core: RaftCore, download: SnapshotDownload): FetchSnapshotRequestInput {
  const partition = {
    partition: 0,
    currentLeaderEpoch: core.epoch,
    snapshotId: { endOffset: download.id.offset, epoch: download.id.epoch },
    position: download.sizeBytes,
    replicaDirectoryId: core.localKey.directoryId ?? ZERO_UUID,
  };
  return {
    clusterId: core.options.clusterId,
    replicaId: core.localKey.id,
    maxBytes: core.options.config.fetchSnapshotMaxBytes,
    topics: [{ name: METADATA_TOPIC, partitions: [partition] }],
  };
}

/** Restarts the fetch timeout, because the leader has responded. */
export function resetFetchTimeout(core: RaftCore, state: FollowerState): void {
  state.fetchDeadlineMs = core.nowMs + core.options.config.fetchTimeoutMs;
  state.hasFetchedFromLeader = true;
}

export function handleFetchResponse(core: RaftCore, source: RaftDestination, response: FetchResponse): boolean {
  if (!core.logMatch.checkEpoch(source, response)) return false;
  if (response.errorCode !== ErrorCode.NONE) {
    logUnexpectedError(core, 'Fetch', response.errorCode);
    return false;
  }
  const partition = response.responses[0]?.partitions[0];
  if (partition === undefined) return false;
  const { errorCode } = partition;
  const handled = handleCommonResponse(core, {
    errorCode,
    ...partition.currentLeader,
    nodeEndpoints: response.nodeEndpoints,
  });
  if (handled !== undefined) return handled;
  const { state } = core;
  if (state.name !== 'Follower') return true;
  if (errorCode !== ErrorCode.NONE) {
    logUnexpectedError(core, 'Fetch', errorCode);
    return false;
  }
  const { divergingEpoch, snapshotId, highWatermark } = partition;
  if (divergingEpoch.epoch >= 0) {
    if (!truncate(core, state, { offset: divergingEpoch.endOffset, epoch: divergingEpoch.epoch })) return false;
  } else if (core.logMatch.handleProbeResponse(partition.records)) {
    return true;
  } else if (snapshotId.epoch >= 0 || snapshotId.endOffset >= 0) {
    if (snapshotId.epoch < 0 || snapshotId.endOffset < 0) return false;
    const id: OffsetAndEpoch = { offset: snapshotId.endOffset, epoch: snapshotId.epoch };
    state.download = core.log.snapshots.has(id) ? undefined : { id, chunks: [], sizeBytes: 0 };
  } else {
    if (!appendFromLeader(core, partition.records)) return false;
    if (highWatermark >= 0) core.log.leaderHighWatermark = highWatermark;
    updateFollowerHighWatermark(core, state, highWatermark);
  }
  resetFetchTimeout(core, state);
  return true;
}

function truncate(core: RaftCore, state: FollowerState, leaderEnd: OffsetAndEpoch): boolean {
  const { logger } = core.options;
  const committed = Math.max(state.highWatermark ?? 0, core.log.highWatermark);
  const offset = core.log.truncationOffset(leaderEnd);
  core.logMatch.checkTruncation(offset, committed);
  if (offset < committed) {
    logger.error(
      `leader ${state.leaderId} requests to remove records from offset ${offset} on, but they are committed up to ${committed}`,
    );
    return false;
  }
  core.syncer.onTruncate(offset);
  core.options.onTruncation?.();
  const endOffset = core.log.truncateTo(offset);
  core.controlState.truncateFrom(endOffset);
  core.syncer.onTruncate(endOffset);
  logger.info(`the metadata log is truncated to ${endOffset}: leader ${state.leaderId} has other records there`);
  return true;
}

function appendFromLeader(core: RaftCore, records: Buffer | null): boolean {
  if (records === null || records.length === 0) return true;
  const endOffset = core.log.endOffset;
  let isValid = true;
  try {
    core.log.appendAsFollower(records, core.epoch);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName === 'KAFKA_STORAGE_ERROR') throw error;
    core.options.logger.error('records from the leader are damaged', error);
    isValid = false;
  }
  core.applyControlRecordsFrom(endOffset);
  if (core.options.canBecomeVoter || core.isVoter) core.syncer.sync();
  return isValid;
}

function updateFollowerHighWatermark(core: RaftCore, state: FollowerState, leaderHighWatermark: number): void {
  if (leaderHighWatermark < 0) return;
  const highWatermark = Math.min(core.log.endOffset, leaderHighWatermark);
  if (state.highWatermark !== undefined && highWatermark <= state.highWatermark) return;
  state.highWatermark = highWatermark;
  core.log.updateHighWatermark(highWatermark);
}

export function handleFetchSnapshotResponse(core: RaftCore, response: FetchSnapshotResponse): boolean {
  if (response.errorCode !== ErrorCode.NONE) {
    logUnexpectedError(core, 'FetchSnapshot', response.errorCode);
    return false;
  }
  const partition = response.topics[0]?.partitions[0];
  if (partition === undefined) return false;
  const { errorCode, snapshotId } = partition;
  const handled = handleCommonResponse(core, {
    errorCode,
    ...partition.currentLeader,
    nodeEndpoints: response.nodeEndpoints,
  });
  if (handled !== undefined) return handled;
  const { state } = core;
  if (state.name !== 'Follower' || state.download === undefined) return true;
  const { download } = state;
  if (errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || snapshotId.endOffset < 0 || snapshotId.epoch < 0) {
    core.options.logger.info(`leader ${state.leaderId} no longer has snapshot ${download.id.offset}: fetching again`);
    state.download = undefined;
    resetFetchTimeout(core, state);
    return true;
  }
  if (errorCode !== ErrorCode.NONE) {
    logUnexpectedError(core, 'FetchSnapshot', errorCode);
    state.download = undefined;
    return false;
  }
  const { unalignedRecords, position, size } = partition;
  const isSameId = snapshotId.endOffset === download.id.offset && snapshotId.epoch === download.id.epoch;
  const fits = position === download.sizeBytes && size <= MAX_SNAPSHOT_BYTES;
  if (!isSameId || !fits || unalignedRecords.length === 0 || download.sizeBytes + unalignedRecords.length > size) {
    core.options.logger.error(`leader ${state.leaderId} sent a wrong part of a snapshot: the download starts again`);
    state.download = undefined;
    return false;
  }
  download.chunks.push(unalignedRecords);
  download.sizeBytes += unalignedRecords.length;
  if (download.sizeBytes === size && !storeDownload(core, state, download)) return false;
  resetFetchTimeout(core, state);
  return true;
}

// Stores the snapshot and restarts the log after it. The voters and kraft.version are then read from the snapshot.
function storeDownload(core: RaftCore, state: FollowerState, download: SnapshotDownload): boolean {
  state.download = undefined;
  const bytes = Buffer.concat(download.chunks);
  try {
    parseSnapshot(download.id, bytes);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    core.options.logger.error(`the snapshot from leader ${state.leaderId} is not valid`, error);
    return false;
  }
  core.log.snapshots.store(download.id, bytes);
  if (!core.log.truncateToLatestSnapshot()) return true;
  core.syncer.resetTo(core.log.endOffset);
  core.reloadControlState();
  updateFollowerHighWatermark(core, state, download.id.offset);
  core.options.logger.info(`leader ${state.leaderId} sent snapshot ${download.id.offset}-${download.id.epoch}`);
  return true;
}
