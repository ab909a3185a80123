import type { KafkaError } from '../../common/base/kafka-error.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { FetchRequestInput, FetchResponse } from '../../common/protocol/messages/01-fetch.ts';
import type { ApiVersionsRequestInput, ApiVersionsResponse } from '../../common/protocol/messages/18-api-versions.ts';
import type { VoteRequestInput, VoteResponse } from '../../common/protocol/messages/52-vote.ts';
import type {
  BeginQuorumEpochRequestInput,
  BeginQuorumEpochResponse,
} from '../../common/protocol/messages/53-begin-quorum-epoch.ts';
import type {
  EndQuorumEpochRequestInput,
  EndQuorumEpochResponse,
} from '../../common/protocol/messages/54-end-quorum-epoch.ts';
import type {
  FetchSnapshotRequestInput,
  FetchSnapshotResponse,
} from '../../common/protocol/messages/59-fetch-snapshot.ts';
import type {
  AddRaftVoterRequestInput,
  AddRaftVoterResponse,
} from '../../common/protocol/messages/80-add-raft-voter.ts';
import type {
  RemoveRaftVoterRequestInput,
  RemoveRaftVoterResponse,
} from '../../common/protocol/messages/81-remove-raft-voter.ts';
import type {
  UpdateRaftVoterRequestInput,
  UpdateRaftVoterResponse,
} from '../../common/protocol/messages/82-update-raft-voter.ts';

/** A position in the metadata log. A snapshot with this id covers all offsets below `offset`. */
export interface OffsetAndEpoch {
  readonly offset: number;
  readonly epoch: number;
}

/** The address of one listener of a node. */
export interface RaftEndpoint {
  /** The listener name, e.g. `CONTROLLER`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

/** The destination of a request. Bootstrap servers have negative ids, from -2 downwards. */
export interface RaftDestination {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

/** The identity of a replica of the metadata log. `directoryId` is undefined when it is unknown (kraft.version 0). */
export interface ReplicaKey {
  readonly id: number;
  readonly directoryId: Uuid | undefined;
}

/** The leader of an epoch. */
export interface LeaderAndEpoch {
  /** The leader's id; undefined while it is unknown. */
  readonly leaderId: number | undefined;
  readonly epoch: number;
}

/** The requests that raft nodes send, with their responses. */
export interface RaftApis {
  readonly Vote: { request: VoteRequestInput; response: VoteResponse };
  readonly BeginQuorumEpoch: { request: BeginQuorumEpochRequestInput; response: BeginQuorumEpochResponse };
  readonly EndQuorumEpoch: { request: EndQuorumEpochRequestInput; response: EndQuorumEpochResponse };
  readonly Fetch: { request: FetchRequestInput; response: FetchResponse };
  readonly FetchSnapshot: { request: FetchSnapshotRequestInput; response: FetchSnapshotResponse };
  readonly ApiVersions: { request: ApiVersionsRequestInput; response: ApiVersionsResponse };
  readonly AddRaftVoter: { request: AddRaftVoterRequestInput; response: AddRaftVoterResponse };
  readonly RemoveRaftVoter: { request: RemoveRaftVoterRequestInput; response: RemoveRaftVoterResponse };
  readonly UpdateRaftVoter: { request: UpdateRaftVoterRequestInput; response: UpdateRaftVoterResponse };
}
export type RaftApi = keyof RaftApis;

/** The result of a request: the decoded response or an error. */
export type RaftResult<A extends RaftApi> =
  | { readonly response: RaftApis[A]['response']; readonly error?: undefined }
  | {
      /**
       * UNSUPPORTED_VERSION when the peer supports no suitable version; BROKER_NOT_AVAILABLE when it cannot be reached or the
       * connection broke; REQUEST_TIMED_OUT when it did not respond in time.
       */
      readonly error: KafkaError;
      readonly response?: undefined;
    };

/**
 * Sends requests to the controller listeners of other nodes, in the highest version that both sides support. Uses one
 * connection per destination, with client id `raft-client-<node id>`.
 */
export interface RaftTransport {
  /** Sends one request. Calls `done` exactly once, after `send` has returned and within `timeoutMs`. */
  send<A extends RaftApi>(
    destination: RaftDestination,
    api: A,
    request: RaftApis[A]['request'],
    timeoutMs: number,
    done: (result: RaftResult<A>) => void,
  ): void;
}

/** A committed batch. Its records were appended together. */
export interface CommittedBatch {
  readonly baseOffset: number;
  /** The offset of the last record. */
  readonly lastOffset: number;
  /** The epoch of the leader that wrote the batch. */
  readonly epoch: number;
  /** The append time in ms since 1970. */
  readonly appendTimestamp: number;
  /** The record values in order; the one at index i has offset baseOffset + i. The buffers must not be changed. */
  readonly values: readonly Buffer[];
}

/** The content of a snapshot. */
export interface SnapshotContent {
  readonly snapshotId: OffsetAndEpoch;
  /** The append time of the newest record that the snapshot covers, in ms since 1970. */
  readonly lastContainedLogTimestamp: number;
  /** The values of the data records in order. */
  readonly values: readonly Buffer[];
}

/**
 * Receives the committed metadata log. Calls come one at a time and in log order, never during a call into the node. Control
 * records are left out, so offsets can have gaps.
 */
export interface RaftListener {
  /** Receives committed batches in order, each one once after the start of the process or the last snapshot. */
  handleCommit(batches: readonly CommittedBatch[]): void;
  /**
   * Receives the record values that `kafka-storage format` wrote, such as feature levels. This is the first call, and it
   * comes only while the log has no other data. The active controller writes the values into the log; listeners do not apply
   * them.
   */
  handleLoadBootstrap(values: readonly Buffer[]): void;
  /** Replaces the state by a snapshot. The next commits start at `snapshot.snapshotId.offset`. */
  handleLoadSnapshot(snapshot: SnapshotContent): void;
  /**
   * Reports a new leader. This node is reported as leader only after handleCommit has received all records of earlier epochs.
   * From then on, it may append records in that epoch.
   */
  handleLeaderChange(leader: LeaderAndEpoch): void;
}

/** The listener and the version of a request. */
export interface RaftRequestContext {
  /** The listener name. The response contains endpoints of the same listener. */
  readonly listenerName: string;
  /** The request version, which limits the fields of the response. */
  readonly apiVersion: number;
}
