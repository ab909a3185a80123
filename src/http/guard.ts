import type { Logger } from '../base/logger.ts';
import type { BrokerView } from '../broker/broker-view.ts';
import type { HttpGateway } from '../broker/http-gateway.ts';
import { operationBit, type Permissions } from '../security/acls/authorizer.ts';
import { type KafkaPrincipal, principalText } from '../security/principal.ts';
import type { Credentials } from '../security/sasl/mechanism.ts';
import { HttpError, REFUSAL_HEADER, type RefusalKind, type RequestHead } from './answer.ts';
import { credentialsOf, type LoginPeer, Logins, type LoginsOptions } from './logins.ts';
import type { AccessRule, Mount, Peer } from './mount.ts';

export const CHALLENGE = { 'WWW-Authenticate': 'Basic realm="ottla", charset="UTF-8"' };

export interface GuardedBroker {
  readonly view: BrokerView;
  readonly gateway: HttpGateway;
}

/**
 * Authenticates and authorizes every HTTP request to a broker, because the mounts run with the broker's own
 * permissions. It authenticates as the listener does for Kafka clients, and then applies the mount's access rule.
 *
 * While password guesses are throttled, a cached correct password also gets 429. Otherwise an attacker could guess at
 * any speed.
 */
export class Guard {
  readonly #broker: GuardedBroker;
  readonly #logger: Logger;
  readonly #logins: Logins;
  readonly #commandLine: (...words: string[]) => string;

  /** @param commandLine formats an ottla command that targets this broker */
  constructor(
    broker: GuardedBroker,
    { clock, random, logger }: Omit<LoginsOptions, 'check'> & { readonly logger: Logger },
    commandLine: (...words: string[]) => string,
  ) {
    this.#broker = broker;
    this.#logger = logger;
    this.#logins = new Logins({ clock, random, check: (...attempt) => this.#check(...attempt) });
    this.#commandLine = commandLine;
  }

  /** Resolves when a request is allowed, with the permissions of a non-super user. Throws HttpError 401, 403 or 429. */
  async admit(request: RequestHead, { access }: Mount, peer: Peer | undefined): Promise<Permissions | undefined> {
    if (access === 'everybody') return undefined;
    if (peer === undefined) throw refusal('restricted', 'The connection belongs to no listener.');
    if (peer.restriction !== undefined && access.isRestricted?.(request, peer))
      throw refusal('restricted', peer.restriction);
    const hasLogin = peer.listener.securityProtocol.startsWith('SASL');
    const user = hasLogin ? await this.#logIn(request, access, peer) : peer.principal;
    const permissions = this.#broker.view.permissionsOf(user, peer.remoteAddress);
    if (permissions === undefined) return undefined;
    const principal = principalText(user);
    const denial = access.denialOf(request, {
      name: principal,
      lacks: (resourceType, name, ...operations) =>
        operations
          .filter((operation) => (permissions.on(resourceType, name) & operationBit(operation)) === 0)
          .map((operation) => ({ principal, operation, resourceType, name })),
      remedy: (...options) =>
        `An administrator allows it with: ${this.#commandLine('acls', '--add', '--allow-principal', principal, ...options)}`,
    });
    if (denial === undefined) return permissions;
    for (const denied of denial.missing)
      this.#broker.gateway.reportDenial(this.#logger, peer.remoteAddress, denial.request, denied);
    throw refusal(denial.missing.length === 0 ? 'not-super-user' : 'missing-permission', denial.text);
  }

  async #logIn({ headers }: RequestHead, { name }: AccessRule, peer: Peer): Promise<KafkaPrincipal> {
    const credentials = credentialsOf(headers.authorization ?? '');
    if (credentials === undefined) {
      // A browser tries without authentication first, and then asks its user.
      if (name !== undefined && headers.accept?.startsWith('text/html') !== true) {
        const text = `requests the ${name} over HTTP without credentials`;
        this.#broker.gateway.reportFailedLogin(this.#logger, peer.remoteAddress, 'missing-login', text);
      }
      throw new HttpError(
        401,
        'This broker requires authentication, with the same users as for Kafka clients.',
        CHALLENGE,
      );
    }
    const principal = await this.#logins.userOf(peer, credentials);
    if (principal !== undefined) return principal;
    const text = 'token' in credentials ? 'The token is not accepted.' : 'The user name or the password is wrong.';
    throw new HttpError(401, text, CHALLENGE);
  }

  #check({ listener, remoteAddress }: LoginPeer, credentials: Credentials): Promise<KafkaPrincipal | undefined> {
    const { gateway } = this.#broker;
    return new Promise((resolve) => {
      gateway.checkCredentials(listener.name, credentials, (result) => {
        const isRefused = result instanceof Error;
        // The name is left out, because people type passwords into the wrong field.
        const text = `failed HTTP authentication: the ${'token' in credentials ? 'token' : 'user name or password'} is wrong`;
        if (isRefused) gateway.reportFailedLogin(this.#logger, remoteAddress, 'wrong-password', text);
        resolve(isRefused ? undefined : result);
      });
    });
  }
}

function refusal(kind: RefusalKind, text: string): HttpError {
  return new HttpError(403, text, { [REFUSAL_HEADER]: kind });
}
