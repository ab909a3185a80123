import { constants } from 'node:crypto';
import { createSecureContext, getCiphers, type SecureContext, type SecureVersion } from 'node:tls';
import { messageOf } from '../../base/errors.ts';
import { configError, type KafkaError } from '../../base/kafka-error.ts';
import type { TlsStores } from '../../security/key-stores/stores.ts';
import type { SettingsReader } from '../settings.ts';
import { hasWeakIdentity, sha1Options } from './sha1.ts';

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;
/** Old configs still list these. Java knows the names, and does not use the protocols either. */
const RETIRED_VERSIONS = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1'];

/** The fastest first: AES-128 has ten rounds, and AES-256 has fourteen. All have forward secrecy. */
const DEFAULT_CIPHERS = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
];

// Without tickets no session is resumed, so the certificate of every connection is verified against the current trust
// store.
const SERVER_OPTIONS = constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET;

/**
 * Creates what OpenSSL needs for one side of connections. Throws KafkaError INVALID_CONFIG.
 * @param acceptsSha1 true for certificates that are signed with SHA-1; the caller must then check each peer with `peerWeakness`
 * @param openSslCiphers a choice of suites in OpenSSL's own notation
 */
export function tlsContext(
  { identity, trusted }: TlsStores,
  settings: SettingsReader,
  side: 'server' | 'client',
  acceptsSha1: boolean,
  openSslCiphers = '',
): SecureContext {
  const ciphers = cipherSuites(settings);
  if (acceptsSha1 && hasWeakIdentity({ identity, trusted }))
    throw keyStoreError('a key or a signature in its certificate chain is too weak');
  const suites = ciphers.length > 0 ? ciphers : DEFAULT_CIPHERS;
  // The security level is part of the list for TLS 1.2, which needs a suite even when that version is off.
  const tls12Ciphers = suites.every(isForTls13) ? DEFAULT_CIPHERS.filter((cipher) => !isForTls13(cipher)) : [];
  const options = {
    ...versionRange(settings, ciphers),
    // A client offers all that Node.js has, because the broker may be an old one.
    ...(ciphers.length > 0 || side === 'server' ? { ciphers: suites.join(':') } : {}),
    ...(openSslCiphers !== '' && { ciphers: openSslCiphers }),
    ...(acceptsSha1 && sha1Options(openSslCiphers || [...suites, ...tls12Ciphers].join(':'))),
    ...(identity && { key: identity.key.export({ type: 'pkcs8', format: 'pem' }), cert: identity.chain.join('') }),
    // Java trusts every certificate of a trust store, also one that is no root.
    ...(trusted && { ca: trusted.map(String), allowPartialTrustChain: true }),
    ...(side === 'server'
      ? { honorCipherOrder: true, secureOptions: SERVER_OPTIONS, sessionIdContext: 'ottla' }
      : { secureOptions: constants.SSL_OP_NO_RENEGOTIATION }),
    // Only DHE suites need these parameters. Bun has no such suites, and rejects the option.
    ...(side === 'server' && ciphers.some((cipher) => cipher.startsWith('DHE-')) && { dhparam: 'auto' }),
  };
  try {
    return createSecureContext(options);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ERR_SSL_NO_CIPHER_MATCH')
      throw configError('ssl.cipher.suites names no suite that OpenSSL has', 'ssl.cipher.suites');
    throw keyStoreError(openSslReason(error));
  }
}

function keyStoreError(reason: string): KafkaError {
  return configError(`the key store cannot be used for TLS: ${reason}`, 'ssl.keystore.location', 'ssl.keystore.key');
}

const isForTls13 = (cipher: string): boolean => cipher.startsWith('TLS_');

function versionRange(
  settings: SettingsReader,
  ciphers: readonly string[],
): Record<'minVersion' | 'maxVersion', SecureVersion> {
  const names = settings.list('ssl.enabled.protocols');
  const enabled = VERSIONS.filter((version) => names.length === 0 || names.includes(version));
  if (enabled.length === 0 || names.some((name) => ![...VERSIONS, ...RETIRED_VERSIONS].includes(name))) {
    throw configError(
      `ssl.enabled.protocols can have TLSv1.2 and TLSv1.3, received "${names.join(',')}"`,
      'ssl.enabled.protocols',
    );
  }
  const versionOf = (cipher: string): SecureVersion => (isForTls13(cipher) ? 'TLSv1.3' : 'TLSv1.2');
  const usable = enabled.filter((version) => ciphers.length === 0 || ciphers.map(versionOf).includes(version));
  const [minVersion, maxVersion] = [usable.at(0), usable.at(-1)];
  if (minVersion !== undefined && maxVersion !== undefined) return { minVersion, maxVersion };
  throw configError(
    `ssl.cipher.suites has no suite for ${enabled.join(' or ')}, which ssl.enabled.protocols asks for`,
    'ssl.cipher.suites',
    'ssl.enabled.protocols',
  );
}

/** `ssl.cipher.suites` with OpenSSL's names. */
function cipherSuites(settings: SettingsReader): string[] {
  const names = settings.list('ssl.cipher.suites').filter((name) => name !== 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV');
  return names.map((name) => {
    const cipher = openSslName(name);
    if (name.startsWith('TLS_') && getCiphers().includes(cipher.toLowerCase())) return cipher;
    const example = 'TLS_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';
    throw configError(
      `ssl.cipher.suites has the unknown suite "${name}"; names are Java's, such as ${example}`,
      'ssl.cipher.suites',
    );
  });
}

/** `TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256` is `ECDHE-RSA-AES128-SHA256`. The suites of TLS 1.3 have the same names. */
function openSslName(javaName: string): string {
  if (!javaName.includes('_WITH_')) return javaName;
  return javaName
    .replace(/^TLS_(?:RSA_WITH_)?/, '')
    .replace('_WITH_', '_')
    .replace('AES_', 'AES')
    .replace('_CBC', '')
    .replace('POLY1305_SHA256', 'POLY1305')
    .replaceAll('_', '-');
}

/** Extracts the reason from an OpenSSL error message. */
export function openSslReason(error: unknown): string {
  const message = messageOf(error);
  return /error:[0-9A-F]{8}:[^:]*:[^:]*:([^:\n]+)/.exec(message)?.[1] ?? message;
}
