import type { Clock } from '../../common/base/clock.ts';
import { isolateListener } from '../../common/base/isolate-listener.ts';
import type { Logger } from '../../common/base/logger.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { GroupHistories } from './group-history.ts';
import { type CommitListener, RecentCommits } from './offsets/recent-commits.ts';

export type GroupEventKind = 'joined' | 'left' | 'expired' | 'rebalance' | 'assigned' | 'empty' | 'other';

/** A membership or rebalance event of a group. */
export interface GroupCoordinatorEvent {
  /** Grows by one with each event of this coordinator. */
  readonly number: number;
  readonly timeMs: number;
  readonly groupId: string;
  readonly kind: GroupEventKind;
  /** null when the event is about the whole group. */
  readonly memberId: string | null;
  readonly clientId: string | null;
  /** The generation or epoch of the group; null when it does not matter. */
  readonly generation: number | null;
  /** The log message without its subject (the member or the group). */
  readonly text: string;
  /** The partitions of the member, for `assigned`. Long lists are truncated. */
  readonly partitions: readonly AssignedPartitions[];
}

export interface AssignedPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

interface Member {
  readonly memberId: string;
  readonly clientId: string;
}

type Details = Partial<Pick<GroupCoordinatorEvent, 'memberId' | 'clientId' | 'generation' | 'partitions'>> & {
  /** The static member that a joining member replaces. */
  readonly replacedId?: string | null;
};

/** The part of the diagnostics listener that gets the events of the coordinator. */
interface HistoryListener extends CommitListener {
  readonly onGroupEvent: (groupId: string, kind: GroupEventKind, text: string, details: Details) => void;
  readonly onAwaitingRebalance: GroupHistories['recordAwaitingRebalance'];
  readonly onCommit: GroupHistories['recordCommit'];
  readonly onGroupRemoved: GroupHistories['remove'];
  readonly onTopicDeleted: GroupHistories['onTopicDeleted'];
}

/** The number of events to retain, across all groups. */
const MAX_EVENTS = 2000;
/** Clients control these strings and lists, so they are truncated. */
const MAX_TEXT_LENGTH = 500;
const MAX_TOPICS = 20;
const MAX_PARTITIONS = 50;

/**
 * Logs the events of a coordinator's groups, retains the newest ones for the web UI, and adds them to the group
 * histories.
 */
export class GroupEvents {
  /** These two are only for the diagnostics. The coordinator writes through {@link listener}, and reads nothing. */
  readonly histories: GroupHistories;
  readonly recentCommits: RecentCommits;
  readonly listener: HistoryListener;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** A ring buffer: the event with number n is at n % MAX_EVENTS. */
  readonly #events: GroupCoordinatorEvent[] = [];
  #count = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
    this.histories = new GroupHistories(clock);
    this.recentCommits = new RecentCommits(clock);
    this.listener = isolateListener<HistoryListener>(logger, {
      onGroupEvent: (...event) => this.#record(...event),
      onAwaitingRebalance: (...member) => this.histories.recordAwaitingRebalance(...member),
      onCommit: (...commit) => this.histories.recordCommit(...commit),
      beforeCommit: (...commit) => this.recentCommits.beforeCommit(...commit),
      onGroupRemoved: (groupId) => this.histories.remove(groupId),
      onTopicDeleted: (...topic) => this.histories.onTopicDeleted(...topic),
    });
  }

  /** Logs and records an event. The log line is `group GROUP TEXT` or `member MEMBER of group GROUP TEXT`. */
  add(groupId: string, kind: GroupEventKind, text: string, details: Details = {}): void {
    const { memberId = null } = details;
    this.#logger.info(
      memberId === null ? `group ${groupId} ${text}` : `member ${memberId} of group ${groupId} ${text}`,
    );
    this.listener.onGroupEvent(groupId, kind, text, details);
  }

  /** Logs and records that a member joins, possibly replacing a static member. */
  recordJoin(groupId: string, { memberId, clientId }: Member, replacedId: string | null, reason?: string): void {
    const text = replacedId === null ? 'joins' : `replaces ${replacedId}`;
    this.add(groupId, 'joined', reason === undefined ? text : `${text}; ${reason}`, { memberId, clientId, replacedId });
  }

  /** Records a member's new assignment. It is not logged, because large groups have many. */
  recordAssignment(
    groupId: string,
    member: Member,
    generation: number,
    partitions: readonly AssignedPartitions[],
  ): void {
    const count = partitions.reduce((sum, topic) => sum + topic.partitions.length, 0);
    const text = `has ${count === 0 ? 'no partitions' : pluralize(count, 'partition', String)}`;
    const { memberId, clientId } = member;
    this.listener.onGroupEvent(groupId, 'assigned', text, { memberId, clientId, generation, partitions });
  }

  /** The retained events of a group with a number above `after`, oldest first. */
  eventsOf(groupId: string, after = -1): GroupCoordinatorEvent[] {
    const found: GroupCoordinatorEvent[] = [];
    for (let number = Math.max(after + 1, this.#count - MAX_EVENTS); number < this.#count; number++) {
      const event = this.#events[number % MAX_EVENTS];
      if (event?.groupId === groupId) found.push(event);
    }
    return found;
  }

  #record(groupId: string, kind: GroupEventKind, text: string, details: Details): void {
    const { memberId = null, clientId = null, generation = null, partitions = [] } = details;
    const number = this.#count++;
    const event = {
      number,
      timeMs: this.#clock.nowMs(),
      groupId,
      kind,
      memberId,
      clientId,
      generation,
      text: text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text,
      partitions: partitions
        .slice(0, MAX_TOPICS)
        .map((topic) => ({ topic: topic.topic, partitions: topic.partitions.slice(0, MAX_PARTITIONS) })),
    };
    this.#events[number % MAX_EVENTS] = event;
    this.histories.recordEvent(event, partitions, details.replacedId ?? null);
  }
}
