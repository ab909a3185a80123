/** The security settings of a cluster: its users, its certificates, and the launcher's credentials. */

import { join } from 'node:path';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Random } from '../../../common/base/random.ts';
import { SECURITY_FILE_NAMES } from '../../../common/base/system/files/safe-removal.ts';
import { hintedError, hintedMessageOf } from '../../../common/base/text/hint.ts';
import { CONTAINER_HOSTS } from '../../../common/configs/container-listener.ts';
import {
  type CertificateFiles,
  ensureCertificates,
} from '../../../common/security/certificates/generated-certificates.ts';
import {
  type ClientSecurityInfo,
  clientProperties,
  UNSECURED_LISTENER,
  writeClientFiles,
} from '../../../common/security/setup/client-settings.ts';
import {
  hostsOf,
  NODE_MECHANISMS,
  plainJaasConfig,
  securedProperties,
  storeProperties,
} from '../../../common/security/setup/node-properties.ts';
import {
  isSecured,
  makeNodePassword,
  NO_SECURITY,
  NODE_USER,
  type SecurityFlags,
  type User,
  validateSecurityFlags,
} from '../../../common/security/setup/security-options.ts';
import type { Cluster, ClusterEnvironment } from '../cluster.ts';
import {
  ClusterError,
  type ClusterLayout,
  type ClusterSecurity,
  type ClusterSpec,
  launcherAddress,
} from '../layout.ts';
import { containerPortsOf } from '../spec/container-ports.ts';
import { CONTROLLER_LISTENER, INTERNAL_LISTENER } from '../spec/server-properties.ts';

/** Rethrows a KafkaError, which means invalid user input here, as a ClusterError. */
function withClusterErrors<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw error instanceof KafkaError ? hintedError(ClusterError, hintedMessageOf(error), { cause: error }) : error;
  }
}

/**
 * The security settings after a change, with a message for each difference. Fields missing from `requested` are
 * unchanged. Throws ClusterError.
 */
export function applySecurityChanges(
  before: ClusterSecurity | undefined,
  requested: Partial<SecurityFlags>,
  random: Random,
): { security: ClusterSecurity | undefined; changes: string[] } {
  if (Object.keys(requested).length === 0) return { security: before, changes: [] };
  if (before?.isInternal)
    throw new ClusterError('the users and certificates of this cluster come from its compose file');
  const old = before ?? NO_SECURITY;
  const { users = old.users, tls = old.tls, acls = old.acls && users.length > 0 } = requested;
  withClusterErrors(() => validateSecurityFlags({ users, tls, acls }));
  const names = users.map(({ name }) => name);
  const oldNames = old.users.map(({ name }) => name);
  const isUnchanged = ({ name, password }: User): boolean =>
    users.some((user) => user.name === name && user.password === password);
  const outdated = old.users.filter((user) => !isUnchanged(user)).map(({ name }) => name);
  const changes = outdated.filter((name) => names.includes(name)).map((name) => `${name} has a new password`);
  if (names.join() !== oldNames.join()) {
    const now = names.length > 0 ? `the users are ${names.join(', ')}` : 'authentication is disabled';
    changes.push(`${now} (before: ${oldNames.join(', ') || 'no authentication'})`);
  }
  if (tls !== old.tls) changes.push(tls ? 'all traffic uses TLS' : 'TLS is disabled');
  if (acls !== old.acls) changes.push(acls ? 'ACLs are enforced' : 'ACLs are no longer enforced');
  if (before === undefined && !isSecured({ users, tls, acls })) return { security: undefined, changes };
  const droppedNames = [...new Set([...(before?.droppedNames ?? []), ...outdated])];
  const nodePassword = before?.nodePassword ?? makeNodePassword(random);
  const storedNames = (before?.storedNames ?? []).filter((name) => !outdated.includes(name));
  return { security: { users, tls, acls, nodePassword, droppedNames, storedNames }, changes };
}

/** The credentials of `--user` and the CA to trust, for clients. */
export function clientSecurityOf({ spec: { security }, layout }: Cluster): ClientSecurityInfo {
  if (security === undefined || security.isInternal) return UNSECURED_LISTENER;
  return listenerSecurityOf(security.users, security.tls, layout);
}

function launcherSecurityOf({ spec: { security }, layout }: Cluster): ClientSecurityInfo {
  if (security === undefined) return UNSECURED_LISTENER;
  const { isInternal, users, tls, nodePassword } = security;
  return listenerSecurityOf(
    isInternal || users.length > 0 ? [{ name: NODE_USER, password: nodePassword }] : [],
    tls,
    layout,
  );
}

function listenerSecurityOf(users: readonly User[], tls: boolean, { directory }: ClusterLayout): ClientSecurityInfo {
  return { users, tls, caFile: tls ? join(directory, SECURITY_FILE_NAMES.ca) : undefined };
}

/** The client properties with which the launcher reaches {@link launcherAddress} as a super user. */
export function launcherProperties(cluster: Cluster): [string, string][] {
  return Object.entries(clientProperties(launcherSecurityOf(cluster), 'PLAIN'));
}

/** `host:port,...` of the brokers, for the launcher. */
export function launcherServers({ nodes }: ClusterSpec): string {
  return nodes.flatMap((node) => (node.port === undefined ? [] : launcherAddress(node))).join(',');
}

/** Throws ClusterError. */
export function writeFilesForClients(cluster: Cluster): void {
  const { spec, layout } = cluster;
  if (spec.security === undefined) return;
  const access = spec.security.isInternal
    ? { ...launcherSecurityOf(cluster), mechanism: 'PLAIN' as const }
    : clientSecurityOf(cluster);
  withClusterErrors(() =>
    writeClientFiles(layout.fileSystem, layout.directory, { ...access, bootstrapServers: launcherServers(spec) }),
  );
}

/** Creates or renews the certificates if needed. Throws ClusterError. */
export function certificatesOf(
  spec: ClusterSpec,
  { directory }: ClusterLayout,
  { fileSystem, clock, random }: ClusterEnvironment,
): CertificateFiles | undefined {
  if (!spec.security?.tls) return undefined;
  const hosts = hostsOf(new Map(Object.entries(spec.overrides)));
  if (containerPortsOf(spec.nodes).length > 0) hosts.push(...CONTAINER_HOSTS);
  return withClusterErrors(() => ensureCertificates({ fileSystem, random, nowMs: clock.nowMs(), directory, hosts }));
}

/** Adds the cluster's security settings to the properties of a node. Throws ClusterError. */
export function withSecurity(
  properties: Readonly<Record<string, string>>,
  security: ClusterSecurity | undefined,
  certificates: CertificateFiles | undefined,
): Readonly<Record<string, string>> {
  if (security === undefined || !isSecured(security)) return properties;
  if (!security.isInternal) {
    const baseProperties = new Map(Object.entries(properties));
    return Object.fromEntries(
      withClusterErrors(() => securedProperties(baseProperties, { ...security, certificates })),
    );
  }
  const listenerProperties = [
    ...(certificates === undefined ? [] : storeProperties(certificates)),
    ['sasl.enabled.mechanisms', 'PLAIN'],
    ['plain.sasl.jaas.config', plainJaasConfig([], security.nodePassword)],
  ];
  const scoped = [INTERNAL_LISTENER, CONTROLLER_LISTENER].flatMap((listener) =>
    listenerProperties.map(([name, value]) => [`listener.name.${listener.toLowerCase()}.${name}`, value]),
  );
  return { ...properties, ...Object.fromEntries([...scoped, ...NODE_MECHANISMS]) };
}
