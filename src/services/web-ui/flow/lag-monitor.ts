import { topicsOfGroup } from '../../../admin/inspect/consumption/consumption.ts';
import { consumptionTotalsOf } from '../../../admin/inspect/consumption/totals.ts';
import type { GroupInfo, GroupPartitionInfo } from '../../../admin/inspect/groups.ts';
import { RecordCounter } from '../../../admin/inspect/record-counter.ts';
import type { GroupStatus } from '../../../admin/inspect/status/types.ts';
import { mapInSlices } from '../../../common/base/async/steps.ts';
import { getOrInsert, groupBy } from '../../../common/base/get-or-insert.ts';
import type { TopicSummary } from '../api.ts';
import type { MemberInfo } from '../clients/applications.ts';
import type { WebUiContext } from '../context.ts';
import { observeGroups } from '../group-status.ts';
import { readGroups } from '../groups/group-summary.ts';
import { RateTracker } from '../rates.ts';
import { recordCounterOf } from '../record-counts.ts';
import { readTopicStates, summarizeTopic } from '../topics/topic-state.ts';
import type { FlowEdge } from './api.ts';

const RATE_WINDOW_MS = 5000;
/** The rate of a group is averaged over its commits in this window. */
const COMMIT_WINDOW_MS = 10_000;
/** The label of an arrow has space for this many partitions. */
const MAX_LABELLED_PARTITIONS = 6;

export interface GroupTopicProgress {
  readonly topic: string;
  /** null when the group's position is unknown. */
  readonly lag: number | null;
  readonly isLagEstimate: boolean;
  /** The commit rate; null until two commits were observed, and when the next one is overdue. */
  readonly recordsPerSecond: number | null;
  /** False while there is no rate, and the group was watched too briefly to have committed twice. */
  readonly isRateKnown: boolean;
  readonly assignments?: FlowEdge['assignments'];
}

export interface MonitoredGroup {
  readonly groupId: string;
  readonly isStreams: boolean;
  readonly status: GroupStatus | undefined;
  readonly members: readonly MemberInfo[];
  readonly reads: readonly GroupTopicProgress[];
}

/** The flow data that any Kafka cluster provides. */
export interface LagSnapshot {
  readonly topics: readonly TopicSummary[];
  readonly groups: readonly MonitoredGroup[];
}

/** Measures the consume rate of a group in one topic by sampling its committed offsets. Timestamps are monotonic. */
export class CommitRateTracker {
  readonly #positions = new Map<number, number | null>();
  /** The samples at which the offsets had advanced, with the cumulative record count. */
  #commits: { readonly atMs: number; readonly recordCount: number }[] = [];
  #lastSampleMs = Number.NEGATIVE_INFINITY;
  #sampledSinceMs = 0;
  readonly #counter: RecordCounter;

  constructor(counter = new RecordCounter()) {
    this.#counter = counter;
  }

  sample(topic: string, partitions: readonly GroupPartitionInfo[], nowMs: number): GroupTopicProgress {
    let newlyCommitted = 0;
    for (const { partition, committed } of partitions) {
      const last = this.#positions.get(partition);
      this.#positions.set(partition, committed);
      if (committed !== null)
        newlyCommitted += this.#counter.count({
          topic,
          partition,
          offset: last ?? committed,
          endOffset: committed,
        }).count;
    }
    const { lag, isLagEstimate = false } = consumptionTotalsOf(partitions);
    const recordsPerSecond = this.#rate(newlyCommitted, nowMs);
    const isRateKnown = recordsPerSecond !== null || nowMs - this.#sampledSinceMs >= COMMIT_WINDOW_MS;
    return { topic, lag, isLagEstimate, recordsPerSecond, isRateKnown };
  }

  // Consumers commit in steps, so a rate is measured from one commit to another.
  #rate(newlyCommitted: number, nowMs: number): number | null {
    const hasSamplingGap = nowMs - this.#lastSampleMs > COMMIT_WINDOW_MS;
    this.#lastSampleMs = nowMs;
    if (hasSamplingGap) this.#sampledSinceMs = nowMs;
    // The time of these commits is not known.
    if (hasSamplingGap) this.#commits = [];
    else if (newlyCommitted > 0) {
      const recordCount = (this.#commits.at(-1)?.recordCount ?? 0) + newlyCommitted;
      const recent = this.#commits.filter(
        ({ atMs }, i, all) => nowMs - atMs <= COMMIT_WINDOW_MS || i === all.length - 1,
      );
      this.#commits = [...recent, { atMs: nowMs, recordCount }];
    }
    const [first] = this.#commits;
    const last = this.#commits.at(-1);
    if (first === undefined || last === undefined || last.atMs === first.atMs) return null;
    const spanMs = last.atMs - first.atMs;
    if (nowMs - last.atMs > RATE_WINDOW_MS / 2 + spanMs / (this.#commits.length - 1)) return null;
    return ((last.recordCount - first.recordCount) * 1000) / spanMs;
  }
}

/** The partitions of each member; undefined unless there are a few. The members of a share group own none. */
export function assignmentsOf(groupType: string, partitions: readonly GroupPartitionInfo[]): FlowEdge['assignments'] {
  const assigned = groupType === 'share' ? [] : partitions.filter(({ member }) => member !== undefined);
  if (assigned.length < 2 || assigned.length > MAX_LABELLED_PARTITIONS) return undefined;
  assigned.sort((a, b) => a.partition - b.partition);
  const byMember = groupBy(assigned, ({ member }) => member?.memberId);
  return Array.from(byMember.values(), (own) => own.map(({ partition }) => partition));
}

/** Reads topics and groups, and derives rates from the previous samples. */
export class LagMonitor {
  readonly #context: WebUiContext;
  readonly #rates = new RateTracker(RATE_WINDOW_MS);
  #progress = new Map<string, CommitRateTracker>();

  constructor(context: WebUiContext) {
    this.#context = context;
  }

  async read(): Promise<LagSnapshot> {
    const client = await this.#context.admin();
    const found = await readGroups(client);
    const states = await readTopicStates(this.#context);
    const { clock } = this.#context;
    const nowMs = clock.monotonicMs();
    const topics = await mapInSlices(clock, states, (state) => summarizeTopic(this.#context, state, [], this.#rates));
    this.#rates.retainAll(new Set(states.map(({ topicId }) => topicId)));
    const progress = new Map<string, CommitRateTracker>();
    const { groups: groupInfos, statuses } = await observeGroups(this.#context, found, states);
    const groups = await mapInSlices(clock, groupInfos, (group) =>
      this.#sampleGroup(group, statuses.get(group.groupId), progress, nowMs),
    );
    this.#progress = progress;
    return { topics, groups };
  }

  #sampleGroup(
    group: GroupInfo,
    status: GroupStatus | undefined,
    progress: Map<string, CommitRateTracker>,
    nowMs: number,
  ): MonitoredGroup {
    const { groupId, groupType, partitionAssignor, members } = group;
    const names = [...topicsOfGroup(group), ...group.partitions.map(({ topic }) => topic)];
    const byTopic = new Map<string, GroupPartitionInfo[]>(names.map((topic) => [topic, []]));
    for (const entry of group.partitions) byTopic.get(entry.topic)?.push(entry);
    const reads = [...byTopic].map(([topic, partitions]) => {
      const key = `${topic} ${groupId}`;
      const tracker = getOrInsert(
        progress,
        key,
        () => this.#progress.get(key) ?? new CommitRateTracker(recordCounterOf(this.#context)),
      );
      return { ...tracker.sample(topic, partitions, nowMs), assignments: assignmentsOf(groupType, partitions) };
    });
    return {
      groupId,
      status,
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
