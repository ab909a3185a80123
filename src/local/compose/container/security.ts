/**
 * The security of a compose file. The listeners for clients get the file's own settings. Nodes and the launcher use a listener
 * of their own, with ottla's certificate and password, because the file's certificates name containers and not localhost.
 */

import { STANDARD_AUTHORIZER, withSuperUsers } from '../../../common/security/setup/node-properties.ts';
import { NODE_USER } from '../../../common/security/setup/security-options.ts';
import { ClusterError } from '../../cluster/layout.ts';
import type { ClientListener, Container } from './container.ts';
import { tlsSettings } from './key-stores.ts';
import { UnsupportedSecurityError } from './mounted-files.ts';
import { saslSettings } from './sasl.ts';

/** Kafka's authorizers for ZooKeeper have the same rules as the one for KRaft. */
export const AUTHORIZERS = [
  STANDARD_AUTHORIZER,
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
];
const PRINCIPAL_BUILDER = 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder';

/** Properties that are replaced by those of this module. */
export const SECURITY_PROPERTY =
  /^(?:listener\.name\.|sasl\.|ssl\.|authorizer\.|super\.users|allow\.everyone|principal\.builder|connections\.max\.reauth|security\.providers|early\.start\.listeners)/;

export function hasSecurity({ securityProtocol }: Pick<ClientListener, 'securityProtocol'>): boolean {
  return /SSL|SASL/.test(securityProtocol);
}

export interface ComposeListenerSecurity {
  readonly properties: Readonly<Record<string, string>>;
  /** The reason for each SASL mechanism that is skipped. */
  readonly skipReasons: readonly string[];
}

/** The security properties of a listener that is served under `servedName`. Throws UnsupportedSecurityError. */
export function listenerSecurityOf(
  container: Container,
  listener: ClientListener,
  servedName: string,
): ComposeListenerSecurity {
  const { securityProtocol } = listener;
  if (!hasSecurity(listener)) return { properties: {}, skipReasons: [] };
  if (!/^(?:SSL|SASL_SSL|SASL_PLAINTEXT)$/.test(securityProtocol))
    throw new UnsupportedSecurityError('listener.security.protocol.map names no security protocol of Kafka for it');
  const builder =
    container.listenerProperties(listener.name).get('principal.builder.class') ??
    container.properties.get('principal.builder.class');
  if (builder && builder !== PRINCIPAL_BUILDER)
    throw new UnsupportedSecurityError(
      `its principals are built by the Java class ${builder}, which ottla cannot load`,
    );
  const sasl = securityProtocol.startsWith('SASL') ? saslSettings(container, listener) : undefined;
  const tls = securityProtocol.endsWith('SSL') ? tlsSettings(container, listener) : [];
  const prefix = `listener.name.${servedName.toLowerCase()}.`;
  const settings = [...tls, ...(sasl?.settings ?? [])].map(([name, value]) => [prefix + name, value]);
  return { properties: Object.fromEntries(settings), skipReasons: sasl?.skipReasons ?? [] };
}

/**
 * The properties of a node's authorizer. A node without one gets that of the others, because brokers and controllers check ACLs
 * together. Throws ClusterError for an authorizer that is not Kafka's.
 */
export function authorizerOf(container: Container, cluster: readonly Container[]): Record<string, string> {
  const source = [container, ...cluster].find(({ properties }) => properties.get('authorizer.class.name'));
  if (source === undefined) return {};
  const { properties, service } = source;
  const className = properties.get('authorizer.class.name')?.trim() ?? '';
  if (!AUTHORIZERS.includes(className)) {
    throw new ClusterError(
      `${service.name} is not started: its authorizer is the Java class ${className}, which ottla cannot load; ` +
        `ottla has ${STANDARD_AUTHORIZER}`,
    );
  }
  return {
    'authorizer.class.name': STANDARD_AUTHORIZER,
    'super.users': withSuperUsers(properties.get('super.users'), [NODE_USER]),
    'allow.everyone.if.no.acl.found': properties.get('allow.everyone.if.no.acl.found') ?? 'false',
  };
}
