import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { JoinGroupResponseInput } from '../../../common/protocol/messages/11-join-group.ts';
import type { SyncGroupResponseInput } from '../../../common/protocol/messages/14-sync-group.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorReply } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import { newGroupMetadataTombstone } from '../group-records.ts';
import { isAnonymousTransaction, type OffsetsToCommit } from '../offsets/commit.ts';
import type { StoredOffset } from '../offsets/offset-store.ts';
import type { GroupMetadataValue } from '../records/offset-and-classic.ts';
import type { ShardContext } from '../shard-context.ts';
import { ClassicGroupMember, type MemberProtocol, selectProtocol } from './classic-group-member.ts';
import { prepareRebalance, rescheduleHeartbeat } from './rebalance.ts';
import { CONSUMER_PROTOCOL_TYPE, subscribedTopicsOf } from './subscription.ts';

export interface ClassicGroupOptions {
  readonly state?: ClassicGroupState;
  readonly generationId?: number;
  readonly protocolType?: string | null;
  readonly protocolName?: string | null;
  readonly leaderId?: string | null;
  /** Null when the stored group has no timestamp (written before Kafka 2.1). */
  readonly currentStateTimestampMs: number | null;
}

/**
 * A classic group: its members, their waiting requests and the state. The functions in join.ts, sync.ts, leave.ts and
 * rebalance.ts decide when the state changes.
 */
export class ClassicGroup implements Group {
  readonly type = 'classic';
  readonly groupId: string;
  generationId: number;
  protocolType: string | null;
  protocolName: string | null;
  leaderId: string | null;
  currentStateTimestampMs: number | null;
  /** True when a member joined during the initial rebalance delay, so that the group waits again. */
  newMemberAdded = false;
  /** The topics that the members subscribe to; null when they are unknown. */
  subscribedTopics: ReadonlySet<string> | null = null;
  readonly members = new Map<string, ClassicGroupMember>();
  /** Member ids by group instance id. */
  readonly staticMembers = new Map<string, string>();
  /** Member ids that were handed out but not used yet (KIP-394), with the timer that removes each. */
  readonly pendingMembers = new Map<string, TimerSlot>();
  readonly pendingSyncMembers = new Set<string>();
  readonly joinTimer = new TimerSlot();
  readonly syncTimer = new TimerSlot();
  #state: ClassicGroupState;
  #previousState: ClassicGroupState = 'Dead';
  #awaitingJoinCount = 0;
  /** The number of members that support each protocol. */
  readonly #supportedProtocols = new Map<string, number>();

  constructor(groupId: string, options: ClassicGroupOptions) {
    this.groupId = groupId;
    this.#state = options.state ?? 'Empty';
    this.generationId = options.generationId ?? 0;
    this.protocolType = options.protocolType ?? null;
    this.protocolName = options.protocolName ?? null;
    this.leaderId = options.leaderId ?? null;
    this.currentStateTimestampMs = options.currentStateTimestampMs;
  }

  /** Builds a group from its record: Stable with members, Empty without. The timers do not run yet. */
  static load(groupId: string, value: GroupMetadataValue): ClassicGroup {
    const group = new ClassicGroup(groupId, {
      state: value.members.length === 0 ? 'Empty' : 'Stable',
      generationId: value.generation,
      protocolType: value.protocolType === '' ? null : value.protocolType,
      protocolName: value.protocol,
      leaderId: value.leader,
      currentStateTimestampMs: value.currentStateTimestamp === -1 ? null : value.currentStateTimestamp,
    });
    for (const stored of value.members) {
      const rebalanceTimeoutMs = stored.rebalanceTimeout === -1 ? stored.sessionTimeout : stored.rebalanceTimeout;
      const member = new ClassicGroupMember({
        memberId: stored.memberId,
        groupInstanceId: stored.groupInstanceId,
        clientId: stored.clientId,
        clientHost: stored.clientHost,
        rebalanceTimeoutMs,
        sessionTimeoutMs: stored.sessionTimeout,
        protocolType: value.protocolType,
        supportedProtocols: [{ name: value.protocol ?? '', metadata: Buffer.from(stored.subscription) }],
        assignment: Buffer.from(stored.assignment),
      });
      group.add(member, null);
    }
    group.refreshSubscribedTopics();
    return group;
  }

  get state(): ClassicGroupState {
    return this.#state;
  }

  get previousState(): ClassicGroupState {
    return this.#previousState;
  }

  get awaitingJoinCount(): number {
    return this.#awaitingJoinCount;
  }

  get isEmpty(): boolean {
    return this.#state === 'Empty';
  }

  get usesConsumerProtocol(): boolean {
    return this.protocolType === CONSUMER_PROTOCOL_TYPE;
  }

  get canRebalance(): boolean {
    return isValidTransition(this.#state, 'PreparingRebalance');
  }

  get hasAllMembersJoined(): boolean {
    return this.members.size === this.#awaitingJoinCount && this.pendingMembers.size === 0;
  }

  /** The longest time that a rebalance may take, in ms: the highest rebalance timeout of the members. */
  get rebalanceTimeoutMs(): number {
    let longest = 0;
    for (const member of this.members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs);
    return longest;
  }

  /** Changes the state. Throws when this transition is not allowed. */
  transitionTo(state: ClassicGroupState, nowMs: number): void {
    if (!isValidTransition(this.#state, state)) {
      throw new Error(`group ${this.groupId} cannot go from ${this.#state} to ${state}`);
    }
    this.#previousState = this.#state;
    this.#state = state;
    this.currentStateTimestampMs = nowMs;
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  /** True when a member with these protocols can join the group. */
  supportsProtocols(protocolType: string, protocols: readonly { readonly name: string }[]): boolean {
    if (this.#state === 'Empty') return protocolType !== '' && protocols.length > 0;
    if (this.protocolType !== protocolType) return false;
    return protocols.some(({ name }) => (this.#supportedProtocols.get(name) ?? 0) === this.members.size);
  }

  add(member: ClassicGroupMember, awaitingJoin: CoordinatorReply<JoinGroupResponseInput> | null): void {
    if (member.groupInstanceId !== null) this.staticMembers.set(member.groupInstanceId, member.memberId);
    if (this.members.size === 0) this.protocolType = member.protocolType;
    this.leaderId ??= member.memberId;
    this.members.set(member.memberId, member);
    this.#countProtocols(member, 1);
    this.#setAwaitingJoin(member, awaitingJoin);
    this.removePending(member.memberId);
  }

  /** Removes a member or a pending member id, with its timers. If it was the leader, the next member becomes leader. */
  remove(memberId: string): void {
    const member = this.members.get(memberId);
    if (member !== undefined) {
      this.members.delete(memberId);
      this.#countProtocols(member, -1);
      this.#setAwaitingJoin(member, null);
      member.heartbeatTimer.cancel();
      if (member.groupInstanceId !== null) this.staticMembers.delete(member.groupInstanceId);
    }
    if (this.isLeader(memberId)) this.leaderId = this.members.keys().next().value ?? null;
    this.removePending(memberId);
    this.pendingSyncMembers.delete(memberId);
  }

  removePending(memberId: string): void {
    this.pendingMembers.get(memberId)?.cancel();
    this.pendingMembers.delete(memberId);
  }

  updateMember(
    member: ClassicGroupMember,
    protocols: readonly MemberProtocol[],
    rebalanceTimeoutMs: number,
    sessionTimeoutMs: number,
    awaitingJoin: CoordinatorReply<JoinGroupResponseInput> | null,
  ): void {
    this.#countProtocols(member, -1);
    member.supportedProtocols = protocols;
    this.#countProtocols(member, 1);
    member.rebalanceTimeoutMs = rebalanceTimeoutMs;
    member.sessionTimeoutMs = sessionTimeoutMs;
    this.#setAwaitingJoin(member, awaitingJoin);
  }

  /** Gives a static member a new member id. Requests under the old id fail with FENCED_INSTANCE_ID (KIP-345). */
  replaceStaticMember(groupInstanceId: string, oldMemberId: string, newMemberId: string): ClassicGroupMember {
    const old = this.members.get(oldMemberId);
    if (old === undefined) throw new Error(`group ${this.groupId} has no member ${oldMemberId} to replace`);
    const fenced = ErrorCode.FENCED_INSTANCE_ID;
    this.completeJoin(old, { memberId: oldMemberId, errorCode: fenced });
    this.completeSync(old, { errorCode: fenced });
    old.heartbeatTimer.cancel();
    this.members.delete(oldMemberId);
    const member = new ClassicGroupMember({ ...old, groupInstanceId, memberId: newMemberId });
    this.members.set(newMemberId, member);
    if (this.isLeader(oldMemberId)) this.leaderId = newMemberId;
    this.staticMembers.set(groupInstanceId, newMemberId);
    return member;
  }

  /**
   * Ensures that the leader has joined. A static leader stays a member while it is offline (KIP-345); then a member
   * that has joined becomes leader. Returns false when no member has joined or the group has no leader.
   */
  electJoinedLeader(): boolean {
    if (this.leaderId === null) return false;
    if (this.members.get(this.leaderId)?.awaitingJoin) return true;
    for (const member of this.members.values()) {
      if (member.awaitingJoin === null) continue;
      this.leaderId = member.memberId;
      return true;
    }
    return false;
  }

  /** Throws UNKNOWN_MEMBER_ID for an unknown member, FENCED_INSTANCE_ID when a static member has another member id now. */
  validateMember(memberId: string, groupInstanceId: string | null): ClassicGroupMember {
    if (groupInstanceId !== null) {
      const current = this.staticMembers.get(groupInstanceId);
      if (current === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID');
      if (current !== memberId) throw new KafkaError('FENCED_INSTANCE_ID');
    }
    const member = this.members.get(memberId);
    if (member === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID');
    return member;
  }

  /** Selects the protocol of the next generation. The group must have members. */
  selectProtocol(): string | null {
    const candidates = new Set<string>();
    for (const [name, count] of this.#supportedProtocols) {
      if (count === this.members.size) candidates.add(name);
    }
    return selectProtocol(this.members.values(), candidates);
  }

  /** Starts the next generation: Empty without members, else CompletingRebalance with a protocol. */
  initNextGeneration(nowMs: number): void {
    this.generationId++;
    const isEmpty = this.members.size === 0;
    this.protocolName = isEmpty ? null : this.selectProtocol();
    this.refreshSubscribedTopics();
    this.transitionTo(isEmpty ? 'Empty' : 'CompletingRebalance', nowMs);
    this.pendingSyncMembers.clear();
  }

  refreshSubscribedTopics(): void {
    this.subscribedTopics = subscribedTopicsOf(this);
  }

  /** True when a member reads the topic, or when the subscriptions of a consumer group are unknown. */
  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.usesConsumerProtocol;
  }

  /** The members, as the leader gets them in its JoinGroup response. */
  describeForLeader(): { memberId: string; groupInstanceId: string | null; metadata: Buffer }[] {
    const protocolName = this.protocolName ?? '';
    return [...this.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      metadata: member.metadata(protocolName),
    }));
  }

  /** Responds to a pending JoinGroup. Returns false when there is none. */
  completeJoin(member: ClassicGroupMember, response: JoinGroupResponseInput): boolean {
    const reply = member.awaitingJoin;
    if (reply === null) return false;
    this.#setAwaitingJoin(member, null);
    reply(response);
    return true;
  }

  /** Responds to a pending SyncGroup. Returns false when there is none. */
  completeSync(member: ClassicGroupMember, response: SyncGroupResponseInput): boolean {
    const reply = member.awaitingSync;
    if (reply === null) return false;
    member.awaitingSync = null;
    reply(response);
    return true;
  }

  get knowsSubscriptions(): boolean {
    return this.usesConsumerProtocol;
  }

  validateCommit(ctx: ShardContext, commit: OffsetsToCommit): void {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = commit;
    if (isAnonymousTransaction(commit)) return;
    // A consumer outside group management may commit only while the group has no members.
    if (generationId >= 0 || !this.isEmpty) {
      if (generationId < 0 && memberId === '' && groupInstanceId === null) throw new KafkaError('UNKNOWN_MEMBER_ID');
      this.validateMember(memberId, groupInstanceId);
      if (generationId !== this.generationId) throw new KafkaError('ILLEGAL_GENERATION');
      if (commit.isTransactional === true) return;
      // The member knows the new generation from JoinGroup but has no partitions in it yet.
      if (this.state === 'CompletingRebalance') throw new KafkaError('REBALANCE_IN_PROGRESS');
    }
    const member = this.members.get(memberId);
    const keepsSession = this.state === 'Stable' || this.state === 'PreparingRebalance';
    if (keepsSession && member !== undefined) rescheduleHeartbeat(ctx, this, member);
  }

  /** A classic group does not validate OffsetFetch requests. */
  validateFetch(): void {}

  readonly canExpire = true;

  retentionStart(): ((offset: StoredOffset) => number) | null {
    const sinceCommit = (offset: StoredOffset): number => offset.commitTimestampMs;
    if (this.protocolType === null) return sinceCommit;
    if (this.isEmpty) return (offset) => this.currentStateTimestampMs ?? offset.commitTimestampMs;
    // In a stable group, only offsets of topics without a subscriber can expire.
    const knowsTopics = this.usesConsumerProtocol && this.subscribedTopics !== null;
    return knowsTopics && this.state === 'Stable' ? sinceCommit : null;
  }

  tombstones(): CoordinatorRecord[] {
    return [newGroupMetadataTombstone(this.groupId)];
  }

  start(ctx: ShardContext): void {
    for (const member of this.members.values()) rescheduleHeartbeat(ctx, this, member);
    if (this.members.size > ctx.config.groupMaxSize) {
      const reason = `its ${this.members.size} members are more than group.max.size allows`;
      ctx.write(prepareRebalance(ctx, this, reason));
    }
  }

  stop(ctx: ShardContext): void {
    const errorCode = ErrorCode.NOT_COORDINATOR;
    this.cancelTimers();
    this.transitionTo('Dead', ctx.clock.nowMs());
    for (const member of this.members.values()) {
      this.completeJoin(member, { memberId: member.memberId, errorCode });
      this.completeSync(member, { errorCode });
    }
  }

  cancelTimers(): void {
    this.joinTimer.cancel();
    this.syncTimer.cancel();
    for (const timer of this.pendingMembers.values()) timer.cancel();
    for (const member of this.members.values()) member.heartbeatTimer.cancel();
  }

  #setAwaitingJoin(member: ClassicGroupMember, reply: CoordinatorReply<JoinGroupResponseInput> | null): void {
    const previous = member.awaitingJoin;
    if (previous !== null) this.#awaitingJoinCount--;
    if (reply !== null) this.#awaitingJoinCount++;
    member.awaitingJoin = reply;
    // A second request supersedes the first one, which is completed so that it does not hang.
    if (previous !== null && reply !== null) {
      previous({ memberId: member.memberId, errorCode: ErrorCode.REBALANCE_IN_PROGRESS });
    }
  }

  #countProtocols(member: ClassicGroupMember, change: number): void {
    for (const { name } of member.supportedProtocols) {
      const count = (this.#supportedProtocols.get(name) ?? 0) + change;
      if (count === 0) this.#supportedProtocols.delete(name);
      else this.#supportedProtocols.set(name, count);
    }
  }
}

/** The states of a classic group. */
type ClassicGroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead';

/** The states from which each state can be entered. */
const VALID_PREVIOUS_STATES: Readonly<Record<ClassicGroupState, readonly ClassicGroupState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Stable', 'CompletingRebalance', 'Empty'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Empty', 'Dead'],
};

function isValidTransition(from: ClassicGroupState, to: ClassicGroupState): boolean {
  return VALID_PREVIOUS_STATES[to].includes(from);
}
