import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { domainToASCII } from 'node:url';
import { isWildcard } from '../../base/hosts.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Random } from '../../base/random.ts';
import type { FileSystem } from '../../base/system/files/file-system.ts';
import { OWNER_ONLY, SECURITY_FILE_NAMES } from '../../base/system/files/safe-removal.ts';
import { type CertifiedKey, createCa, DAY_MS, issueCertificate } from './certificates.ts';

export interface EnsureCertificatesOptions {
  readonly fileSystem: FileSystem;
  readonly random: Random;
  readonly nowMs: number;
  /**
   * An existing directory. The files go directly into it, because Apache Kafka rejects unknown subdirectories in
   * `log.dirs`.
   */
  readonly directory: string;
  /** Hosts in addition to localhost, the loopback addresses and this machine's hostname. */
  readonly hosts: readonly string[];
}

/** The paths of two PEM files. */
export interface CertificateFiles {
  /** The CA certificate: a trust store for clients and nodes. */
  readonly caFile: string;
  /** The key of the server with its certificate chain: a key store for nodes. */
  readonly keyStoreFile: string;
}

/** The minimum remaining validity of a certificate at startup. */
const MIN_DAYS_LEFT = 180;
const SERVER_SUBJECT = 'CN=ottla';

/**
 * Generates a CA and a server certificate in a directory, unless they exist. The server certificate is reissued when
 * the hosts have changed or it expires soon; the CA stays, so clients are unaffected. Throws KafkaError INVALID_CONFIG
 * when the CA's key is corrupt.
 */
export function ensureCertificates(options: EnsureCertificatesOptions): CertificateFiles {
  const { fileSystem, directory } = options;
  const ca = ensureCa(options);
  const caFile = join(directory, SECURITY_FILE_NAMES.ca);
  if (readText(fileSystem, caFile) !== ca.certificate) fileSystem.writeFileAtomically(caFile, ca.certificate);
  const keyStoreFile = join(directory, SECURITY_FILE_NAMES.keyStore);
  const hosts = sanHosts(options.hosts);
  const existing = parse(readText(fileSystem, keyStoreFile));
  const isReusable =
    existing?.verify(new X509Certificate(ca.certificate).publicKey) === true &&
    hasEnoughValidity(existing, options.nowMs) &&
    Date.parse(existing.validFrom) <= options.nowMs &&
    hasExactSans(existing, hosts);
  if (!isReusable) {
    const { key, certificate } = issueCertificate(ca, { ...options, subject: SERVER_SUBJECT, hosts });
    fileSystem.writeFileAtomically(keyStoreFile, key + certificate + ca.certificate, OWNER_ONLY);
  }
  return { caFile, keyStoreFile };
}

/**
 * Loads or generates the directory's CA. Its key and certificate share one file, so that they are written atomically.
 */
export function ensureCa(options: Omit<EnsureCertificatesOptions, 'hosts'>): CertifiedKey {
  const { fileSystem, random, nowMs } = options;
  const path = join(options.directory, SECURITY_FILE_NAMES.caKey);
  const text = readText(fileSystem, path);
  const existing = parse(text);
  if (text !== undefined && existing === undefined) {
    const hint = 'Restore it from a backup, or remove it to generate a new CA, which clients must then trust';
    throw new KafkaError('INVALID_CONFIG', `${path} is damaged: it must hold a key and its certificate. ${hint}`);
  }
  if (text !== undefined && existing !== undefined && hasEnoughValidity(existing, nowMs))
    return { certificate: existing.toString(), key: text };
  // TLS libraries look a CA up by subject, so each CA gets a unique one.
  const created = createCa({ subject: `CN=ottla authority ${random.bytes(4).toString('hex')}`, nowMs, random });
  fileSystem.writeFileAtomically(path, created.key + created.certificate, OWNER_ONLY);
  return created;
}

function readText(fileSystem: FileSystem, path: string): string | undefined {
  return fileSystem.exists(path) ? fileSystem.readFile(path).toString() : undefined;
}

/** The first certificate in a PEM text; undefined unless the text has its key, too. */
function parse(pem: string | undefined): X509Certificate | undefined {
  if (pem === undefined) return undefined;
  try {
    const certificate = new X509Certificate(pem);
    return certificate.checkPrivateKey(createPrivateKey(pem)) ? certificate : undefined;
  } catch {
    return undefined;
  }
}

function hasEnoughValidity(certificate: X509Certificate, nowMs: number): boolean {
  return Date.parse(certificate.validTo) > nowMs + MIN_DAYS_LEFT * DAY_MS;
}

function sanHosts(others: readonly string[]): string[] {
  const hosts = ['localhost', '127.0.0.1', '::1', hostname(), ...others]
    .map((host) => (isIP(host) === 0 ? domainToASCII(host) : host.replace(/%.*/, '')))
    .filter((host) => /^[\w.:-]+$/.test(host) && !isWildcard(host));
  return [...new Set(hosts)];
}

function hasExactSans(certificate: X509Certificate, hosts: readonly string[]): boolean {
  const names = certificate.subjectAltName?.split(', ') ?? [];
  const isNamed = (host: string): boolean =>
    isIP(host) === 0 ? names.includes(`DNS:${host}`) : certificate.checkIP(host) !== undefined;
  return names.length === hosts.length && hosts.every(isNamed);
}
