/** Time series of a broker's last 15 minutes, for the charts of the web UI. A step is a fixed-length time bucket. */
import { type Past, stepOf } from '../base/recent-values.ts';
import type { OffsetSlot } from '../groups/offsets/offset-store.ts';
import type { MetadataReader } from '../metadata/metadata-image.ts';
import type { NodeParts } from './node-parts.ts';
import type { LeaderChange } from './partitions/recent-traffic.ts';

/** The first and the last step of a query. */
export type Steps = readonly [first: number, last: number];

/** A current value with its history, starting at the first step of the query. */
export interface Changing {
  readonly past: Past;
  readonly present: number;
}

export interface RecentTopic {
  /** The sums are unknown before this step. */
  readonly firstKnownStep: number;
  /** The sums of records in, bytes in, records out and bytes out on this broker. */
  readonly sums: readonly Changing[];
}

export interface RecentLogs {
  /** The offsets are unknown before this step. */
  readonly firstKnownStep: number;
  readonly replicas: readonly { readonly partition: number; readonly start: Changing; readonly end: Changing }[];
}

export interface RecentPositions {
  /** The positions are unknown before this step. */
  readonly firstKnownStep: number;
  /** The partitions in which the position has changed; -1 = none. A share group can have several entries for a partition. */
  readonly changes: readonly { readonly topic: string; readonly partition: number; readonly past: Past }[];
}

export interface RecentView {
  /** The time at which this broker started. */
  readonly startMs: number;
  topic(topic: string, steps: Steps): RecentTopic;
  /** The replicas of a topic on this broker. */
  logs(topic: string, steps: Steps): RecentLogs;
  /** The commits of a group that this broker coordinates. A new coordinator learns them from the log. */
  commits(groupId: string, steps: Steps): RecentPositions;
  /** The progress of a share group, in the partitions that this broker has led. */
  shareProgress(groupId: string, steps: Steps): RecentPositions;
  /** The changes of a topic's leaders in the whole cluster, oldest first. */
  leaderChanges(topic: string): readonly Readonly<LeaderChange>[];
}

export function recentView(image: MetadataReader, { replicaManager, groups: { coordinator } }: NodeParts): RecentView {
  const { recent } = replicaManager;
  const knownOf = ({ firstKnownStep }: { readonly firstKnownStep: number }): number =>
    Math.max(firstKnownStep, stepOf(recent.startMs));
  return {
    startMs: recent.startMs,
    topic(topic, steps) {
      const own = recent.sumsOf(topic);
      const [pasts = []] = recent.sums.read(...steps, (sums) => sums === own).values();
      const presents = [own?.recordsIn, own?.bytesIn, own?.recordsOut, own?.bytesOut];
      const sums = presents.map((present = 0, column) => ({ past: pasts[column] ?? [], present }));
      return { firstKnownStep: knownOf(recent.sums), sums };
    },
    logs(topic, steps) {
      const own = recent.sumsOf(topic);
      const pasts = recent.ends.read(...steps, ({ sums }) => sums === own);
      const replicas = (image.topic(topic)?.partitions ?? []).flatMap((_, partition) => {
        const replica = replicaManager.get(topic, partition);
        if (replica === undefined) return [];
        const [starts = [], ends = []] = pasts.get(replica.ends) ?? [];
        const { logStartOffset, highWatermark } = replica.log;
        return {
          partition,
          start: { past: starts, present: logStartOffset },
          end: { past: ends, present: highWatermark },
        };
      });
      return { firstKnownStep: knownOf(recent.ends), replicas };
    },
    commits(groupId, steps) {
      const places = new Map<OffsetSlot, { readonly topic: string; readonly partition: number }>();
      for (const { offsets } of coordinator.runtime.activeStates) {
        for (const [topic, slots] of offsets.ofGroup(groupId) ?? [])
          for (const [partition, slot] of slots) places.set(slot, { topic, partition });
      }
      const { values } = coordinator.recentCommits;
      const pasts = values.read(...steps, (slot) => places.has(slot));
      const changes = [...places].flatMap(
        ([slot, place]) => pasts.get(slot)?.map((past) => ({ ...place, past })) ?? [],
      );
      return { firstKnownStep: values.firstKnownStep, changes };
    },
    shareProgress(groupId, steps) {
      const pasts = recent.shares.read(...steps, (progress) => progress.groupId === groupId);
      const changes = [...pasts].flatMap(([{ topicId, partition }, [past = []]]) => {
        const topic = image.topicById(topicId)?.name;
        return topic === undefined ? [] : { topic, partition, past };
      });
      return { firstKnownStep: knownOf(recent.shares), changes };
    },
    leaderChanges(topic) {
      const id = image.topic(topic)?.id;
      return recent.leaderChanges.filter(({ topicId }) => topicId === id);
    },
  };
}
