/** Bearer tokens without a signature, which Kafka makes and accepts for development (KIP-255). Anybody can make one. */
import type { Clock } from '../../base/clock.ts';
import { configError } from '../../base/kafka-error.ts';
import { isUserName, parseJwt } from './jwt.ts';
import { type AuthenticatedIdentity, userPrincipal } from './mechanism.ts';
import { InvalidToken, type TokenValidator } from './oauth-bearer.ts';

type Options = ReadonlyMap<string, string>;

const CLAIM_OPTION = /^unsecuredLogin(String|Number|List)Claim_(.+)$/;

function numberOption(options: Options, name: string, pattern: RegExp, defaultValue: string): number {
  const text = options.get(name)?.trim() || defaultValue;
  if (pattern.test(text)) return Number(text);
  throw configError(`the JAAS option ${name} must be a number, received "${text}"`, 'sasl.jaas.config');
}

/** Checks tokens by the options `unsecuredValidator...` of the login module. Throws KafkaError INVALID_CONFIG. */
export function unsecuredValidator(options: Options, clock: Clock): TokenValidator {
  const nameClaim = options.get('unsecuredValidatorPrincipalClaimName')?.trim() || 'sub';
  const scopeClaim = options.get('unsecuredValidatorScopeClaimName')?.trim() || 'scope';
  const requiredScope = options.get('unsecuredValidatorRequiredScope')?.match(/\S+/g) ?? [];
  const skewMs = numberOption(options, 'unsecuredValidatorAllowableClockSkewMs', /^\d+$/, '0');

  const validate = (token: string): AuthenticatedIdentity | InvalidToken => {
    const jwt = parseJwt(token);
    if (jwt === undefined) return new InvalidToken('is not a JWT');
    if (jwt.header['alg'] !== 'none' || jwt.signature.length > 0) {
      return new InvalidToken('is signed; this listener takes unsecured ones, see sasl.server.callback.handler.class');
    }
    const { [nameClaim]: name, [scopeClaim]: scope = [], exp, iat = Number.NEGATIVE_INFINITY } = jwt.claims;
    if (!isUserName(name)) return new InvalidToken(`has no user name in its claim ${nameClaim}`);
    if (typeof exp !== 'number' || typeof iat !== 'number') return new InvalidToken('has no number in exp or iat');
    if (iat * 1000 > clock.nowMs() + skewMs) return new InvalidToken('was issued in the future');
    if (exp * 1000 <= clock.nowMs() - skewMs || exp <= iat) return new InvalidToken('has expired');
    // Kafka does not split a string claim at spaces.
    const scopes = [scope].flat().map((item) => (typeof item === 'string' ? item.trim() : ''));
    if (!requiredScope.every((item) => scopes.includes(item))) {
      return new InvalidToken(`lacks a scope of ${requiredScope.join(' ')}`, requiredScope);
    }
    return { principal: userPrincipal(name), expiresAtMs: Math.round(exp * 1000) };
  };
  return (token, done) => done(validate(token));
}

/** Makes a token from the options `unsecuredLogin...` of a client's login module. Throws KafkaError INVALID_CONFIG. */
export function unsecuredToken(options: Options, nowMs: number): string {
  const claims = new Map<string, unknown>();
  for (const [key, value] of options) {
    const [, kind, name = ''] = CLAIM_OPTION.exec(key) ?? [];
    if (name === 'iat' || name === 'exp') {
      throw configError(`Cannot explicitly set the '${name}' claim`, 'sasl.jaas.config');
    }
    if (kind === 'String') claims.set(name, value);
    if (kind === 'Number') claims.set(name, numberOption(options, key, /^-?\d+(?:\.\d+)?$/, ''));
    // The first character of a list is its separator.
    if (kind === 'List') claims.set(name, value.length > 1 ? value.slice(1).split(value.charAt(0)) : []);
  }
  const nameClaim = options.get('unsecuredLoginPrincipalClaimName')?.trim() || 'sub';
  if (!isUserName(claims.get(nameClaim))) {
    const needed = `the option unsecuredLoginStringClaim_${nameClaim} in sasl.jaas.config, or sasl.oauthbearer.token.endpoint.url`;
    throw configError(`OAUTHBEARER needs ${needed}`, 'sasl.jaas.config');
  }
  const iat = nowMs / 1000;
  const exp = iat + numberOption(options, 'unsecuredLoginLifetimeSeconds', /^-?\d+$/, '3600');
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  return `${encode({ alg: 'none' })}.${encode({ exp, iat, ...Object.fromEntries(claims) })}.`;
}
