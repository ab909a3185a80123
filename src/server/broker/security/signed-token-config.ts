import type { Clock } from '../../../common/base/clock.ts';
import { configError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { fetchFromProvider, providerUrl } from '../../../common/network/sasl/identity-provider.ts';
import type { SettingsReader } from '../../../common/network/settings.ts';
import { KeySet } from '../../../common/security/sasl/key-set.ts';
import type { TokenValidator } from '../../../common/security/sasl/oauth-bearer.ts';
import { signedValidator } from '../../../common/security/sasl/signed-tokens.ts';

const JWKS_URL = 'sasl.oauthbearer.jwks.endpoint.url';
const AUDIENCE = 'sasl.oauthbearer.expected.audience';
const ISSUER = 'sasl.oauthbearer.expected.issuer';
/** Authentication waits for the provider, so this is well below the authentication timeout. */
const TIMEOUT_MS = 10_000;
/** Anybody can send a token with an unknown key id, so the JWKS is reloaded at most once in this interval. */
const MIN_RELOAD_INTERVAL_MS = 10_000;

/** Reads the configs for signed bearer tokens, and the keys of the provider. Rejects with KafkaError INVALID_CONFIG. */
export async function createSignedTokenValidator(
  settings: SettingsReader,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
): Promise<TokenValidator> {
  const required = (name: string, purpose: string, optOutConfig?: string): string => {
    const value = settings.string(name);
    if (value !== '' || (optOutConfig !== undefined && settings.string(optOutConfig) === 'true')) return value;
    const orElse = optOutConfig === undefined ? '' : `; set it, or set ${optOutConfig} to true`;
    throw configError(`signed bearer tokens need ${name} to check their ${purpose}${orElse}`, name);
  };
  const url = providerUrl(JWKS_URL, required(JWKS_URL, 'signature'));
  required(AUDIENCE, 'audience', 'sasl.oauthbearer.allow.unverified.audience');
  const rules = {
    audiences: settings.list(AUDIENCE),
    issuer: required(ISSUER, 'issuer', 'sasl.oauthbearer.allow.unverified.issuer'),
    clockSkewSeconds: Number(settings.string('sasl.oauthbearer.clock.skew.seconds')),
    subjectClaim: required('sasl.oauthbearer.sub.claim.name', 'user'),
    scopeClaim: required('sasl.oauthbearer.scope.claim.name', 'scope'),
  };
  const request = { url, clock, signal, timeoutMs: TIMEOUT_MS };
  const backoffMs = Number(settings.string('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'));
  let maxBackoffMs = Number(settings.string('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'));
  // Kafka picks up a changed file at the next authentication.
  const isFile = url.protocol === 'file:';
  const keySet = await KeySet.open({
    load: () => fetchFromProvider({ ...request, backoffMs, maxBackoffMs }),
    refreshMs: isFile ? 0 : Number(settings.string('sasl.oauthbearer.jwks.endpoint.refresh.ms')),
    minReloadIntervalMs: isFile ? 0 : MIN_RELOAD_INTERVAL_MS,
    clock,
    logger,
  }).catch((error: Error) => {
    throw configError(`${JWKS_URL} cannot be read: ${error.message}`, JWKS_URL);
  });
  // Only startup retries a provider that is not up yet. Later retries would block an authentication.
  maxBackoffMs = 0;
  return signedValidator(keySet, rules, clock);
}
