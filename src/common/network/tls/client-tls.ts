import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, checkServerIdentity, connect, type TLSSocket } from 'node:tls';
import { attempt } from '../../base/errors.ts';
import type { TlsStores } from '../../security/key-stores/stores.ts';
import type { SettingsReader } from '../settings.ts';
import { tlsContext } from './context.ts';
import { peerWeakness, sha1CertificateOf } from './sha1.ts';
import { isWeakDigestError } from './sha1-retry.ts';

interface ClientTlsOptions {
  /** A choice of suites in OpenSSL's own notation. */
  readonly openSslCiphers?: string;
  readonly verifies?: boolean;
}

/** The TLS of outgoing connections. It has OpenSSL's limits, until its own or a server's certificate is signed with SHA-1. */
export class ClientTls {
  readonly #createOptions: (acceptsSha1: boolean) => ConnectionOptions;
  readonly #hasTrustStore: boolean;
  #options: ConnectionOptions;

  /** Throws KafkaError INVALID_CONFIG. */
  constructor(stores: TlsStores, settings: SettingsReader, { openSslCiphers, verifies = true }: ClientTlsOptions = {}) {
    const checksHostName = settings.string('ssl.endpoint.identification.algorithm') !== '';
    this.#createOptions = (acceptsSha1) => ({
      secureContext: tlsContext(stores, settings, 'client', acceptsSha1, openSslCiphers),
      // Kafka's configs decide, not NODE_TLS_REJECT_UNAUTHORIZED.
      rejectUnauthorized: verifies,
      ...((acceptsSha1 || !checksHostName) && {
        checkServerIdentity(host, certificate) {
          const weakness = acceptsSha1 ? peerWeakness(certificate, stores.trusted) : undefined;
          if (weakness !== undefined) return Object.assign(new Error(weakness), { code: 'CERT_REJECTED' });
          return checksHostName ? checkServerIdentity(host, certificate) : undefined;
        },
      }),
    });
    this.#hasTrustStore = stores.trusted !== undefined;
    this.#options = this.#createOptions(sha1CertificateOf(stores) !== undefined);
  }

  /** The options for Node's TLS client. Pass the errors of such a connection to {@link onError}. */
  get options(): ConnectionOptions {
    return this.#options;
  }

  readonly onError = (error: Error): void => {
    if (this.#hasTrustStore && isWeakDigestError(error))
      this.#options = attempt(() => this.#createOptions(true)) ?? this.#options;
  };

  /** Starts TLS on a stream that is already connected to `host`. Data that is written during the handshake is sent after it. */
  upgrade(socket: Duplex, host: string): TLSSocket {
    const secure = connect({ ...this.#options, socket, host, ...(isIP(host) === 0 ? { servername: host } : {}) });
    return secure.once('error', this.onError);
  }
}
