import { readFileSync } from 'node:fs';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { clientProperties, librdkafkaProperties } from '../../common/security/setup/client-settings.ts';
import type { TestCluster } from './test-cluster.ts';

/** The bootstrap servers, credentials and CA certificate, in the forms that clients take. */
export interface ClientOptions {
  /** For `new Kafka(…)` of kafkajs. */
  readonly kafkajs: {
    brokers: string[];
    ssl?: { ca: string[] } | true;
    sasl?: { mechanism: 'scram-sha-512'; username: string; password: string };
  };
  /** For clients that are built on librdkafka: confluent-kafka, node-rdkafka, kcat. It uses PLAIN, which old versions need. */
  readonly librdkafka: Record<string, string>;
  /** For Java clients and Kafka's tools. */
  readonly properties: Record<string, string>;
  /** The CA certificate in PEM, and its file; undefined without `tls`. */
  readonly ca: string | undefined;
  readonly caFile: string | undefined;
}

/** Throws KafkaError INVALID_REQUEST for an unknown user. */
export function clientOptionsOf(target: TestCluster, userName?: string): ClientOptions {
  const { bootstrapServers, access } = target.connectionInfo();
  const user = userName === undefined ? access.users[0] : access.users.find(({ name }) => name === userName);
  if (userName !== undefined && user === undefined) {
    const known = access.users.map(({ name }) => name).join(', ') || 'none';
    throw new KafkaError(
      'INVALID_REQUEST',
      `there is no user ${JSON.stringify(userName)}; the option users has ${known}`,
    );
  }
  const userOnlyAccess = { ...access, users: user === undefined ? [] : [user] };
  const { caFile, tls } = access;
  const ca = caFile === undefined ? undefined : readFileSync(caFile, 'utf8');
  // An external cluster may support only the configured mechanism.
  const externalProperties = target.external?.properties;
  const mechanism = externalProperties?.get('sasl.mechanism');
  const kafkajsMechanism = (mechanism?.toLowerCase() ?? 'scram-sha-512') as 'scram-sha-512';
  return {
    kafkajs: {
      brokers: bootstrapServers.split(','),
      ...(tls ? { ssl: ca === undefined ? true : { ca: [ca] } } : {}),
      ...(user && { sasl: { mechanism: kafkajsMechanism, username: user.name, password: user.password } }),
    },
    librdkafka: {
      'bootstrap.servers': bootstrapServers,
      ...librdkafkaProperties(userOnlyAccess),
      ...(user && mechanism && { 'sasl.mechanisms': mechanism }),
    },
    properties: externalProperties
      ? Object.fromEntries(externalProperties)
      : { 'bootstrap.servers': bootstrapServers, ...clientProperties(userOnlyAccess) },
    ca,
    caFile,
  };
}
