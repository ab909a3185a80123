import type { TLSSocket } from 'node:tls';
import type { Connector } from '../connector.ts';
import type { ClientTls } from './client-tls.ts';
import { openSslReason } from './context.ts';
import { UNTRUSTED_CERT_CODES } from './handshake.ts';
import { tlsWhenConnected } from './pending-stream.ts';
import { isWeakDigestError } from './sha1-retry.ts';

/** A node that stops also closes connections silently. This many disconnects in a row have another cause. */
const DISCONNECT_THRESHOLD = 3;

interface Failure {
  readonly reason: string;
  readonly count: number;
}

/** Adds TLS to the connections from this node to one listener of the others, and reports why it fails. */
export class TlsConnector {
  readonly #tls: () => ClientTls;
  readonly #report: (address: string, reason: string) => void;
  /** The last failure by address, until a connection to it works. */
  readonly #failures = new Map<string, Failure>();

  /**
   * @param tls called for each connection, because key stores can be replaced
   * @param report called once for an address and a reason, however often the connection is retried
   */
  constructor(tls: () => ClientTls, report: (address: string, reason: string) => void) {
    this.#tls = tls;
    this.#report = report;
  }

  readonly wrap =
    (connector: Connector): Connector =>
    (host, port) => {
      const tls = this.#tls();
      const socket = connector(host, port);
      return tlsWhenConnected(socket, () => {
        const secure = tls.upgrade(socket, host);
        return secure.once('data', this.#watch(secure, `${host}:${port}`));
      });
    };

  /** Records a failure before the first response. Returns the function to call when bytes arrive. */
  #watch(secure: TLSSocket, address: string): () => void {
    let isSettled = false;
    let isSecure = false;
    const fail = (reason: string, reportThreshold: number): void => {
      if (isSettled) return;
      isSettled = true;
      const last = this.#failures.get(address);
      const count = last?.reason === reason ? last.count + 1 : 1;
      this.#failures.set(address, { reason, count });
      if (count === reportThreshold) this.#report(address, reason);
    };
    const closed = (): void => {
      const reason = isSecure
        ? "it closes the connection after the handshake; its log says why it rejects this node's certificate"
        : 'it closes the connection during the handshake; its listener may not speak TLS';
      fail(reason, DISCONNECT_THRESHOLD);
    };
    secure.once('secureConnect', () => {
      isSecure = true;
    });
    secure.once('end', closed);
    secure.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNRESET' || error.code === 'EPIPE') closed();
      // The next connection may accept SHA-1.
      else if (error.code !== undefined) fail(explain(error), isWeakDigestError(error) ? DISCONNECT_THRESHOLD : 1);
    });
    return () => {
      if (!isSettled) this.#failures.delete(address);
      isSettled = true;
    };
  }
}

function explain(error: NodeJS.ErrnoException): string {
  if (UNTRUSTED_CERT_CODES.has(error.code ?? ''))
    return "its certificate is not signed by an authority in this node's trust store";
  if (error.code !== 'ERR_TLS_CERT_ALTNAME_INVALID') return openSslReason(error);
  const hint = 'add the name to the certificate, or set ssl.endpoint.identification.algorithm to an empty value';
  return `its certificate is for another host (${error.message.replace(/^[^:]*: /, '').trim()}); ${hint}`;
}
