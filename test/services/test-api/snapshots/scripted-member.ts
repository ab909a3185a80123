/** A member that behaves like librdkafka: it sends heartbeats and fetches by itself, but takes partitions only while it is polled. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../src/common/protocol/messages/12-heartbeat.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../../src/common/protocol/messages/14-sync-group.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';

export type Protocol = 'classic' | 'consumer';

const HEARTBEAT_MS = 50;
const TIMEOUTS = { sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 };

/** Version 0 of the consumer protocol with one topic: a subscription, or with `partitions` an assignment. */
function consumerBytes(topic: string, partitions = ''): Buffer {
  const name = topic.length.toString(16).padStart(4, '0') + Buffer.from(topic).toString('hex');
  return Buffer.from(`000000000001${name}${partitions}ffffffff`, 'hex');
}

export class ScriptedMember {
  readonly connection: KafkaConnection;
  isPolled = true;
  hasPartitions = false;
  assignmentCount = 0;
  readonly #protocol: Protocol;
  readonly #groupId: string;
  readonly #topic: string;
  #memberId: string;
  #epoch = 0;
  #offered: { topicId: string; partitions: number[] }[] = [];
  #running: Promise<void> | undefined;
  #isClosed = false;

  static async connect(address: string, protocol: Protocol, groupId: string, topic: string): Promise<ScriptedMember> {
    return new ScriptedMember(await connectTo(address), protocol, groupId, topic);
  }

  constructor(connection: KafkaConnection, protocol: Protocol, groupId: string, topic: string) {
    this.connection = connection;
    this.#protocol = protocol;
    this.#groupId = groupId;
    this.#topic = topic;
    this.#memberId = protocol === 'classic' ? '' : randomUUID();
  }

  start(): void {
    const run = async (): Promise<void> => {
      while (!this.#isClosed) {
        await (this.#protocol === 'classic' ? this.#classicTurn() : this.#consumerTurn());
        if (this.hasPartitions) await this.#fetch();
        await sleep(HEARTBEAT_MS);
      }
    };
    this.#running = run().catch((error: unknown) => {
      if (!this.#isClosed) throw error;
    });
  }

  /** Sends no more requests, but stays connected. */
  async freeze(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.connection.close();
    await this.#running;
  }

  async #classicTurn(): Promise<void> {
    const { connection } = this;
    const member = { groupId: this.#groupId, memberId: this.#memberId, generationId: this.#epoch };
    if (this.#memberId !== '') {
      const { errorCode } = await connection.send(heartbeatRequest, heartbeatResponse, 3, member);
      if (errorCode === 0) return;
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.#memberId = '';
    }
    if (!this.isPolled) return;
    const protocols = [{ name: 'range', metadata: consumerBytes(this.#topic) }];
    const joining = { ...member, memberId: this.#memberId, protocolType: 'consumer', protocols, ...TIMEOUTS };
    const { errorCode, memberId, generationId } = await connection.send(
      joinGroupRequest,
      joinGroupResponse,
      3,
      joining,
    );
    if (errorCode !== 0) return;
    [this.#memberId, this.#epoch] = [memberId, generationId];
    const assignments = [{ memberId, assignment: consumerBytes(this.#topic, '0000000100000000') }];
    await connection.send(syncGroupRequest, syncGroupResponse, 3, { ...member, memberId, generationId, assignments });
    this.#take();
  }

  async #consumerTurn(): Promise<void> {
    const { errorCode, memberEpoch, assignment } = await this.connection.send(
      consumerGroupHeartbeatRequest,
      consumerGroupHeartbeatResponse,
      1,
      {
        ...{ groupId: this.#groupId, memberId: this.#memberId, memberEpoch: this.#epoch, ...TIMEOUTS },
        ...{ subscribedTopicNames: [this.#topic], topicPartitions: this.hasPartitions ? this.#offered : [] },
      },
    );
    this.#epoch = errorCode === 0 ? memberEpoch : 0;
    if (errorCode !== 0) [this.hasPartitions, this.#offered] = [false, []];
    else if (assignment)
      this.#offered = assignment.topicPartitions.map(({ topicId, partitions }) => ({
        topicId,
        partitions: [...partitions],
      }));
    if (this.isPolled && !this.hasPartitions && this.#offered.length > 0) this.#take();
  }

  #take(): void {
    this.hasPartitions = true;
    this.assignmentCount++;
  }

  async #fetch(): Promise<void> {
    const topics = [{ topic: this.#topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
    await this.connection.send(fetchRequest, fetchResponse, 11, { maxWaitMs: 0, minBytes: 0, topics });
  }
}
