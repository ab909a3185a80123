import { getOrInsert } from '../../base/get-or-insert.ts';
import { topicsOfGroup } from '../../inspect/account/account.ts';
import { totalsOf } from '../../inspect/account/totals.ts';
import type { GroupFacts, GroupPartitionFacts } from '../../inspect/groups.ts';
import { RecordCounter } from '../../inspect/record-counter.ts';
import type { Status } from '../../inspect/status/types.ts';
import type { TopicSummary } from '../api.ts';
import type { KnownMember } from '../clients/applications.ts';
import type { PageContext } from '../context.ts';
import { observe } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { Rates } from '../rates.ts';
import { counterOf } from '../record-counts.ts';
import { readTopicStates, summaryOf } from '../topics/topic-state.ts';

const AVERAGE_MS = 5000;
/** The rate of a group is averaged over its commits in this window. */
const COMMITS_MS = 10_000;

export interface GroupRead {
  readonly topic: string;
  /** null when the group's position is unknown. */
  readonly lag: number | null;
  readonly isLagEstimate: boolean;
  /** The commit rate; null until two commits were observed, and when the next one is overdue. */
  readonly recordsPerSecond: number | null;
  /** False while there is no rate, and the group was watched too briefly to have committed twice. */
  readonly isRateKnown: boolean;
}

export interface WatchedGroup {
  readonly groupId: string;
  readonly isStreams: boolean;
  readonly verdict: Status | undefined;
  readonly members: readonly KnownMember[];
  readonly reads: readonly GroupRead[];
}

/** The flow data that any Kafka cluster provides. */
export interface Backlogs {
  readonly topics: readonly TopicSummary[];
  readonly groups: readonly WatchedGroup[];
}

/** The commits of a group in one topic, as far as they were seen. The times are monotonic. */
export class Progress {
  readonly #positions = new Map<number, number | null>();
  /** The samples at which the offsets had advanced, with the cumulative record count. */
  #commits: { readonly atMs: number; readonly recordCount: number }[] = [];
  #lastLookMs = Number.NEGATIVE_INFINITY;
  #watchedSinceMs = 0;
  readonly #counter: RecordCounter;

  constructor(counter = new RecordCounter()) {
    this.#counter = counter;
  }

  look(topic: string, partitions: readonly GroupPartitionFacts[], nowMs: number): GroupRead {
    let added = 0;
    for (const { partition, committed } of partitions) {
      const last = this.#positions.get(partition);
      this.#positions.set(partition, committed);
      if (committed !== null)
        added += this.#counter.count({
          topic,
          partition,
          offset: last ?? committed,
          endOffset: committed,
        }).count;
    }
    const { lag, isLagEstimate = false } = totalsOf(partitions);
    const recordsPerSecond = this.#rate(added, nowMs);
    const isRateKnown = recordsPerSecond !== null || nowMs - this.#watchedSinceMs >= COMMITS_MS;
    return { topic, lag, isLagEstimate, recordsPerSecond, isRateKnown };
  }

  // Consumers commit in steps, so a rate is measured from one commit to another.
  #rate(added: number, nowMs: number): number | null {
    const wasUnwatched = nowMs - this.#lastLookMs > COMMITS_MS;
    this.#lastLookMs = nowMs;
    if (wasUnwatched) this.#watchedSinceMs = nowMs;
    // The time of these commits is not known.
    if (wasUnwatched) this.#commits = [];
    else if (added > 0) {
      const recordCount = (this.#commits.at(-1)?.recordCount ?? 0) + added;
      const kept = this.#commits.filter(({ atMs }, i, all) => nowMs - atMs <= COMMITS_MS || i === all.length - 1);
      this.#commits = [...kept, { atMs: nowMs, recordCount }];
    }
    const [first] = this.#commits;
    const last = this.#commits.at(-1);
    if (first === undefined || last === undefined || last.atMs === first.atMs) return null;
    const spanMs = last.atMs - first.atMs;
    if (nowMs - last.atMs > AVERAGE_MS / 2 + spanMs / (this.#commits.length - 1)) return null;
    return ((last.recordCount - first.recordCount) * 1000) / spanMs;
  }
}

/** Reads topics and groups, and derives rates from the previous samples. */
export class GroupWatch {
  readonly #context: PageContext;
  readonly #rates = new Rates(AVERAGE_MS);
  #progress = new Map<string, Progress>();

  constructor(context: PageContext) {
    this.#context = context;
  }

  async read(): Promise<Backlogs> {
    const client = await this.#context.admin();
    const found = await readGroups(client);
    const states = await readTopicStates(this.#context);
    const nowMs = this.#context.clock.monotonicMs();
    const topics = states.map((state) => summaryOf(this.#context, state, [], this.#rates));
    this.#rates.keepOnly(new Set(states.map(({ topicId }) => topicId)));
    const progress = new Map<string, Progress>();
    const { groups: facts, statuses } = await observe(this.#context, found, states);
    const groups = facts.map((group) => this.#watch(group, statuses.get(group.groupId), progress, nowMs));
    this.#progress = progress;
    return { topics, groups };
  }

  #watch(group: GroupFacts, verdict: Status | undefined, progress: Map<string, Progress>, nowMs: number): WatchedGroup {
    const { groupId, groupType, partitionAssignor, members } = group;
    const names = [...topicsOfGroup(group), ...group.partitions.map(({ topic }) => topic)];
    const byTopic = new Map<string, GroupPartitionFacts[]>(names.map((topic) => [topic, []]));
    for (const entry of group.partitions) byTopic.get(entry.topic)?.push(entry);
    const reads = [...byTopic].map(([topic, partitions]) => {
      const key = `${topic} ${groupId}`;
      const known = getOrInsert(progress, key, () => this.#progress.get(key) ?? new Progress(counterOf(this.#context)));
      return known.look(topic, partitions, nowMs);
    });
    return {
      groupId,
      verdict,
      isStreams: groupType === 'streams' || partitionAssignor === 'stream',
      members: members.map(({ clientId, host, assignment }) => ({
        groupId,
        clientId,
        host: host.replace(/^\//, ''),
        partitions: new Set(assignment.map(({ topic, partition }) => `${topic} ${partition}`)),
      })),
      reads,
    };
  }
}
