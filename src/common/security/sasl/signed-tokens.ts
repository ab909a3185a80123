/** Bearer tokens that an identity provider has signed, with the checks of Kafka's BrokerJwtValidator (KIP-768). */

import { constants, verify } from 'node:crypto';
import type { Clock } from '../../base/clock.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { isUserName, type Jwt, parseJwt } from './jwt.ts';
import type { KeySet, SigningKey } from './key-set.ts';
import { type AuthenticatedIdentity, userPrincipal } from './mechanism.ts';
import { InvalidToken, type TokenValidator } from './oauth-bearer.ts';

export interface ClaimRules {
  /** A token must name one of them; empty = any audience. */
  readonly audiences: readonly string[];
  /** Empty = any issuer. */
  readonly issuer: string;
  readonly clockSkewSeconds: number;
  readonly subjectClaim: string;
  readonly scopeClaim: string;
}

interface Algorithm {
  readonly hash: string | null;
  /** The kinds of key: Node's name of the type or of the curve. */
  readonly keyKinds: readonly string[];
  readonly options?: { readonly padding: number; readonly saltLength: number } | { readonly dsaEncoding: 'ieee-p1363' };
}

const MIN_RSA_BITS = 2048;
const PSS = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
const CURVES = { 256: 'prime256v1', 384: 'secp384r1', 512: 'secp521r1' } as const;

/** Only algorithms with public keys are listed. With `none` or an HMAC, everybody who knows the key set could sign. */
const ALGORITHMS = new Map<unknown, Algorithm>([
  ...([256, 384, 512] as const).flatMap((bits): [string, Algorithm][] => [
    [`RS${bits}`, { hash: `sha${bits}`, keyKinds: ['rsa'] }],
    [`PS${bits}`, { hash: `sha${bits}`, keyKinds: ['rsa'], options: PSS }],
    [`ES${bits}`, { hash: `sha${bits}`, keyKinds: [CURVES[bits]], options: { dsaEncoding: 'ieee-p1363' } }],
  ]),
  ['EdDSA', { hash: null, keyKinds: ['ed25519', 'ed448'] }],
]);

export function signedValidator(keySet: KeySet, rules: ClaimRules, clock: Clock): TokenValidator {
  return (token, done) => {
    const jwt = parseJwt(token);
    if (jwt === undefined) return done(new InvalidToken('is not a JWT'));
    const { alg, kid, crit } = jwt.header;
    const algorithm = ALGORITHMS.get(alg);
    if (algorithm === undefined) return done(new InvalidToken('is not signed with RSA, ECDSA or EdDSA'));
    if (crit !== undefined) return done(new InvalidToken('has critical headers'));
    const isMatchingKey = ({ id, algorithmName = alg, key }: SigningKey): boolean => {
      const { namedCurve, modulusLength = MIN_RSA_BITS } = key.asymmetricKeyDetails ?? {};
      const isOfKind = algorithm.keyKinds.includes(namedCurve ?? key.asymmetricKeyType ?? '');
      return (kid === undefined || kid === id) && algorithmName === alg && isOfKind && modulusLength >= MIN_RSA_BITS;
    };
    return keySet.find(isMatchingKey, (key) => {
      if (key === undefined) done(new InvalidToken('is signed with a key that the key set (JWKS) does not have'));
      else if (!isSignedBy(jwt, key, algorithm)) done(new InvalidToken('has a wrong signature'));
      else done(checkClaims(jwt.claims, rules, Math.floor(clock.nowMs() / 1000)));
    });
  };
}

function isSignedBy({ signedText, signature }: Jwt, { key }: SigningKey, { hash, options }: Algorithm): boolean {
  try {
    return verify(hash, Buffer.from(signedText), { key, ...options }, signature);
  } catch {
    // Some versions of Node.js throw when a signature has the wrong length.
    return false;
  }
}

function checkClaims(claims: JsonObject, rules: ClaimRules, nowSeconds: number): AuthenticatedIdentity | InvalidToken {
  const { audiences, issuer, clockSkewSeconds, subjectClaim, scopeClaim } = rules;
  const { exp, iat, nbf = 0, aud, iss, [subjectClaim]: subject, [scopeClaim]: scope } = claims;
  if (typeof exp !== 'number' || typeof iat !== 'number' || typeof nbf !== 'number' || iat < 0) {
    return new InvalidToken('has no time in exp, iat or nbf');
  }
  if (nowSeconds - clockSkewSeconds >= exp || exp < iat || exp < nbf) return new InvalidToken('has expired');
  if (nowSeconds + clockSkewSeconds < nbf) return new InvalidToken('is not valid yet');
  const tokenAudiences: unknown[] = [aud].flat();
  if (audiences.length > 0 && !audiences.some((audience) => tokenAudiences.includes(audience))) {
    return new InvalidToken('is for another audience than sasl.oauthbearer.expected.audience');
  }
  if (issuer !== '' && iss !== issuer) {
    return new InvalidToken('is from another issuer than sasl.oauthbearer.expected.issuer');
  }
  const tokenScopes: unknown[] = typeof scope === 'string' || Array.isArray(scope) ? [scope].flat() : [];
  const scopes = tokenScopes.map((item) => (typeof item === 'string' ? item.trim() : ''));
  if (scopes.includes('') || new Set(scopes).size < scopes.length) {
    return new InvalidToken(`has an empty or repeated scope in its claim ${scopeClaim}`);
  }
  if (!isUserName(subject)) return new InvalidToken(`has no user name in its claim ${subjectClaim}`);
  return { principal: userPrincipal(subject.trim()), expiresAtMs: Math.floor(exp) * 1000 };
}
