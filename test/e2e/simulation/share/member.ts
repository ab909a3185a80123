import { randomUuid } from '../../../../src/common/base/random.ts';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import { Coordinator } from '../clients/coordinator.ts';
import { RETRY_MS, SimulatedClient } from '../clients/simulated-client.ts';
import { LOCK_DURATION_MS } from './ledger.ts';
import type { ShareGroup } from './load.ts';
import { ShareSession } from './session.ts';

const LEAVE_EPOCH = -1;
/** A member with records is slow, or ends, once in this many rounds. */
const SLOW_EACH = 15;
const END_EACH = 25;
/** A member leaves in good order, or its process is killed, or it freezes with open connections. */
const ENDS = ['leaves', 'is killed', 'freezes'] as const;

/** A member of the share group. It sends heartbeats, and has a session with each broker that leads one of its partitions. */
export class ShareMember {
  readonly #group: ShareGroup;
  readonly #client: SimulatedClient;
  readonly #memberId: string;
  readonly #isRecordLimit: boolean;
  #assignment: readonly number[] = [];
  #end: (typeof ENDS)[number] | undefined;

  constructor(group: ShareGroup, name: string) {
    const { cluster } = group;
    this.#group = group;
    this.#client = new SimulatedClient(cluster, name);
    this.#memberId = randomUuid(cluster.random);
    this.#isRecordLimit = cluster.random.int(2) === 0;
  }

  /** Works until the member ends. */
  async run(): Promise<void> {
    this.#client.refresh();
    this.#client.run(() => this.#sendHeartbeats());
    await Promise.all(this.#group.cluster.nodes.map(({ id }) => this.#consume(id)));
  }

  get #isAlive(): boolean {
    return this.#end === undefined && this.#group.phase !== 'over';
  }

  async #sendHeartbeats(): Promise<void> {
    const { groupId, topic, cluster } = this.#group;
    const client = this.#client;
    const coordinator = new Coordinator(client, 'group', groupId);
    const send = (memberEpoch: number, subscribedTopicNames: string[] | null) =>
      coordinator.request(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, {
        groupId,
        memberId: this.#memberId,
        memberEpoch,
        subscribedTopicNames,
      });
    let epoch = 0;
    let isFull = true;
    while (this.#isAlive) {
      const response = await send(epoch, isFull ? [topic] : null);
      if (response?.errorCode === 0) {
        isFull = false;
        epoch = response.memberEpoch;
        this.#assignment =
          response.assignment?.topicPartitions.flatMap(({ partitions }) => partitions) ?? this.#assignment;
        if (response.assignment !== null) cluster.trace(`${client.name} has [${this.#assignment}] in epoch ${epoch}`);
        await client.sleep(response.heartbeatIntervalMs);
        if (this.#assignment.some((partition) => client.partition(topic, partition) === undefined)) client.refresh();
        continue;
      }
      const errorName = response === undefined ? 'no answer' : errorNameOf(response.errorCode);
      cluster.trace(`${client.name} heartbeat: ${errorName}`);
      isFull = true;
      if (errorName === 'UNKNOWN_MEMBER_ID' || errorName === 'FENCED_MEMBER_EPOCH') {
        epoch = 0;
        this.#assignment = [];
      } else coordinator.forget();
      await client.sleep(RETRY_MS);
    }
    if (this.#end === 'leaves') await send(LEAVE_EPOCH, null);
  }

  async #consume(nodeId: number): Promise<void> {
    const client = this.#client;
    const session = new ShareSession(this.#group, client, this.#memberId, nodeId);
    while (this.#isAlive) {
      const partitions = this.#assignment.filter(
        (index) => client.partition(this.#group.topic, index)?.leaderId === nodeId,
      );
      if (partitions.length === 0) {
        await session.close();
        await client.sleep(RETRY_MS);
        continue;
      }
      if (!(await session.fetch(partitions, this.#isRecordLimit))) await client.backOff();
      if (session.hasRecords && this.#group.phase === 'faults') await this.#process(session);
      else await client.sleep(10);
    }
    if (this.#end === 'leaves') await session.close();
    if (this.#end !== 'freezes') session.disconnect();
  }

  async #process(session: ShareSession): Promise<void> {
    const client = this.#client;
    const { cluster, counts } = this.#group;
    const { random } = cluster;
    await client.sleep(random.int(200));
    if (random.int(END_EACH) === 0) {
      this.#end = ENDS[random.int(ENDS.length)];
      cluster.trace(`${client.name} ${this.#end}`);
      counts.endedShareMembers++;
    } else if (random.int(SLOW_EACH) === 0) {
      // The work takes longer than a lock lasts. Only a renewal keeps the records.
      await client.sleep(LOCK_DURATION_MS / 2);
      if (random.int(2) === 0) await session.acknowledge(true);
      await client.sleep(LOCK_DURATION_MS / 2);
    } else if (random.int(3) === 0) await session.acknowledge(random.int(4) === 0);
  }
}
