/** Kafka services of different kinds of compose files, each with the health checks that such files have. All serve localhost:9092. */
import type { ContainerOptions } from './engine.ts';
import { CLUSTER_ID, CONFLUENT } from './starts.ts';

interface Service extends ContainerOptions {
  /** Command lines, as `CMD-SHELL` takes them. */
  readonly healthChecks: readonly string[];
}

export const ONE_NODE = {
  KAFKA_NODE_ID: '1',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_LISTENERS: 'PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,OUTSIDE://0.0.0.0:9092',
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:29092,OUTSIDE://localhost:9092',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka:29093',
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
};

export const SERVICES: Readonly<Record<string, Service>> = {
  'cp-kafka beside a ZooKeeper, with only advertised listeners': {
    env: {
      KAFKA_BROKER_ID: '1001',
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT',
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
      KAFKA_METRIC_REPORTERS: 'io.confluent.metrics.reporter.ConfluentMetricsReporter',
      KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR: '1',
      KAFKA_JMX_PORT: '9101',
    },
    healthChecks: [
      'nc -z localhost 9092 && nc -vz -w 5 kafka 29092 && ! nc -z localhost 9101',
      'cub zk-ready zookeeper:2181 30 && cub kafka-ready -b kafka:29092 1 60',
      '/usr/bin/kafka-topics --bootstrap-server kafka:29092 --list',
    ],
  },
  "apache/kafka, as in a workflow's services": {
    env: { ...ONE_NODE, KAFKA_LOG_DIRS: '/tmp/kraft-combined-logs', KAFKA_HEAP_OPTS: '-Xmx512m' },
    healthChecks: [
      '/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092',
      './opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:9092',
      'test -x ./bin/kafka-topics.sh && test -f /tmp/kraft-combined-logs/meta.properties',
    ],
  },
  'cp-kafka 7.2, whose command prepares KRaft': {
    env: ONE_NODE,
    command: [
      'bash',
      '-c',
      `echo "kafka-storage format --ignore-formatted -t ${CLUSTER_ID} -c /etc/kafka/kafka.properties" >> ${CONFLUENT}/ensure && ${CONFLUENT}/run`,
    ],
    healthChecks: [`kafka-cluster cluster-id --bootstrap-server kafka:29092 | grep -e ${CLUSTER_ID}`],
  },
  'bitnami/kafka, with its user': {
    user: '1001:0',
    env: {
      ...Object.fromEntries(Object.entries(ONE_NODE).map(([name, value]) => [name.replace('_', '_CFG_'), value])),
      KAFKA_KRAFT_CLUSTER_ID: 'abcdefghijklmnopqrstuv',
      ALLOW_PLAINTEXT_LISTENER: 'yes',
    },
    healthChecks: [
      '/opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list',
      'grep abcdefghijklmnopqrstuv /bitnami/kafka/data/meta.properties',
    ],
  },
  'wurstmeister/kafka, which creates topics': {
    env: {
      KAFKA_BROKER_ID: '0',
      KAFKA_ADVERTISED_HOST_NAME: 'localhost',
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_CREATE_TOPICS: 'made:3:1:compact',
    },
    healthChecks: ['kafka-topics.sh --bootstrap-server localhost:9092 --describe | grep "PartitionCount: 3.*compact"'],
  },
  "Aspire, which relies on confluent-local's defaults": {
    env: {
      KAFKA_LISTENERS:
        'PLAINTEXT://localhost:29092,CONTROLLER://localhost:29093,PLAINTEXT_HOST://0.0.0.0:9092,PLAINTEXT_INTERNAL://0.0.0.0:9093',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
        'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT,PLAINTEXT_INTERNAL:PLAINTEXT',
      KAFKA_ADVERTISED_LISTENERS:
        'PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092,PLAINTEXT_INTERNAL://kafka:9093',
    },
    healthChecks: ['ub kafka-ready 1 60 --bootstrap-servers=kafka:9093'],
  },
};
