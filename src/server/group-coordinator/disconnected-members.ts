/**
 * The leniency `disconnected-members`: a joining member does not wait for the session of one whose process has ended.
 * The removal is an ordinary expiry, so the generation or epoch fences a member that is alive after all.
 */
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { TimerSlot } from '../coordinator-common/timer-slot.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { completeJoinIfAllJoined } from './classic/rebalance.ts';
import { type AnyGroup, expireSession, findGroup, identityOf } from './forced.ts';
import type { MemberConnection } from './group-history.ts';
import { groupSettingsOf } from './modern/settings.ts';
import type { ShardContext } from './shard-context.ts';

/**
 * The grace periods for Kafka's default session; they shrink with a shorter one. After a reconnect, librdkafka fetches
 * again within 1.1 s, and clients send their next heartbeat within 3 s.
 */
const GRACE_MS = 1200;
const FETCHING_GRACE_MS = 3200;
const DEFAULT_SESSION_MS = 45_000;
const MIN_GRACE_MS = 500;
const CHECK_INTERVAL_MS = 100;
const REBALANCING_STATES: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
]);

export interface RemovedMember {
  readonly groupId: string;
  readonly connection: MemberConnection;
  readonly sessionTimeoutMs: number;
}

export interface DisconnectedMembersOptions {
  /** True when an open connection with the same client id and address fetches. It may belong to another process. */
  isFetching(connection: MemberConnection): boolean;
  onRemoved(member: RemovedMember): void;
}

interface MemberRequest {
  readonly groupId: string;
  readonly memberId: string;
}

interface TrackedGroup {
  /** By member id: the connections that were open at its last request. Some clients use several. */
  readonly connections: Map<string, readonly MemberConnection[]>;
  readonly checkTimer: TimerSlot;
  /** The last monotonic time at which a member was joining or waiting for others. A later disconnect delays nobody. */
  lastWaitMs: number;
  /** The monotonic end of the broker's last pause during a wait. No member could come back before it. */
  resumedMs: number;
}

function hasMember(group: AnyGroup | undefined, memberId: string): boolean {
  return group?.members.has(memberId) || (group instanceof ClassicGroup && group.pendingMembers.has(memberId));
}

/** Undefined for a static member, which is expected to disconnect and return. */
function dynamicSessionTimeoutMs(ctx: ShardContext, group: AnyGroup, memberId: string): number | undefined {
  const member = group.members.get(memberId);
  if (member === undefined || identityOf(member).groupInstanceId !== null) return undefined;
  if (group instanceof ClassicGroup) return group.members.get(memberId)?.sessionTimeoutMs;
  const classicMetadata = 'classicMemberMetadata' in member ? member.classicMemberMetadata : null;
  return (classicMetadata ?? groupSettingsOf(ctx, group)).sessionTimeoutMs;
}

/** Tracks the connections of one shard's members. It checks a group only from a join until the end of that rebalance. */
export class DisconnectedMembers {
  readonly #ctx: ShardContext;
  readonly #options: DisconnectedMembersOptions;
  readonly #groups = new Map<string, TrackedGroup>();

  constructor(ctx: ShardContext, options: DisconnectedMembersOptions) {
    this.#ctx = ctx;
    this.#options = options;
  }

  /** Call it before the join is handled: a dead member's protocols, or its place in a full group, could get it rejected. */
  onJoin(request: MemberRequest, connection: MemberConnection | undefined): void {
    this.onRequest(request, connection);
    const tracked = this.#trackedGroup(request.groupId);
    const nowMs = this.#ctx.clock.monotonicMs();
    // A check for each of many joins would take quadratic time.
    const isCheckDue = nowMs - tracked.lastWaitMs >= CHECK_INTERVAL_MS;
    tracked.lastWaitMs = nowMs;
    if (isCheckDue) this.#removeDisconnected(request.groupId, tracked);
    if (!tracked.checkTimer.isSet) this.#scheduleCheck(request.groupId, tracked);
    if (request.memberId !== '') this.track(request, connection);
  }

  /** For the heartbeats of consumer, share and streams groups, whose members join with epoch 0. */
  onHeartbeat(
    request: MemberRequest & { readonly memberEpoch: number },
    connection: MemberConnection | undefined,
  ): void {
    if (request.memberEpoch === 0) this.onJoin(request, connection);
    else this.onRequest(request, connection);
  }

  /** Any request of a member shows that it is alive, even one with a stale generation. */
  onRequest(request: MemberRequest, connection: MemberConnection | undefined): void {
    if (hasMember(this.#group(request.groupId), request.memberId)) this.track(request, connection);
  }

  /** Adds a connection of a member, which need not be in the group yet. */
  track({ groupId, memberId }: MemberRequest, connection: MemberConnection | undefined): void {
    const { connections } = this.#trackedGroup(groupId);
    const known = connections.get(memberId) ?? [];
    if (connection === undefined || (known.length === 1 && known[0] === connection)) return;
    const others = known.filter((other) => other !== connection && other.closedMs === undefined);
    connections.set(memberId, [connection, ...others]);
  }

  /** Forgets the connections of former members. */
  prune(): void {
    for (const [groupId, tracked] of this.#groups) this.#prune(groupId, tracked);
  }

  close(): void {
    for (const { checkTimer } of this.#groups.values()) checkTimer.cancel();
  }

  #group(groupId: string): AnyGroup | undefined {
    return this.#ctx.groups.has(groupId) ? findGroup(this.#ctx, groupId) : undefined;
  }

  #trackedGroup(groupId: string): TrackedGroup {
    return getOrInsert(this.#groups, groupId, () => ({
      connections: new Map(),
      checkTimer: new TimerSlot(),
      lastWaitMs: 0,
      resumedMs: 0,
    }));
  }

  #prune(groupId: string, { connections, checkTimer }: TrackedGroup): void {
    const group = this.#group(groupId);
    for (const memberId of connections.keys()) if (!hasMember(group, memberId)) connections.delete(memberId);
    if (connections.size === 0 && !checkTimer.isSet) this.#groups.delete(groupId);
  }

  #scheduleCheck(groupId: string, tracked: TrackedGroup): void {
    const { clock, timers } = this.#ctx;
    const dueMs = clock.monotonicMs() + CHECK_INTERVAL_MS;
    const check = (): void => {
      const nowMs = clock.monotonicMs();
      const hasSeveralMembers = tracked.connections.size > 1;
      if (hasSeveralMembers && nowMs - dueMs >= MIN_GRACE_MS) tracked.resumedMs = nowMs;
      const isWaiting = hasSeveralMembers && REBALANCING_STATES.has(this.#group(groupId)?.state ?? '');
      if (isWaiting) tracked.lastWaitMs = nowMs;
      // Without a connected member, nobody gains from a removal.
      const isAnyConnected = [...tracked.connections.values()].flat().some(({ closedMs }) => closedMs === undefined);
      const isAnyInGrace = isAnyConnected && this.#removeDisconnected(groupId, tracked);
      if (isAnyInGrace || isWaiting) this.#scheduleCheck(groupId, tracked);
      this.#prune(groupId, tracked);
    };
    tracked.checkTimer.set(timers, CHECK_INTERVAL_MS, check);
  }

  /** Returns true when a member is still in its grace period. */
  #removeDisconnected(groupId: string, tracked: TrackedGroup): boolean {
    let isAnyInGrace = false;
    for (const [memberId, connections] of tracked.connections) {
      const [connection] = connections;
      const disconnectedMs = connections.reduce((lastMs, each) => Math.max(lastMs, each.closedByPeerMs ?? Infinity), 0);
      if (connection === undefined || disconnectedMs > tracked.lastWaitMs) continue;
      const awayMs = this.#ctx.clock.monotonicMs() - Math.max(disconnectedMs, tracked.resumedMs);
      if (awayMs >= MIN_GRACE_MS && this.#tryRemove({ groupId, memberId }, connection, awayMs))
        tracked.connections.delete(memberId);
      else isAnyInGrace = true;
    }
    return isAnyInGrace;
  }

  /** Returns false when the member gets more time. */
  #tryRemove({ groupId, memberId }: MemberRequest, connection: MemberConnection, awayMs: number): boolean {
    const ctx = this.#ctx;
    // The removal of another member may have converted the group.
    const group = this.#group(groupId);
    if (group instanceof ClassicGroup && group.pendingMembers.has(memberId)) {
      group.removePending(memberId);
      ctx.write(completeJoinIfAllJoined(ctx, group));
    }
    const sessionTimeoutMs = group && dynamicSessionTimeoutMs(ctx, group, memberId);
    if (group === undefined || sessionTimeoutMs === undefined) return true;
    const graceMs = this.#options.isFetching(connection) ? FETCHING_GRACE_MS : GRACE_MS;
    if (awayMs < graceMs * Math.min(1, sessionTimeoutMs / DEFAULT_SESSION_MS)) return false;
    expireSession(ctx, group, memberId, 'it disconnected without leaving, and another member joins');
    this.#options.onRemoved({ groupId, connection, sessionTimeoutMs });
    return true;
  }
}
