import { isolateListener } from '../../../common/base/isolate-listener.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Partition, ReplicaListener } from '../partitions/partition.ts';
import { Deliveries, type DeliveryEnvironment } from './deliveries.ts';
import { RecentTraffic, type ReplicaOffsets } from './recent-traffic.ts';
import { TopicTraffic, type Traffic } from './topic-traffic.ts';

/** What is recorded about one replica. */
interface ReplicaHistory {
  readonly traffic: Traffic;
  readonly recentOffsets: ReplicaOffsets;
  readonly deliveries: Deliveries;
}

/** Records the traffic, the offsets and the deliveries of this broker's replicas. */
export class ReplicaRecorders {
  readonly listener: ReplicaListener;
  readonly traffic = new TopicTraffic();
  readonly recentTraffic: RecentTraffic;
  readonly #environment: DeliveryEnvironment;
  readonly #histories = new WeakMap<Partition, ReplicaHistory>();

  constructor({ clock, logger, image }: PickNodeContext<'clock' | 'logger' | 'image'>, replicaCount: () => number) {
    this.#environment = { clock, replicaCount };
    this.recentTraffic = new RecentTraffic(clock);
    this.listener = isolateListener<ReplicaListener>(logger, {
      onReplicaAdded: (partition) => this.#add(partition),
      onPeerRemoved: (partition) => this.of(partition).deliveries.replicaRemoved(),
      onOffsetsChanged: (partition) => {
        const { recentOffsets, deliveries } = this.of(partition);
        this.recentTraffic.updateLogOffsets(recentOffsets, partition.log);
        deliveries.logChanged();
      },
      onAppended: (partition, { baseOffset, lastOffset, sizeBytes }, isMarker) => {
        const { traffic, recentOffsets } = this.of(partition);
        const recordCount = lastOffset - baseOffset + 1;
        traffic.recordsIn += recordCount;
        traffic.bytesIn += sizeBytes;
        this.recentTraffic.recordProduced(recentOffsets, isMarker ? 0 : recordCount, sizeBytes);
      },
      onCounted: (partition, counter) => this.of(partition).traffic[counter]++,
      onMetadataChanged: (changes) => {
        if (changes.partitions.size > 0) this.recentTraffic.metadataChanged(image, changes);
        for (const { name } of changes.deletedTopics.values()) {
          this.traffic.topicDeleted(name);
          this.recentTraffic.topicDeleted(name);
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
    if (recordCount !== undefined) this.recentTraffic.recordConsumed(recentOffsets, recordCount, sizeBytes);
  }

  #add(partition: Partition): ReplicaHistory {
    const { topic, log, registration } = partition;
    const isEmpty = log.logEndOffset === 0;
    const deliveries = new Deliveries(this.#environment, log, isEmpty && registration.partitionEpoch === 0);
    // An empty log may have had consumers before a restart, but has sent them no record. Only other replicas may have.
    if (isEmpty && registration.replicas.length === 1) deliveries.completeFromOffset = 0;
    const history = {
      traffic: this.traffic.of(topic),
      recentOffsets: this.recentTraffic.replicaAdded(topic, log),
      deliveries,
    };
    this.#histories.set(partition, history);
    return history;
  }
}
