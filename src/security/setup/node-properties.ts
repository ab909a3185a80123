/** Turns `--user`, `--tls` and `--acls` into ordinary properties, which Apache Kafka accepts too. */

import { networkInterfaces } from 'node:os';
import { configError } from '../../base/kafka-error.ts';
import { listOf } from '../../configs/properties.ts';
import type { KeptCertificates } from '../certificates/kept-certificates.ts';
import { FOLLOWS_SCRAM_OPTION } from '../sasl/jaas.ts';
import { jaasConfig, NODE_USER, type SecurityChoice, type User } from './choice.ts';

type Properties = ReadonlyMap<string, string>;
type Pairs = [name: string, value: string][];

export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
export const SCRAM_MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

export function protocolName(hasLogin: boolean, hasTls: boolean): string {
  return `${hasLogin ? 'SASL_' : ''}${hasTls ? 'SSL' : 'PLAINTEXT'}`;
}

const nameOf = (listener: string): string => (listener.split('://')[0] ?? '').toUpperCase();

/** The hosts under which clients may reach a node with these properties. */
export function hostsOf(properties: Properties): string[] {
  const listeners = [...listOf(properties.get('listeners')), ...listOf(properties.get('advertised.listeners'))];
  const hosts = listeners.map((listener) => /:\/\/\[?([^/]*?)\]?:\d+$/.exec(listener)?.[1] ?? '');
  if (!hosts.some((host) => ['', '0.0.0.0', '::'].includes(host))) return hosts;
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return [...hosts, ...interfaces.flatMap(({ address, scopeid }) => (scopeid ? [] : address))];
}

/** The `sasl.jaas.config` of PLAIN: the node's own credentials, and all users who may authenticate. */
export function plainJaasConfig(users: readonly User[], nodePassword: string): string {
  const all = [{ name: NODE_USER, password: nodePassword }, ...users];
  const known = all.map(({ name, password }) => [`user_${name}`, password] as const);
  const follows = users.length === 0 ? [] : [[FOLLOWS_SCRAM_OPTION, 'true'] as const];
  return jaasConfig('plain.Plain', [['username', NODE_USER], ['password', nodePassword], ...known, ...follows]);
}

/** Nodes authenticate to each other with PLAIN, because SCRAM would need the metadata log before there is one. */
export const NODE_MECHANISMS: Readonly<Pairs> = [
  ['sasl.mechanism.inter.broker.protocol', 'PLAIN'],
  ['sasl.mechanism.controller.protocol', 'PLAIN'],
];

export function storeProperties({ caFile, keyStoreFile }: KeptCertificates): Pairs {
  return [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.location', keyStoreFile],
    ['ssl.truststore.type', 'PEM'],
    ['ssl.truststore.location', caFile],
  ];
}

export function withSuperUsers(superUsers: string | undefined, names: readonly string[]): string {
  const given = (superUsers ?? '').split(';').flatMap((user) => user.trim() || []);
  return [...new Set([...names.map((name) => `User:${name}`), ...given])].join(';');
}

export interface NodeSecurity extends SecurityChoice {
  readonly nodePassword: string;
  /** Undefined without `tls`. */
  readonly certificates: KeptCertificates | undefined;
}

/**
 * Secures all listeners of a node, including the controller's. A listener keeps any SASL or TLS that it already has.
 * Throws KafkaError INVALID_CONFIG when the properties have other users or another key store.
 */
export function securedProperties(given: Properties, security: NodeSecurity): Map<string, string> {
  const { users, nodePassword, certificates } = security;
  const properties = new Map(given);
  const names = protectListeners(properties, security);
  const add = (option: string, pairs: Readonly<Pairs>): void => {
    for (const [name, value] of pairs) {
      if ((properties.get(name) ?? value) !== value)
        throw configError(`${option} sets ${name} itself; remove the option or the property`, name);
      properties.set(name, value);
    }
  };
  if (certificates !== undefined) add('--tls', storeProperties(certificates));
  if (users.length > 0) {
    const mechanisms = ['PLAIN', ...SCRAM_MECHANISMS, ...listOf(given.get('sasl.enabled.mechanisms'))];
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
    properties.set('super.users', withSuperUsers(given.get('super.users'), [NODE_USER, users[0].name]));
  return properties;
}

/** Changes the security protocols of the listeners. Returns their names. */
function protectListeners(properties: Map<string, string>, { users, tls }: SecurityChoice): string[] {
  const controllers = listOf(properties.get('controller.listener.names') ?? 'CONTROLLER').map(nameOf);
  const given = listOf(properties.get('listeners')).map(nameOf);
  const pairs = listOf(properties.get('listener.security.protocol.map')?.toUpperCase());
  const before = new Map(pairs.map((pair) => pair.split(':', 2).map((part) => part.trim()) as [string, string]));
  const protocolOf = (name: string): string => {
    const protocol = before.get(name) ?? name;
    return protocolName(users.length > 0 || protocol.startsWith('SASL_'), tls || protocol.endsWith('SSL'));
  };
  // A protected listener with the name PLAINTEXT would mislead.
  const newName = (name: string): string =>
    name === 'PLAINTEXT' && !given.includes(protocolOf(name)) ? protocolOf(name) : name;
  for (const option of ['listeners', 'advertised.listeners']) {
    const renamed = listOf(properties.get(option)).map((text) => text.replace(/^[^:]*/, newName(nameOf(text))));
    if (renamed.length > 0) properties.set(option, renamed.join(','));
  }
  const all = [...new Set([...given, ...controllers])];
  properties.set('listener.security.protocol.map', all.map((name) => `${newName(name)}:${protocolOf(name)}`).join(','));
  const byProtocol = properties.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
  const between =
    properties.get('inter.broker.listener.name') ??
    (given.includes(byProtocol) ? byProtocol : given.find((name) => !controllers.includes(name)));
  properties.delete('security.inter.broker.protocol');
  if (between !== undefined) properties.set('inter.broker.listener.name', newName(between.toUpperCase()));
  return all.map(newName);
}
