import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { settingsOfError } from '../../base/setting-origins.ts';
import { readStores } from '../../security/key-stores/stores.ts';
import { ClientError, configError, disconnectError, type FailureReason, TlsError } from '../errors.ts';
import type { SettingsReader } from '../settings.ts';
import { ClientTls } from './client-tls.ts';
import { openSslReason } from './context.ts';

/** The codes of a certificate that no trusted authority has signed. */
export const UNTRUSTED_CERT_CODES: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);
/** Java's message for a certificate that no trusted authority has signed. */
const PKIX_PATH_MESSAGE =
  'PKIX path building failed: sun.security.provider.certpath.SunCertPathBuilderException: unable to find valid certification path to requested target';

/** Only OpenSSL's text names the alert: Node gives the code EPROTO to all that arrive during a write. */
const CERTIFICATE_ALERT = /alert.(?:certificate.required|bad.certificate|unknown.ca|certificate.unknown)/i;

export function certificateFailureReason({ code = '', message }: NodeJS.ErrnoException): FailureReason | undefined {
  if (UNTRUSTED_CERT_CODES.has(code)) return 'server-certificate-untrusted';
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return 'server-certificate-of-other-host';
  return CERTIFICATE_ALERT.test(message) ? 'client-certificate-refused' : undefined;
}

function handshakeError(error: NodeJS.ErrnoException, text = 'SSL handshake failed'): TlsError {
  const message = UNTRUSTED_CERT_CODES.has(error.code ?? '') ? PKIX_PATH_MESSAGE : openSslReason(error);
  const cause = new ClientError('javax.net.ssl.SSLHandshakeException', 'SASL_AUTHENTICATION_FAILED', message, false, {
    cause: error,
  });
  return new TlsError(text, { cause, reason: certificateFailureReason(error) });
}

/**
 * Starts TLS on a connected socket. Rejects with ClientError: SslAuthenticationException when the handshake fails, a
 * disconnect error when the peer closes the connection, ConfigException when a key or certificate cannot be read.
 */
export function startTls(
  socket: Socket,
  host: string,
  settings: SettingsReader,
  timeoutMs: number,
  clock: Clock,
): Promise<TLSSocket> {
  const tls = clientTlsOf(settings);
  return new Promise((resolve, reject) => {
    const secure = tls.upgrade(socket, host);
    const fail = (error: Error): void => {
      timer.cancel();
      secure.destroy();
      reject(error);
    };
    const timer = clock.schedule(timeoutMs, () => fail(disconnectError('the TLS handshake took too long')));
    // Keys exist only when the peer has responded with TLS.
    let isTls = false;
    secure.once('keylog', () => {
      isTls = true;
    });
    const onError = (error: NodeJS.ErrnoException): void => {
      const isLost = error.code === 'ECONNRESET' || error.code === 'EPIPE';
      const text = `${isTls ? 'the TLS server' : 'the peer'} closed the connection during the TLS handshake`;
      fail(isLost ? disconnectError(text, error, isTls ? 'lost-in-tls' : 'lost-before-tls') : handshakeError(error));
    };
    // The socket under the TLS stream was destroyed.
    const onClose = (): void =>
      fail(disconnectError('the connection ended during the TLS handshake', undefined, 'lost-before-tls'));
    secure.once('error', onError);
    secure.once('close', onClose);
    secure.once('secureConnect', () => {
      timer.cancel();
      secure.removeListener('error', onError);
      secure.removeListener('close', onClose);
      resolve(secure);
    });
  });
}

/**
 * The handshake failure that closed a new connection, if there is one. With TLS 1.3 a client finishes its handshake
 * before the broker has checked its certificate.
 */
export function lateHandshakeError({ cause }: Error): ClientError | undefined {
  // The text is OpenSSL's, see CERTIFICATE_ALERT.
  const isAlert = cause instanceof Error && / alert /.test(openSslReason(cause));
  return isAlert ? handshakeError(cause, 'Failed to process post-handshake messages') : undefined;
}

/** A client reads its stores once, because checking their passwords is slow on purpose. */
const clients = new WeakMap<SettingsReader, ClientTls>();

/** Throws ClientError (ConfigException). */
export function clientTlsOf(settings: SettingsReader): ClientTls {
  try {
    const tls =
      clients.get(settings) ??
      new ClientTls(
        readStores((name) => settings.string(name)),
        settings,
        {
          openSslCiphers: settings.string('ottla.openssl.ciphers'),
          verifies: settings.string('enable.ssl.certificate.verification').toLowerCase() !== 'false',
        },
      );
    clients.set(settings, tls);
    return tls;
  } catch (error) {
    throw error instanceof KafkaError ? configError(error.message, settingsOfError(error)) : error;
  }
}
