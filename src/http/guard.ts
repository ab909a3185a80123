import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { SECURITY_FILE_NAMES } from '../base/system/files/safe-removal.ts';
import type { BrokerServer } from '../broker/broker-server.ts';
import type { ClientIdentity, ClientProblemKind } from '../broker/listeners/client-problems.ts';
import { INTERNAL_LISTENER } from '../cluster/spec/server-properties.ts';
import type { Terminal } from '../doctor/words.ts';
import type { PageOptions } from '../node/http/index.ts';
import { areaOf, denialOf } from '../page/access.ts';
import type { Permissions } from '../security/acls/authorizer.ts';
import type { KafkaPrincipal } from '../security/principal.ts';
import type { Credentials } from '../security/sasl/mechanism.ts';
import { HttpError } from './answer.ts';
import { isLoopback, PAGE_IS_OFF, type RequestHead } from './cross-site.ts';
import { credentialsOf, type LoginPeer, Logins } from './logins.ts';
import type { Peer } from './server.ts';

const CHALLENGE = { 'WWW-Authenticate': 'Basic realm="ottla", charset="UTF-8"' };

/** An HTTP client in a trouble. It has neither a client id nor a library. */
function httpClientAt({ remoteAddress }: LoginPeer): ClientIdentity {
  return { remoteAddress, clientSoftwareName: 'unknown', clientSoftwareVersion: 'unknown' };
}

/** True when clients of a broker need a login, TLS or permissions on any of its listeners. */
export function isSecured({ node }: Pick<BrokerServer, 'node'>): boolean {
  const isProtected = node.listeners.some(
    ({ type, securityProtocol }) => type === 'broker' && securityProtocol !== 'PLAINTEXT',
  );
  return isProtected || node.authorizer !== undefined;
}

/** The file with client settings that `--user` or `--tls` has written for a broker or its cluster, if there is one. */
export function ownCommandConfig({ broker, clusterDirectory }: PageOptions): string | undefined {
  if (broker === undefined || !isSecured(broker)) return undefined;
  const path = join(clusterDirectory ?? broker.node.logDirs[0] ?? '', SECURITY_FILE_NAMES.client);
  return existsSync(path) ? path : undefined;
}

/** The way to the cluster for the commands that the page offers. Without a known file they name one that the user has to write. */
export function terminalOf({
  broker,
  command,
  commandConfig,
  clientProperties,
  clusterDirectory,
  principal,
}: PageOptions): Terminal {
  if (clusterDirectory !== undefined && broker?.node.listeners.some(({ name }) => name === INTERNAL_LISTENER)) {
    // The file of a compose project works only at the launcher's own listener.
    const options = ['--command-config', join(clusterDirectory, SECURITY_FILE_NAMES.client)];
    return { command, bootstrapServers: `localhost:${broker.port(INTERNAL_LISTENER)}`, options };
  }
  const listener = broker?.node.listeners.find(({ type }) => type === 'broker');
  const needsSettings = listener !== undefined && listener.securityProtocol !== 'PLAINTEXT';
  const file = commandConfig ?? (needsSettings ? 'client.properties' : undefined);
  return {
    command,
    bootstrapServers: broker?.bootstrapServers ?? clientProperties?.get('bootstrap.servers') ?? '',
    options: file === undefined ? [] : ['--command-config', file],
    principal,
  };
}

/**
 * Stands before everything that a broker answers by HTTP. Behind it, the page and the registry work with the rights of the broker
 * itself. It finds the user as the listener does for Kafka's clients, and then applies `rules.ts`.
 */
export class Guard {
  readonly #broker: BrokerServer;
  readonly #options: PageOptions;
  readonly #logins: Logins;

  constructor(broker: BrokerServer, options: PageOptions) {
    this.#broker = broker;
    this.#options = options;
    this.#logins = new Logins({ ...options, check: (...attempt) => this.#check(...attempt) });
  }

  /** Resolves when a request may be answered, with the permissions of a limited user. Throws HttpError 401, 403 or 429. */
  async admit(request: RequestHead, peer: Peer | undefined): Promise<Permissions | undefined> {
    const area = areaOf(request);
    if (area === 'health') return undefined;
    // The doctor of this machine must see the clients of a broker that listens on all addresses: they have the most troubles.
    const isLocalDoctor = request.path.startsWith('/_/doctor') && isLoopback(peer?.remoteAddress ?? '');
    if (peer === undefined || (peer.closedAreas.includes(area) && !isLocalDoctor))
      throw new HttpError(403, PAGE_IS_OFF);
    const principal = peer.listener.securityProtocol.startsWith('SASL')
      ? await this.#logIn(request, peer)
      : peer.principal;
    const { authorizer, listeners } = this.#broker.internals;
    if (authorizer === undefined || authorizer.isSuperUser(principal)) return undefined;
    const caller = { principal, address: peer.remoteAddress };
    // The advice for the page is for the refused user, whom the launcher's listener of a compose project does not know.
    const forUser = area === 'page' && { bootstrapServers: this.#broker.bootstrapServers };
    const denial = denialOf(request, caller, authorizer, { ...terminalOf(this.#options), ...forUser });
    if (denial === undefined) return authorizer.permissionsOf(principal, peer.remoteAddress);
    for (const denied of denial.missing) {
      const trouble = listeners.problems.noteDenial(httpClientAt(peer), '', denial.request, denied);
      listeners.problems.log(this.#options.logger, trouble);
    }
    throw new HttpError(403, denial.text);
  }

  async #logIn(request: RequestHead, peer: Peer): Promise<KafkaPrincipal> {
    const { headers } = request;
    const credentials = credentialsOf(headers.authorization ?? '');
    if (credentials === undefined) {
      // A browser tries without a login first, and then asks its user.
      if (areaOf(request) !== 'page' && headers.accept?.startsWith('text/html') !== true) {
        this.#report('missing-login', peer, `asks for the ${areaOf(request)} by HTTP without a login`);
      }
      throw new HttpError(401, 'This broker asks for a login, with the same users as for Kafka clients.', CHALLENGE);
    }
    const principal = await this.#logins.userOf(peer, credentials);
    if (principal !== undefined) return principal;
    const text = 'token' in credentials ? 'The token is not accepted.' : 'The user name or the password is wrong.';
    throw new HttpError(401, text, CHALLENGE);
  }

  #check(peer: LoginPeer, credentials: Credentials): Promise<KafkaPrincipal | undefined> {
    return new Promise((resolve) => {
      this.#broker.internals.listeners.checkCredentials(peer.listener.name, credentials, (result) => {
        const isRefused = result instanceof Error;
        // The name is left out, because people type passwords into the wrong field.
        const what = 'token' in credentials ? 'token' : 'user name or password';
        if (isRefused) this.#report('wrong-password', peer, `failed to log in by HTTP: the ${what} is wrong`);
        resolve(isRefused ? undefined : result);
      });
    });
  }

  /** Notes a failed login for the doctor and in the log. */
  #report(kind: ClientProblemKind, peer: LoginPeer, refusal: string): void {
    const troubles = this.#broker.internals.listeners.problems;
    troubles.log(
      this.#options.logger,
      troubles.note(kind, httpClientAt(peer), '', () => refusal, { refusal }),
    );
  }
}
