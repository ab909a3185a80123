/** The client's side of OAUTHBEARER: it makes an unsecured token, or gets one from an identity provider (KIP-768). */

import type { Clock } from '../../base/clock.ts';
import { parseObject } from '../../base/json-object.ts';
import { parseJwt } from '../../security/sasl/jwt.ts';
import { unsecuredToken } from '../../security/sasl/unsecured-tokens.ts';
import { configError, namedError, withReason } from '../errors.ts';
import type { SettingsReader } from '../settings.ts';
import { fetchFromProvider, providerUrl } from './identity-provider.ts';

type Options = ReadonlyMap<string, string>;

const ENDPOINT = 'sasl.oauthbearer.token.endpoint.url';
const DEFAULT_TIMEOUT_MS = 10_000;

/** The cached token of each client or node, so that its connections do not each request one. */
const tokens = new WeakMap<SettingsReader, { readonly token: string; readonly staleAtMs: number }>();

/** The first SASL message, with the token and the SASL extensions (KIP-342). Rejects with KafkaError. */
export async function bearerMessage(
  settings: SettingsReader,
  options: Options,
  clock: Clock,
  signal: AbortSignal,
): Promise<Buffer> {
  const isUnsecured = settings.string(ENDPOINT) === '';
  const prefix = isUnsecured ? 'unsecuredLoginExtension_' : 'extension_';
  const extensions = [...options]
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => {
      const name = key.slice(prefix.length);
      if (name !== 'auth' && /^[A-Za-z]+$/.test(name) && /^[!-~ \t\r\n]+$/.test(value)) return `${name}=${value}\x01`;
      throw configError(`Extension ${name} is invalid: its name must be letters and not auth, and its value ASCII`, [
        'sasl.jaas.config',
      ]);
    });
  const token = await bearerToken(settings, options, clock, signal);
  return Buffer.from(`n,,\x01auth=Bearer ${token}\x01${extensions.join('')}\x01`);
}

/** The token of a client. Rejects with KafkaError. */
export async function bearerToken(
  settings: SettingsReader,
  options: Options,
  clock: Clock,
  signal: AbortSignal,
): Promise<string> {
  if (settings.string(ENDPOINT) === '') return unsecuredToken(options, clock.nowMs());
  return providerToken(settings, options, clock, signal);
}

/** Makes the next authentication request a new token. */
export function invalidateToken(settings: SettingsReader): void {
  tokens.delete(settings);
}

async function providerToken(
  settings: SettingsReader,
  options: Options,
  clock: Clock,
  signal: AbortSignal,
): Promise<string> {
  const cached = tokens.get(settings);
  if (cached !== undefined && clock.nowMs() < cached.staleAtMs) return cached.token;
  const url = providerUrl(ENDPOINT, settings.string(ENDPOINT));
  const isFile = url.protocol === 'file:';
  const number = (name: string, byDefault: number): number => Number(settings.string(name) || byDefault);
  const response = await fetchFromProvider({
    url,
    ...(isFile ? {} : { post: clientCredentials(settings, options) }),
    timeoutMs:
      number('sasl.login.connect.timeout.ms', DEFAULT_TIMEOUT_MS) +
      number('sasl.login.read.timeout.ms', DEFAULT_TIMEOUT_MS),
    backoffMs: number('sasl.login.retry.backoff.ms', 100),
    maxBackoffMs: number('sasl.login.retry.backoff.max.ms', 10_000),
    clock,
    signal,
  }).catch((error: Error) => {
    throw withReason(
      namedError('SASL_AUTHENTICATION_FAILED', `${ENDPOINT} gives no token: ${error.message}`),
      'no-token',
    );
  });
  const token = isFile ? response.trim() : parseObject(response)?.['access_token'];
  const exp = typeof token === 'string' ? parseJwt(token)?.claims['exp'] : undefined;
  if (typeof token !== 'string' || typeof exp !== 'number') {
    throw withReason(
      namedError('SASL_AUTHENTICATION_FAILED', `${ENDPOINT} gives no JWT with an expiration time`),
      'no-token',
    );
  }
  // A file is read for each authentication, because another program replaces the token in it.
  if (!isFile) {
    const refreshAfterMs = (exp * 1000 - clock.nowMs()) * number('sasl.login.refresh.window.factor', 0.8);
    tokens.set(settings, { token, staleAtMs: clock.nowMs() + refreshAfterMs });
  }
  return token;
}

/**
 * The token request for the `client_credentials` grant (RFC 6749, 4.4). The JAAS options are the legacy configuration.
 */
function clientCredentials(settings: SettingsReader, options: Options): { form: string; authorization: string } {
  const encode = settings.string('sasl.oauthbearer.header.urlencode') === 'true' ? encodeURIComponent : String;
  const required = (name: string, option: string): string => {
    const value = settings.string(name) || options.get(option)?.trim();
    if (!value)
      throw configError(`The OAuth configuration option ${name} value is required`, [
        name,
        'sasl.oauthbearer.token.endpoint.url',
      ]);
    return encode(value);
  };
  const id = required('sasl.oauthbearer.client.credentials.client.id', 'clientId');
  const secret = required('sasl.oauthbearer.client.credentials.client.secret', 'clientSecret');
  const scope = settings.string('sasl.oauthbearer.scope') || options.get('scope')?.trim();
  return {
    form: new URLSearchParams({ grant_type: 'client_credentials', ...(scope ? { scope } : {}) }).toString(),
    authorization: `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`,
  };
}
