/** The metrics and labels in the queries of public dashboards. */

type Names = Readonly<Record<string, readonly string[]>>;

const PARTITION = ['topic', 'partition'];

/** "Kafka Exporter Overview", number 7589 at grafana.com. */
export const KAFKA_EXPORTER_OVERVIEW: Names = {
  kafka_consumergroup_current_offset: ['consumergroup', 'topic'],
  kafka_consumergroup_lag: ['consumergroup', 'topic'],
  kafka_topic_partition_current_offset: ['topic'],
  kafka_topic_partitions: ['topic'],
};

/** "Kafka Dashboard", number 12460 at grafana.com. */
export const KAFKA_DASHBOARD: Names = {
  kafka_brokers: [],
  kafka_consumergroup_current_offset: ['consumergroup', 'topic'],
  kafka_consumergroup_lag: ['consumergroup', 'topic'],
  kafka_consumergroup_members: ['consumergroup'],
  kafka_topic_partition_current_offset: PARTITION,
  kafka_topic_partition_in_sync_replica: PARTITION,
  kafka_topic_partition_leader: PARTITION,
  kafka_topic_partition_oldest_offset: PARTITION,
  kafka_topic_partition_replicas: PARTITION,
  kafka_topic_partitions: ['topic'],
};

/** "Kafka topic overview" of Grafana's kafka-observ-lib. */
export const GRAFANA_TOPICS: Names = {
  kafka_consumer_lag_millis: ['consumergroup', 'topic'],
  kafka_consumergroup_current_offset: ['consumergroup', 'topic'],
  kafka_consumergroup_lag: ['consumergroup', 'topic'],
  kafka_log_log_logendoffset: PARTITION,
  kafka_log_log_logstartoffset: PARTITION,
  kafka_log_log_size: PARTITION,
  kafka_server_brokertopicmetrics_bytesin_total: ['topic'],
  kafka_server_brokertopicmetrics_bytesout_total: ['topic'],
  kafka_topic_partition_current_offset: PARTITION,
};

/** "Strimzi Kafka", in the examples of the Strimzi operator. */
export const STRIMZI_KAFKA: Names = {
  jvm_gc_collection_seconds_count: [],
  jvm_gc_collection_seconds_sum: [],
  jvm_memory_used_bytes: [],
  jvm_threads_current: [],
  kafka_cluster_partition_atminisr: [],
  kafka_cluster_partition_replicascount: PARTITION,
  kafka_cluster_partition_underminisr: [],
  kafka_controller_controllerstats_uncleanleaderelections_total: [],
  kafka_controller_kafkacontroller_activecontrollercount: [],
  kafka_controller_kafkacontroller_offlinepartitionscount: [],
  kafka_log_log_size: PARTITION,
  kafka_network_socketserver_networkprocessoravgidle_percent: [],
  kafka_server_brokertopicmetrics_bytesin_total: ['topic'],
  kafka_server_brokertopicmetrics_bytesout_total: ['topic'],
  kafka_server_brokertopicmetrics_failedfetchrequests_total: ['topic'],
  kafka_server_brokertopicmetrics_failedproducerequests_total: ['topic'],
  kafka_server_brokertopicmetrics_messagesin_total: ['topic'],
  kafka_server_brokertopicmetrics_totalfetchrequests_total: ['topic'],
  kafka_server_brokertopicmetrics_totalproducerequests_total: ['topic'],
  kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent: [],
  kafka_server_kafkaserver_linux_disk_read_bytes: [],
  kafka_server_kafkaserver_linux_disk_write_bytes: [],
  kafka_server_replicamanager_leadercount: [],
  kafka_server_replicamanager_partitioncount: [],
  kafka_server_replicamanager_underreplicatedpartitions: [],
  kafka_server_socket_server_metrics_connection_count: ['listener'],
  process_open_fds: [],
};

/** The names that stay empty: the lag as a time needs a read of the disk for each partition, and there is no Java machine. */
export const WITHOUT_DATA: readonly string[] = [
  'kafka_consumer_lag_millis',
  'jvm_gc_collection_seconds_count',
  'jvm_gc_collection_seconds_sum',
  'jvm_memory_used_bytes',
  'jvm_threads_current',
];
