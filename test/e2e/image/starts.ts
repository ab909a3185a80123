/** How each Kafka module of Testcontainers starts its container: the variables, the command, the script and the wait. */
import type { Container, ContainerOptions } from './engine.ts';

/** The port of the host to which a module's port is mapped. */
export const MAPPED_PORT = 32768;
export const CLUSTER_ID = '4L6g3nShT-eMCtK--X86sw';
export const CONFLUENT = '/etc/confluent/docker';
export const RUNNING = /Transitioning from RECOVERY to RUNNING/;
const ZOOKEEPER_STARTED = /\[KafkaServer id=\d+\] started/;
const IN_TMP = '/tmp/testcontainers_start.sh';

export interface ModuleStart {
  readonly options: ContainerOptions;
  /** The place to which the module copies its script, once the container runs and its port is known. */
  readonly path: string;
  readonly mode?: string;
  readonly script: (container: Container) => readonly string[];
  /** A line of the log, or the ports that must be open. */
  readonly waitsFor: RegExp | readonly number[];
  /** A command with which the user waits, because the module does not. */
  readonly userWaitsWith?: readonly string[];
}

const COMMON = {
  KAFKA_INTER_BROKER_LISTENER_NAME: 'BROKER',
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: '1',
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: '9223372036854775807',
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
};
const WITHOUT_KRAFT = {
  ...COMMON,
  KAFKA_BROKER_ID: '1',
  KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
};
const ZOOKEEPER = { KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181' };
const QUORUM = {
  KAFKA_NODE_ID: '1',
  KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9094',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
};
const ROLES = { KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER' };
const KRAFT = {
  ...WITHOUT_KRAFT,
  ...QUORUM,
  ...ROLES,
  KAFKA_LISTENERS: `${WITHOUT_KRAFT.KAFKA_LISTENERS},CONTROLLER://0.0.0.0:9094`,
};
const JAVA = {
  ...COMMON,
  ...QUORUM,
  ...ROLES,
  CLUSTER_ID,
  KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094',
};
/** With ZooKeeper too, .NET names a listener and a quorum for controllers. */
const DOTNET = {
  ...WITHOUT_KRAFT,
  ...QUORUM,
  CLUSTER_ID,
  KAFKA_LISTENERS: 'PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094',
};

const BASH = '#!/bin/bash';
const NO_ENSURE = `echo '' > ${CONFLUENT}/ensure`;
const awaiting = (path: string, shell = ''): string => `until [ -f ${path} ]; do sleep 0.1; done; ${shell} ${path}`;
const advertise = (broker: string): string =>
  `export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${MAPPED_PORT},BROKER://${broker}`;
const zookeeper = (file: string): string[] => [
  `printf 'clientPort=2181\\ndataDir=/var/lib/zookeeper/data\\n' > ${file}`,
  `zookeeper-server-start ${file} &`,
];
const format = (options: string): string[] => [
  `sed -i /KAFKA_ZOOKEEPER_CONNECT/d ${CONFLUENT}/configure`,
  `echo 'kafka-storage format --ignore-formatted -c /etc/kafka/kafka.properties ${options}' >> ${CONFLUENT}/configure`,
];

function java(last: string, env: Record<string, string> = {}): ModuleStart {
  return {
    options: { env: { ...JAVA, ...env }, command: ['sh', '-c', awaiting(IN_TMP)], ports: { [MAPPED_PORT]: 9092 } },
    path: IN_TMP,
    script: ({ name }) => [BASH, advertise(`${name}:9093`), last],
    waitsFor: RUNNING,
  };
}

/** Java's deprecated class and Node's module start alike. */
function belowSh(
  env: Record<string, string>,
  lines: readonly string[],
  waitsFor: ModuleStart['waitsFor'],
): ModuleStart {
  return {
    options: { env, entrypoint: ['sh'], command: ['-c', awaiting(IN_TMP)], ports: { [MAPPED_PORT]: 9093 } },
    path: IN_TMP,
    script: ({ name }) => [BASH, advertise(`${name}:9092`), ...lines, `${CONFLUENT}/run`],
    waitsFor,
  };
}

function python(env: Record<string, string>, lines: readonly string[], waitsFor: RegExp): ModuleStart {
  const steps = [`. ${CONFLUENT}/bash-config`, `${CONFLUENT}/configure`, `${CONFLUENT}/launch`];
  return {
    options: { env, command: ['sh', '-c', awaiting('/tc-start.sh', 'sh')], ports: { [MAPPED_PORT]: 9093 } },
    path: '/tc-start.sh',
    mode: '644',
    script: () => [...lines, advertise(`$(hostname -i | cut -d' ' -f1):9092`), ...steps],
    waitsFor,
  };
}

function dotnet(env: Record<string, string>, lines: readonly string[], run: string, waitsFor: RegExp): ModuleStart {
  const path = '/testcontainers.sh';
  return {
    options: { env, entrypoint: ['/bin/sh', '-c'], command: [awaiting(path)], ports: { [MAPPED_PORT]: 9092 } },
    path,
    script: ({ address }) => [BASH, ...lines, advertise(`${address}:9093,`), `exec ${run}`],
    waitsFor,
  };
}

const IN_SBIN = '/usr/sbin/testcontainers_start.sh';
export const GO: ModuleStart = {
  options: {
    env: { ...KRAFT, KAFKA_REST_BOOTSTRAP_SERVERS: KRAFT.KAFKA_LISTENERS },
    entrypoint: ['sh'],
    command: ['-c', awaiting(IN_SBIN, 'bash')],
    ports: { [MAPPED_PORT]: 9093 },
  },
  path: IN_SBIN,
  script: ({ name }) => [
    `source ${CONFLUENT}/bash-config`,
    advertise(`${name}:9092`),
    ...format('-t "$(kafka-storage random-uuid)"'),
    NO_ENSURE,
    `${CONFLUENT}/configure`,
    `${CONFLUENT}/launch`,
  ],
  waitsFor: RUNNING,
};

const NODE = { KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: 'false', KAFKA_ADVERTISED_LISTENERS: 'BROKER://localhost:9092' };

/** Node's module with `withSaslSslListener`. The test copies the key store. */
export const NODE_WITH_SCRAM: ModuleStart = belowSh(
  {
    ...KRAFT,
    ...NODE,
    CLUSTER_ID,
    KAFKA_LISTENERS: `SECURE://0.0.0.0:9096,${KRAFT.KAFKA_LISTENERS}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${KRAFT.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},SECURE:SASL_SSL`,
    KAFKA_SSL_PROTOCOL: 'TLSv1.2',
    KAFKA_SSL_KEYSTORE_LOCATION: '/etc/kafka/secrets/server.keystore.pfx',
    KAFKA_SSL_KEYSTORE_PASSWORD: 'store-secret',
    KAFKA_SSL_KEYSTORE_TYPE: 'PKCS12',
    KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512',
    'KAFKA_LISTENER_NAME_SECURE_SCRAM-SHA-512_SASL_JAAS_CONFIG':
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  },
  [
    'KAFKA_ADVERTISED_LISTENERS+=,SECURE://localhost:9096',
    ...format(`-t "${CLUSTER_ID}" --add-scram "SCRAM-SHA-512=[name=alice,password=secret]"`),
  ],
  [9093, 9096],
);

export const MODULES: Readonly<Record<string, ModuleStart>> = {
  "Java with Apache's layout": java('/etc/kafka/docker/run'),
  "Java with Confluent's layout": java(`${CONFLUENT}/run`),
  "Java's deprecated class with ZooKeeper": belowSh(
    { ...WITHOUT_KRAFT, ...ZOOKEEPER },
    [NO_ENSURE, ...zookeeper('/tmp/zookeeper.properties')],
    ZOOKEEPER_STARTED,
  ),
  "Java's deprecated class with KRaft": belowSh({ ...KRAFT, CLUSTER_ID }, format(`-t "${CLUSTER_ID}"`), RUNNING),
  Go: GO,
  'Python with ZooKeeper': python(
    WITHOUT_KRAFT,
    [...zookeeper('zookeeper.properties'), 'export KAFKA_ZOOKEEPER_CONNECT=localhost:2181'],
    ZOOKEEPER_STARTED,
  ),
  'Python with KRaft': python(
    { ...KRAFT, CLUSTER_ID: 'MkU3OEVBNTcwNTJENDM2Qk' },
    format('-t MkU3OEVBNTcwNTJENDM2Qk'),
    /Kafka Server started/,
  ),
  'Node with ZooKeeper': belowSh(
    { ...WITHOUT_KRAFT, ...NODE, ...ZOOKEEPER },
    [NO_ENSURE, ...zookeeper('zookeeper.properties')],
    [9093, 2181],
  ),
  'Node with KRaft': belowSh({ ...KRAFT, ...NODE, CLUSTER_ID }, [], [9093]),
  'Node 12, with the wait of the guide': {
    ...belowSh({ ...KRAFT, ...NODE, CLUSTER_ID }, [], []),
    userWaitsWith: ['cub', 'kafka-ready', '-b', 'localhost:9092', '1', '60'],
  },
  '.NET for Apache': dotnet({ ...DOTNET, ...ROLES }, [], '/etc/kafka/docker/run', RUNNING),
  '.NET for Confluent': dotnet(
    { ...DOTNET, ...ZOOKEEPER },
    [NO_ENSURE, ...zookeeper('zookeeper.properties')],
    `${CONFLUENT}/run`,
    ZOOKEEPER_STARTED,
  ),
  "Quarkus's providers upstream-kafka and upstream-kafka-native": java(
    '[ -f /opt/kafka/kafka.Kafka ] || exec /etc/kafka/docker/run',
    {
      KAFKA_GROUP_COORDINATOR_REBALANCE_PROTOCOLS: 'classic,consumer,share',
      KAFKA_UNSTABLE_API_VERSIONS_ENABLE: 'true',
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: '1',
    },
  ),
};
