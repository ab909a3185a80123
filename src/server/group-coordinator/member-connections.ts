/** Tracks which members of a shard have a connection to the coordinator, and how often they send heartbeats. */
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { findGroup } from './forced.ts';
import type { MemberConnection } from './group-history.ts';
import type { ShardContext } from './shard-context.ts';
import type { GroupRequestContext } from './types.ts';

/** A group may have this many entries beyond twice its size before those of former members are dropped. */
const SPARE_ENTRIES = 10;
/** After a reconnect, this many heartbeats on one connection show that the client keeps its connections. */
const STEADY_HEARTBEATS = 3;

export interface MemberRequest {
  readonly groupId: string;
  readonly memberId: string;
}

export type MemberSource = Pick<GroupRequestContext, 'connection' | 'channel'>;

/** A heartbeat is resumed when it is the first one after its client has given up a connection. */
export interface Resumption {
  readonly isResumed: boolean;
  /** The resumed heartbeats of the member, including this one. */
  readonly resumedCount: number;
}

export const NOT_RESUMED: Resumption = { isResumed: false, resumedCount: 0 };

export interface TrackedMember extends MemberRequest {
  /** The connection of its last request. */
  connection: MemberConnection;
  /** Its open connections, each with the function that stops watching it. Some clients use several. */
  readonly openConnections: Map<MemberConnection, () => void>;
  /** True when the broker has closed one of them since its last request. */
  wasClosedByBroker: boolean;
  /** After a reconnect: the heartbeats that it still needs to count as steady. */
  unsteadyHeartbeats: number;
  resumedCount: number;
  heartbeatConnection: MemberConnection | undefined;
  /** The monotonic time of its last heartbeat; undefined from a join until the next one. */
  lastHeartbeatMs: number | undefined;
  /** The time between its last two heartbeats. Members of classic groups do not report their interval. */
  heartbeatGapMs: number;
}

export class MemberConnections {
  readonly #ctx: ShardContext;
  readonly #onDisconnected: (member: TrackedMember) => void;
  readonly #groups = new Map<string, Map<string, TrackedMember>>();
  /** It was added before its join, which may have been rejected. */
  #newest: TrackedMember | undefined;

  /** @param onDisconnected called when the client of a member has closed its last connection */
  constructor(ctx: ShardContext, onDisconnected: (member: TrackedMember) => void) {
    this.#ctx = ctx;
    this.#onDisconnected = onDisconnected;
  }

  /** True for a member of the group, and for a pending member of a classic group. */
  isMember({ groupId, memberId }: MemberRequest): boolean {
    if (!this.#ctx.groups.has(groupId)) return false;
    const group = findGroup(this.#ctx, groupId);
    return group.members.has(memberId) || (group instanceof ClassicGroup && group.pendingMembers.has(memberId));
  }

  get({ groupId, memberId }: MemberRequest): TrackedMember | undefined {
    return this.#groups.get(groupId)?.get(memberId);
  }

  hasConnectedMember(groupId: string): boolean {
    for (const member of this.#groups.get(groupId)?.values() ?? [])
      if (member.openConnections.size > 0 && this.isMember(member)) return true;
    return false;
  }

  /** Records the connection of a request. The member need not be in the group yet. */
  track(request: MemberRequest, { connection, channel }: MemberSource): void {
    if (connection === undefined || channel === undefined) return;
    const known = this.get(request);
    if (known?.openConnections.size === 0 && !known.wasClosedByBroker) known.unsteadyHeartbeats = STEADY_HEARTBEATS;
    const member = known ?? this.#add(request, connection);
    member.connection = connection;
    member.wasClosedByBroker = false;
    if (member.openConnections.has(connection)) return;
    const stopWatching = channel.onClose(() => this.#onClosed(member, connection));
    if (channel.isConnected()) member.openConnections.set(connection, stopWatching);
  }

  /** Records a heartbeat, after {@link track}. */
  onHeartbeat(request: MemberRequest): Resumption {
    const member = this.get(request);
    if (member === undefined) return NOT_RESUMED;
    const { connection, heartbeatConnection: previous = connection } = member;
    const nowMs = this.#ctx.clock.monotonicMs();
    if (member.lastHeartbeatMs !== undefined) member.heartbeatGapMs = nowMs - member.lastHeartbeatMs;
    member.lastHeartbeatMs = nowMs;
    member.heartbeatConnection = connection;
    // A busy broker may see the new connection before the end of the previous one.
    const isResumed = previous !== connection && (previous.closedMs === undefined || previous.isClosedByPeer === true);
    member.unsteadyHeartbeats = isResumed ? STEADY_HEARTBEATS : Math.max(0, member.unsteadyHeartbeats - 1);
    if (isResumed) member.resumedCount++;
    return { isResumed, resumedCount: member.resumedCount };
  }

  /** Records a JoinGroup, after {@link track}. It may wait long, and kafka-go sends each one on a new connection. */
  onJoinGroup(request: MemberRequest): void {
    const member = this.get(request);
    if (member === undefined) return;
    member.lastHeartbeatMs = undefined;
    member.heartbeatConnection = undefined;
    member.unsteadyHeartbeats = 0;
  }

  /** Drops the entries of former members. */
  prune(groupIds: Iterable<string> = this.#groups.keys()): void {
    for (const groupId of groupIds)
      for (const member of this.#groups.get(groupId)?.values() ?? []) if (!this.isMember(member)) this.delete(member);
  }

  close(): void {
    for (const members of this.#groups.values()) for (const member of members.values()) this.delete(member);
  }

  #add({ groupId, memberId }: MemberRequest, connection: MemberConnection): TrackedMember {
    if (this.#newest !== undefined && !this.isMember(this.#newest)) this.delete(this.#newest);
    const group = this.#ctx.groups.has(groupId) ? findGroup(this.#ctx, groupId) : undefined;
    const size = (group?.members.size ?? 0) + (group instanceof ClassicGroup ? group.pendingMembers.size : 0);
    if ((this.#groups.get(groupId)?.size ?? 0) > 2 * size + SPARE_ENTRIES) this.prune([groupId]);
    const member: TrackedMember = {
      groupId,
      memberId,
      connection,
      openConnections: new Map(),
      wasClosedByBroker: false,
      unsteadyHeartbeats: 0,
      resumedCount: 0,
      heartbeatConnection: undefined,
      lastHeartbeatMs: undefined,
      heartbeatGapMs: 0,
    };
    getOrInsert(this.#groups, groupId, () => new Map()).set(memberId, member);
    this.#newest = member;
    return member;
  }

  #onClosed(member: TrackedMember, connection: MemberConnection): void {
    member.openConnections.delete(connection);
    member.wasClosedByBroker ||= connection.isClosedByPeer !== true;
    if (!this.isMember(member)) this.delete(member);
    else if (member.openConnections.size === 0 && !member.wasClosedByBroker) this.#onDisconnected(member);
  }

  delete({ groupId, memberId, openConnections }: TrackedMember): void {
    for (const stopWatching of openConnections.values()) stopWatching();
    const members = this.#groups.get(groupId);
    members?.delete(memberId);
    if (members?.size === 0) this.#groups.delete(groupId);
  }
}
