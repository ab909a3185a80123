/**
 * The leniency `disconnected-members`: a joining member does not wait for the session of one whose process has ended.
 * The removal is an ordinary expiry, so the generation or epoch fences a member that is alive after all.
 */
import { getOrInsert, setNewest } from '../../common/base/get-or-insert.ts';
import { TimerSlot } from '../coordinator-common/timer-slot.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { completeJoinIfAllJoined } from './classic/rebalance.ts';
import { newClassicGroupRecord } from './classic/stored-group.ts';
import { type AnyGroup, expireSession, findGroup, identityOf } from './forced.ts';
import type { MemberConnection } from './group-history.ts';
import {
  MemberConnections,
  type MemberRequest,
  type MemberSource,
  type Resumption,
  type TrackedMember,
} from './member-connections.ts';
import { groupSettingsOf } from './modern/settings.ts';
import type { ShardContext } from './shard-context.ts';

/** The time in which a running client connects again. librdkafka needs up to 1.1 s. */
export const RECONNECT_MS = 1200;
/** The default `heartbeat.interval.ms` of all clients. */
const CLASSIC_HEARTBEAT_MS = 3000;
/** An idle kafkajs sends its heartbeat only after a fetch, which waits this long. */
const FETCH_WAIT_MS = 5000;
/** librdkafka's `reconnect.backoff.max.ms`. */
const MAX_BACKOFF_MS = 10_000;
export const TICK_MS = 100;
/** How many removed members of a shard are remembered, to recognize one that is alive. */
const MAX_REMOVED_MEMBERS = 1000;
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

/** What the other connections of a member's client show: it still runs, it has lost all of them, or nothing. */
export type ClientSign = 'running' | 'lost-all' | 'none';

export interface DisconnectedMembersOptions {
  clientSignOf(closed: MemberConnection, isSubscribedTo: (topic: string) => boolean): ClientSign;
  /** Called when a join has removed a member. */
  onRemoved(member: RemovedMember): void;
  /** Called when a removed member sends a request. */
  onAlive(member: RemovedMember): void;
}

/**
 * `dead`: its grace period is over. `in-grace`: it may still come back. `in-session`: it has no connection, but keeps
 * its session, as a static member does.
 */
export type MemberLiveness = 'connected' | 'in-grace' | 'dead' | 'in-session';

interface Disconnect {
  readonly member: TrackedMember;
  /** Counted in ticks, so the grace period stretches while the broker is too busy to serve a reconnect. */
  elapsedMs: number;
  /** True while a connected member waits for it in a rebalance. */
  isAwaited: boolean;
  /** True when a new member with its client id and address has joined, as after a restart of the application. */
  hasSuccessor: boolean;
}

interface GroupDisconnects {
  /** By member id. */
  readonly disconnects: Map<string, Disconnect>;
  readonly timer: TimerSlot;
}

/** Undefined for a static member, which is expected to disconnect and return. 0 for a pending member. */
function dynamicSessionTimeoutMs(ctx: ShardContext, group: AnyGroup, memberId: string): number | undefined {
  const member = group.members.get(memberId);
  if (member === undefined) return 0;
  if (identityOf(member).groupInstanceId !== null) return undefined;
  if (group instanceof ClassicGroup) return group.members.get(memberId)?.sessionTimeoutMs;
  const classicMetadata = 'classicMemberMetadata' in member ? member.classicMemberMetadata : null;
  return (classicMetadata ?? groupSettingsOf(ctx, group)).sessionTimeoutMs;
}

function keyOf({ groupId, memberId }: MemberRequest): string {
  return JSON.stringify([groupId, memberId]);
}

/** Decides when a disconnected member of a shard counts as dead, and removes it. */
export class DisconnectedMembers {
  readonly #ctx: ShardContext;
  readonly #options: DisconnectedMembersOptions;
  readonly #connections: MemberConnections;
  readonly #groups = new Map<string, GroupDisconnects>();
  readonly #removedMembers = new Map<string, RemovedMember>();
  /** The groups in which a removed member was alive. All their members keep their sessions. */
  readonly #exemptGroupIds = new Set<string>();

  constructor(ctx: ShardContext, options: DisconnectedMembersOptions) {
    this.#ctx = ctx;
    this.#options = options;
    this.#connections = new MemberConnections(ctx, (member) => this.#onDisconnected(member));
  }

  onJoinGroup(request: MemberRequest, source: MemberSource): void {
    this.#onJoin(request, source);
    this.#connections.onJoinGroup(request);
  }

  /** It runs before the join is handled: a dead member's protocols, or its place in a full group, could get it rejected. */
  #onJoin(request: MemberRequest, source: MemberSource): void {
    const { groupId, memberId } = request;
    const isNew = !this.#connections.isMember(request);
    this.onRequest(request, source);
    const { clientId, remoteAddress } = source.connection ?? {};
    let isChanged = false;
    for (const disconnect of this.#groups.get(groupId)?.disconnects.values() ?? []) {
      const { connection } = disconnect.member;
      const isSuccessor = isNew && connection.clientId === clientId && connection.remoteAddress === remoteAddress;
      isChanged ||= !disconnect.isAwaited || (isSuccessor && !disconnect.hasSuccessor);
      disconnect.isAwaited = true;
      disconnect.hasSuccessor ||= isSuccessor;
    }
    // Otherwise the timer checks them. A check for each of many joins would take too long.
    if (isChanged) this.#removeAwaited(groupId);
    if (memberId !== '') this.track(request, source);
  }

  /** For the heartbeats of all group types. Members of consumer, share and streams groups join with epoch 0. */
  onHeartbeat(request: MemberRequest & { readonly memberEpoch?: number }, source: MemberSource): Resumption {
    if (request.memberEpoch === 0) this.#onJoin(request, source);
    else this.onRequest(request, source);
    return this.#connections.onHeartbeat(request);
  }

  /** Any request of a member shows that it is alive, even one with a stale generation. */
  onRequest(request: MemberRequest, source: MemberSource): void {
    if (this.#connections.isMember(request)) this.track(request, source);
    else this.onFormerMemberRequest(request);
  }

  /** For a request that need not come on a member's own connection. It only exposes a removal of a live member. */
  onFormerMemberRequest(request: MemberRequest): void {
    if (this.#removedMembers.size === 0) return;
    const removed = this.#removedMembers.get(keyOf(request));
    if (removed === undefined) return;
    this.#removedMembers.delete(keyOf(request));
    this.#exemptGroupIds.add(request.groupId);
    const text = 'was alive, and had only lost its connection; disconnected members now keep their sessions';
    this.#ctx.events.add(request.groupId, 'other', text, { memberId: request.memberId });
    this.#options.onAlive(removed);
  }

  /** Adds a connection of a member, which need not be in the group yet. */
  track(request: MemberRequest, source: MemberSource): void {
    this.#groups.get(request.groupId)?.disconnects.delete(request.memberId);
    this.#connections.track(request, source);
  }

  /** The liveness of a member, as a restart of its application would see it. */
  livenessOf(request: MemberRequest): MemberLiveness {
    if (this.#connections.get(request)?.openConnections.size) return 'connected';
    const disconnect = this.#groups.get(request.groupId)?.disconnects.get(request.memberId);
    if (disconnect === undefined || !this.#isRemovable(request)) return 'in-session';
    const graceMs = this.#graceMs(disconnect.member, true);
    return disconnect.elapsedMs >= graceMs ? 'dead' : graceMs === Infinity ? 'in-session' : 'in-grace';
  }

  /** The groups that have a disconnected member. */
  get groupIds(): string[] {
    return [...this.#groups.keys()];
  }

  /** The disconnected members of a group that have one of these livenesses. */
  membersIn(groupId: string, ...livenesses: MemberLiveness[]): TrackedMember[] {
    const disconnects = [...(this.#groups.get(groupId)?.disconnects.values() ?? [])];
    return disconnects.map(({ member }) => member).filter((member) => livenesses.includes(this.livenessOf(member)));
  }

  /** Removes the dead members of a group without a join. `cause` completes the logged reason. */
  removeDead(groupId: string, cause: string): void {
    for (const member of this.membersIn(groupId, 'dead')) this.#remove(member, cause);
  }

  /**
   * Removes the dead members of a group before this coordinator stops. A classic group is stored again only after a
   * rebalance, which its other members may not complete. So it is first stored with sessions that end once it is loaded.
   */
  removeDeadBeforeShutdown(groupId: string): void {
    const dead = this.membersIn(groupId, 'dead');
    const group = dead.length > 0 ? findGroup(this.#ctx, groupId) : undefined;
    if (group instanceof ClassicGroup && dead.some(({ memberId }) => group.members.get(memberId)?.isNew === false)) {
      const expiredIds = new Set(dead.map(({ memberId }) => memberId));
      this.#ctx.write({ records: [newClassicGroupRecord(group, undefined, expiredIds)], applyRecords: false });
    }
    this.removeDead(groupId, 'the broker stops');
  }

  onGroupDeleted(groupId: string): void {
    this.#exemptGroupIds.delete(groupId);
  }

  /** Forgets former members and groups. */
  prune(): void {
    this.#connections.prune();
    for (const groupId of this.#exemptGroupIds) if (!this.#ctx.groups.has(groupId)) this.onGroupDeleted(groupId);
  }

  close(): void {
    this.#connections.close();
    for (const { timer } of this.#groups.values()) timer.cancel();
  }

  #onDisconnected(member: TrackedMember): void {
    // A member that has just come back may close idle connections, or wait longer before each reconnect.
    if (member.unsteadyHeartbeats > 0 || !this.#isRemovable(member)) return;
    const { groupId, memberId } = member;
    const { disconnects, timer } = getOrInsert(this.#groups, groupId, () => ({
      disconnects: new Map(),
      timer: new TimerSlot(),
    }));
    const isAwaited = REBALANCING_STATES.has(findGroup(this.#ctx, groupId).state);
    // A running timer is about to count a tick that the member has not had.
    disconnects.set(memberId, { member, elapsedMs: timer.isSet ? -TICK_MS : 0, isAwaited, hasSuccessor: false });
    const tick = (): void => {
      const isAnyConnected = this.#connections.hasConnectedMember(groupId);
      for (const disconnect of disconnects.values()) {
        disconnect.elapsedMs += TICK_MS;
        disconnect.isAwaited &&= isAnyConnected;
      }
      this.#removeAwaited(groupId);
      if (disconnects.size > 0) timer.set(this.#ctx.timers, TICK_MS, tick);
    };
    if (!timer.isSet) timer.set(this.#ctx.timers, TICK_MS, tick);
  }

  #prune(groupId: string): void {
    const { disconnects, timer } = this.#groups.get(groupId) ?? {};
    for (const [memberId, { member }] of disconnects ?? [])
      if (!this.#isRemovable(member)) disconnects?.delete(memberId);
    if (disconnects?.size !== 0) return;
    timer?.cancel();
    this.#groups.delete(groupId);
  }

  /**
   * The time in which the member, if it still runs, reconnects and sends its next heartbeat.
   * @param hasEnded true when the application seems to have ended: its successor joins, or the user acts as if it had
   */
  #graceMs({ groupId, memberId, connection, heartbeatGapMs }: TrackedMember, hasEnded: boolean): number {
    const group = findGroup(this.#ctx, groupId);
    const sign = this.#options.clientSignOf(connection, (topic) => group.isSubscribedTo(topic));
    if (hasEnded && sign !== 'running') return RECONNECT_MS;
    // A heartbeat of 100 ms makes librdkafka time out again while it connects, and back off more each time.
    if (group.type === 'consumer' && this.#ctx.config.hasQuickHeartbeats && sign !== 'lost-all')
      return sign === 'running' ? Infinity : RECONNECT_MS + MAX_BACKOFF_MS;
    const intervalMs = group instanceof ClassicGroup ? 0 : groupSettingsOf(this.#ctx, group).heartbeatIntervalMs;
    // A longer gap was a pause. Kafka advises at least three heartbeats in a session.
    const gapMs = Math.min(heartbeatGapMs, (dynamicSessionTimeoutMs(this.#ctx, group, memberId) ?? 0) / 3);
    return RECONNECT_MS + Math.max(sign === 'running' ? FETCH_WAIT_MS : CLASSIC_HEARTBEAT_MS, intervalMs, gapMs);
  }

  #isRemovable(request: MemberRequest): boolean {
    const { groupId, memberId } = request;
    return (
      !this.#exemptGroupIds.has(groupId) &&
      this.#connections.isMember(request) &&
      dynamicSessionTimeoutMs(this.#ctx, findGroup(this.#ctx, groupId), memberId) !== undefined
    );
  }

  #removeAwaited(groupId: string): void {
    for (const disconnect of this.#groups.get(groupId)?.disconnects.values() ?? []) {
      const { member, elapsedMs, isAwaited, hasSuccessor } = disconnect;
      if (!isAwaited || elapsedMs < RECONNECT_MS || !this.#isRemovable(member)) continue;
      if (elapsedMs < this.#graceMs(member, hasSuccessor)) continue;
      const removed = this.#remove(member, 'another member joins');
      if (removed !== undefined) this.#options.onRemoved(removed);
    }
    this.#prune(groupId);
  }

  /** Returns undefined for a pending member, which loses nothing. */
  #remove(member: TrackedMember, cause: string): RemovedMember | undefined {
    const ctx = this.#ctx;
    const { groupId, memberId, connection } = member;
    this.#groups.get(groupId)?.disconnects.delete(memberId);
    this.#connections.delete(member);
    // The removal of another member may have converted the group.
    const group = findGroup(ctx, groupId);
    if (group instanceof ClassicGroup && group.pendingMembers.has(memberId)) {
      group.removePending(memberId);
      ctx.write(completeJoinIfAllJoined(ctx, group));
      return undefined;
    }
    const removed = { groupId, connection, sessionTimeoutMs: dynamicSessionTimeoutMs(ctx, group, memberId) ?? 0 };
    expireSession(ctx, group, memberId, `it disconnected without leaving, and ${cause}`);
    setNewest(this.#removedMembers, keyOf(member), removed, MAX_REMOVED_MEMBERS);
    return removed;
  }
}
