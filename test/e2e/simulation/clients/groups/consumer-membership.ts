import { randomUuid } from '../../../../../src/common/base/random.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { errorOf, NO_RESPONSE } from '../simulated-client.ts';
import { Membership, type Subscription } from './membership.ts';
import { REBALANCE_TIMEOUT_MS } from './properties.ts';
import { byTopic, describePartitions, type TopicPartition } from './topics.ts';

const LEAVE_EPOCH = -1;
const STATIC_LEAVE_EPOCH = -2;
/** One in this many heartbeats times out just before its response arrives. */
const TIMEOUT_EACH = 20;
const FENCED: ReadonlySet<string> = new Set(['FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER_ID', 'GROUP_ID_NOT_FOUND']);
const FATAL: ReadonlySet<string> = new Set(['FENCED_INSTANCE_ID', 'UNRELEASED_INSTANCE_ID', 'GROUP_MAX_SIZE_REACHED']);

/** A member of the consumer protocol (KIP-848). As the Java client does, it sends only changed fields, except after an error. */
export class ConsumerMembership extends Membership {
  readonly isClassic = false;
  override memberId: string = randomUuid(this.client.cluster.random);
  readonly #serverAssignor = this.client.pick([null, null, 'uniform', 'range']);
  #assignment: ReadonlySet<TopicPartition> = new Set();
  /** The member keeps the partitions that are not in `#assignment` until this time. */
  #revokeAtMs = 0;
  /** What the coordinator has confirmed to know. */
  #sent: { readonly subscription: Subscription; readonly owned: string } | undefined;

  async poll(): Promise<void> {
    const { client, application } = this;
    const { groupId, instanceId, subscription } = application;
    if (client.clock.monotonicMs() >= this.#revokeAtMs) this.revoke(this.#assignment);
    const owned = describePartitions(this.owned);
    const sent = this.#sent;
    this.#sent = undefined;
    const response = await this.coordinator.request(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, {
      groupId,
      instanceId,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      ...(sent === undefined && { rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS, serverAssignor: this.#serverAssignor }),
      ...(sent?.subscription !== subscription && {
        subscribedTopicNames: subscription.regex === undefined ? subscription.topics : [],
        subscribedTopicRegex: subscription.regex ?? '',
      }),
      ...(sent?.owned !== owned && { topicPartitions: byTopic(this.owned) }),
    });
    if (client.oneIn(TIMEOUT_EACH)) {
      this.#handleError(NO_RESPONSE);
      return;
    }
    if (response?.errorCode !== 0) {
      this.#handleError(errorOf(response));
      return;
    }
    if (response.memberEpoch < Math.max(1, this.epoch)) throw new Error(`${this} got epoch ${response.memberEpoch}`);
    this.#sent = { subscription, owned };
    if (response.assignment !== null)
      this.#assign(await application.topics.resolve(client, response.assignment.topicPartitions));
    this.epoch = response.memberEpoch;
  }

  #assign(assignment: ReadonlySet<TopicPartition>): void {
    const { client } = this;
    client.cluster.trace(`${this} is assigned ${describePartitions(assignment)}`);
    // Some revocations take longer than the rebalance timeout.
    if (this.owned.size === this.#assignment.size)
      this.#revokeAtMs = client.clock.monotonicMs() + client.pick([0, 0, 0, 0.3, 0.6, 1.3]) * REBALANCE_TIMEOUT_MS;
    this.#assignment = assignment;
    for (const partition of assignment) this.owned.add(partition);
  }

  #handleError(errorName: string): void {
    this.traceError('heartbeat', errorName);
    // At a join, GROUP_ID_NOT_FOUND means that a classic group cannot be upgraded.
    this.isRejected = FATAL.has(errorName) || (errorName === 'GROUP_ID_NOT_FOUND' && this.epoch === 0);
    if (FENCED.has(errorName)) {
      this.loseAssignment();
      this.#assignment = new Set();
    } else this.coordinator.forget();
  }

  async leave(): Promise<void> {
    const { groupId, instanceId } = this.application;
    const memberEpoch = instanceId === null || this.client.oneIn(4) ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH;
    this.loseAssignment();
    const body = { groupId, instanceId, memberId: this.memberId, memberEpoch };
    const response = await this.coordinator.request(
      consumerGroupHeartbeatRequest,
      consumerGroupHeartbeatResponse,
      body,
    );
    this.traceError(`leave with ${memberEpoch}`, errorOf(response));
  }
}
