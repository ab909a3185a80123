import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import { type Exposition, labelsOf } from './exposition.ts';

const RUNNING = 3;
const STARTING = 1;
const CONTROLLED_SHUTDOWN = 6;

const TOPIC_COUNTERS = [
  ['recordsIn', 'messagesin', 'Records produced'],
  ['bytesIn', 'bytesin', 'Bytes produced'],
  ['bytesOut', 'bytesout', 'Bytes fetched by consumers'],
  ['appends', 'totalproducerequests', 'Produce requests, counted per partition'],
  ['reads', 'totalfetchrequests', 'Fetch requests, counted per partition'],
  ['failedAppends', 'failedproducerequests', 'Produce requests that failed on the broker'],
  ['failedReads', 'failedfetchrequests', 'Fetch requests that failed on the broker'],
] as const;

/** The traffic of this broker by topic, and a series without a topic for all of it, as in Kafka. */
export function writeTrafficMetrics(exposition: Exposition, traffic: BrokerView['traffic']): void {
  const { total } = traffic;
  const topics = [...traffic.topics].map(([topic, counts]) => ({ labels: labelsOf({ topic }), counts }));
  for (const [count, name, help] of TOPIC_COUNTERS) {
    const family = exposition.counter(`kafka_server_brokertopicmetrics_${name}_total`, help);
    for (const { labels, counts } of topics) family.add(counts[count], labels);
    family.add(total[count]);
  }
  const replicaManagerCounter = (name: string, help: string, value: number): void =>
    exposition.counter(`kafka_server_replicamanager_${name}_total`, help).add(value);
  replicaManagerCounter('isrshrinks', 'ISR shrinks of the partitions that this broker leads', total.isrShrinks);
  replicaManagerCounter('isrexpands', 'ISR expansions of the partitions that this broker leads', total.isrExpands);
}

/** Returns the reason why a broker does not serve its clients as it should; undefined when it does. */
export function unhealthyReason({ node, metadata, quorum, onlineDataDirs }: BrokerView): string | undefined {
  const registration = metadata.brokers.get(node.nodeId);
  const offline = node.logDirs.filter((directory) => !onlineDataDirs().includes(directory));
  if (offline.length > 0) return `the data directory ${offline.join(', ')} has failed`;
  if (!quorum().hasLeader) return 'the cluster has no active controller';
  if (registration === undefined) return 'the broker is not registered';
  if (registration.inControlledShutdown) return 'the broker is stopping';
  if (registration.fenced) return 'the controller has fenced the broker, because its heartbeats did not arrive';
  return undefined;
}

/** The state of this broker and its disks. */
export function writeBrokerMetrics(exposition: Exposition, { node, metadata, onlineDataDirs }: BrokerView): void {
  const registration = metadata.brokers.get(node.nodeId);
  const state =
    registration === undefined || registration.fenced
      ? STARTING
      : registration.inControlledShutdown
        ? CONTROLLED_SHUTDOWN
        : RUNNING;
  exposition.gauge('kafka_server_kafkaserver_brokerstate', '3 while the broker serves clients').add(state);
  exposition
    .gauge('kafka_log_logmanager_offlinelogdirectorycount', 'Offline log directories')
    .add(node.logDirs.length - onlineDataDirs().length);
}

/**
 * True for the one broker that reports the cluster-wide metrics, because dashboards sum the series of all brokers. It
 * is the active controller or, when that has no HTTP port, the unfenced broker with the lowest id.
 */
export function reportsForCluster({ node, metadata, quorum }: BrokerView): boolean {
  const { leaderId } = quorum().leader;
  const alive = [...metadata.brokers.values()].filter(({ fenced }) => !fenced).map(({ id }) => id);
  return node.nodeId === (leaderId !== undefined && alive.includes(leaderId) ? leaderId : Math.min(...alive));
}

/** Writes the broker info and the controller metrics. */
export function writeClusterMetrics(
  exposition: Exposition,
  { node, metadata: image, quorum }: BrokerView,
  isClusterReporter: boolean,
  uncleanElections: number,
): void {
  const listener = image.brokers.get(node.nodeId)?.listeners[0];
  if (listener !== undefined) {
    exposition
      .gauge('kafka_broker_info', 'The address of a broker')
      .add(1, labelsOf({ id: node.nodeId, address: `${listener.host}:${listener.port}` }));
  }
  if (!isClusterReporter) return;
  let offline = 0;
  let imbalanced = 0;
  for (const { partitions } of image.topics()) {
    for (const { leader, replicas } of partitions) {
      if (leader < 0) offline++;
      else if (leader !== replicas[0]) imbalanced++;
    }
  }
  const fenced = [...image.brokers.values()].filter((broker) => broker.fenced).length;
  const active = image.brokers.size - fenced;
  const hasController = quorum().hasLeader;
  const gauge = (name: string, help: string, value: number): void =>
    exposition.gauge(`kafka_controller_kafkacontroller_${name}`, help).add(value);
  exposition.gauge('kafka_brokers', 'Active brokers').add(active);
  gauge('activecontrollercount', '1 when the cluster has an active controller', Number(hasController));
  gauge('activebrokercount', 'Active brokers', active);
  gauge('fencedbrokercount', 'Fenced brokers', fenced);
  gauge('globaltopiccount', 'Topics', image.topicCount);
  gauge('globalpartitioncount', 'Partitions', image.partitionCount);
  gauge('offlinepartitionscount', 'Offline partitions, which have no leader', offline);
  gauge('preferredreplicaimbalancecount', 'Partitions whose leader is not the preferred replica', imbalanced);
  exposition
    .counter('kafka_controller_controllerstats_uncleanleaderelections_total', 'Unclean leader elections')
    .add(uncleanElections);
}

/** Starts counting unclean leader elections. Returns a getter for the count. */
export function countUncleanElections({ metadata, onMetadataChange }: BrokerView): () => number {
  let count = 0;
  onMetadataChange((changes) => {
    for (const [topicId, partitions] of changes.partitions) {
      for (const [index, before] of partitions) {
        const leader = metadata.partition(topicId, index)?.leader ?? -1;
        if (before === undefined || leader < 0 || leader === before.leader) continue;
        if (!before.isr.includes(leader) && !before.elr.includes(leader)) count++;
      }
    }
  });
  return () => count;
}

/** The open connections of clients and other brokers. */
export function writeConnectionMetrics(exposition: Exposition, broker: BrokerView): void {
  const byListener = new Map<string, number>();
  const bySoftware = new Map<string, number>();
  for (const info of broker.connections()) {
    const { clientSoftwareName, clientSoftwareVersion } = info;
    const listener = info.listener.name;
    const software = labelsOf({ clientSoftwareName, clientSoftwareVersion, listener });
    byListener.set(listener, getOrInsert(byListener, listener, () => 0) + 1);
    bySoftware.set(software, getOrInsert(bySoftware, software, () => 0) + 1);
  }
  const connections = exposition.gauge('kafka_server_socket_server_metrics_connection_count', 'Open connections');
  const software = exposition.gauge(
    'kafka_server_socket_server_metrics_connections_software',
    'Open connections by client library',
  );
  for (const [listener, count] of byListener) connections.add(count, labelsOf({ listener }));
  for (const [labels, count] of bySoftware) software.add(count, labels);
}

/**
 * Writes the quotas and their throttling. There is a series per quota, not per client, because client ids are
 * unbounded.
 */
export function writeQuotaMetrics(exposition: Exposition, broker: BrokerView): void {
  const limits = exposition.gauge('kafka_server_quota_limit', 'The value of a quota');
  const counts = exposition.counter(
    'kafka_server_quota_throttled_total',
    'Requests and connections that exceeded a quota',
  );
  const times = exposition.counter('kafka_server_quota_throttle_seconds_total', 'Throttle time caused by a quota');
  const label = (name: string | null | undefined): string => (name === null ? '<default>' : (name ?? ''));
  for (const { key, entity, limit, throttleCount, throttleTimeMs } of broker.quotas()) {
    const { user, clientId, ip } = entity;
    const labels = labelsOf({ quota: key, user: label(user), client_id: label(clientId), ip: label(ip) });
    limits.add(limit, labels);
    counts.add(throttleCount, labels);
    times.add(throttleTimeMs / 1000, labels);
  }
  const accepts = exposition.counter(
    'kafka_server_socket_server_metrics_connection_accept_throttle_seconds_total',
    'Throttle time caused by max.connection.creation.rate',
  );
  for (const [listener, { throttleTimeMs }] of broker.acceptThrottles()) {
    accepts.add(throttleTimeMs / 1000, labelsOf({ listener }));
  }
}

/** The metadata quorum's metrics, under both prefixes that dashboards use. */
export class QuorumMetrics {
  #lastScrapeMs = 0;
  #lastEndOffset: number | undefined;

  write(exposition: Exposition, broker: BrokerView, nowMs: number): void {
    const { leader, highWatermark, logEndOffset, state, votedId } = broker.quorum();
    const isLeader = state === 'Leader';
    const rate =
      this.#lastEndOffset === undefined || nowMs <= this.#lastScrapeMs
        ? 0
        : Math.max(0, logEndOffset - this.#lastEndOffset) / ((nowMs - this.#lastScrapeMs) / 1000);
    this.#lastScrapeMs = nowMs;
    this.#lastEndOffset = logEndOffset;
    for (const prefix of ['kafka_server_raftmetrics', 'kafka_server_raft_metrics']) {
      const gauge = (name: string, help: string, value: number, labels = ''): void =>
        exposition.gauge(`${prefix}_${name}`, help).add(value, labels);
      gauge('current_leader', 'The id of the active controller; -1 when it is unknown', leader.leaderId ?? -1);
      gauge('current_epoch', 'The epoch of the quorum', leader.epoch);
      gauge('current_vote', 'The id of the node that this node voted for; -1 for none', votedId ?? -1);
      gauge('current_state', 'The role of this node in the quorum', 1, labelsOf({ current_state: state }));
      gauge('high_watermark', 'The high watermark of the metadata log', highWatermark);
      gauge('log_end_offset', 'The end offset of the metadata log', logEndOffset);
      gauge('append_records_rate', 'Metadata records appended by the leader per second', isLeader ? rate : 0);
      gauge('fetch_records_rate', 'Metadata records fetched by a follower per second', isLeader ? 0 : rate);
    }
  }
}
