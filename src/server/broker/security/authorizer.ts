/**
 * Builds a node's authorizer. A controller must serve requests before it has read the ACLs, or the quorum could not form. Until then
 * it admits only super users.
 */

import type { SettingsReader } from '../../../common/network/settings.ts';
import { Authorizer } from '../../../common/security/acls/authorizer.ts';
import { parseJaasConfig } from '../../../common/security/sasl/jaas.ts';
import type { MetadataLoader } from '../../metadata/metadata-loader.ts';
import type { AuthorizerConfig } from '../config/node-config.ts';

/**
 * The warning for a node whose principal on the controller listener is not a super user. ottla does not authorize a
 * node's requests to itself, but Apache Kafka does. Undefined when there is no problem, or when the principal comes
 * from a certificate or a token.
 */
export function notSuperUserWarning(
  { superUsers, allowIfNoAclFound }: AuthorizerConfig,
  controllerProtocol: string,
  saslSettings: SettingsReader | undefined,
): string | undefined {
  const jaasConfig = saslSettings?.string('sasl.jaas.config');
  const username = jaasConfig ? parseJaasConfig(jaasConfig).options.get('username') : undefined;
  const name = controllerProtocol === 'PLAINTEXT' ? 'ANONYMOUS' : username;
  if (name === undefined || allowIfNoAclFound || superUsers.has(`User:${name}`)) return undefined;
  const hint =
    name === 'ANONYMOUS'
      ? 'enable authentication on that listener, and add its user to super.users'
      : 'add it to super.users';
  return `Apache Kafka would not start with these properties: on the controller listener this node is User:${name}, who is not a super user; ${hint}`;
}

/**
 * Creates the authorizer of a node, which follows the committed ACLs.
 * @param hasCaughtUp tells whether the node has applied all committed metadata that it knows of
 */
export function nodeAuthorizer(config: AuthorizerConfig, loader: MetadataLoader, hasCaughtUp: () => boolean) {
  let isLoaded = false;
  const authorizer = new Authorizer({
    ...config,
    acls: () => loader.image.security.aclIndex,
    isLoaded: () => {
      isLoaded ||= hasCaughtUp();
      return isLoaded;
    },
  });
  loader.addPublisher((_, changes) => {
    if (changes.parts.has('acls')) authorizer.aclsChanged();
  });
  return authorizer;
}
