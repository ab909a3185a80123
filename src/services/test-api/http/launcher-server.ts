/**
 * The HTTP test API, served by the process that owns a cluster, so that it stays reachable when a test kills or pauses
 * any node.
 */
import type { Socket } from 'node:net';
import { createSecureContext, TLSSocket } from 'node:tls';
import { type Clock, sleep } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { SecurityFlags } from '../../../common/security/setup/security-options.ts';
import { credentialsOf, FAILURE_DELAY_MS } from '../../../http/authenticator.ts';
import { CHALLENGE } from '../../../http/guard.ts';
import type { Mount } from '../../../http/mount.ts';
import { type CheckedRequest, HttpError, isTestApiPath, type RequestHead } from '../../../http/route.ts';
import { Router } from '../../../http/router.ts';
import { HttpServer } from '../../../http/server.ts';
import { needsOttlaBrokerError } from '../external-cluster/unsupported.ts';
import type { TestCluster } from '../test-cluster.ts';
import { isSameSecret } from './permission.ts';
import { testApiRoutes } from './routes.ts';

export interface LauncherServerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly target: TestCluster;
  readonly security: SecurityFlags;
  /** The key and the certificates of the brokers in PEM; undefined without TLS. */
  readonly keyStore: Buffer | undefined;
  /** The URL of a running broker. All other requests, such as those for the web UI, are redirected to it. */
  brokerUrl(): string;
}

export class LauncherServer {
  readonly #options: LauncherServerOptions;
  readonly #server: HttpServer;

  constructor(options: LauncherServerOptions) {
    const { clock, logger, brokerUrl, keyStore, target } = options;
    this.#options = options;
    // The cluster of `ottla exec` is ephemeral.
    const routes = testApiRoutes({ targetOf: () => target, permission: () => ({ isForAll: true, key: '' }) });
    const calls: Mount = {
      matches: ({ path }) => isTestApiPath(path),
      access: 'everybody',
      handler: new Router(routes),
    };
    const redirect = ({ path, query }: CheckedRequest) => {
      if (target.external !== undefined)
        throw new HttpError(404, needsOttlaBrokerError(target.external, 'this address').message);
      const headers = {
        Location: `${brokerUrl()}${path.startsWith('/') ? path : '/'}${query.size === 0 ? '' : `?${query}`}`,
      };
      return { status: 307, content: '', contentType: 'text/plain', headers };
    };
    const others: Mount = { matches: () => true, access: 'everybody', handler: { handle: redirect } };
    this.#server = new HttpServer({
      clock,
      logger,
      allowedHosts: new Set(),
      scheme: keyStore === undefined ? 'http' : 'https',
      guard: { authorize: async (request, mount) => (mount === calls ? this.#authorize(request) : undefined) },
      mountOf: async (request) => (calls.matches(request) ? calls : others),
    });
  }

  accept(socket: Socket): void {
    const { keyStore } = this.#options;
    const secureContext = keyStore && createSecureContext({ key: keyStore, cert: keyStore });
    this.#server.accept(secureContext ? new TLSSocket(socket, { isServer: true, secureContext }) : socket, undefined);
    socket.resume();
  }

  close(): void {
    this.#server.close();
  }

  /**
   * The same rules as for the web UI: any user of the cluster, or with ACLs only the first one, who is the super user.
   */
  async #authorize({ headers }: RequestHead): Promise<undefined> {
    const { security, clock } = this.#options;
    if (security.users.length === 0) return undefined;
    const credentials = credentialsOf(headers.authorization ?? '');
    if (credentials === undefined)
      throw new HttpError(401, 'This cluster requires the credentials of a user given with --user.', CHALLENGE);
    const index = security.users.findIndex(
      ({ name, password }) =>
        'user' in credentials && credentials.user === name && isSameSecret(credentials.password, password),
    );
    if (index < 0) {
      await sleep(clock, FAILURE_DELAY_MS);
      throw new HttpError(401, 'The user name or the password is wrong.', CHALLENGE);
    }
    if (index === 0 || !security.acls) return undefined;
    throw new HttpError(403, 'The test calls have full access, so only the first user given with --user may use them.');
  }
}
