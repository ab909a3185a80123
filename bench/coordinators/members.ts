/** Members of consumer, share and streams groups. They take each assignment at once. */

import { setTimeout as sleep } from 'node:timers/promises';
import { randomUuid, systemRandom } from '../../src/common/base/random.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { KafkaConnection } from '../../test/support/raw-client.ts';
import { succeeded } from './harness.ts';

/** With these configs a coordinator computes each assignment at once. */
export const NO_DELAYS = [
  'group.consumer.assignment.interval.ms=0',
  'group.share.assignment.interval.ms=0',
  'group.streams.assignment.interval.ms=0',
  'group.streams.initial.rebalance.delay.ms=0',
];

const rebalanceTimeoutMs = 60_000;

export abstract class Member {
  readonly connection: KafkaConnection;
  readonly ids: { readonly groupId: string; readonly memberId: string };
  memberEpoch = 0;
  partitions: readonly number[] = [];
  protected readonly topic: string;

  constructor(connection: KafkaConnection, groupId: string, topic: string) {
    this.connection = connection;
    this.ids = { groupId, memberId: randomUuid(systemRandom) };
    this.topic = topic;
  }

  abstract heartbeat(): Promise<void>;

  leave(): Promise<void> {
    this.memberEpoch = -1;
    return this.heartbeat();
  }

  protected update(memberEpoch: number, assigned: readonly { readonly partitions: readonly number[] }[] | null): void {
    this.memberEpoch = memberEpoch;
    if (assigned !== null) this.partitions = assigned.flatMap(({ partitions }) => partitions);
  }
}

export class ConsumerMember extends Member {
  #unconfirmed: { topicId: string; partitions: number[] }[] | null = [];

  async heartbeat(): Promise<void> {
    const { ids, memberEpoch } = this;
    const join = memberEpoch === 0 ? { rebalanceTimeoutMs, subscribedTopicNames: [this.topic] } : {};
    const request = { ...ids, memberEpoch, ...join, topicPartitions: this.#unconfirmed };
    const response = await this.connection.send(
      consumerGroupHeartbeatRequest,
      consumerGroupHeartbeatResponse,
      1,
      request,
    );
    this.#unconfirmed = succeeded(response).assignment?.topicPartitions ?? null;
    this.update(response.memberEpoch, this.#unconfirmed);
  }
}

export class ShareMember extends Member {
  async heartbeat(): Promise<void> {
    const { ids, memberEpoch } = this;
    const request = { ...ids, memberEpoch, subscribedTopicNames: memberEpoch === 0 ? [this.topic] : null };
    const response = await this.connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, request);
    this.update(succeeded(response).memberEpoch, response.assignment?.topicPartitions ?? null);
  }
}

export class StreamsMember extends Member {
  #unconfirmed: { subtopologyId: string; partitions: number[] }[] | null = [];

  async heartbeat(): Promise<void> {
    const { ids, memberEpoch } = this;
    const topology = { subtopologies: [{ subtopologyId: '0', sourceTopics: [this.topic] }] };
    const join = memberEpoch === 0 ? { rebalanceTimeoutMs, topology, processId: ids.memberId } : {};
    const tasks =
      this.#unconfirmed === null ? {} : { activeTasks: this.#unconfirmed, standbyTasks: [], warmupTasks: [] };
    const request = { ...ids, memberEpoch, ...join, ...tasks };
    const response = await this.connection.send(
      streamsGroupHeartbeatRequest,
      streamsGroupHeartbeatResponse,
      0,
      request,
    );
    this.#unconfirmed = succeeded(response).activeTasks;
    this.update(response.memberEpoch, this.#unconfirmed);
  }
}

/** Sends heartbeats until all members have the same epoch and some partitions, and all partitions have a member. */
export async function settle(members: readonly Member[], partitionCount: number, pauseMs = 0): Promise<void> {
  const deadlineMs = performance.now() + 120_000;
  for (let round = 0; performance.now() < deadlineMs; round++) {
    if (round > 0 && pauseMs > 0) await sleep(pauseMs);
    await Promise.all(members.map((member) => member.heartbeat()));
    const epoch = members[0]?.memberEpoch;
    if (members.some(({ memberEpoch, partitions }) => memberEpoch !== epoch || partitions.length === 0)) continue;
    if (new Set(members.flatMap(({ partitions }) => partitions)).size === partitionCount) return;
  }
  throw new Error('the group did not become stable in two minutes');
}
