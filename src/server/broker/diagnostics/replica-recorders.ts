import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { isolateListener } from '../../../common/base/isolate-listener.ts';
import { MetricHistory, type Sampled, STEP_COUNT, STEP_MS } from '../../../common/base/metric-history.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Partition, ReplicaListener } from '../partitions/partition.ts';
import { Deliveries, type DeliveryEnvironment } from './deliveries.ts';
import { TopicTraffic, type Traffic } from './topic-traffic.ts';

const MAX_LEADER_CHANGES = 20_000;

/** The traffic counters of a topic on this broker. */
interface TopicTotals extends Sampled {
  recordsIn: number;
  bytesIn: number;
  recordsOut: number;
  bytesOut: number;
}

/** The offsets of a replica that consumers can read, as they were last seen. */
interface ReplicaOffsets extends Sampled {
  readonly totals: TopicTotals;
  startOffset: number;
  endOffset: number;
}

export interface LeaderChange {
  readonly timeMs: number;
  readonly topicId: string;
  /** -1 = none. */
  readonly from: number;
  readonly to: number;
  /** The number of the topic's partitions that changed in this way. */
  count: number;
}

/** What is recorded about one replica. */
interface ReplicaHistory {
  readonly traffic: Traffic;
  readonly recentOffsets: ReplicaOffsets;
  readonly deliveries: Deliveries;
}

type Environment = DeliveryEnvironment & PickNodeContext<'logger' | 'image'>;

/**
 * Records the traffic and the deliveries of this broker's replicas. For the charts of the web UI, it also keeps the last
 * 15 minutes of their traffic and offsets. Idle partitions cost nothing.
 */
export class ReplicaRecorders {
  readonly listener: ReplicaListener;
  readonly traffic = new TopicTraffic();
  /** By name, for the topics of which this broker has had a replica. */
  readonly topicTotals = new Map<string, TopicTotals>();
  readonly totals = new MetricHistory<TopicTotals>((totals) => [
    totals.recordsIn,
    totals.bytesIn,
    totals.recordsOut,
    totals.bytesOut,
  ]);
  readonly offsets = new MetricHistory<ReplicaOffsets>((offsets) => [offsets.startOffset, offsets.endOffset]);
  /** The changes in the whole cluster, oldest first. */
  readonly leaderChanges: LeaderChange[] = [];
  readonly startMs: number;
  readonly #environment: Environment;
  readonly #histories = new WeakMap<Partition, ReplicaHistory>();

  constructor(environment: Environment) {
    const { clock, logger } = environment;
    this.#environment = environment;
    this.startMs = clock.nowMs();
    this.listener = isolateListener<ReplicaListener>(logger, {
      onReplicaAdded: (partition) => this.#add(partition),
      onPeerRemoved: (partition) => this.of(partition).deliveries.replicaRemoved(),
      onOffsetsChanged: (partition) => {
        const { recentOffsets, deliveries } = this.of(partition);
        const { logStartOffset, highWatermark } = partition.log;
        deliveries.logChanged();
        if (highWatermark === recentOffsets.endOffset && logStartOffset === recentOffsets.startOffset) return;
        this.offsets.beforeChange(recentOffsets, clock.nowMs());
        recentOffsets.startOffset = logStartOffset;
        recentOffsets.endOffset = highWatermark;
      },
      onAppended: (partition, { baseOffset, lastOffset, sizeBytes }, isMarker) => {
        const { traffic, recentOffsets } = this.of(partition);
        const recordCount = lastOffset - baseOffset + 1;
        traffic.recordsIn += recordCount;
        traffic.bytesIn += sizeBytes;
        this.totals.beforeChange(recentOffsets.totals, clock.nowMs());
        recentOffsets.totals.recordsIn += isMarker ? 0 : recordCount;
        recentOffsets.totals.bytesIn += sizeBytes;
      },
      onCounted: (partition, counter) => this.of(partition).traffic[counter]++,
      onMetadataChanged: (changes) => {
        if (changes.partitions.size > 0) this.#recordLeaderChanges(changes);
        for (const { name } of changes.deletedTopics.values()) {
          this.traffic.topicDeleted(name);
          this.topicTotals.delete(name);
        }
      },
    });
  }

  of(partition: Partition): ReplicaHistory {
    return this.#histories.get(partition) ?? this.#add(partition);
  }

  /** Counts records that a consumer gets. The charts leave out ottla's web UI and tools, which pass no `recordCount`. */
  recordConsumed(partition: Partition, sizeBytes: number, recordCount: number | undefined): void {
    const { traffic, recentOffsets } = this.of(partition);
    traffic.bytesOut += sizeBytes;
    if (recordCount === undefined) return;
    this.totals.beforeChange(recentOffsets.totals, this.#environment.clock.nowMs());
    recentOffsets.totals.recordsOut += recordCount;
    recentOffsets.totals.bytesOut += sizeBytes;
  }

  #add(partition: Partition): ReplicaHistory {
    const { topic, log, registration } = partition;
    const isEmpty = log.logEndOffset === 0;
    const deliveries = new Deliveries(this.#environment, log, isEmpty && registration.partitionEpoch === 0);
    // An empty log may have had consumers before a restart, but has sent them no record. Only other replicas may have.
    if (isEmpty && registration.replicas.length === 1) deliveries.completeFromOffset = 0;
    const totals = getOrInsert(this.topicTotals, topic, () => ({
      sampledStep: 0,
      recordsIn: 0,
      bytesIn: 0,
      recordsOut: 0,
      bytesOut: 0,
    }));
    const history = {
      traffic: this.traffic.of(topic),
      recentOffsets: { sampledStep: 0, totals, startOffset: log.logStartOffset, endOffset: log.highWatermark },
      deliveries,
    };
    this.#histories.set(partition, history);
    return history;
  }

  #recordLeaderChanges(changes: MetadataDelta): void {
    const all = this.leaderChanges;
    const timeMs = this.#environment.clock.nowMs();
    for (const [topicId, partitions] of changes.partitions) {
      const first = all.length;
      for (const [index, before] of partitions) {
        const to = this.#environment.image.topicById(topicId)?.partitions[index]?.leader ?? -1;
        if (before === undefined || before.leader === to) continue;
        const known = all.slice(first).find((change) => change.from === before.leader && change.to === to);
        if (known !== undefined) known.count++;
        else all.push({ timeMs, topicId, from: before.leader, to, count: 1 });
      }
    }
    const oldCount = all.findIndex((change) => change.timeMs >= timeMs - (STEP_COUNT + 1) * STEP_MS);
    all.splice(0, oldCount < 0 ? all.length : Math.max(oldCount, all.length - MAX_LEADER_CHANGES));
  }
}
