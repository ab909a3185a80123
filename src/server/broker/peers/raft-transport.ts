import type { NodeChannel, NodeNetwork } from '../../../common/network/node-network.ts';
import type { PeerResult } from '../../../common/network/peer-connection.ts';
import { fetchRequest, fetchResponse } from '../../../common/protocol/messages/01-fetch.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../common/protocol/messages/18-api-versions.ts';
import { voteRequest, voteResponse } from '../../../common/protocol/messages/52-vote.ts';
import {
  beginQuorumEpochRequest,
  beginQuorumEpochResponse,
} from '../../../common/protocol/messages/53-begin-quorum-epoch.ts';
import {
  endQuorumEpochRequest,
  endQuorumEpochResponse,
} from '../../../common/protocol/messages/54-end-quorum-epoch.ts';
import { fetchSnapshotRequest, fetchSnapshotResponse } from '../../../common/protocol/messages/59-fetch-snapshot.ts';
import { addRaftVoterRequest, addRaftVoterResponse } from '../../../common/protocol/messages/80-add-raft-voter.ts';
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from '../../../common/protocol/messages/81-remove-raft-voter.ts';
import {
  updateRaftVoterRequest,
  updateRaftVoterResponse,
} from '../../../common/protocol/messages/82-update-raft-voter.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import type { RaftApi, RaftApis, RaftDestination, RaftResult, RaftTransport } from '../../raft/raft-types.ts';

/** Fetches of the metadata topic carry epochs and leaders since version 12, and the topic id since version 13. */
const FIRST_VERSION_WITH_TOPIC_IDS = 13;

type Send<A extends RaftApi> = (
  channel: NodeChannel,
  request: RaftApis[A]['request'],
  timeoutMs: number,
  done: (result: RaftResult<A>) => void,
) => void;

function sender<Q extends Fields, S extends Fields>(
  request: MessageSchema<Q>,
  response: MessageSchema<S>,
  minVersion = 0,
) {
  return (
    channel: NodeChannel,
    body: InputFields<Q>,
    timeoutMs: number,
    done: (result: PeerResult<DecodedFields<S>>) => void,
  ): void => channel.send(request, response, body, timeoutMs, done, minVersion);
}

const SENDERS: { readonly [A in RaftApi]: Send<A> } = {
  Vote: sender(voteRequest, voteResponse),
  BeginQuorumEpoch: sender(beginQuorumEpochRequest, beginQuorumEpochResponse),
  EndQuorumEpoch: sender(endQuorumEpochRequest, endQuorumEpochResponse),
  Fetch: sender(fetchRequest, fetchResponse, FIRST_VERSION_WITH_TOPIC_IDS),
  FetchSnapshot: sender(fetchSnapshotRequest, fetchSnapshotResponse),
  ApiVersions: sender(apiVersionsRequest, apiVersionsResponse),
  AddRaftVoter: sender(addRaftVoterRequest, addRaftVoterResponse),
  RemoveRaftVoter: sender(removeRaftVoterRequest, removeRaftVoterResponse),
  UpdateRaftVoter: sender(updateRaftVoterRequest, updateRaftVoterResponse),
};

interface Destination {
  address: RaftDestination;
  readonly channel: NodeChannel;
}

/** Sends the quorum's requests to other nodes. Each node has one channel, with the client id `raft-client-<id>`. */
export class NetworkRaftTransport implements RaftTransport {
  readonly #nodeId: number;
  readonly #network: NodeNetwork;
  readonly #resolveAddress: (known: RaftDestination) => RaftDestination;
  readonly #destinations = new Map<number, Destination>();

  /** @param resolveAddress returns the current address of a node that may have moved */
  constructor(nodeId: number, network: NodeNetwork, resolveAddress: (known: RaftDestination) => RaftDestination) {
    this.#nodeId = nodeId;
    this.#network = network;
    this.#resolveAddress = resolveAddress;
  }

  send<A extends RaftApi>(
    destination: RaftDestination,
    api: A,
    request: RaftApis[A]['request'],
    timeoutMs: number,
    done: (result: RaftResult<A>) => void,
  ): void {
    SENDERS[api](this.#channelTo(this.#resolveAddress(destination)), request, timeoutMs, done);
  }

  #channelTo(address: RaftDestination): NodeChannel {
    const known = this.#destinations.get(address.id);
    if (known !== undefined) {
      known.address = address;
      return known.channel;
    }
    const destination: Destination = {
      address,
      channel: this.#network.controllerChannel(`raft-client-${this.#nodeId}`, () => destination.address),
    };
    this.#destinations.set(address.id, destination);
    return destination.channel;
  }
}
