import {
  type JoinGroupResponse,
  joinGroupRequest,
  joinGroupResponse,
} from '../../../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../../../src/common/protocol/messages/12-heartbeat.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../../../../src/common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../../../src/common/protocol/messages/14-sync-group.ts';
import { errorOf, onlyVersion } from '../simulated-client.ts';
import { assign, decodeAssignment, encodeSubscription } from './classic-assignor.ts';
import { Membership } from './membership.ts';
import { REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS } from './properties.ts';
import { describePartitions } from './topics.ts';

const JOIN_TIMEOUT_MS = 3 * REBALANCE_TIMEOUT_MS;
const FATAL: ReadonlySet<string> = new Set([
  'FENCED_INSTANCE_ID',
  'INCONSISTENT_GROUP_PROTOCOL',
  'GROUP_MAX_SIZE_REACHED',
]);
/** The last version without MEMBER_ID_REQUIRED, and the first with static members. */
const OLD_JOINS = { dynamic: onlyVersion(joinGroupRequest, 3), static: onlyVersion(joinGroupRequest, 5) };

/** A member of the classic protocol, eager or cooperative. It may be in a classic group or in a consumer group. */
export class ClassicMembership extends Membership {
  readonly isClassic = true;
  readonly #isStatic = this.application.instanceId !== null;
  /** A static member is eager: its successor would not rejoin to release the partitions that it had claimed. */
  readonly #isCooperative = !this.#isStatic && this.client.oneIn(2);
  readonly #joinRequest = this.client.oneIn(4) ? OLD_JOINS[this.#isStatic ? 'static' : 'dynamic'] : joinGroupRequest;
  readonly #protocols = this.client.pick([
    ['range'],
    ['range', 'sticky'],
    ['sticky', 'range'],
    ['sticky', 'range'],
    ['sticky'],
  ]);
  #mustJoin = true;

  get #identity() {
    const { groupId, instanceId } = this.application;
    return { groupId, groupInstanceId: instanceId, memberId: this.memberId };
  }

  get #revision(): number {
    return this.application.revision + this.application.topics.partitions.length;
  }

  async poll(): Promise<void> {
    if (this.#mustJoin || this.application.rebalancedAt !== this.#revision) {
      await this.#join();
      return;
    }
    const body = { ...this.#identity, generationId: this.epoch };
    const response = await this.coordinator.request(heartbeatRequest, heartbeatResponse, body);
    if (response?.errorCode !== 0) this.#handleError('heartbeat', errorOf(response));
  }

  async #join(): Promise<void> {
    const { application, client } = this;
    this.#mustJoin = true;
    if (!this.#isCooperative) this.revoke();
    const revision = this.#revision;
    // A static member replaces its predecessor without a rebalance, even with another subscription (KIP-345).
    const mayReplace = this.#isStatic && this.epoch === 0;
    const metadata = encodeSubscription(application.subscription.topics, this.owned, this.epoch);
    const body = {
      ...this.#identity,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: 'consumer',
      protocols: this.#protocols.map((name) => ({ name, metadata })),
    };
    const response = await this.coordinator.request(this.#joinRequest, joinGroupResponse, body, JOIN_TIMEOUT_MS);
    if (response?.errorCode !== 0) {
      if (errorOf(response) === 'MEMBER_ID_REQUIRED') this.memberId = response?.memberId ?? '';
      else this.#handleError('join', errorOf(response));
      return;
    }
    this.memberId = response.memberId;
    if (!this.#protocols.includes(response.protocolName ?? ''))
      throw new Error(`${this} supports ${this.#protocols}, but got the protocol ${response.protocolName}`);
    // Some assignors take longer than the rebalance timeout.
    if (client.oneIn(8)) await client.sleep(client.cluster.random.int(1.5 * REBALANCE_TIMEOUT_MS));
    if ((await this.#sync(response)) && !mayReplace) application.rebalancedAt = revision;
  }

  async #sync({ generationId, protocolName, members, skipAssignment }: JoinGroupResponse): Promise<boolean> {
    const { topics } = this.application;
    const assignments = skipAssignment ? [] : assign(members, topics.partitions);
    const body = { ...this.#identity, generationId, protocolType: 'consumer', protocolName, assignments };
    const response = await this.coordinator.request(syncGroupRequest, syncGroupResponse, body, JOIN_TIMEOUT_MS);
    if (response?.errorCode !== 0) {
      this.#handleError('sync', errorOf(response));
      return false;
    }
    const assignment = await topics.resolve(this.client, decodeAssignment(response.assignment));
    this.#mustJoin = this.revoke(assignment);
    for (const partition of assignment) this.owned.add(partition);
    this.epoch = generationId;
    this.client.cluster.trace(`${this} is assigned ${describePartitions(assignment)}`);
    return true;
  }

  #handleError(what: string, errorName: string): void {
    this.traceError(what, errorName);
    this.isRejected = FATAL.has(errorName);
    if (errorName === 'UNKNOWN_MEMBER_ID') this.memberId = '';
    if (errorName === 'UNKNOWN_MEMBER_ID' || errorName === 'ILLEGAL_GENERATION') this.loseAssignment();
    else if (errorName !== 'REBALANCE_IN_PROGRESS') {
      this.coordinator.forget();
      return;
    }
    this.#mustJoin = true;
  }

  async leave(): Promise<void> {
    this.loseAssignment();
    if (this.memberId === '' || (this.#isStatic && !this.client.oneIn(4))) return;
    const { groupId, ...member } = this.#identity;
    const response = await this.coordinator.request(leaveGroupRequest, leaveGroupResponse, {
      groupId,
      members: [member],
    });
    this.traceError('leave', errorOf(response));
  }
}
