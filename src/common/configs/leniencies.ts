/**
 * Leniencies: behaviors in which ottla is more forgiving than Apache Kafka, so that an application can pass here and
 * fail there. `--like-kafka` turns all of them off. docs/reference/differences.md shows this table.
 */

interface Leniency {
  /** What ottla does. */
  readonly here: string;
  /** What Apache Kafka does. */
  readonly kafka: string;
  /** The applications that pass here and fail on Kafka. */
  readonly affectedClients: string;
  /** The broker properties to which ottla gives a more lenient default. */
  readonly properties?: readonly string[];
}

const TABLE = {
  'old-clients': {
    here: 'a broker [serves the clients of Kafka 3.9](clients.md): old request versions, message formats 0 and 1, removed topic configs, and the SCRAM nonce of old librdkafka',
    kafka: 'closes the connection, or rejects the config or the authentication',
    affectedClients: "kafka-node, pykafka, Shopify's sarama, kafka-go 0.4.47, kafka-python with `api_version`",
  },
  'new-topic': {
    here: 'Metadata waits for a topic that it creates, also for a deleted topic that is named again',
    kafka: 'answers UNKNOWN_TOPIC_OR_PARTITION, and creates the topic afterwards',
    affectedClients: "kafkajs's `subscribe`, NestJS, kafka-go's `Writer`",
  },
  'new-coordinator': {
    here: 'the first FindCoordinator for groups, transactions or share state waits for its internal topic',
    kafka: 'answers COORDINATOR_NOT_AVAILABLE, and creates the topic afterwards',
    affectedClients: 'clients without retries',
  },
  'first-producer-id': {
    here: "a broker's first InitProducerId waits for a block of producer ids",
    kafka: 'answers COORDINATOR_LOAD_IN_PROGRESS, and gets the block afterwards',
    affectedClients: 'idempotent and transactional producers without retries',
  },
  'instant-transactions': {
    here: 'the markers of a transaction are written at once, and the next transaction waits for them',
    kafka: 'writes the markers some milliseconds after the commit, and answers CONCURRENT_TRANSACTIONS until then',
    affectedClients: 'programs that read records or offsets right after the commit',
  },
  'large-commit': {
    here: 'an OffsetCommit of more than `message.max.bytes` is stored in parts',
    kafka: 'answers UNKNOWN_SERVER_ERROR',
    affectedClients: 'consumers with about 10,000 partitions, or with long metadata',
  },
  'first-rebalance': {
    here: 'a new classic or streams group gets its partitions at once, so members that start together rebalance once more',
    kafka: 'waits 3 s for more members',
    affectedClients: 'tests that write right after a consumer has started at `latest`; short timeouts',
    properties: ['group.initial.rebalance.delay.ms'],
  },
  'disconnected-members': {
    here: "a join, a clean shutdown and ottla's group commands [remove dynamic members that have closed their connections](broker.md#dead-consumers-and-nodes)",
    kafka: 'waits for their session timeout, usually 30 or 45 s',
    affectedClients: 'applications that exit without closing their consumer',
  },
  'consumer-assignment': {
    here: 'a KIP-848 group of up to 20 members is assigned at once, unless you set its assignment interval',
    kafka: 'assigns once a second',
    affectedClients: 'programs that expect partitions right after a restart of their consumer',
  },
  'share-assignment': {
    here: 'a member of a share group that waits for partitions is told to send its next heartbeat early, and new partitions are assigned at once',
    kafka: 'lets it wait for the heartbeat interval of 5 s, and for `share.assignment.interval.ms`',
    affectedClients: 'tests that write right after a share consumer has started; short timeouts',
  },
  'quick-groups': {
    here: 'on a test broker, members of consumer, share and streams groups send a heartbeat every 100 ms, and assignments and patterns follow a change at once; a KIP-848 member that reconnects gets the response that it missed, and a heartbeat of 3.5 s',
    kafka: 'has a heartbeat of 5 s, assigns once a second, and resolves patterns every 10 s',
    affectedClients: 'tests with a second member or a new topic; short timeouts',
  },
  'repeated-tasks': {
    here: 'a member of a streams group that has missed a change of its tasks within an epoch gets them again',
    kafka: 'tells each change once, so the member keeps its old tasks, or is removed after the rebalance timeout',
    affectedClients: 'Kafka Streams applications that lose the response to a heartbeat',
  },
  'short-fetch': {
    here: 'a fetch of version 11 or later waits 200 ms at most on a broker of `startBroker` without `keepAlive`',
    kafka: 'waits as long as the client asks',
    affectedClients: 'tests that stop an idle consumer, which takes 5 s in kafkajs',
  },
  'whole-batches': {
    here: 'a response to Fetch or ShareFetch has only whole batches',
    kafka: 'fills the byte limit, so that the last batch can be cut',
    affectedClients: 'clients and proxies that cannot read a cut batch',
  },
  'small-internal-topics': {
    here: 'internal topics have one partition in `startBroker` without `dataDir`, and on a single broker of the Python and Java packages',
    kafka: 'gives them 50',
    affectedClients: 'programs that read partition 0 of `__consumer_offsets`',
    properties: [
      'offsets.topic.num.partitions',
      'transaction.state.log.num.partitions',
      'share.coordinator.state.topic.num.partitions',
    ],
  },
  'quick-failover': {
    here: 'a cluster fences a dead broker and elects a controller [sooner](broker.md#defaults), and [at once when its port refuses connections](broker.md#dead-consumers-and-nodes)',
    kafka: 'fences it after 9 s',
    affectedClients: 'clients that give up in less than 9 s',
    properties: [
      'broker.session.timeout.ms',
      'broker.heartbeat.interval.ms',
      'controller.quorum.election.timeout.ms',
      'controller.quorum.election.backoff.max.ms',
    ],
  },
  'topology-descriptions': {
    here: 'the descriptions of the topologies of streams groups are kept',
    kafka: 'keeps them only with a plugin',
    affectedClients: 'programs that ask a broker for a topology',
    properties: ['group.streams.topology.description.plugin.class'],
  },
  'users-on-controllers': {
    here: 'controllers serve DescribeUserScramCredentials',
    kafka: 'answers UNKNOWN_SERVER_ERROR',
    affectedClients: 'admin clients with `bootstrap.controllers`',
  },
  'package-loggers': {
    here: 'a package such as `org.apache.kafka.raft` is a logger',
    kafka: 'answers INVALID_CONFIG, unless its `log4j2.yaml` names the package',
    affectedClients: 'scripts that change log levels',
  },
} as const satisfies Readonly<Record<string, Leniency>>;

export type LeniencyId = keyof typeof TABLE;
export const LENIENCIES: Readonly<Record<LeniencyId, Leniency>> = TABLE;

/** The leniencies that a node has. */
export type Leniencies = ReadonlySet<LeniencyId>;

export function lenienciesOf(isLikeKafka = false): Leniencies {
  return new Set(isLikeKafka ? [] : (Object.keys(TABLE) as LeniencyId[]));
}

/** Removes the defaults that belong to leniencies which are off, so that Kafka's defaults apply. */
export function applicableDefaults(
  leniencies: Leniencies,
  defaults: Iterable<readonly [string, string]>,
): Map<string, string> {
  const remaining = new Map(defaults);
  for (const id of lenienciesOf()) {
    if (leniencies.has(id)) continue;
    for (const name of LENIENCIES[id].properties ?? []) remaining.delete(name);
  }
  return remaining;
}
