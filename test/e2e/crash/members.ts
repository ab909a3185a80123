/**
 * The members of two groups, a classic group and a consumer group (KIP-848). They must keep their membership when the
 * broker restarts.
 */
import { encodeSubscription } from '../../../src/client/consumer/group/classic-protocol.ts';
import { ErrorCode, errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../src/common/protocol/messages/12-heartbeat.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../src/common/protocol/messages/14-sync-group.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { PATIENCE_MS } from './fault-plan.ts';

const SUBSCRIBED = 'plain';

/** A member of a group. It has not joined while `epoch` is negative. */
export abstract class Member {
  readonly group: string;
  id = '';
  /** The member epoch, or the generation of a classic group. */
  epoch = -1;
  /** True when a response is missing, so that the coordinator may have a newer epoch. */
  #isUnsure = false;

  constructor(group: string) {
    this.group = group;
  }

  /** Joins the group; returns an error code. */
  protected abstract join(connection: KafkaConnection): Promise<number>;
  protected abstract beat(connection: KafkaConnection): Promise<number>;

  /** Sends a heartbeat, or joins the group. Returns a problem when the coordinator has lost the member. */
  async show(connection: KafkaConnection): Promise<string | undefined> {
    const isIn = this.epoch >= 0;
    const wasUnsure = this.#isUnsure;
    this.#isUnsure = true;
    const errorCode = await (isIn ? this.beat(connection) : this.join(connection));
    this.#isUnsure = false;
    if (!isIn || errorCode === ErrorCode.NONE) return undefined;
    if (errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS || errorCode === ErrorCode.NOT_COORDINATOR)
      return undefined;
    const epoch = this.epoch;
    this.epoch = -1;
    if (wasUnsure) return undefined;
    return `member ${this.id} of ${this.group} in epoch ${epoch} was answered with ${errorNameOf(errorCode)}`;
  }
}

/** The only member of a classic group, which is also its leader. */
export class ClassicMember extends Member {
  protected async join(connection: KafkaConnection): Promise<number> {
    const body = {
      groupId: this.group,
      sessionTimeoutMs: PATIENCE_MS,
      rebalanceTimeoutMs: PATIENCE_MS,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: encodeSubscription([SUBSCRIBED], [], -1, '') }],
    };
    let joined = await connection.send(joinGroupRequest, joinGroupResponse, 5, { ...body, memberId: this.id });
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.id = joined.memberId;
      joined = await connection.send(joinGroupRequest, joinGroupResponse, 5, { ...body, memberId: this.id });
    }
    if (joined.errorCode !== ErrorCode.NONE) {
      this.id = '';
      return joined.errorCode;
    }
    const { generationId, memberId } = joined;
    const assignments = [{ memberId, assignment: Buffer.from('all') }];
    const place = { groupId: this.group, generationId, memberId, assignments };
    const { errorCode } = await connection.send(syncGroupRequest, syncGroupResponse, 3, place);
    if (errorCode === ErrorCode.NONE) this.epoch = generationId;
    return errorCode;
  }

  protected async beat(connection: KafkaConnection): Promise<number> {
    const body = { groupId: this.group, generationId: this.epoch, memberId: this.id };
    return (await connection.send(heartbeatRequest, heartbeatResponse, 3, body)).errorCode;
  }
}

/** The only member of a consumer group. */
export class ConsumerMember extends Member {
  #owned: { topicId: string; partitions: number[] }[] = [];

  protected async join(connection: KafkaConnection): Promise<number> {
    this.id = 'a-member-that-gave-itself-its-id';
    this.#owned = [];
    return this.#beat(connection, {
      memberEpoch: 0,
      rebalanceTimeoutMs: PATIENCE_MS,
      subscribedTopicNames: [SUBSCRIBED],
    });
  }

  protected beat(connection: KafkaConnection): Promise<number> {
    return this.#beat(connection, { memberEpoch: this.epoch });
  }

  async #beat(
    connection: KafkaConnection,
    state: { memberEpoch: number; rebalanceTimeoutMs?: number; subscribedTopicNames?: string[] },
  ): Promise<number> {
    const body = { groupId: this.group, memberId: this.id, topicPartitions: this.#owned, ...state };
    const answer = await connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, body);
    if (answer.errorCode !== ErrorCode.NONE) return answer.errorCode;
    this.epoch = answer.memberEpoch;
    this.#owned = answer.assignment?.topicPartitions ?? this.#owned;
    return ErrorCode.NONE;
  }
}
