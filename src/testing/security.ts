import { readFileSync } from 'node:fs';
import { KafkaError } from '../base/kafka-error.ts';
import type { SecurityChoice } from '../security/setup/choice.ts';
import { type Access, clientProperties, librdkafkaProperties } from '../security/setup/client-settings.ts';

/** The options that protect a broker or a cluster. */
export interface SecurityOptions {
  /**
   * The passwords by user name, e.g. `{ alice: 'secret' }`. Only users are let in, with PLAIN, SCRAM-SHA-256 or
   * SCRAM-SHA-512. By default there is no login.
   */
  readonly users?: Readonly<Record<string, string>>;
  /** True to encrypt all traffic, with a certificate that ottla makes. The default is false. */
  readonly tls?: boolean;
  /** True to check ACLs: the first of `users` may do everything, the others what ACLs allow them. The default is false. */
  readonly acls?: boolean;
}

/** The address, the login and the certificate to trust, in the forms that clients take. */
export interface ClientOptions {
  /** For `new Kafka(…)` of kafkajs. */
  readonly kafkajs: {
    brokers: string[];
    ssl?: { ca: string[] } | true;
    sasl?: { mechanism: 'scram-sha-512'; username: string; password: string };
  };
  /** For clients that are built on librdkafka: confluent-kafka, node-rdkafka, kcat. */
  readonly librdkafka: Record<string, string>;
  /** For Java clients and Kafka's tools. */
  readonly properties: Record<string, string>;
  /** The certificate of the authority in PEM, and its file; undefined without `tls`. */
  readonly ca: string | undefined;
  readonly caFile: string | undefined;
}

/** An error text for the first option of a wrong type; undefined when there is none. It never has a password. */
export function wrongSecurity({ users, tls, acls }: SecurityOptions): string | undefined {
  for (const [name, value] of Object.entries({ tls, acls })) {
    if (value !== undefined && typeof value !== 'boolean')
      return `${name} must be true or false, received a value of the type ${typeof value}`;
  }
  if (users === undefined) return undefined;
  const isPlain = Object.prototype.toString.call(users) === '[object Object]';
  if (!isPlain) return "users must be an object with the passwords by name, such as { alice: 'secret' }";
  if (Object.keys(users).length === 0)
    return 'users is empty; name a user, or leave the option out to let everybody in';
  const [name] = Object.entries(users).find(([, password]) => typeof password !== 'string') ?? [];
  return name && `the password of ${name} must be a text, received a value of the type ${typeof users[name]}`;
}

/** The options that are set. */
export function choiceOf({ users, tls, acls }: SecurityOptions): Partial<SecurityChoice> {
  return {
    ...(users && { users: Object.entries(users).map(([name, password]) => ({ name, password })) }),
    ...(tls === undefined ? {} : { tls }),
    ...(acls === undefined ? {} : { acls }),
  };
}

/** Throws KafkaError INVALID_REQUEST for an unknown user. */
export function clientOptionsOf(bootstrapServers: string, access: Access, userName?: string): ClientOptions {
  const user = userName === undefined ? access.users[0] : access.users.find(({ name }) => name === userName);
  if (userName !== undefined && user === undefined) {
    const known = access.users.map(({ name }) => name).join(', ') || 'none';
    throw new KafkaError(
      'INVALID_REQUEST',
      `there is no user ${JSON.stringify(userName)}; the option users has ${known}`,
    );
  }
  const own = { ...access, users: user === undefined ? [] : [user] };
  const { caFile, tls } = access;
  const ca = caFile === undefined ? undefined : readFileSync(caFile, 'utf8');
  return {
    kafkajs: {
      brokers: bootstrapServers.split(','),
      ...(tls ? { ssl: ca === undefined ? true : { ca: [ca] } } : {}),
      ...(user && { sasl: { mechanism: 'scram-sha-512', username: user.name, password: user.password } }),
    },
    librdkafka: { 'bootstrap.servers': bootstrapServers, ...librdkafkaProperties(own) },
    properties: { 'bootstrap.servers': bootstrapServers, ...clientProperties(own) },
    ca,
    caFile,
  };
}
