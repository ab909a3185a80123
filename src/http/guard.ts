import type { Logger } from '../common/base/logger.ts';
import { operationBit, type Permissions } from '../common/security/acls/authorizer.ts';
import { formatPrincipal, type KafkaPrincipal } from '../common/security/principal.ts';
import type { HttpCredentials } from '../common/security/sasl/mechanism.ts';
import type { BrokerView } from '../server/broker/broker-view.ts';
import type { HttpGateway } from '../server/broker/http-gateway.ts';
import { type AuthenticatorOptions, type AuthPeer, credentialsOf, HttpAuthenticator } from './authenticator.ts';
import type { AccessRule, Mount, Peer } from './mount.ts';
import { HttpError, type HttpRejectionKind, REJECTION_HEADER, type RequestHead } from './route.ts';

export const CHALLENGE = { 'WWW-Authenticate': 'Basic realm="ottla", charset="UTF-8"' };

export interface GuardedBroker {
  readonly view: BrokerView;
  readonly gateway: HttpGateway;
}

/**
 * Authenticates and authorizes every HTTP request to a broker, because the handlers run with the broker's own
 * permissions. It authenticates as the listener does for Kafka clients, and then applies the access rule of the mount
 * (the handler for a set of paths).
 * While password guesses are throttled, a cached correct password also gets 429. Otherwise an attacker could guess at
 * any speed.
 */
export class HttpGuard {
  readonly #broker: GuardedBroker;
  readonly #logger: Logger;
  readonly #authenticator: HttpAuthenticator;
  readonly #commandLine: (...args: string[]) => string;

  /** @param commandLine formats an ottla command that targets this broker */
  constructor(
    broker: GuardedBroker,
    { clock, random, logger }: Omit<AuthenticatorOptions, 'check'> & { readonly logger: Logger },
    commandLine: (...args: string[]) => string,
  ) {
    this.#broker = broker;
    this.#logger = logger;
    this.#authenticator = new HttpAuthenticator({ clock, random, check: (...attempt) => this.#check(...attempt) });
    this.#commandLine = commandLine;
  }

  /** Resolves when a request is allowed, with the permissions of a non-super user. Throws HttpError 401, 403 or 429. */
  async authorize(request: RequestHead, { access }: Mount, peer: Peer | undefined): Promise<Permissions | undefined> {
    if (access === 'everybody') return undefined;
    if (peer === undefined) throw forbidden('restricted', 'The connection belongs to no listener.');
    if (peer.restriction !== undefined && access.isRestricted?.(request, peer))
      throw forbidden('restricted', peer.restriction);
    const usesSasl = peer.listener.securityProtocol.startsWith('SASL');
    const user = usesSasl ? await this.#authenticate(request, access, peer) : peer.principal;
    const permissions = this.#broker.view.permissionsOf(user, peer.remoteAddress);
    if (permissions === undefined) return undefined;
    const principal = formatPrincipal(user);
    const denial = access.denialOf(request, {
      name: principal,
      missingPermissions: (resourceType, name, ...operations) =>
        operations
          .filter((operation) => (permissions.authorizedOperations(resourceType, name) & operationBit(operation)) === 0)
          .map((operation) => ({ principal, operation, resourceType, name })),
      aclHint: (...options) =>
        `An administrator allows it with: ${this.#commandLine('acls', '--add', '--allow-principal', principal, ...options)}`,
    });
    if (denial === undefined) return permissions;
    for (const denied of denial.missing)
      this.#broker.gateway.reportDenial(this.#logger, peer.remoteAddress, denial.request, denied);
    throw forbidden(denial.missing.length === 0 ? 'not-super-user' : 'missing-permission', denial.text);
  }

  async #authenticate({ headers }: RequestHead, { name }: AccessRule, peer: Peer): Promise<KafkaPrincipal> {
    const credentials = credentialsOf(headers.authorization ?? '');
    if (credentials === undefined) {
      // A browser tries without authentication first, and then asks its user.
      if (name !== undefined && headers.accept?.startsWith('text/html') !== true) {
        const text = `requests the ${name} over HTTP without credentials`;
        this.#broker.gateway.reportFailedAuthentication(this.#logger, peer.remoteAddress, 'missing-login', text);
      }
      throw new HttpError(
        401,
        'This broker requires authentication, with the same users as for Kafka clients.',
        CHALLENGE,
      );
    }
    const principal = await this.#authenticator.authenticate(peer, credentials);
    if (principal !== undefined) return principal;
    const text = 'token' in credentials ? 'The token is not accepted.' : 'The user name or the password is wrong.';
    throw new HttpError(401, text, CHALLENGE);
  }

  #check({ listener, remoteAddress }: AuthPeer, credentials: HttpCredentials): Promise<KafkaPrincipal | undefined> {
    const { gateway } = this.#broker;
    return new Promise((resolve) => {
      gateway.checkCredentials(listener.name, credentials, (result) => {
        const isRejected = result instanceof Error;
        // The name is left out, because people type passwords into the wrong field.
        const text = `failed HTTP authentication: the ${'token' in credentials ? 'token' : 'user name or password'} is wrong`;
        if (isRejected) gateway.reportFailedAuthentication(this.#logger, remoteAddress, 'wrong-password', text);
        resolve(isRejected ? undefined : result);
      });
    });
  }
}

function forbidden(kind: HttpRejectionKind, text: string): HttpError {
  return new HttpError(403, text, { [REJECTION_HEADER]: kind });
}
