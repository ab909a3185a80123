/**
 * An in-memory history of each group, for diagnostics: member sessions and why they ended, rebalances, assignments and
 * commits. It is updated by group events and requests, and has no timers.
 */
import type { Clock } from '../base/clock.ts';
import type { AssignedPartitions, GroupEvent } from './group-events.ts';
import { CommitHistory, type CommitSeries } from './offsets/commit-series.ts';
import type { OffsetSlot } from './offsets/offset-store.ts';

/** Size limits. The least recently active groups are evicted first. */
const MAX_GROUPS = 5000;
const MAX_MEMBERS = 2000;
const MAX_PAST = 24;
const MAX_TOPICS = 1000;

/** A member's connection to its coordinator. */
export interface MemberConnection {
  readonly clientId: string;
  readonly remoteAddress: string;
  readonly connectedMs: number;
  readonly closedMs?: number | undefined;
}

/** Brokers before release 0.6.0 do not report the time of an assignment. */
type Assignment = AssignedPartitions & { readonly sinceMs?: number };

/** One member's session, from joining to leaving the group. A member that joins again starts a new session. */
export interface Life {
  readonly memberId: string;
  clientId: string;
  /** null when the member joined before this broker became its coordinator. */
  readonly joinedMs: number | null;
  /** The time at which its first connection to this coordinator was opened. */
  connectedMs: number;
  /** The time of its last heartbeat or join. */
  heardMs: number;
  /** The time of its last JoinGroup; 0 = none. */
  rejoinedMs: number;
  /** The sequence number of its join; see {@link GroupHistory.rebalanceSequences}. */
  joinedSequence?: number;
  /** The sequence number with which it last began to wait in a rebalance of a classic group. */
  awaitingSequence?: number;
  /** The time of its last assignment, or at which this coordinator first saw it. */
  assignedMs: number;
  /** Its last non-empty assignment. A long list is truncated. */
  partitions: readonly Assignment[];
  /** Its most recent earlier assignments, newest first. */
  formerPartitions: readonly Assignment[];
  /** The time at which its connection closed; null while it is open. */
  closedMs: number | null;
  end: LifeEnd | null;
}

interface LifeEnd {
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

export interface GroupAccount {
  readonly groupId: string;
  /** The member sessions: the most recently ended ones, then the active ones. */
  readonly lives: readonly Life[];
  /** The starts of the last rebalances. */
  readonly rebalancesMs: readonly number[];
  /** Their sequence numbers. A group numbers its events from 1, without gaps. Brokers before release 0.7.0 report no such numbers. */
  readonly rebalanceSequences?: readonly number[] | undefined;
  /** The topics in which members have had partitions. */
  readonly topics: readonly string[];
  /** For each of them, the time of the first assignment. */
  readonly topicsSinceMs: readonly number[];
  /** The most recently deleted topics that the group used. Brokers before release 0.6.0 do not report them. */
  readonly deletedTopics?: readonly DeletedTopic[];
  /** The client that has last committed without being a member. */
  readonly committer: { readonly clientId: string; readonly host: string } | null;
}

/** A member that has, or has had, partitions. */
export interface Owner extends Pick<Life, 'clientId' | 'connectedMs' | 'assignedMs' | 'partitions'> {
  readonly groupId: string;
  /** The time from which it cannot have fetched. A member that has expired may still run. */
  readonly endMs?: number;
}

interface Commit {
  readonly groupId: string;
  /** Empty for a client outside the group, and for a transaction that names no member. */
  readonly memberId: string;
  readonly isTransactional?: boolean;
  readonly connection?: MemberConnection | undefined;
}

interface Present {
  readonly life: Life;
  connection?: MemberConnection;
}

class Account {
  readonly present = new Map<string, Present>();
  /** The time at which a member first got partitions of each topic. */
  readonly topics = new Map<string, number>();
  readonly commits = new CommitHistory();
  /** The LRU clock value when this entry was last moved to the end of the map. */
  movedAt = 0;
  ended: Life[] = [];
  /** The sequence number of the last event. */
  sequence = 0;
  rebalancesMs: number[] = [];
  rebalanceSequences: number[] = [];
  deletedTopics: DeletedTopic[] = [];
  committer: GroupAccount['committer'] = null;

  begin(memberId: string, clientId: string, joinedMs: number | null, nowMs: number): Present {
    const times = { joinedMs, connectedMs: joinedMs ?? 0, heardMs: nowMs, rejoinedMs: 0, assignedMs: nowMs };
    const member = {
      life: { memberId, clientId, ...times, partitions: [], formerPartitions: [], closedMs: null, end: null },
    };
    if (this.present.size < MAX_MEMBERS) this.present.set(memberId, member);
    return member;
  }

  end(memberId: string, end: LifeEnd): void {
    const member = this.present.get(memberId);
    if (member === undefined) return;
    this.present.delete(memberId);
    this.ended = [...this.ended.slice(1 - MAX_PAST), { ...lifeOf(member), end }];
  }
}

function ownerOf(present: ReadonlyMap<string, Present>, topic: string, partition: number): Life | undefined {
  for (const { life } of present.values())
    if (present.size === 1 || life.partitions.some((own) => own.topic === topic && own.partitions.includes(partition)))
      return life;
  return undefined;
}

function lifeOf({ life, connection }: Present): Life {
  return { ...life, closedMs: connection?.closedMs ?? null };
}

export class GroupAccounts {
  readonly #clock: Clock;
  readonly #accounts = new Map<string, Account>();
  #moveCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `partitions` is the event's assignment before truncation. */
  enter(event: GroupEvent, partitions: readonly AssignedPartitions[], replacedId: string | null): void {
    const { kind, memberId, timeMs, text } = event;
    if (kind === 'other') return;
    const account = this.#accountOf(event.groupId);
    const sequence = ++account.sequence;
    if (kind === 'rebalance') {
      account.rebalancesMs = [...account.rebalancesMs.slice(1 - MAX_PAST), timeMs];
      account.rebalanceSequences = [...account.rebalanceSequences.slice(1 - MAX_PAST), sequence];
    }
    if (memberId === null) return;
    if (kind === 'left' || kind === 'expired') account.end(memberId, { timeMs, sequence, kind, text });
    else if (kind === 'joined') {
      account.end(replacedId ?? memberId, { timeMs, sequence, kind: 'replaced', text: 'is replaced by a new process' });
      const { life } = account.begin(memberId, event.clientId ?? '', timeMs, timeMs);
      life.joinedSequence = sequence;
      // A static member takes over the partitions without a rebalance.
      if (replacedId !== null)
        life.partitions = account.ended.find((it) => it.memberId === replacedId)?.partitions ?? [];
    } else if (kind === 'assigned') {
      const { life } = account.present.get(memberId) ?? account.begin(memberId, event.clientId ?? '', null, timeMs);
      life.assignedMs = timeMs;
      if (partitions.length > 0) {
        life.formerPartitions = [...life.partitions, ...life.formerPartitions].slice(0, MAX_PAST);
        life.partitions = event.partitions.map((assigned) => ({ ...assigned, sinceMs: timeMs }));
      }
      for (const { topic } of partitions)
        if (account.topics.size < MAX_TOPICS && !account.topics.has(topic)) account.topics.set(topic, timeMs);
    }
  }

  /** Only a heartbeat that the group has accepted starts a session for an unknown member. */
  heard(groupId: string, memberId: string, connection: MemberConnection, isAccepted: boolean): Life | undefined {
    const nowMs = this.#clock.nowMs();
    let member = this.#accounts.get(groupId)?.present.get(memberId);
    if (member === undefined && !isAccepted) return undefined;
    member ??= this.#accountOf(groupId).begin(memberId, connection.clientId, null, nowMs);
    member.connection = connection;
    member.life.heardMs = nowMs;
    member.life.connectedMs = Math.min(member.life.connectedMs, connection.connectedMs);
    return member.life;
  }

  /** Records a JoinGroup request, which may wait for the other members. */
  rejoins(groupId: string, memberId: string, connection: MemberConnection): void {
    const life = this.heard(groupId, memberId, connection, false);
    if (life !== undefined) life.rejoinedMs = life.heardMs;
  }

  /**
   * Records that a member waits in a rebalance. If its JoinGroup triggered the rebalance, this is sequenced after the
   * start.
   */
  awaitsRebalance(groupId: string, memberId: string): void {
    const account = this.#accountOf(groupId);
    const life = account.present.get(memberId)?.life;
    if (life !== undefined) life.awaitingSequence = ++account.sequence;
  }

  committedWithoutJoining(groupId: string, { clientId, remoteAddress: host }: MemberConnection): void {
    this.#accountOf(groupId).committer = { clientId, host };
  }

  /** Records one offset of an accepted commit. */
  committed(
    commit: Commit,
    topic: string,
    partition: number,
    before: OffsetSlot | undefined,
    offset: number,
    nowMs: number,
  ): void {
    const { groupId, memberId, connection, isTransactional } = commit;
    if (connection === undefined) return;
    const { present, commits } = this.#accountOf(groupId);
    const member =
      memberId !== '' ? present.get(memberId)?.life : isTransactional ? ownerOf(present, topic, partition) : undefined;
    // A member unknown to this coordinator may have fetched at any time.
    const connectedMs = memberId === '' ? connection.connectedMs : 0;
    const committer = member ?? { memberId, clientId: connection.clientId, connectedMs, assignedMs: 0 };
    commits.add(topic, partition, committer, before?.latest?.offset ?? null, offset, nowMs, before?.peakOffset);
  }

  seriesOf(groupId: string, topic: string, partition: number): CommitSeries[] {
    return this.#accounts.get(groupId)?.commits.of(topic, partition) ?? [];
  }

  /** The current and past members of all groups that were assigned partitions of these topics. */
  ownersOf(topics: ReadonlySet<string>): Owner[] {
    const owners: Owner[] = [];
    for (const [groupId, { ended, present }] of this.#accounts) {
      for (const life of [...ended, ...Array.from(present.values(), ({ life }) => life)]) {
        const { clientId, connectedMs, assignedMs, end, closedMs } = life;
        const had = [...life.partitions, ...life.formerPartitions].filter(({ topic }) => topics.has(topic));
        const endMs = end?.kind === 'left' ? end.timeMs : closedMs;
        const times = { connectedMs, assignedMs, ...(endMs !== null && { endMs }) };
        if (had.length > 0) owners.push({ groupId, clientId, ...times, partitions: had });
      }
    }
    return owners;
  }

  of(groupId: string): GroupAccount {
    const { present, ended, rebalancesMs, rebalanceSequences, topics, deletedTopics, committer } =
      this.#accounts.get(groupId) ?? new Account();
    const lives = [...ended, ...Array.from(present.values(), lifeOf)];
    const topicsSinceMs = [...topics.values()];
    return {
      groupId,
      lives,
      rebalancesMs,
      rebalanceSequences,
      topics: [...topics.keys()],
      topicsSinceMs,
      deletedTopics,
      committer,
    };
  }

  /** The members of all groups that received an assignment at or after `timeMs`. */
  *assignedSince(timeMs: number): Generator<Life> {
    for (const { present } of this.#accounts.values())
      for (const member of present.values()) if (member.life.assignedMs >= timeMs) yield lifeOf(member);
  }

  /** Called when a group is deleted, or gets another coordinator. */
  forget(groupId: string): void {
    this.#accounts.delete(groupId);
  }

  /** @param committedGroupIds the groups that have offsets in the topic, also from before this coordinator */
  topicDeleted(name: string, id: string, committedGroupIds: ReadonlySet<string>): void {
    for (const groupId of committedGroupIds) this.#accountOf(groupId);
    for (const [groupId, account] of this.#accounts) {
      const wasAssigned = account.topics.delete(name);
      const hadOffsets = committedGroupIds.has(groupId);
      if (!account.commits.forgetTopic(name) && !wasAssigned && !hadOffsets) continue;
      const others = account.deletedTopics.filter((other) => other.name !== name).slice(1 - MAX_PAST);
      account.deletedTopics = [...others, { name, id, timeMs: this.#clock.nowMs(), hadOffsets }];
    }
  }

  /** Clears the history but keeps the active members, so that one test's events are not attributed to the next. */
  forgetPast(): void {
    for (const account of this.#accounts.values()) {
      account.ended = [];
      account.rebalancesMs = [];
      account.rebalanceSequences = [];
      account.deletedTopics = [];
      account.topics.clear();
    }
  }

  /**
   * Approximate LRU: an entry is moved to the end of the map only as it ages. Moving it at every commit would be too
   * slow.
   */
  #accountOf(groupId: string): Account {
    const accounts = this.#accounts;
    const known = accounts.get(groupId);
    if (known !== undefined && this.#moveCount - known.movedAt < MAX_GROUPS / 2) return known;
    const account = known ?? new Account();
    account.movedAt = ++this.#moveCount;
    accounts.delete(groupId);
    accounts.set(groupId, account);
    if (accounts.size > MAX_GROUPS) accounts.delete(accounts.keys().next().value ?? '');
    return account;
  }
}
