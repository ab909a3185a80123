import type { X509Certificate } from 'node:crypto';
import { type DetailedPeerCertificate, type SecureContext, TLSSocket } from 'node:tls';
import type { Clock } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { writeInSlices } from '../../../common/network/sliced-writing.ts';
import { openSslReason } from '../../../common/network/tls/context.ts';
import { UNTRUSTED_CERT_CODES } from '../../../common/network/tls/handshake.ts';
import type { PrincipalMapping } from '../../../common/security/certificate-users/principal-mapping.ts';
import { subjectName } from '../../../common/security/certificate-users/x500-name.ts';
import { type ProblemListener, quoteName } from './client-problems.ts';
import type { ConnectionInfo } from './connection-info.ts';
import { HTTP_METHODS, receiveBuffer } from './frame-reader.ts';
import { isProbeStart } from './own-probes.ts';
import type { AcceptedStream } from './tcp-server.ts';

/** The time from accepting a connection to the end of its handshake. Kafka waits for connections.max.idle.ms. */
export const HANDSHAKE_TIMEOUT_MS = 10_000;

/** The first byte of a TLS connection. */
const HANDSHAKE_RECORD = 0x16;
/** The alert that Kafka sends to a client without TLS. librdkafka and ottla's tools recognise it. */
const ALERT = Buffer.from('15030300020250', 'hex');
const USE_HTTPS = 'This port requires TLS. Use https:// instead of http:// in the address.\n';
const HTTP_RESPONSE = Buffer.from(
  `HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: ${USE_HTTPS.length}\r\nConnection: close\r\n\r\n${USE_HTTPS}`,
);

export interface ServerTls {
  readonly secureContext: SecureContext;
  /** Set when the context leaves it to the listener to reject weak client certificates. */
  readonly weaknessOf?: (peer: DetailedPeerCertificate) => string | undefined;
}

export interface TlsAcceptorOptions {
  /** Called for each connection, because key stores can be replaced. */
  readonly context: () => ServerTls;
  /** `ssl.client.auth`. */
  readonly clientAuth: string;
  readonly principalMapping: PrincipalMapping;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A connection whose handshake is not done. */
interface Handshake {
  readonly info: ConnectionInfo;
  /** Ends the handshake: with the decrypted stream, or without one when the connection is closed. */
  finish(tlsSocket?: AcceptedStream): void;
  /** Logs a failure and records it for `ottla doctor`. `reason` is appended to the client's name. */
  reportFailure(reason: string): void;
}

/** Makes the TLS handshakes of one listener. */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #handshakes = new Set<Handshake>();

  constructor(options: TlsAcceptorOptions) {
    this.#options = options;
  }

  /** Calls `done` exactly once: with the decrypted stream, or with undefined when the connection has been closed. */
  handshake(
    socket: AcceptedStream,
    info: ConnectionInfo,
    problems: ProblemListener,
    done: (tlsSocket: AcceptedStream | undefined) => void,
  ): void {
    const { clock, logger } = this.#options;
    const handshake: Handshake = {
      info,
      finish: (tlsSocket) => {
        if (!this.#handshakes.delete(handshake)) return;
        timer.cancel();
        if (tlsSocket === undefined) socket.destroy();
        done(tlsSocket);
      },
      reportFailure: (reason) =>
        problems.onClientProblem({
          kind: 'tls-client',
          client: info,
          clientId: '',
          describe: () => reason,
          subject: { tlsFailure: reason },
          logger,
          isAlwaysLogged: true,
        }),
    };
    const timer = clock.schedule(HANDSHAKE_TIMEOUT_MS, () => handshake.finish());
    this.#handshakes.add(handshake);
    socket.on('error', () => {});
    socket.on('close', () => handshake.finish());
    // OpenSSL gets a connection only with its first bytes, so a peer that sends nothing costs no more than its socket.
    readFirstBytes(socket, (bytes) => {
      if (bytes[0] === HANDSHAKE_RECORD) this.#startTls(socket, bytes, handshake);
      else rejectPlaintext(socket, bytes, handshake);
    });
    if (socket.destroyed) handshake.finish();
  }

  /** Closes the connections whose handshake is not done. */
  dropHandshakes(): void {
    for (const handshake of [...this.#handshakes]) handshake.finish();
  }

  #startTls(socket: AcceptedStream, firstBytes: Buffer, handshake: Handshake): void {
    const { context, clientAuth } = this.#options;
    const tls = context();
    const isProbe = isProbeStart(firstBytes);
    socket.pause();
    socket.unshift(firstBytes);
    const tlsSocket: TLSSocket & AcceptedStream = new TLSSocket(socket, {
      isServer: true,
      secureContext: tls.secureContext,
      requestCert: clientAuth !== 'none',
      rejectUnauthorized: clientAuth === 'required',
    });
    const fail = (error: NodeJS.ErrnoException): void => {
      if (!isProbe && this.#handshakes.has(handshake) && error.code?.startsWith('ERR_SSL_'))
        handshake.reportFailure(describeTlsError(error, tls.weaknessOf !== undefined));
      tlsSocket.destroy();
    };
    writeInSlices(tlsSocket);
    tlsSocket.on('error', fail);
    // A TLSSocket that no tls.Server has made reports broken records only with this event.
    tlsSocket.on('_tlsError', fail);
    tlsSocket.once('secure', () => {
      const rejection = clientAuth === 'none' ? undefined : this.#authenticate(tlsSocket, tls, handshake.info);
      // ottla's own protocol probe has no certificate, so a rejected one is always reported.
      if (rejection !== undefined && !(isProbe && rejection === NO_CERTIFICATE)) handshake.reportFailure(rejection);
      if (rejection !== undefined || !this.#handshakes.has(handshake)) tlsSocket.destroy();
      else handshake.finish(tlsSocket);
    });
  }

  /** Sets the principal of a connection from its certificate. Returns the reason when the client is rejected. */
  #authenticate(tlsSocket: TLSSocket, { weaknessOf }: ServerTls, info: ConnectionInfo): string | undefined {
    const { clientAuth, principalMapping } = this.#options;
    // This comes first, because getPeerX509Certificate removes the issuers from the socket.
    const peer = weaknessOf && tlsSocket.getPeerCertificate(true);
    const certificate = tlsSocket.getPeerX509Certificate();
    if (certificate === undefined) return clientAuth === 'required' ? NO_CERTIFICATE : undefined;
    const subject = readableSubject(certificate);
    if (subject === undefined) return 'presents a certificate whose subject cannot be read';
    const problem = certificateProblem(tlsSocket);
    if (problem !== undefined) return `presents the certificate ${quoteName(subject)}, ${problem}`;
    const weakness = peer && weaknessOf(peer);
    if (weakness !== undefined) return `presents the certificate ${quoteName(subject)}, which is rejected: ${weakness}`;
    // On a SASL_SSL listener the principal comes from SASL.
    if (info.listener.securityProtocol !== 'SSL') return undefined;
    const name = principalMapping(subject);
    if (name === undefined)
      return `presents the certificate ${quoteName(subject)}, which matches no rule of ssl.principal.mapping.rules`;
    info.principal = { type: 'User', name };
    return undefined;
  }
}

function readFirstBytes(socket: AcceptedStream, done: (bytes: Buffer) => void): void {
  let isFirst = true;
  const onBytesRead = (count: number): void => {
    if (!isFirst) return;
    isFirst = false;
    done(Buffer.from(receiveBuffer.subarray(0, count)));
  };
  if (socket.readInto === undefined) socket.once('data', done);
  else socket.readInto({ nextReadBuffer: () => receiveBuffer, onBytesRead });
  socket.resume();
}

function rejectPlaintext(socket: AcceptedStream, bytes: Buffer, handshake: Handshake): void {
  const isHttp = HTTP_METHODS.has(bytes.toString('latin1', 0, 4));
  const { securityProtocol } = handshake.info.listener;
  // The size of a first Kafka request begins with a zero. Anything else comes from port scanners, and is not reported.
  if (bytes[0] === 0 && !isProbeStart(bytes)) {
    handshake.reportFailure(
      `does not use TLS, but this listener is ${securityProtocol}; set security.protocol=${securityProtocol} (ssl: true) in the client`,
    );
  }
  socket.write(isHttp ? HTTP_RESPONSE : ALERT);
  socket.destroySoon();
}

const NO_CERTIFICATE =
  'presents no certificate, but this listener requires one; give the client a key store with a certificate that the broker trusts';

/**
 * Matches OpenSSL's error messages, because Node sets no error code on handshake failures that it detects during a
 * write.
 */
function describeTlsError(error: Error, hasSha1: boolean): string {
  const reason = openSslReason(error);
  if (reason.includes('did not return a certificate')) return NO_CERTIFICATE;
  if (/alert (?:unknown ca|certificate unknown|bad certificate)/.test(reason)) {
    const sha1 = hasSha1 ? 'whether it accepts SHA-1 signatures, ' : '';
    return `rejects the certificate of this listener (${reason}); check ${sha1}the client's trust store, and the host name that it connects to`;
  }
  if (reason === 'unsupported protocol') return 'offers no version of TLS that ssl.enabled.protocols allows';
  if (reason === 'no shared cipher') return 'offers no cipher suite that this listener has (ssl.cipher.suites)';
  return `fails the TLS handshake: ${reason}`;
}

function readableSubject(certificate: X509Certificate): string | undefined {
  try {
    return subjectName(certificate);
  } catch {
    return undefined;
  }
}

/**
 * OpenSSL's verification error for the client certificate. Node.js leaves it to the server to check, as its own
 * tls.Server does.
 */
function certificateProblem(tlsSocket: TLSSocket): string | undefined {
  const handle: { verifyError?: () => NodeJS.ErrnoException | null } | undefined = Reflect.get(tlsSocket, '_handle');
  if (handle?.verifyError === undefined)
    return 'which this runtime cannot check; client certificates need Node.js or Deno';
  const error = handle.verifyError();
  if (!error) return undefined;
  return UNTRUSTED_CERT_CODES.has(error.code ?? '')
    ? 'which is not signed by a CA in the trust store'
    : `which is rejected: ${error.message ?? error}`;
}
