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
  if (trusted === undefined || chainsTo(trusted, certificate, chain.slice(1))) return undefined;
  return `${subject} is not signed by a CA in the trust store`;
}

function chainsTo(
  trusted: readonly X509Certificate[],
  certificate: X509Certificate,
  issuers: readonly X509Certificate[],
): boolean {
  const hasSigned = (other: X509Certificate): boolean =>
    certificate.checkIssued(other) && certificate.verify(other.publicKey);
  if (trusted.some((other) => other.raw.equals(certificate.raw) || hasSigned(other))) return true;
  const issuer = issuers.find(hasSigned);
  const others = issuers.filter((other) => other !== issuer);
  return issuer !== undefined && chainsTo(trusted, issuer, others);
}

/** The alternative names of a certificate: `DNS:localhost`, `IP Address:127.0.0.1`. */
export function alternativeNames({ subjectAltName }: X509Certificate): string[] {
  // Node.js escapes commas inside a name.
  return subjectAltName?.split(', ') ?? [];
}
