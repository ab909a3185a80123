import type { TimeSlicer } from '../../common/base/async/time-slicer.ts';
import type { BrokerView, ReplicaView } from '../../server/broker/broker-view.ts';
import type { TopicImage } from '../../server/metadata/metadata-image.ts';
import { type Exposition, labelsOf } from './exposition.ts';

/** The number of partitions between checks whether to yield to the event loop. */
const PARTITIONS_PER_YIELD_CHECK = 64;

/** The partitions that have a replica on this broker, with the names of Kafka's own metrics. */
export async function writeReplicaMetrics(
  exposition: Exposition,
  partitions: readonly ReplicaView[],
  timeSlicer: TimeSlicer,
): Promise<void> {
  const size = exposition.gauge('kafka_log_log_size', 'Log size in bytes');
  const start = exposition.gauge('kafka_log_log_logstartoffset', 'The log start offset');
  const end = exposition.gauge('kafka_log_log_logendoffset', 'The log end offset');
  const replicas = exposition.gauge('kafka_cluster_partition_replicascount', 'Replicas; 0 on followers');
  const underReplicated = exposition.gauge(
    'kafka_cluster_partition_underreplicated',
    '1 when the partition is under-replicated',
  );
  const underMinIsr = exposition.gauge(
    'kafka_cluster_partition_underminisr',
    '1 when the ISR is smaller than min.insync.replicas',
  );
  const atMinIsr = exposition.gauge(
    'kafka_cluster_partition_atminisr',
    '1 when the ISR size equals min.insync.replicas',
  );
  const counts = { leader: 0, underReplicated: 0, underMinIsr: 0, atMinIsr: 0 };
  for (const [i, { topic, partition, log, leadership, isr, registration }] of partitions.entries()) {
    if (i % PARTITIONS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
    // Not labelsOf: topic names need no escaping, and this runs thousands of times.
    const labels = `{topic="${topic}",partition="${partition}"}`;
    const isLeader = leadership !== undefined;
    const minIsr = leadership?.minInsyncReplicas ?? 0;
    const isUnderReplicated = isLeader && isr.length < registration.replicas.length;
    const isUnderMinIsr = isLeader && isr.length < minIsr;
    const isAtMinIsr = isLeader && isr.length === minIsr;
    size.add(log.sizeBytes, labels);
    start.add(log.logStartOffset, labels);
    end.add(log.logEndOffset, labels);
    replicas.add(isLeader ? registration.replicas.length : 0, labels);
    underReplicated.add(Number(isUnderReplicated), labels);
    underMinIsr.add(Number(isUnderMinIsr), labels);
    atMinIsr.add(Number(isAtMinIsr), labels);
    counts.leader += Number(isLeader);
    counts.underReplicated += Number(isUnderReplicated);
    counts.underMinIsr += Number(isUnderMinIsr);
    counts.atMinIsr += Number(isAtMinIsr);
  }
  const gauge = (name: string, help: string, value: number): void =>
    exposition.gauge(`kafka_server_replicamanager_${name}`, help).add(value);
  gauge('partitioncount', 'Partitions with a replica on this broker', partitions.length);
  gauge('leadercount', 'Partitions that this broker leads', counts.leader);
  gauge('underreplicatedpartitions', 'Under-replicated partitions that this broker leads', counts.underReplicated);
  gauge('underminisrpartitioncount', 'Partitions below min.insync.replicas that this broker leads', counts.underMinIsr);
  gauge('atminisrpartitioncount', 'Partitions at min.insync.replicas that this broker leads', counts.atMinIsr);
}

/** The topics of the cluster, with the names of kafka_exporter. */
export async function writeTopicMetrics(
  exposition: Exposition,
  broker: BrokerView,
  isClusterReporter: boolean,
  timeSlicer: TimeSlicer,
): Promise<void> {
  const gauge = (name: string, help: string) => exposition.gauge(`kafka_topic_${name}`, help);
  const count = gauge('partitions', 'Partitions of a topic');
  const current = gauge('partition_current_offset', 'The offset of the next record for consumers');
  const oldest = gauge('partition_oldest_offset', 'The log start offset');
  const leader = gauge('partition_leader', 'The id of the leader; -1 when there is none');
  const isPreferred = gauge('partition_leader_is_preferred', '1 when the preferred replica is the leader');
  const replicas = gauge('partition_replicas', 'Replicas');
  const inSync = gauge('partition_in_sync_replica', 'In-sync replicas');
  const isUnderReplicated = gauge('partition_under_replicated_partition', '1 when the partition is under-replicated');
  // Each partition must be reported by one broker only.
  const isReportedHere = (leaderId: number): boolean =>
    leaderId < 0 ? isClusterReporter : leaderId === broker.node.nodeId;
  // Copied, because the topics may change while this function yields.
  const topics: readonly TopicImage[] = [...broker.metadata.topics()];
  let written = 0;
  for (const { name: topic, partitions } of topics) {
    const first = partitions[0];
    if (first !== undefined && isReportedHere(first.leader)) count.add(partitions.length, labelsOf({ topic }));
    for (const [partition, registration] of partitions.entries()) {
      if (++written % PARTITIONS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
      if (!isReportedHere(registration.leader)) continue;
      const labels = `{topic="${topic}",partition="${partition}"}`;
      const log = broker.replica(topic, partition)?.log;
      if (log !== undefined) {
        current.add(log.highWatermark, labels);
        oldest.add(log.logStartOffset, labels);
      }
      leader.add(registration.leader, labels);
      isPreferred.add(Number(registration.leader === registration.replicas[0]), labels);
      replicas.add(registration.replicas.length, labels);
      inSync.add(registration.isr.length, labels);
      isUnderReplicated.add(Number(registration.isr.length < registration.replicas.length), labels);
    }
  }
}
