import type { Clock } from '../../base/clock.ts';
import { asError } from '../../base/errors.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/random.ts';
import { settingsOfError, tagErrorsWithSettings } from '../../base/setting-origins.ts';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../protocol/messages/17-sasl-handshake.ts';
import { saslAuthenticateRequest, saslAuthenticateResponse } from '../../protocol/messages/36-sasl-authenticate.ts';
import { clientModule, missingSectionText, parseJaasConfig } from '../../security/sasl/jaas.ts';
import { constantTimeEquals, MECHANISMS } from '../../security/sasl/mechanism.ts';
import {
  MIN_ITERATIONS,
  SCRAM_HASHES,
  type ScramHash,
  type ScramKeys,
  scramHmac,
  scramKeys,
  xorClientSignature,
} from '../../security/sasl/scram-keys.ts';
import type { Connection } from '../connection.ts';
import {
  configError,
  disconnectError,
  errorOf,
  namedError,
  reportInvalidSettings,
  throwIfError,
  withReason,
} from '../errors.ts';
import type { SettingsReader } from '../settings.ts';
import { readJaasFile } from './jaas-file.ts';

const FIRST_VERSION_WITH_SASL_AUTHENTICATE = 1;
/** Kafka stores at most 16,384. A malicious broker must not keep a thread busy for hours. */
const MAX_ITERATIONS = 1_000_000;
const CLIENT_SECTION = 'KafkaClient';

interface SaslEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  /** The JVM options, which may name a JAAS file. It is used when the settings have no `sasl.jaas.config`. */
  readonly javaOptions?: string | undefined;
  readonly logger?: Logger | undefined;
}

/** The clients that have been warned about their JAAS file. Each connection reads it again. */
const warned = new WeakSet<SettingsReader>();

/** One authentication on a connection. */
interface SaslAttempt extends SaslEnvironment {
  readonly connection: Connection;
  readonly settings: SettingsReader;
  /** The options of the login module. */
  readonly options: ReadonlyMap<string, string>;
  /** Sends a token and returns the token of the response. */
  exchange(token: Uint8Array): Promise<Buffer>;
}

/**
 * Authenticates a connection with the mechanism and the login module of the settings, and has the connection reauthenticate before
 * its session ends (KIP-368). Rejects with SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM, ILLEGAL_SASL_STATE when the
 * listener has no SASL, or INVALID_CONFIG.
 */
export function authenticate(...args: Parameters<typeof runSaslExchange>): Promise<void> {
  return runSaslExchange(...args).catch((error: unknown) => {
    reportInvalidSettings(settingsOfError(error));
    throw error;
  });
}

async function runSaslExchange(
  connection: Connection,
  settings: SettingsReader,
  timeoutMs: number,
  environment: SaslEnvironment,
): Promise<void> {
  const { clock, random } = environment;
  const mechanism = settings.string('sasl.mechanism');
  const options = loginOptions(settings, mechanism, environment.javaOptions, (message) => {
    if (!warned.has(settings)) environment.logger?.warn(message);
    warned.add(settings);
  });
  await sendHandshake(connection, mechanism, timeoutMs);
  let renewAtMs: number | undefined;
  const exchange = async (authBytes: Uint8Array): Promise<Buffer> => {
    const sentAtMs = clock.monotonicMs();
    const response = await connection.send(
      saslAuthenticateRequest,
      saslAuthenticateResponse,
      { authBytes },
      { timeoutMs },
    );
    throwIfError(response.errorCode, response.errorMessage);
    // Kafka's clients use 85 to 95 percent of a session.
    if (response.sessionLifetimeMs > 0)
      renewAtMs = sentAtMs + response.sessionLifetimeMs * (0.85 + random.float() / 10);
    return response.authBytes;
  };
  const attempt = { clock, random, connection, settings, options, exchange };
  if (mechanism === 'PLAIN')
    await exchange(Buffer.from(`\0${required(attempt, 'username')}\0${required(attempt, 'password')}`));
  else if (mechanism === 'SCRAM-SHA-256' || mechanism === 'SCRAM-SHA-512')
    await scram(SCRAM_HASHES[mechanism], attempt);
  else if (mechanism === 'OAUTHBEARER') await oauthBearer(attempt);
  else
    throw configError(`sasl.mechanism must be one of ${MECHANISMS.join(', ')}, received ${mechanism}`, [
      'sasl.mechanism',
    ]);
  if (renewAtMs === undefined) return;
  connection.reauthenticateAfter(renewAtMs, () =>
    authenticate(connection, settings, timeoutMs, environment).catch((error: unknown) => {
      // A broker renews a session only once a second. A new connection can authenticate at once.
      const isTooSoon = error instanceof KafkaError && error.errorName === 'ILLEGAL_SASL_STATE';
      throw isTooSoon ? disconnectError('The session has ended before it could be renewed.', error) : error;
    }),
  );
}

/** The options of a client's login module. */
export function loginOptions(
  settings: SettingsReader,
  mechanism: string,
  javaOptions: string | undefined,
  warn?: (message: string) => void,
) {
  const text = settings.string('sasl.jaas.config');
  if (text !== '') return tagErrorsWithSettings(['sasl.jaas.config'], () => parseJaasConfig(text)).options;
  const file = readJaasFile(javaOptions, warn);
  const module = clientModule(file?.sections.get(CLIENT_SECTION) ?? [], mechanism);
  if (module === undefined)
    throw configError(missingSectionText([CLIENT_SECTION], file), ['security.protocol', 'sasl.mechanism']);
  return module.options;
}

async function sendHandshake(connection: Connection, mechanism: string, timeoutMs: number): Promise<void> {
  const bounds = { timeoutMs, minVersion: FIRST_VERSION_WITH_SASL_AUTHENTICATE };
  const handshake = await connection.send(saslHandshakeRequest, saslHandshakeResponse, { mechanism }, bounds);
  const error = errorOf(handshake.errorCode);
  if (error === undefined) return;
  const enabled = `enabled mechanisms are [${handshake.mechanisms.join(', ')}]`;
  const text =
    error.errorName === 'ILLEGAL_SASL_STATE'
      ? `Unexpected handshake request with client mechanism ${mechanism}, ${enabled}`
      : `Client SASL mechanism '${mechanism}' not enabled in the server, ${enabled}`;
  const rejection = namedError(
    error.errorName === 'ILLEGAL_SASL_STATE' ? error.errorName : 'UNSUPPORTED_SASL_MECHANISM',
    text,
  );
  throw handshake.mechanisms.length === 0 ? withReason(rejection, 'takes-no-login') : rejection;
}

function required({ options }: SaslAttempt, option: string): string {
  const value = options.get(option);
  if (value === undefined) throw configError(`sasl.jaas.config has no option ${option}`, ['sasl.jaas.config']);
  return value;
}

/**
 * The cached SCRAM keys of each client or node. Deriving them takes milliseconds, and all brokers have the same salt
 * for a user.
 */
const derivedKeys = new WeakMap<SettingsReader, { readonly input: string; readonly keys: Promise<ScramKeys> }>();

function keysOf(hash: ScramHash, attempt: SaslAttempt, salt: string, iterations: number): Promise<ScramKeys> {
  const password = required(attempt, 'password');
  const input = `${hash.id},${salt},${iterations},${password}`;
  const cached = derivedKeys.get(attempt.settings);
  if (cached?.input === input) return cached.keys;
  const keys = scramKeys(hash, password, Buffer.from(salt, 'base64'), iterations);
  derivedKeys.set(attempt.settings, { input, keys });
  return keys;
}

/** SCRAM authentication (RFC 5802, 7677) without channel binding; `tokenauth` is for delegation tokens (KIP-48). */
async function scram(hash: ScramHash, attempt: SaslAttempt): Promise<void> {
  const { options, random, exchange } = attempt;
  const name = required(attempt, 'username').replaceAll('=', '=3D').replaceAll(',', '=2C');
  const nonce = random.bytes(24).toString('base64url');
  const extension = options.get('tokenauth')?.toLowerCase() === 'true' ? ',tokenauth=true' : '';
  const firstBare = `n=${name},r=${nonce}${extension}`;
  const serverFirst = (await exchange(Buffer.from(`n,,${firstBare}`))).toString();
  const attributes = scramAttributes(serverFirst);
  const serverNonce = attributes.get('r') ?? '';
  const iterations = Number(attributes.get('i'));
  const isUsable = Number.isInteger(iterations) && iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS;
  if (!serverNonce.startsWith(nonce) || !isUsable) {
    throw namedError('SASL_AUTHENTICATION_FAILED', `Invalid SCRAM server first message: ${serverFirst}`);
  }
  const { clientKey, storedKey, serverKey } = await keysOf(hash, attempt, attributes.get('s') ?? '', iterations);
  const withoutProof = `c=biws,r=${serverNonce}`;
  const authMessage = `${firstBare},${serverFirst},${withoutProof}`;
  const proof = xorClientSignature(hash, clientKey, storedKey, authMessage).toString('base64');
  const serverFinal = await exchange(Buffer.from(`${withoutProof},p=${proof}`));
  const verifier = Buffer.from(scramAttributes(serverFinal.toString()).get('v') ?? '', 'base64');
  if (!constantTimeEquals(verifier, scramHmac(hash, serverKey, authMessage))) {
    throw namedError('SASL_AUTHENTICATION_FAILED', 'Invalid server signature in server final message');
  }
}

function scramAttributes(message: string): Map<string, string> {
  return new Map(message.split(',').map((part) => [part.slice(0, 1), part.slice(2)]));
}

async function oauthBearer({ connection, settings, options, clock, exchange }: SaslAttempt): Promise<void> {
  const { bearerMessage, invalidateToken } = await import('./bearer-token.ts');
  const error = (await exchange(await bearerMessage(settings, options, clock, connection.closeSignal))).toString();
  if (error === '') return;
  invalidateToken(settings);
  // RFC 7628: the client confirms the error, and the server then fails the authentication.
  const failure = await exchange(Uint8Array.of(1)).then(() => namedError('SASL_AUTHENTICATION_FAILED', error), asError);
  const isRejected = failure instanceof KafkaError && failure.errorName === 'SASL_AUTHENTICATION_FAILED';
  throw isRejected ? withReason(failure, 'token-refused') : failure;
}
