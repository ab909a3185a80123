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
    here: '[serves the clients of Kafka 3.9](clients.md): it accepts old request versions, message formats 0 and 1, removed topic configs, and the SCRAM messages of librdkafka before 2.6.1',
    kafka: 'closes the connection, or rejects the config or the authentication',
    affectedClients: "kafka-node, pykafka, Shopify's sarama, kafka-go 0.4.47, kafka-python with `api_version`",
  },
  'new-topic': {
    here: 'when a Metadata request auto-creates a topic, responds only once the topic exists',
    kafka: 'answers UNKNOWN_TOPIC_OR_PARTITION, and creates the topic afterwards',
    affectedClients: "kafkajs's `subscribe`, NestJS, kafka-go's `Writer`",
  },
  'new-coordinator': {
    here: 'responds to the first FindCoordinator request only once it has created the internal topic for that coordinator',
    kafka: 'answers COORDINATOR_NOT_AVAILABLE, and creates the topic afterwards',
    affectedClients: 'clients without retries',
  },
  'first-producer-id': {
    here: 'responds to the first InitProducerId request only once it has a block of producer ids',
    kafka: 'answers COORDINATOR_LOAD_IN_PROGRESS, and gets the block afterwards',
    affectedClients: 'idempotent and transactional producers without retries',
  },
  'instant-transactions': {
    here: 'writes the markers of a transaction at once, and makes the next transaction wait for them',
    kafka: 'writes the markers some milliseconds after the commit, and answers CONCURRENT_TRANSACTIONS until then',
    affectedClients: 'programs that read records or offsets right after they commit a transaction',
  },
  'large-commit': {
    here: 'accepts an OffsetCommit that is larger than `message.max.bytes`, and stores it in parts; rejects such a TxnOffsetCommit with INVALID_COMMIT_OFFSET_SIZE',
    kafka: 'answers UNKNOWN_SERVER_ERROR',
    affectedClients: 'consumers with about 10,000 partitions, or with long metadata',
  },
  'first-rebalance': {
    here: 'assigns partitions to the first member of a new classic or streams group at once, and rebalances again when more members join',
    kafka: 'waits 3 s for more members before the first rebalance',
    affectedClients: 'tests that produce right after starting a consumer at `latest`, and tests with short timeouts',
    properties: ['group.initial.rebalance.delay.ms'],
  },
  'disconnected-members': {
    here: '[removes a dynamic member that has closed its connections](broker.md#dead-consumers-and-nodes) when another member joins, when the broker stops, or when you reset or delete the group',
    kafka: 'waits for the session timeout of that member, usually 30 or 45 s',
    affectedClients: 'applications that exit without closing their consumer',
  },
  'consumer-assignment': {
    here: 'computes a new assignment for a KIP-848 group of up to 20 members at once, unless you set its assignment interval',
    kafka: 'computes at most one assignment per second',
    affectedClients: 'programs that expect partitions right after a restart of their consumer',
  },
  'share-assignment': {
    here: 'tells a share consumer that has no partitions yet to send its next heartbeat early, and assigns new partitions at once',
    kafka: 'makes the consumer wait for the heartbeat interval of 5 s, and for `share.assignment.interval.ms`',
    affectedClients: 'tests that produce right after starting a share consumer, and tests with short timeouts',
  },
  'quick-groups': {
    here: 'on a [test broker](broker.md#defaults), gives KIP-848, share and streams groups a heartbeat interval of 100 ms, and updates assignments and regex subscriptions at once. A KIP-848 member that reconnects gets the response that it missed, and then an interval of 3.5 s',
    kafka: 'uses a heartbeat interval of 5 s, assigns once a second, and resolves regex subscriptions every 10 s',
    affectedClients: 'tests that add a second member or a new topic, and have short timeouts',
  },
  'repeated-tasks': {
    here: 'sends a member of a streams group its tasks again if the member has missed the response that changed them',
    kafka: 'sends each change only once, so the member keeps its old tasks, or is removed after the rebalance timeout',
    affectedClients: 'Kafka Streams applications that lose the response to a heartbeat',
  },
  'short-fetch': {
    here: 'on a broker from `startBroker` without `keepAlive`, responds to an idle fetch (version 11 or later) after at most 200 ms',
    kafka: 'waits as long as the client asks',
    affectedClients: 'tests that stop an idle consumer, which takes 5 s in kafkajs',
  },
  'whole-batches': {
    here: 'puts only whole batches into a Fetch or ShareFetch response',
    kafka: 'fills the response up to its byte limit, so the last batch can be incomplete',
    affectedClients: 'clients and proxies that cannot handle an incomplete batch',
  },
  'small-internal-topics': {
    here: 'gives internal topics one partition, on a broker from `startBroker` without `dataDir` and on a single broker from the Python or Java package',
    kafka: 'gives internal topics 50 partitions',
    affectedClients: 'programs that read only partition 0 of `__consumer_offsets`',
    properties: [
      'offsets.topic.num.partitions',
      'transaction.state.log.num.partitions',
      'share.coordinator.state.topic.num.partitions',
    ],
  },
  'quick-failover': {
    here: 'uses [shorter timeouts](broker.md#defaults) to fence a dead broker and elect a controller, and [does not wait at all if the port of the dead node refuses connections](broker.md#dead-consumers-and-nodes)',
    kafka: 'fences a dead broker after 9 s',
    affectedClients: 'clients that give up in less than 9 s',
    properties: [
      'broker.session.timeout.ms',
      'broker.heartbeat.interval.ms',
      'controller.quorum.election.timeout.ms',
      'controller.quorum.election.backoff.max.ms',
    ],
  },
  'topology-descriptions': {
    here: 'stores the topology descriptions of streams groups',
    kafka: 'stores them only if a plugin is configured',
    affectedClients: 'programs that ask a broker for a topology',
    properties: ['group.streams.topology.description.plugin.class'],
  },
  'users-on-controllers': {
    here: 'also serves DescribeUserScramCredentials on controllers',
    kafka: 'answers UNKNOWN_SERVER_ERROR',
    affectedClients: 'admin clients with `bootstrap.controllers`',
  },
  'package-loggers': {
    here: 'accepts a package name such as `org.apache.kafka.raft` as a logger',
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
