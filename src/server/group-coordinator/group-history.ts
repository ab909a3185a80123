/**
 * An in-memory history of each group, for diagnostics: member sessions and why they ended, rebalances, assignments and
 * commits. It is updated by group events and requests, and has no timers.
 */
import type { Clock } from '../../common/base/clock.ts';
import { setNewest } from '../../common/base/get-or-insert.ts';
import type { AssignedPartitions, GroupCoordinatorEvent } from './group-events.ts';
import { CommitHistory, type CommitSeries } from './offsets/commit-series.ts';
import type { OffsetSlot } from './offsets/offset-store.ts';

/** Size limits. The least recently active groups are evicted first. */
const MAX_GROUPS = 5000;
const MAX_MEMBERS = 2000;
const MAX_HISTORY_ENTRIES = 24;
const MAX_TOPICS = 1000;

/** A member's connection to its coordinator. */
export interface MemberConnection {
  readonly clientId: string;
  readonly remoteAddress: string;
  readonly connectedMs: number;
  readonly closedMs?: number | undefined;
  /** True when the client has closed it of its own accord. */
  readonly isClosedByPeer?: boolean | undefined;
}

/** Brokers before release 0.6.0 do not report the time of an assignment. */
type Assignment = AssignedPartitions & { readonly sinceMs?: number };

/** One member's session, from joining to leaving the group. A member that joins again starts a new session. */
export interface MemberSession {
  readonly memberId: string;
  clientId: string;
  /** null when the member joined before this broker became its coordinator. */
  readonly joinedMs: number | null;
  /** The time at which its first connection to this coordinator was opened. */
  connectedMs: number;
  /** The time of its last heartbeat or join. */
  lastHeartbeatMs: number;
  /** The time of its last JoinGroup; 0 = none. */
  rejoinedMs: number;
  /** The sequence number of its join; see {@link GroupHistory.rebalanceSequences}. */
  joinedSequence?: number;
  /** The sequence number at which the member last started waiting for a classic rebalance to complete. */
  awaitingSequence?: number;
  /** The time of its last assignment, or at which this coordinator first saw it. */
  assignedMs: number;
  /** Its last non-empty assignment. A long list is truncated. */
  partitions: readonly Assignment[];
  /** Its most recent earlier assignments, newest first. */
  formerPartitions: readonly Assignment[];
  /** The time at which its connection closed; null while it is open. */
  closedMs: number | null;
  end: SessionEnd | null;
}

interface SessionEnd {
  readonly timeMs: number;
  readonly sequence?: number;
  /** `replaced`: another process has joined with a static member's instance id. */
  readonly kind: 'left' | 'expired' | 'replaced';
  readonly text: string;
}

interface DeletedTopic {
  readonly name: string;
  readonly id: string;
  readonly timeMs: number;
  /** True when the group's committed offsets were deleted with it. */
  readonly hadOffsets: boolean;
}

export interface GroupHistory {
  readonly groupId: string;
  /** The member sessions: the most recently ended ones, then the active ones. */
  readonly sessions: readonly MemberSession[];
  /** The start times of the most recent rebalances. */
  readonly rebalancesMs: readonly number[];
  /** Their sequence numbers. A group numbers its events from 1, without gaps. Brokers before release 0.7.0 report no such numbers. */
  readonly rebalanceSequences?: readonly number[] | undefined;
  /** The topics in which members have had partitions. */
  readonly topics: readonly string[];
  /** For each of them, the time of the first assignment. */
  readonly topicsSinceMs: readonly number[];
  /** The most recently deleted topics that the group used. Brokers before release 0.6.0 do not report them. */
  readonly deletedTopics?: readonly DeletedTopic[];
  /** The last client that committed without being a member. */
  readonly committer: { readonly clientId: string; readonly host: string } | null;
}

/** A member that has, or has had, partitions. */
export interface PartitionOwner extends Pick<MemberSession, 'clientId' | 'connectedMs' | 'assignedMs' | 'partitions'> {
  readonly groupId: string;
  /** The time after which the member cannot have fetched. An expired member may still be fetching. */
  readonly endMs?: number;
}

interface Commit {
  readonly groupId: string;
  /** Empty for a client outside the group, and for a transaction that names no member. */
  readonly memberId: string;
  readonly isTransactional?: boolean;
  readonly connection?: MemberConnection | undefined;
}

interface ActiveMember {
  readonly session: MemberSession;
  connection?: MemberConnection;
}

class TrackedGroup {
  readonly activeMembers = new Map<string, ActiveMember>();
  /** The time at which a member first got partitions of each topic. */
  readonly topics = new Map<string, number>();
  readonly commits = new CommitHistory();
  /** The LRU clock value when this entry was last moved to the end of the map. */
  lruTick = 0;
  endedSessions: MemberSession[] = [];
  /** The sequence number of the last event. */
  sequence = 0;
  rebalances: { readonly timeMs: number; readonly sequence: number }[] = [];
  deletedTopics: DeletedTopic[] = [];
  committer: GroupHistory['committer'] = null;

  startSession(memberId: string, clientId: string, joinedMs: number | null, nowMs: number): ActiveMember {
    const times = { joinedMs, connectedMs: joinedMs ?? 0, lastHeartbeatMs: nowMs, rejoinedMs: 0, assignedMs: nowMs };
    const member = {
      session: { memberId, clientId, ...times, partitions: [], formerPartitions: [], closedMs: null, end: null },
    };
    if (this.activeMembers.size < MAX_MEMBERS) this.activeMembers.set(memberId, member);
    return member;
  }

  hasSession(memberId: string): boolean {
    return this.activeMembers.has(memberId) || this.endedSessions.some((it) => it.memberId === memberId);
  }

  end(memberId: string, end: SessionEnd): void {
    const member = this.activeMembers.get(memberId);
    if (member === undefined) return;
    this.activeMembers.delete(memberId);
    this.endedSessions = [...this.endedSessions.slice(1 - MAX_HISTORY_ENTRIES), { ...sessionOf(member), end }];
  }
}

function ownerOf(
  activeMembers: ReadonlyMap<string, ActiveMember>,
  topic: string,
  partition: number,
): MemberSession | undefined {
  for (const { session } of activeMembers.values())
    if (
      activeMembers.size === 1 ||
      session.partitions.some((assignment) => assignment.topic === topic && assignment.partitions.includes(partition))
    )
      return session;
  return undefined;
}

function sessionOf({ session, connection }: ActiveMember): MemberSession {
  return { ...session, closedMs: connection?.closedMs ?? null };
}

export class GroupHistories {
  readonly #clock: Clock;
  readonly #groups = new Map<string, TrackedGroup>();
  #lruClock = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `partitions` is the event's assignment before truncation. */
  recordEvent(
    event: GroupCoordinatorEvent,
    partitions: readonly AssignedPartitions[],
    replacedId: string | null,
  ): void {
    const { kind, memberId, timeMs, text } = event;
    if (kind === 'other') return;
    const group = this.#getOrCreate(event.groupId);
    const sequence = ++group.sequence;
    if (kind === 'rebalance')
      group.rebalances = [...group.rebalances.slice(1 - MAX_HISTORY_ENTRIES), { timeMs, sequence }];
    if (memberId === null) return;
    // A member that joined under an earlier coordinator may fetch and leave before its next heartbeat.
    if (kind === 'left' && !group.hasSession(memberId))
      group.startSession(memberId, event.clientId ?? '', null, timeMs);
    if (kind === 'left' || kind === 'expired') group.end(memberId, { timeMs, sequence, kind, text });
    else if (kind === 'joined') {
      group.end(replacedId ?? memberId, { timeMs, sequence, kind: 'replaced', text: 'is replaced by a new process' });
      const { session } = group.startSession(memberId, event.clientId ?? '', timeMs, timeMs);
      session.joinedSequence = sequence;
      // A static member takes over the partitions without a rebalance.
      if (replacedId !== null)
        session.partitions = group.endedSessions.find((it) => it.memberId === replacedId)?.partitions ?? [];
    } else if (kind === 'assigned') {
      const { session } =
        group.activeMembers.get(memberId) ?? group.startSession(memberId, event.clientId ?? '', null, timeMs);
      session.assignedMs = timeMs;
      if (partitions.length > 0) {
        session.formerPartitions = [...session.partitions, ...session.formerPartitions].slice(0, MAX_HISTORY_ENTRIES);
        session.partitions = event.partitions.map((assigned) => ({ ...assigned, sinceMs: timeMs }));
      }
      for (const { topic } of partitions)
        if (group.topics.size < MAX_TOPICS && !group.topics.has(topic)) group.topics.set(topic, timeMs);
    }
  }

  /** Only a heartbeat that the group has accepted starts a session for an unknown member. */
  recordHeartbeat(
    groupId: string,
    memberId: string,
    connection: MemberConnection,
    isAccepted: boolean,
  ): MemberSession | undefined {
    const nowMs = this.#clock.nowMs();
    let member = this.#groups.get(groupId)?.activeMembers.get(memberId);
    if (member === undefined && !isAccepted) return undefined;
    member ??= this.#getOrCreate(groupId).startSession(memberId, connection.clientId, null, nowMs);
    member.connection = connection;
    member.session.lastHeartbeatMs = nowMs;
    member.session.connectedMs = Math.min(member.session.connectedMs, connection.connectedMs);
    return member.session;
  }

  /** Records a JoinGroup request, which may wait for the other members. */
  recordJoinRequest(groupId: string, memberId: string, connection: MemberConnection): void {
    const session = this.recordHeartbeat(groupId, memberId, connection, false);
    if (session !== undefined) session.rejoinedMs = session.lastHeartbeatMs;
  }

  /**
   * Records that a member waits in a rebalance. If its JoinGroup triggered the rebalance, this is sequenced after the
   * start.
   */
  recordAwaitingRebalance(groupId: string, memberId: string): void {
    const group = this.#getOrCreate(groupId);
    const session = group.activeMembers.get(memberId)?.session;
    if (session !== undefined) session.awaitingSequence = ++group.sequence;
  }

  recordStandaloneCommitter(groupId: string, { clientId, remoteAddress: host }: MemberConnection): void {
    this.#getOrCreate(groupId).committer = { clientId, host };
  }

  /** Records one offset of an accepted commit. */
  recordCommit(
    commit: Commit,
    topic: string,
    partition: number,
    before: OffsetSlot | undefined,
    offset: number,
    nowMs: number,
  ): void {
    const { groupId, memberId, connection, isTransactional } = commit;
    if (connection === undefined) return;
    const { activeMembers, commits } = this.#getOrCreate(groupId);
    const member =
      memberId !== ''
        ? activeMembers.get(memberId)?.session
        : isTransactional
          ? ownerOf(activeMembers, topic, partition)
          : undefined;
    // A member unknown to this coordinator may have fetched at any time.
    const connectedMs = memberId === '' ? connection.connectedMs : 0;
    const committer = member ?? { memberId, clientId: connection.clientId, connectedMs, assignedMs: 0 };
    commits.add(topic, partition, committer, before?.latest?.offset ?? null, offset, nowMs, before?.peakOffset);
  }

  commitSeriesOf(groupId: string, topic: string, partition: number): CommitSeries[] {
    return this.#groups.get(groupId)?.commits.seriesOf(topic, partition) ?? [];
  }

  /** The current and past members of all groups that were assigned partitions of these topics. */
  ownersOf(topics: ReadonlySet<string>): PartitionOwner[] {
    const owners: PartitionOwner[] = [];
    for (const [groupId, { endedSessions, activeMembers }] of this.#groups) {
      for (const session of [...endedSessions, ...Array.from(activeMembers.values(), ({ session }) => session)]) {
        const { clientId, connectedMs, assignedMs, end, closedMs } = session;
        const ownedPartitions = [...session.partitions, ...session.formerPartitions].filter(({ topic }) =>
          topics.has(topic),
        );
        const endMs = end?.kind === 'left' ? end.timeMs : closedMs;
        const times = { connectedMs, assignedMs, ...(endMs !== null && { endMs }) };
        if (ownedPartitions.length > 0) owners.push({ groupId, clientId, ...times, partitions: ownedPartitions });
      }
    }
    return owners;
  }

  historyOf(groupId: string): GroupHistory {
    const group = this.#groups.get(groupId) ?? new TrackedGroup();
    return {
      groupId,
      sessions: [...group.endedSessions, ...Array.from(group.activeMembers.values(), sessionOf)],
      rebalancesMs: group.rebalances.map(({ timeMs }) => timeMs),
      rebalanceSequences: group.rebalances.map(({ sequence }) => sequence),
      topics: [...group.topics.keys()],
      topicsSinceMs: [...group.topics.values()],
      deletedTopics: group.deletedTopics,
      committer: group.committer,
    };
  }

  /** The members of all groups that received an assignment at or after `timeMs`. */
  assignedSince(timeMs: number): MemberSession[] {
    return [...this.#groups.values()]
      .flatMap(({ activeMembers }) => [...activeMembers.values()])
      .filter(({ session }) => session.assignedMs >= timeMs)
      .map(sessionOf);
  }

  /** Called when a group is deleted, or gets another coordinator. */
  remove(groupId: string): void {
    this.#groups.delete(groupId);
  }

  /** @param committedGroupIds the groups that have offsets in the topic, also from before this coordinator */
  onTopicDeleted(name: string, id: string, committedGroupIds: ReadonlySet<string>): void {
    for (const groupId of committedGroupIds) this.#getOrCreate(groupId);
    for (const [groupId, group] of this.#groups) {
      const wasAssigned = group.topics.delete(name);
      const hadOffsets = committedGroupIds.has(groupId);
      if (!group.commits.removeTopic(name) && !wasAssigned && !hadOffsets) continue;
      const others = group.deletedTopics.filter((other) => other.name !== name).slice(1 - MAX_HISTORY_ENTRIES);
      group.deletedTopics = [...others, { name, id, timeMs: this.#clock.nowMs(), hadOffsets }];
    }
  }

  /** Clears the history but keeps the active members, so that one test's events are not attributed to the next. */
  clearHistory(): void {
    for (const group of this.#groups.values()) {
      group.endedSessions = [];
      group.rebalances = [];
      group.deletedTopics = [];
      group.topics.clear();
    }
  }

  /**
   * Approximate LRU: an entry is moved to the end of the map only as it ages. Moving it at every commit would be too
   * slow.
   */
  #getOrCreate(groupId: string): TrackedGroup {
    const existing = this.#groups.get(groupId);
    if (existing !== undefined && this.#lruClock - existing.lruTick < MAX_GROUPS / 2) return existing;
    const group = existing ?? new TrackedGroup();
    group.lruTick = ++this.#lruClock;
    setNewest(this.#groups, groupId, group, MAX_GROUPS);
    return group;
  }
}
