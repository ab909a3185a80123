/**
 * The options, classes and scripts that Kafka has removed, with their replacements. The manual's list is generated from
 * this file.
 */

export interface LegacyOption {
  readonly name: string;
  /** The tools without `kafka-`. `*` stands for all jopt-simple tools that have `--bootstrap-server`. */
  readonly tools: readonly string[];
  /** The current option. Without it or a subcommand, the legacy option is ignored. */
  readonly replacement?: string;
  readonly subcommand?: string;
  readonly isFlag?: true;
  /** Set when the value contains a ZooKeeper connect string: the prefix before that string. */
  readonly zooKeeperPrefix?: string;
}

export const LEGACY_OPTIONS: readonly LegacyOption[] = [
  { name: 'zookeeper', tools: ['*'], replacement: 'bootstrap-server', zooKeeperPrefix: '' },
  {
    name: 'authorizer-properties',
    tools: ['acls'],
    replacement: 'bootstrap-server',
    zooKeeperPrefix: 'zookeeper.connect=',
  },
  {
    name: 'broker-list',
    tools: ['*', 'verifiable-producer', 'verifiable-consumer', 'verifiable-share-consumer'],
    replacement: 'bootstrap-server',
  },
  { name: 'bootstrap-servers', tools: ['streams-application-reset'], replacement: 'bootstrap-server' },
  { name: 'whitelist', tools: ['console-consumer'], replacement: 'include' },
  { name: 'topic-white-list', tools: ['replica-verification'], replacement: 'topics-include' },
  { name: 'deleteConfig', tools: ['topics'], replacement: 'delete-config' },
  { name: 'partition', tools: ['get-offsets'], replacement: 'partitions' },
  { name: 'describe', tools: ['features'], subcommand: 'describe', isFlag: true },
  { name: 'new-consumer', tools: ['console-consumer', 'consumer-groups', 'consumer-perf-test'], isFlag: true },
  { name: 'new-producer', tools: ['console-producer'], isFlag: true },
  { name: 'old-producer', tools: ['console-producer'], isFlag: true },
  { name: 'queue-size', tools: ['console-producer'] },
  { name: 'queue-enqueuetimeout-ms', tools: ['console-producer'] },
  { name: 'force', tools: ['topics', 'configs'], isFlag: true },
  { name: 'disable-rack-aware', tools: ['topics'], isFlag: true },
  { name: 'authorizer', tools: ['acls'] },
  { name: 'zk-tls-config-file', tools: ['acls', 'configs'] },
  { name: 'offsets', tools: ['get-offsets'] },
  { name: 'max-wait-ms', tools: ['get-offsets'] },
  { name: 'threads', tools: ['consumer-perf-test'] },
  { name: 'num-fetch-threads', tools: ['consumer-perf-test'] },
  { name: 'batch-size', tools: ['consumer-perf-test'] },
  { name: 'message-size', tools: ['consumer-perf-test'] },
  { name: 'compression-codec', tools: ['consumer-perf-test'] },
  { name: 'execute', tools: ['streams-application-reset'], isFlag: true },
];

const TOOLS = 'org.apache.kafka.tools.';

/** A class that is the value of an option. */
export interface LegacyClass {
  readonly options: readonly string[];
  readonly names: readonly string[];
  readonly replacement: string;
  /** Set for a formatter whose successor prints something else. */
  readonly legacyOutput?: 'offsets' | 'groups' | 'transactions';
}

export const LEGACY_CLASSES: readonly LegacyClass[] = [
  ...['Default', 'Logging', 'NoOp'].map((kind) => ({
    options: ['formatter'],
    names: [
      `kafka.tools.${kind}MessageFormatter`,
      ...(kind === 'Logging' ? [] : [`kafka.consumer.${kind}MessageFormatter`]),
    ],
    replacement: `${TOOLS}consumer.${kind}MessageFormatter`,
  })),
  {
    options: ['formatter'],
    names: [
      'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter',
      'kafka.coordinator.GroupMetadataManager$OffsetsMessageFormatter',
      'kafka.server.OffsetManager$OffsetsMessageFormatter',
    ],
    replacement: `${TOOLS}consumer.OffsetsMessageFormatter`,
    legacyOutput: 'offsets',
  },
  {
    options: ['formatter'],
    names: [
      'kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter',
      'kafka.coordinator.GroupMetadataManager$GroupMetadataMessageFormatter',
    ],
    replacement: `${TOOLS}consumer.GroupMetadataMessageFormatter`,
    legacyOutput: 'groups',
  },
  {
    options: ['formatter'],
    names: ['kafka.coordinator.transaction.TransactionLog$TransactionLogMessageFormatter'],
    replacement: `${TOOLS}consumer.TransactionLogMessageFormatter`,
    legacyOutput: 'transactions',
  },
  {
    options: ['line-reader'],
    names: [
      'kafka.tools.ConsoleProducer$LineMessageReader',
      'kafka.producer.ConsoleProducer$LineMessageReader',
      'kafka.tools.LineMessageReader',
    ],
    replacement: `${TOOLS}LineMessageReader`,
  },
  ...['String', 'Integer', 'Long', 'Default'].map((kind) => ({
    options: ['key-decoder-class', 'value-decoder-class'],
    names: [`kafka.serializer.${kind}Decoder`],
    replacement: `${TOOLS}api.${kind}Decoder`,
  })),
];

/** The removed scripts that are another tool with fixed options. */
export const LEGACY_SCRIPTS: Readonly<Record<string, string>> = {
  'kafka-preferred-replica-election': 'kafka-leader-election --election-type preferred',
};

/** The tools by their main classes, in the last package that each had. */
export const MAIN_CLASSES: Readonly<Record<string, string>> = {
  'org.apache.kafka.tools.AclCommand': 'kafka-acls',
  'org.apache.kafka.tools.BrokerApiVersionsCommand': 'kafka-broker-api-versions',
  'org.apache.kafka.tools.ClientMetricsCommand': 'kafka-client-metrics',
  'org.apache.kafka.tools.ClusterTool': 'kafka-cluster',
  'org.apache.kafka.tools.ConfigCommand': 'kafka-configs',
  'org.apache.kafka.tools.consumer.ConsoleConsumer': 'kafka-console-consumer',
  'org.apache.kafka.tools.ConsoleProducer': 'kafka-console-producer',
  'org.apache.kafka.tools.consumer.ConsoleShareConsumer': 'kafka-console-share-consumer',
  'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand': 'kafka-consumer-groups',
  'org.apache.kafka.tools.ConsumerPerformance': 'kafka-consumer-perf-test',
  'org.apache.kafka.tools.DelegationTokenCommand': 'kafka-delegation-tokens',
  'org.apache.kafka.tools.DeleteRecordsCommand': 'kafka-delete-records',
  'org.apache.kafka.tools.DumpLogSegments': 'kafka-dump-log',
  'org.apache.kafka.tools.EndToEndLatency': 'kafka-e2e-latency',
  'org.apache.kafka.tools.FeatureCommand': 'kafka-features',
  'org.apache.kafka.tools.GetOffsetShell': 'kafka-get-offsets',
  'org.apache.kafka.tools.GroupsCommand': 'kafka-groups',
  'org.apache.kafka.tools.LeaderElectionCommand': 'kafka-leader-election',
  'org.apache.kafka.tools.LogDirsCommand': 'kafka-log-dirs',
  'org.apache.kafka.tools.MetadataQuorumCommand': 'kafka-metadata-quorum',
  'org.apache.kafka.tools.ProducerPerformance': 'kafka-producer-perf-test',
  'org.apache.kafka.tools.reassign.ReassignPartitionsCommand': 'kafka-reassign-partitions',
  'org.apache.kafka.tools.ReplicaVerificationTool': 'kafka-replica-verification',
  'org.apache.kafka.tools.ShareConsumerPerformance': 'kafka-share-consumer-perf-test',
  'org.apache.kafka.tools.consumer.group.ShareGroupCommand': 'kafka-share-groups',
  'kafka.tools.StorageTool': 'kafka-storage',
  'org.apache.kafka.tools.StreamsResetter': 'kafka-streams-application-reset',
  'org.apache.kafka.tools.streams.StreamsGroupCommand': 'kafka-streams-groups',
  'org.apache.kafka.tools.TopicCommand': 'kafka-topics',
  'org.apache.kafka.tools.TransactionsCommand': 'kafka-transactions',
  'org.apache.kafka.tools.VerifiableConsumer': 'kafka-verifiable-consumer',
  'org.apache.kafka.tools.VerifiableProducer': 'kafka-verifiable-producer',
  'org.apache.kafka.tools.VerifiableShareConsumer': 'kafka-verifiable-share-consumer',
  'kafka.Kafka': 'kafka-server-start',
  'kafka.admin.PreferredReplicaLeaderElectionCommand': 'kafka-preferred-replica-election',
  'org.apache.zookeeper.server.quorum.QuorumPeerMain': 'zookeeper-server-start',
  'org.apache.zookeeper.server.ZooKeeperServerMain': 'zookeeper-server-start',
  'org.apache.zookeeper.ZooKeeperMain': 'zookeeper-shell',
  'org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka': 'zookeeper-shell',
};

/** The packages through which the main classes have moved since Kafka 0.8. */
export const LEGACY_PACKAGES: readonly string[] = [
  'kafka.admin',
  'kafka.tools',
  'kafka.consumer',
  'kafka.producer',
  'kafka.perf',
  'org.apache.kafka.clients.tools',
  'org.apache.kafka.tools',
];

/** A tool that was gone by Kafka 2.0, and that ottla does not have. */
interface RemovedTool {
  readonly className: string;
  readonly script?: string;
  /** The equivalent current command, without the address. `TOPIC`, `GROUP` and `FILE` are placeholders. */
  readonly replacement: string;
}

export const REMOVED_TOOLS: readonly RemovedTool[] = [
  {
    className: 'ConsumerOffsetChecker',
    script: 'kafka-consumer-offset-checker',
    replacement: 'kafka-consumer-groups --describe --group GROUP',
  },
  {
    className: 'SimpleConsumerShell',
    script: 'kafka-simple-consumer-shell',
    replacement: 'kafka-console-consumer --topic TOPIC --partition 0 --offset earliest',
  },
  {
    className: 'SimpleConsumerPerformance',
    script: 'kafka-simple-consumer-perf-test',
    replacement: 'kafka-consumer-perf-test --topic TOPIC --num-records 1000',
  },
  {
    className: 'TestEndToEndLatency',
    replacement: 'kafka-e2e-latency --topic TOPIC --num-records 100 --producer-acks 1 --record-size 100',
  },
  {
    className: 'VerifyConsumerRebalance',
    replacement: 'kafka-consumer-groups --describe --group GROUP --members --verbose',
  },
  {
    className: 'ExportZkOffsets',
    replacement: 'kafka-consumer-groups --reset-offsets --group GROUP --all-topics --to-current --dry-run --export',
  },
  {
    className: 'ImportZkOffsets',
    replacement: 'kafka-consumer-groups --reset-offsets --group GROUP --from-file FILE --execute',
  },
  {
    className: 'UpdateOffsetsInZK',
    replacement: 'kafka-consumer-groups --reset-offsets --group GROUP --topic TOPIC --to-earliest --dry-run',
  },
  { className: 'ListTopicCommand', script: 'kafka-list-topic', replacement: 'kafka-topics --describe' },
  { className: 'DeleteTopicCommand', script: 'kafka-delete-topic', replacement: 'kafka-topics --delete --topic TOPIC' },
  { className: 'CreateTopicCommand', script: 'kafka-create-topic', replacement: 'kafka-topics --create --topic TOPIC' },
];
