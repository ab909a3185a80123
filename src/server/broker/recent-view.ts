/** Time series of a broker's last 15 minutes, for the charts of the web UI. A step is a fixed-length time bucket. */
import { type SampleSeries, stepOf } from '../../common/base/metric-history.ts';
import type { MetadataReader } from '../metadata/metadata-image.ts';
import type { LeaderChange } from './diagnostics/replica-recorders.ts';
import type { NodeComponents } from './node-components.ts';

/** The first and the last step of a query. */
export type StepRange = readonly [first: number, last: number];

/** A current value (`present`) with its earlier samples (`past`), starting at the first step of the query. */
export interface TimeSeries {
  readonly past: SampleSeries;
  readonly present: number;
}

export interface RecentTopic {
  /** The sums are unknown before this step. */
  readonly firstKnownStep: number;
  /** The sums of records in, bytes in, records out and bytes out on this broker. */
  readonly sums: readonly TimeSeries[];
}

export interface RecentLogs {
  /** The offsets are unknown before this step. */
  readonly firstKnownStep: number;
  readonly replicas: readonly { readonly partition: number; readonly start: TimeSeries; readonly end: TimeSeries }[];
}

export interface RecentPositions {
  /** The positions are unknown before this step. */
  readonly firstKnownStep: number;
  /** The partitions in which the position has changed; -1 = none. A share group can have several entries for a partition. */
  readonly changes: readonly { readonly topic: string; readonly partition: number; readonly past: SampleSeries }[];
}

export interface RecentView {
  /** The time at which this broker started. */
  readonly startMs: number;
  topic(topic: string, steps: StepRange): RecentTopic;
  /** The replicas of a topic on this broker. */
  logs(topic: string, steps: StepRange): RecentLogs;
  /** The commits of a group that this broker coordinates. A new coordinator learns them from the log. */
  commits(groupId: string, steps: StepRange): RecentPositions;
  /** The progress of a share group, in the partitions that this broker has led. */
  shareProgress(groupId: string, steps: StepRange): RecentPositions;
  /** The changes of a topic's leaders in the whole cluster, oldest first. */
  leaderChanges(topic: string): readonly Readonly<LeaderChange>[];
}

export function recentView(
  image: MetadataReader,
  { replicaManager, diagnostics: { replicas: recorders, shares }, groups: { coordinator } }: NodeComponents,
): RecentView {
  const firstKnownStepOf = ({ firstKnownStep }: { readonly firstKnownStep: number }): number =>
    Math.max(firstKnownStep, stepOf(recorders.startMs));
  return {
    startMs: recorders.startMs,
    topic(topic, steps) {
      const topicTotals = recorders.topicTotals.get(topic);
      const [histories = []] = recorders.totals.read(...steps, (sums) => sums === topicTotals).values();
      const currentValues = [
        topicTotals?.recordsIn,
        topicTotals?.bytesIn,
        topicTotals?.recordsOut,
        topicTotals?.bytesOut,
      ];
      const sums = currentValues.map((current = 0, column) => ({ past: histories[column] ?? [], present: current }));
      return { firstKnownStep: firstKnownStepOf(recorders.totals), sums };
    },
    logs(topic, steps) {
      const topicTotals = recorders.topicTotals.get(topic);
      const histories = recorders.offsets.read(...steps, ({ totals }) => totals === topicTotals);
      const replicas = replicaManager.replicasOf(topic).map((replica) => {
        const [starts = [], ends = []] = histories.get(recorders.of(replica).recentOffsets) ?? [];
        const { logStartOffset, highWatermark } = replica.log;
        return {
          partition: replica.partition,
          start: { past: starts, present: logStartOffset },
          end: { past: ends, present: highWatermark },
        };
      });
      return { firstKnownStep: firstKnownStepOf(recorders.offsets), replicas };
    },
    commits(groupId, steps) {
      const offsets = [...coordinator.runtime.activeStates].flatMap((shard) => shard.offsets.slotsOf(groupId));
      const slots = new Set(offsets.map(({ slot }) => slot));
      const { values } = coordinator.events.recentCommits;
      const histories = values.read(...steps, (slot) => slots.has(slot));
      const changes = offsets.flatMap(
        ({ topic, partition, slot }) => histories.get(slot)?.map((past) => ({ topic, partition, past })) ?? [],
      );
      return { firstKnownStep: values.firstKnownStep, changes };
    },
    shareProgress(groupId, steps) {
      const histories = shares.progress.read(...steps, (progress) => progress.groupId === groupId);
      const changes = [...histories].flatMap(([{ topicId, partition }, [history = []]]) => {
        const topic = image.topicById(topicId)?.name;
        return topic === undefined ? [] : { topic, partition, past: history };
      });
      return { firstKnownStep: firstKnownStepOf(shares.progress), changes };
    },
    leaderChanges(topic) {
      const id = image.topic(topic)?.id;
      return recorders.leaderChanges.filter(({ topicId }) => topicId === id);
    },
  };
}
