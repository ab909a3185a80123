/** Turns `--user`, `--tls` and `--acls` into ordinary properties, which Apache Kafka accepts too. */

import { networkInterfaces } from 'node:os';
import { isWildcard } from '../../base/hosts.ts';
import { configError } from '../../base/kafka-error.ts';
import { listOf } from '../../configs/properties.ts';
import type { CertificateFiles } from '../certificates/generated-certificates.ts';
import { FOLLOWS_SCRAM_OPTION } from '../sasl/jaas.ts';
import { jaasConfig, NODE_USER, type SecurityFlags, type User } from './security-options.ts';

type Properties = ReadonlyMap<string, string>;
type Pairs = [name: string, value: string][];

export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
export const SCRAM_MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

export function protocolName(hasSasl: boolean, hasTls: boolean): string {
  return `${hasSasl ? 'SASL_' : ''}${hasTls ? 'SSL' : 'PLAINTEXT'}`;
}

const nameOf = (listener: string): string => (listener.split('://')[0] ?? '').toUpperCase();

/** The hosts under which clients may reach a node with these properties. */
export function hostsOf(properties: Properties): string[] {
  const listeners = [...listOf(properties.get('listeners')), ...listOf(properties.get('advertised.listeners'))];
  const hosts = listeners.map((listener) => /:\/\/\[?([^/]*?)\]?:\d+$/.exec(listener)?.[1] ?? '');
  if (!hosts.some(isWildcard)) return hosts;
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return [...hosts, ...interfaces.flatMap(({ address, scopeid }) => (scopeid ? [] : address))];
}

/** The `sasl.jaas.config` of PLAIN: the node's own credentials, and all users who may authenticate. */
export function plainJaasConfig(users: readonly User[], nodePassword: string): string {
  const all = [{ name: NODE_USER, password: nodePassword }, ...users];
  const userOptions = all.map(({ name, password }) => [`user_${name}`, password] as const);
  const followsScramOption = users.length === 0 ? [] : [[FOLLOWS_SCRAM_OPTION, 'true'] as const];
  return jaasConfig('plain.Plain', [
    ['username', NODE_USER],
    ['password', nodePassword],
    ...userOptions,
    ...followsScramOption,
  ]);
}

/** Nodes authenticate to each other with PLAIN, because SCRAM would need the metadata log before there is one. */
export const NODE_MECHANISMS: Readonly<Pairs> = [
  ['sasl.mechanism.inter.broker.protocol', 'PLAIN'],
  ['sasl.mechanism.controller.protocol', 'PLAIN'],
];

export function storeProperties({ caFile, keyStoreFile }: CertificateFiles): Pairs {
  return [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.location', keyStoreFile],
    ['ssl.truststore.type', 'PEM'],
    ['ssl.truststore.location', caFile],
  ];
}

export function withSuperUsers(superUsers: string | undefined, names: readonly string[]): string {
  const configured = (superUsers ?? '').split(';').flatMap((user) => user.trim() || []);
  return [...new Set([...names.map((name) => `User:${name}`), ...configured])].join(';');
}

export interface NodeSecuritySetup extends SecurityFlags {
  readonly nodePassword: string;
  /** Undefined without `tls`. */
  readonly certificates: CertificateFiles | undefined;
}

/**
 * Secures all listeners of a node, including the controller's. A listener keeps any SASL or TLS that it already has.
 * Throws KafkaError INVALID_CONFIG when the properties have other users or another key store.
 */
export function securedProperties(baseProperties: Properties, security: NodeSecuritySetup): Map<string, string> {
  const { users, nodePassword, certificates } = security;
  const properties = new Map(baseProperties);
  const names = secureListeners(properties, security);
  const add = (option: string, pairs: Readonly<Pairs>): void => {
    for (const [name, value] of pairs) {
      if ((properties.get(name) ?? value) !== value)
        throw configError(`${option} sets ${name} itself; remove the option or the property`, name);
      properties.set(name, value);
    }
  };
  if (certificates !== undefined) add('--tls', storeProperties(certificates));
  if (users.length > 0) {
    const mechanisms = ['PLAIN', ...SCRAM_MECHANISMS, ...listOf(baseProperties.get('sasl.enabled.mechanisms'))];
    properties.set('sasl.enabled.mechanisms', [...new Set(mechanisms)].join(','));
    add('--user', NODE_MECHANISMS);
    for (const name of names) {
      const config = (mechanism: string): string => `listener.name.${name}.${mechanism}.sasl.jaas.config`.toLowerCase();
      add('--user', [[config('PLAIN'), plainJaasConfig(users, nodePassword)]]);
      for (const mechanism of SCRAM_MECHANISMS) add('--user', [[config(mechanism), jaasConfig('scram.Scram', [])]]);
    }
  }
  if (security.acls) add('--acls', [['authorizer.class.name', STANDARD_AUTHORIZER]]);
  if (users[0] !== undefined && properties.get('authorizer.class.name'))
    properties.set('super.users', withSuperUsers(baseProperties.get('super.users'), [NODE_USER, users[0].name]));
  return properties;
}

/** Changes the security protocols of the listeners. Returns their names. */
function secureListeners(properties: Map<string, string>, { users, tls }: SecurityFlags): string[] {
  const controllers = listOf(properties.get('controller.listener.names') ?? 'CONTROLLER').map(nameOf);
  const listenerNames = listOf(properties.get('listeners')).map(nameOf);
  const pairs = listOf(properties.get('listener.security.protocol.map')?.toUpperCase());
  const before = new Map(pairs.map((pair) => pair.split(':', 2).map((part) => part.trim()) as [string, string]));
  const protocolOf = (name: string): string => {
    const protocol = before.get(name) ?? name;
    return protocolName(users.length > 0 || protocol.startsWith('SASL_'), tls || protocol.endsWith('SSL'));
  };
  // A protected listener with the name PLAINTEXT would mislead.
  const newName = (name: string): string =>
    name === 'PLAINTEXT' && !listenerNames.includes(protocolOf(name)) ? protocolOf(name) : name;
  for (const option of ['listeners', 'advertised.listeners']) {
    const renamed = listOf(properties.get(option)).map((text) => text.replace(/^[^:]*/, newName(nameOf(text))));
    if (renamed.length > 0) properties.set(option, renamed.join(','));
  }
  const all = [...new Set([...listenerNames, ...controllers])];
  properties.set('listener.security.protocol.map', all.map((name) => `${newName(name)}:${protocolOf(name)}`).join(','));
  const interBrokerProtocol = properties.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
  const interBrokerListener =
    properties.get('inter.broker.listener.name') ??
    (listenerNames.includes(interBrokerProtocol)
      ? interBrokerProtocol
      : listenerNames.find((name) => !controllers.includes(name)));
  properties.delete('security.inter.broker.protocol');
  if (interBrokerListener !== undefined)
    properties.set('inter.broker.listener.name', newName(interBrokerListener.toUpperCase()));
  return all.map(newName);
}
