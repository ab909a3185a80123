/** The settings with which clients reach a broker that `--user` or `--tls` protects. */
import { join } from 'node:path';
import { KafkaError } from '../../base/kafka-error.ts';
import type { FileSystem } from '../../base/system/files/file-system.ts';
import {
  GENERATED_FILE_HEADER,
  isUserFile,
  OWNER_ONLY,
  SECURITY_FILE_NAMES,
} from '../../base/system/files/safe-removal.ts';
import { propertiesText } from '../../configs/properties.ts';
import { protocolName } from './node-properties.ts';
import { jaasConfig, type User } from './security-options.ts';

/** The credentials and the TLS settings that a client needs for a listener. */
export interface ClientSecurityInfo {
  /** Empty when the listener has no authentication. */
  readonly users: readonly User[];
  readonly tls: boolean;
  /** The certificate of ottla's generated CA; undefined when the listener has another certificate, or none. */
  readonly caFile?: string | undefined;
}

export const UNSECURED_LISTENER: ClientSecurityInfo = { users: [], tls: false };

/** The mechanism for Java clients and kafkajs. It never sends the password, so it is safe without TLS, too. */
export const CLIENT_MECHANISM = 'SCRAM-SHA-512';
type Mechanism = typeof CLIENT_MECHANISM | 'PLAIN';

/** The properties of a Java client or a tool that authenticates as the first user; none for an open listener. */
export function clientProperties(
  { users: [user], tls, caFile }: ClientSecurityInfo,
  mechanism: Mechanism = CLIENT_MECHANISM,
): Record<string, string> {
  if (user === undefined && !tls) return {};
  const sasl = user && {
    'sasl.mechanism': mechanism,
    'sasl.jaas.config': jaasConfig(
      mechanism === 'PLAIN' ? 'plain.Plain' : 'scram.Scram',
      Object.entries({ username: user.name, password: user.password }),
    ),
  };
  return {
    'security.protocol': protocolName(user !== undefined, tls),
    ...sasl,
    ...(caFile === undefined ? {} : { 'ssl.truststore.type': 'PEM', 'ssl.truststore.location': caFile }),
  };
}

/**
 * The same for librdkafka: kcat, confluent-kafka, node-rdkafka. It gets PLAIN, because its SCRAM sends a nonce that Kafka 4
 * rejects before version 2.6.1, and the kcat of most systems is older.
 */
export function librdkafkaProperties({ users: [user], tls, caFile }: ClientSecurityInfo): Record<string, string> {
  if (user === undefined && !tls) return {};
  return {
    'security.protocol': protocolName(user !== undefined, tls).toLowerCase(),
    ...(user && { 'sasl.mechanisms': 'PLAIN', 'sasl.username': user.name, 'sasl.password': user.password }),
    ...(caFile === undefined ? {} : { 'ssl.ca.location': caFile }),
  };
}

/** The paths of the files for clients. They hold a password, so only their owner can read them. */
export interface ClientFiles {
  readonly commandConfig: string;
  readonly kcatConfig: string;
}

export function clientFilesIn(directory: string): ClientFiles {
  const { client, kcat } = SECURITY_FILE_NAMES;
  return { commandConfig: join(directory, client), kcatConfig: join(directory, kcat) };
}

/**
 * The environment variables with which a test in any language authenticates as the first user. A value that the
 * listener does not need is undefined. The names do not begin with KAFKA_, because `ottla serve` reads such variables
 * as its properties.
 */
export function clientVariables(security: ClientSecurityInfo, directory: string): Record<string, string | undefined> {
  const properties = librdkafkaProperties(security);
  const protocol = properties['security.protocol']?.toUpperCase();
  const files = protocol === undefined ? undefined : clientFilesIn(directory);
  return {
    OTTLA_COMMAND_CONFIG: files?.commandConfig,
    KCAT_CONFIG: files?.kcatConfig,
    OTTLA_SECURITY_PROTOCOL: protocol,
    OTTLA_SASL_MECHANISM: properties['sasl.mechanisms'],
    OTTLA_SASL_USERNAME: properties['sasl.username'],
    OTTLA_SASL_PASSWORD: properties['sasl.password'],
    OTTLA_CA_FILE: security.caFile,
  };
}

/** Throws KafkaError INVALID_CONFIG when {@link writeClientFiles} would replace a file of the user's. */
export function checkClientFiles(fileSystem: FileSystem, directory: string): void {
  const userFile = Object.values(clientFilesIn(directory)).find((path) => isUserFile(fileSystem, path));
  if (userFile === undefined) return;
  const hint = 'move it away, or use another data directory';
  throw new KafkaError('INVALID_CONFIG', `${userFile} is not ottla's, and ottla writes a file of this name; ${hint}`);
}

export function writeClientFiles(
  fileSystem: FileSystem,
  directory: string,
  security: ClientSecurityInfo & { readonly bootstrapServers: string; readonly mechanism?: Mechanism },
): void {
  checkClientFiles(fileSystem, directory);
  const { commandConfig, kcatConfig } = clientFilesIn(directory);
  const header = `${GENERATED_FILE_HEADER} at each start. Change a copy, not this file.\n`;
  // Without an address, a tool could send the credentials to another broker on this machine.
  const address = { 'bootstrap.servers': security.bootstrapServers.replace(/^(?:0\.0\.0\.0|\[::\]):/, 'localhost:') };
  const forTools = propertiesText({ ...address, ...clientProperties(security, security.mechanism) });
  fileSystem.writeFileAtomically(commandConfig, header + forTools, OWNER_ONLY);
  const forKcat = { ...address, ...librdkafkaProperties(security) };
  const lines = Object.entries(forKcat).map(([name, value]) => `${name}=${value}\n`);
  fileSystem.writeFileAtomically(kcatConfig, header + lines.join(''), OWNER_ONLY);
}
