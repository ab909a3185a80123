import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CommitCallback, CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import type { ModernGroupType } from '../group.ts';
import type { ShardContext } from '../shard-context.ts';
import type { CommonRecords } from './common-records.ts';
import { groupSettingsOf } from './settings.ts';

interface Member {
  readonly memberId: string;
  readonly clientId: string;
  readonly memberEpoch: number;
}

/** `join` and `sync` are the timeouts of a classic-protocol member in a consumer group. */
type MemberTimers = Readonly<Record<'session' | 'rebalance' | 'join' | 'sync', TimerSlot>>;

/** The common part of consumer, share and streams groups: their members, and the steps when one leaves or times out. */
export abstract class ModernGroup<M extends Member> {
  abstract readonly type: ModernGroupType;
  readonly knowsSubscriptions = true;
  readonly groupId: string;
  readonly members = new Map<string, M>();
  // Epochs start at 1, because a member that waits for its first assignment cannot have 0.
  assignmentEpoch = 1;
  assignmentTimestampMs = 0;
  /** The epoch of the last rebalance that a test has forced; not stored. */
  forcedRebalanceEpoch = 0;
  protected abstract readonly records: CommonRecords;
  readonly #timers = new Map<string, MemberTimers>();

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  /**
   * Generates the records that remove a member. It ends with {@link removalRecords}, unless the group changes its type.
   */
  protected abstract removeMember(ctx: ShardContext, member: M): CoordinatorWrite;

  /** The timeout for a member to revoke partitions or tasks; undefined when it has none to revoke. */
  protected abstract revocationTimeoutMs(member: M): number | undefined;

  get isEmpty(): boolean {
    return this.members.size === 0;
  }

  /** Returns the member. Throws UNKNOWN_MEMBER_ID when the group does not have it. */
  member(memberId: string): M {
    const member = this.members.get(memberId);
    if (member !== undefined) return member;
    throw new KafkaError('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${this.groupId}.`);
  }

  /**
   * True when a member must revoke all partitions or tasks before it reaches `targetEpoch`. A forced rebalance needs
   * that, because an unchanged assignment triggers no rebalance listener. The target assignment is unchanged, so the
   * member gets them back even after a coordinator failover.
   */
  mustRevokeAll({ memberEpoch }: Member, targetEpoch: number): boolean {
    return memberEpoch < this.forcedRebalanceEpoch && this.forcedRebalanceEpoch <= targetEpoch;
  }

  /** Throws GROUP_MAX_SIZE_REACHED when the group is full and does not have this member yet. */
  throwIfFull({ config }: ShardContext, memberId: string): void {
    const { maxSize } = config[this.type];
    if (this.members.size < maxSize || this.members.has(memberId)) return;
    const message = `The ${this.type} group has reached its maximum capacity of ${maxSize} members.`;
    throw new KafkaError('GROUP_MAX_SIZE_REACHED', message);
  }

  /** Generates the records for a member that leaves permanently. */
  leave(ctx: ShardContext, member: M): CoordinatorWrite {
    ctx.events.add(this.groupId, 'left', 'leaves', member);
    return this.removeMember(ctx, member);
  }

  /** Removes a member that has timed out. If the write fails, its session timer is restarted. */
  expire(ctx: ShardContext, memberId: string, reason: string, done?: CommitCallback): void {
    const findMember = () => (Object.is(ctx.groups.get(this.groupId), this) ? this.members.get(memberId) : undefined);
    const member = findMember();
    if (member === undefined) return;
    ctx.events.add(this.groupId, 'expired', `is removed: ${reason}`, member);
    ctx.write(this.removeMember(ctx, member), (error) => {
      if (error !== undefined && error.errorName !== 'NOT_COORDINATOR' && findMember() !== undefined)
        this.scheduleSessionTimeout(ctx, memberId);
      done?.(error);
    });
  }

  /** Generates the tombstones of members, followed by `epochRecords`, which bump the group epoch. */
  removalRecords(
    ctx: ShardContext,
    leaving: readonly M[],
    epoch: number,
    epochRecords: readonly CoordinatorRecord[],
  ): CoordinatorWrite {
    const { groupId } = this;
    const tombstones = leaving.flatMap(({ memberId }) => this.records.memberTombstones(groupId, memberId));
    const records = [...tombstones, ...epochRecords];
    const isEmpty = leaving.length === this.members.size;
    const text = `is ${isEmpty ? 'empty ' : ''}in epoch ${epoch}`;
    ctx.events.add(groupId, isEmpty ? 'empty' : 'rebalance', text, { generation: epoch });
    // An empty group gets an assignment without a timestamp, so that the next member does not wait for the interval.
    if (isEmpty) records.push(this.records.newTargetAssignmentEpochRecord(groupId, epoch, 0));
    return { records };
  }

  /** Restarts a member's session timer. Members of the classic protocol have their own timeout. */
  scheduleSessionTimeout(
    ctx: ShardContext,
    memberId: string,
    timeoutMs = groupSettingsOf(ctx, this).sessionTimeoutMs,
  ): void {
    const expire = () => this.expire(ctx, memberId, 'it sent no heartbeat in time');
    this.timersOf(memberId).session.set(ctx.sessionTimers, timeoutMs, expire);
  }

  /** Starts the rebalance timer of a member that must revoke partitions or tasks; cancels it for any other member. */
  scheduleRebalanceTimeout(ctx: ShardContext, member: M): void {
    const { memberId, memberEpoch } = member;
    const timer = this.timersOf(memberId).rebalance;
    const timeoutMs = this.revocationTimeoutMs(member);
    timer.cancel();
    if (timeoutMs === undefined) return;
    timer.set(ctx.sessionTimers, timeoutMs, () => {
      if (this.members.get(memberId)?.memberEpoch !== memberEpoch) return;
      this.expire(ctx, memberId, `it did not revoke ${this.type === 'streams' ? 'tasks' : 'partitions'} in time`);
    });
  }

  timersOf(memberId: string): MemberTimers {
    return getOrInsert(this.#timers, memberId, () => ({
      session: new TimerSlot(),
      rebalance: new TimerSlot(),
      join: new TimerSlot(),
      sync: new TimerSlot(),
    }));
  }

  start(ctx: ShardContext): void {
    for (const member of this.members.values()) {
      this.scheduleSessionTimeout(ctx, member.memberId);
      this.scheduleRebalanceTimeout(ctx, member);
    }
  }

  stop(): void {
    this.cancelTimers();
  }

  cancelTimers(): void {
    for (const memberId of this.#timers.keys()) this.#cancelTimersOf(memberId);
  }

  /** Applies the tombstone of a member. */
  protected deleteMember(memberId: string): void {
    this.members.delete(memberId);
    this.#cancelTimersOf(memberId);
  }

  /** Applies the record with the epoch of the target assignment, or its tombstone. */
  protected replayAssignmentEpoch(value: { assignmentEpoch: number; assignmentTimestamp: number } | null): void {
    this.assignmentEpoch = value?.assignmentEpoch ?? -1;
    this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
  }

  #cancelTimersOf(memberId: string): void {
    for (const timer of Object.values(this.#timers.get(memberId) ?? {})) timer.cancel();
    this.#timers.delete(memberId);
  }
}
