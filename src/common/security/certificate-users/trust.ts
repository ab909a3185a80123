import type { X509Certificate } from 'node:crypto';
import type { TlsIdentity } from '../key-stores/stores.ts';
import { subjectName } from './x500-name.ts';

const USAGE_IDS = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' };

/**
 * Predicts why a peer with this trust store would reject a key store; undefined when it would not. Kafka runs a test
 * handshake for this, which Node.js cannot do synchronously. This only validates configs: OpenSSL verifies connections.
 */
export function trustFailureReason(
  { certificate, chain }: TlsIdentity,
  trusted: readonly X509Certificate[] | undefined,
  side: 'server' | 'client',
  nowMs: number,
): string | undefined {
  const subject = `the certificate ${subjectName(certificate)}`;
  // Java accepts a certificate that is itself in the trust store without further checks, but OpenSSL does not.
  if (Date.parse(certificate.validTo) < nowMs) return `${subject} expired on ${certificate.validTo}`;
  // Node lists the OIDs of the extended key usages. Deno lists the names of the basic ones instead, which are
  // irrelevant here.
  const usages = (certificate.keyUsage as readonly string[] | undefined)?.filter((usage) => /^\d/.test(usage)) ?? [];
  if (usages.length > 0 && !usages.includes(USAGE_IDS[side])) {
    return `${subject} lacks the extended key usage ${side}Auth`;
  }
  if (trusted === undefined || trustPath(trusted, certificate, chain.slice(1))) return undefined;
  return `${subject} is not signed by a CA in the trust store`;
}

export function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** A certificate and its issuers, up to the first trusted one; undefined when none is trusted. */
export function trustPath(
  trusted: readonly X509Certificate[],
  certificate: X509Certificate,
  issuers: readonly X509Certificate[],
): X509Certificate[] | undefined {
  if (trusted.some((other) => other.raw.equals(certificate.raw))) return [certificate];
  const issuer = [...trusted, ...issuers].find((other) => hasSigned(other, certificate));
  const others = issuers.filter((other) => other !== issuer);
  const rest = issuer && trustPath(trusted, issuer, others);
  return rest && [certificate, ...rest];
}

/** The alternative names of a certificate: `DNS:localhost`, `IP Address:127.0.0.1`. */
export function alternativeNames({ subjectAltName }: X509Certificate): string[] {
  // Node.js escapes commas inside a name.
  return subjectAltName?.split(', ') ?? [];
}
