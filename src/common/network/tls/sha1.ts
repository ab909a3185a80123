/**
 * Certificates that are signed with SHA-1. Java accepts them, but OpenSSL 3 only at security level 0, which has no limits at all.
 * So only a context that needs that level gets it, with the limits of this file instead.
 */
import { X509Certificate } from 'node:crypto';
import { type DetailedPeerCertificate, rootCertificates } from 'node:tls';
import { attempt } from '../../base/errors.ts';
import { hasWeakKey, signatureStrength } from '../../security/certificate-users/strength.ts';
import { hasSigned, trustPath } from '../../security/certificate-users/trust.ts';
import type { TlsStores } from '../../security/key-stores/stores.ts';

/** Bun and Deno use other TLS libraries. */
const HAS_SECURITY_LEVELS = process.versions['bun'] === undefined && process.versions['deno'] === undefined;

/** The options of such a context. The handshake itself is never signed with SHA-1. */
export function sha1Options(ciphers: string): { ciphers: string; sigalgs: string } {
  const schemes = [256, 384, 512].map(
    (bits) => `ECDSA+SHA${bits}:rsa_pss_rsae_sha${bits}:rsa_pss_pss_sha${bits}:RSA+SHA${bits}`,
  );
  return { ciphers: `${ciphers}:!aNULL:!eNULL:@SECLEVEL=0`, sigalgs: `${schemes.join(':')}:ed25519:ed448` };
}

/** The certificates that OpenSSL sends. It completes a single one from the trust store. */
function presentedChain({ identity, trusted = [] }: TlsStores): X509Certificate[] {
  const chain = [...(identity?.chain ?? [])];
  if (chain.length > 1) return chain;
  for (const certificate of chain) {
    const issuer = trusted.find((other) => !chain.includes(other) && hasSigned(other, certificate));
    if (issuer !== undefined) chain.push(issuer);
  }
  return chain;
}

/** Nobody relies on the signature of a self-signed certificate. */
function isSignedWith(strength: 'sha1' | 'weak', certificate: X509Certificate): boolean {
  return signatureStrength(certificate) === strength && !certificate.verify(certificate.publicKey);
}

/** True when Java rejects the key store's chain too. */
export function hasWeakIdentity(stores: TlsStores): boolean {
  return presentedChain(stores).some((certificate) => hasWeakKey(certificate) || isSignedWith('weak', certificate));
}

/** The first certificate of the key store's chain that needs {@link sha1Options}. */
export function sha1CertificateOf(stores: TlsStores): X509Certificate | undefined {
  return HAS_SECURITY_LEVELS ? presentedChain(stores).find((each) => isSignedWith('sha1', each)) : undefined;
}

let parsedRoots: readonly X509Certificate[] | undefined;

function publicRoots(): readonly X509Certificate[] {
  parsedRoots ??= rootCertificates.map((text) => new X509Certificate(text));
  return parsedRoots;
}

type PeerChain = Partial<DetailedPeerCertificate>;

function trustPathOf(peer: PeerChain, trusted: readonly X509Certificate[]): X509Certificate[] | undefined {
  const links = new Set([peer]);
  for (const { issuerCertificate } of links) if (issuerCertificate) links.add(issuerCertificate);
  const [certificate, ...issuers] = [...links].flatMap(({ raw }) => (raw ? new X509Certificate(raw) : []));
  const authorities = issuers.filter(({ ca }) => ca);
  return certificate && trustPath(trusted, certificate, authorities);
}

/**
 * Why a peer is rejected that OpenSSL has verified with {@link sha1Options}. Node.js links the peer's certificates only by their
 * names, and does not tell which of them OpenSSL has used. So the signatures are verified again.
 */
export function peerWeakness(peer: PeerChain, trusted = publicRoots()): string | undefined {
  const path = attempt(() => trustPathOf(peer, trusted));
  const anchor = path?.at(-1);
  if (path === undefined || anchor === undefined) return 'the certificate chain does not lead to the trust store';
  if (path.some(hasWeakKey)) return 'a key in the certificate chain is too weak';
  const strengths = path.slice(0, -1).map(signatureStrength);
  if (strengths.includes('weak')) return 'a signature in the certificate chain is too weak';
  const isPublic = strengths.includes('sha1') && publicRoots().some(({ subject }) => subject === anchor.subject);
  return isPublic ? 'the certificate chain of a public CA is signed with SHA-1' : undefined;
}
