import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from '../../../../src/common/protocol/messages/08-offset-commit.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../../src/common/protocol/messages/09-offset-fetch.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../../src/common/protocol/messages/14-sync-group.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../../src/common/protocol/schema.ts';
import type { ActorContext } from './actors.ts';
import { type Answer, RETRY_MS, SimulatedClient } from './simulated-client.ts';

const REQUEST_TIMEOUT_MS = 3000;
/** Longer than the grace period of a disconnected member, which would otherwise never end. */
const REBALANCE_TIMEOUT_MS = 8000;
const SESSION_TIMEOUT_MS = 9000;
/** Often longer than the grace period of a disconnected member. */
const MAX_ABSENCE_MS = 8500;
const ABSENCE_SPREAD_MS = 5000;
const PROTOCOL = 'range';

/** The committed offset of a group, as all its members together know it. */
export class GroupLedger {
  readonly groupId: string;
  /** The highest offset whose commit was acknowledged. */
  acked = -1;
  /** Offsets whose commit got no response. They may be committed now, later or never. */
  readonly ambiguous = new Set<number>();
  #next = 0;
  commitCount = 0;
  generations = 0;

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  next(): number {
    return this.#next++;
  }
}

/** A member of a classic group. It joins, syncs, sends heartbeats, and commits ever higher offsets of one partition. */
export class GroupMember {
  readonly #context: ActorContext;
  readonly #client: SimulatedClient;
  readonly #ledger: GroupLedger;
  readonly #topic: string;
  #coordinatorId: number | undefined;
  #memberId = '';
  #generationId = -1;
  #isStopped = false;
  #hasPartition = false;
  /** Replaces the next heartbeat or commit. */
  interruption: 'disconnect' | 'rejoin' | undefined;

  constructor(context: ActorContext, name: string, ledger: GroupLedger, topic: string) {
    this.#context = context;
    this.#client = new SimulatedClient(context.cluster, name);
    this.#ledger = ledger;
    this.#topic = topic;
  }

  start(): void {
    this.#client.refresh(() => this.#findCoordinator());
  }

  stop(): void {
    this.#isStopped = true;
  }

  #later(run: () => void, delayMs = RETRY_MS): void {
    this.#client.clock.schedule(delayMs, run);
  }

  #findCoordinator(): void {
    if (this.#isStopped) return;
    const client = this.#client;
    this.#coordinatorId = undefined;
    const body = { keyType: 0, coordinatorKeys: [this.#ledger.groupId] };
    client.send(
      client.anyNode(),
      findCoordinatorRequest,
      findCoordinatorResponse,
      body,
      REQUEST_TIMEOUT_MS,
      (response) => {
        const coordinator = response?.coordinators[0];
        if (coordinator === undefined || coordinator.errorCode !== 0) {
          this.#later(() => this.#findCoordinator());
          return;
        }
        this.#coordinatorId = coordinator.nodeId;
        this.#join();
      },
    );
  }

  #askCoordinator<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
    timeoutMs: number,
    answer: Answer<DecodedFields<P>>,
  ): void {
    this.#client.send(this.#coordinatorId ?? 1, request, response, body, timeoutMs, answer, 'group');
  }

  #join(): void {
    if (this.#isStopped) return;
    this.#hasPartition = false;
    const body = {
      groupId: this.#ledger.groupId,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      memberId: this.#memberId,
      protocolType: 'consumer',
      protocols: [{ name: PROTOCOL, metadata: Buffer.from(this.#client.name) }],
    };
    this.#askCoordinator(
      joinGroupRequest,
      joinGroupResponse,
      body,
      REBALANCE_TIMEOUT_MS + REQUEST_TIMEOUT_MS,
      (response) => {
        if (response === undefined) {
          this.#later(() => this.#findCoordinator());
          return;
        }
        const errorName = errorNameOf(response.errorCode);
        if (errorName === 'MEMBER_ID_REQUIRED') {
          this.#memberId = response.memberId;
          this.#join();
        } else if (errorName === 'NONE') {
          this.#memberId = response.memberId;
          this.#generationId = response.generationId;
          const ids = response.leader === response.memberId ? response.members.map(({ memberId }) => memberId) : [];
          this.#sync(ids);
        } else this.#rejoin(errorName);
      },
    );
  }

  #rejoin(errorName: string): void {
    this.#hasPartition = false;
    this.#context.cluster.trace(`${this.#client.name} ${this.#ledger.groupId}: ${errorName}`);
    if (errorName === 'UNKNOWN_MEMBER_ID') this.#memberId = '';
    const isHere = ['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS'].includes(errorName);
    this.#later(() => (isHere ? this.#join() : this.#findCoordinator()), isHere ? 10 : RETRY_MS);
  }

  // The leader of the group gives the only partition to the first member by name.
  #sync(memberIds: string[]): void {
    const [owner] = memberIds.sort();
    const body = {
      groupId: this.#ledger.groupId,
      generationId: this.#generationId,
      memberId: this.#memberId,
      protocolType: 'consumer',
      protocolName: PROTOCOL,
      assignments: memberIds.map((memberId) => ({
        memberId,
        assignment: Buffer.from(memberId === owner ? 'all' : ''),
      })),
    };
    this.#askCoordinator(
      syncGroupRequest,
      syncGroupResponse,
      body,
      REBALANCE_TIMEOUT_MS + REQUEST_TIMEOUT_MS,
      (response) => {
        if (response?.errorCode !== 0) {
          this.#rejoin(response === undefined ? 'no answer' : errorNameOf(response.errorCode));
          return;
        }
        this.#hasPartition = response.assignment.toString() === 'all';
        // A group without offsets expires when it is empty, and its generations then start again.
        if (this.#ledger.acked >= 0) this.#ledger.generations = Math.max(this.#ledger.generations, this.#generationId);
        this.#work();
      },
    );
  }

  #work(): void {
    if (this.#isStopped) return;
    const { random } = this.#context.cluster;
    const { interruption } = this;
    this.interruption = undefined;
    if (interruption === 'disconnect') {
      this.#client.disconnectAll();
      // It then commits in its old generation.
      this.#later(() => this.#work(), MAX_ABSENCE_MS - random.int(ABSENCE_SPREAD_MS));
    } else if (interruption === 'rejoin') this.#later(() => this.#join(), 600);
    else if (this.#hasPartition && random.int(3) > 0) this.#commit();
    else this.#heartbeat();
  }

  #heartbeat(): void {
    const body = { groupId: this.#ledger.groupId, generationId: this.#generationId, memberId: this.#memberId };
    this.#askCoordinator(heartbeatRequest, heartbeatResponse, body, REQUEST_TIMEOUT_MS, (response) => {
      if (response?.errorCode === 0) this.#later(() => this.#work(), 200 + this.#context.cluster.random.int(400));
      else this.#rejoin(response === undefined ? 'no answer' : errorNameOf(response.errorCode));
    });
  }

  #commit(): void {
    const ledger = this.#ledger;
    const committedOffset = ledger.next();
    const newestGeneration = ledger.generations;
    const topicId = this.#client.topicId(this.#topic);
    if (topicId === undefined) {
      this.#client.refresh(() => this.#work());
      return;
    }
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
    const body = {
      groupId: ledger.groupId,
      generationIdOrMemberEpoch: this.#generationId,
      memberId: this.#memberId,
      topics: [{ topicId, name: this.#topic, partitions }],
    };
    this.#askCoordinator(offsetCommitRequest, offsetCommitResponse, body, REQUEST_TIMEOUT_MS, (response) => {
      const errorCode = response?.topics[0]?.partitions[0]?.errorCode;
      const errorName = errorCode === undefined ? 'no answer' : errorNameOf(errorCode);
      if (errorName === 'NONE') {
        if (body.generationIdOrMemberEpoch < newestGeneration)
          throw new Error(
            `a commit of generation ${body.generationIdOrMemberEpoch} was accepted after generation ${newestGeneration}`,
          );
        ledger.acked = Math.max(ledger.acked, committedOffset);
        ledger.commitCount++;
        this.#later(() => this.#work(), 100 + this.#context.cluster.random.int(300));
        return;
      }
      // Even after an error, the coordinator may have written the commit, and replicate it later.
      ledger.ambiguous.add(committedOffset);
      this.#rejoin(errorName);
    });
  }
}

/** Fetches the group's committed offset, if necessary several times, and checks it. Throws an Error when it is too low. */
export function checkCommitted(context: ActorContext, ledger: GroupLedger, topic: string, done: () => void): void {
  const client = new SimulatedClient(context.cluster, `check-${ledger.groupId}`);
  const again = (): void => {
    client.clock.schedule(RETRY_MS, () => client.refresh(find));
  };
  const find = (): void => {
    const body = { keyType: 0, coordinatorKeys: [ledger.groupId] };
    client.send(
      client.anyNode(),
      findCoordinatorRequest,
      findCoordinatorResponse,
      body,
      REQUEST_TIMEOUT_MS,
      (response) => {
        const coordinator = response?.coordinators[0];
        if (coordinator === undefined || coordinator.errorCode !== 0) again();
        else fetch(coordinator.nodeId);
      },
    );
  };
  const fetch = (nodeId: number): void => {
    const topicId = client.topicId(topic);
    if (topicId === undefined) {
      again();
      return;
    }
    const groups = [{ groupId: ledger.groupId, topics: [{ topicId, name: topic, partitionIndexes: [0] }] }];
    client.send(nodeId, offsetFetchRequest, offsetFetchResponse, { groups }, REQUEST_TIMEOUT_MS, (response) => {
      const group = response?.groups[0];
      const partition = group?.topics[0]?.partitions[0];
      if (group === undefined || group.errorCode !== 0 || partition === undefined || partition.errorCode !== 0) {
        again();
        return;
      }
      const { committedOffset } = partition;
      if (committedOffset < ledger.acked && !ledger.ambiguous.has(committedOffset)) {
        throw new Error(
          `group ${ledger.groupId}: ${ledger.acked} was committed and acknowledged, but the committed offset is ${committedOffset} now`,
        );
      }
      done();
    });
  };
  client.refresh(find);
}
