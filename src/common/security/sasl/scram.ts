import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { tokenHmac } from '../delegation-tokens.ts';
import type { KafkaPrincipal } from '../principal.ts';
import {
  AUTHORIZATION_ID_MISMATCH,
  type AuthenticatedIdentity,
  type Challenge,
  constantTimeEquals,
  type HttpCredentials,
  SaslFailure,
  type SaslServerMechanism,
  type TokenExchange,
  userPrincipal,
} from './mechanism.ts';
import {
  isCredentialOf,
  MIN_ITERATIONS,
  SCRAM_HASHES,
  type ScramHash,
  type ScramName,
  scramHmac,
  scramKeys,
  storedKeyOf,
  xorClientSignature,
} from './scram-keys.ts';

interface ScramCredential {
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

interface DelegationToken {
  readonly tokenId: string;
  /** `User:alice`. */
  readonly owner: string;
  readonly expirationTimestamp: number;
  readonly maxTimestamp: number;
}

/** The users and delegation tokens in the metadata log. A change replaces the object of a user or token. */
export interface ScramUsers {
  scramCredential(user: string, mechanism: number): ScramCredential | undefined;
  readonly delegationTokens: ReadonlyMap<string, DelegationToken>;
}

/**
 * Returns a test that is true when a user's SCRAM credential is missing or was made from another password. Without a
 * mechanism, it tests all. The result is cached for each credential, so callers must pass one password for each user.
 */
export function outdatedPasswordCheck(users: () => ScramUsers) {
  const matches = new WeakMap<object, boolean>();
  return (user: string, password: string, mechanism?: string): boolean =>
    Object.entries(SCRAM_HASHES).some(([name, hash]) => {
      if ((mechanism ?? name) !== name) return false;
      const credential = users().scramCredential(user, hash.id);
      if (credential === undefined) return true;
      if (!matches.has(credential)) matches.set(credential, isCredentialOf(hash, password, credential));
      return !matches.get(credential);
    });
}

export interface ScramOptions {
  readonly users: () => ScramUsers;
  /** `delegation.token.secret.key`; empty when there are no delegation tokens. */
  readonly tokenSecretKey: string;
  /** True to accept the final message of librdkafka before 2.6.1, which has the client's nonce twice. */
  readonly acceptsRepeatedNonce: boolean;
  readonly clock: Clock;
  readonly random: Random;
}

/** The state between the first and the final message of a client. */
interface ExchangeState {
  readonly user: string;
  readonly identity: AuthenticatedIdentity;
  readonly credential: ScramCredential;
  readonly clientNonce: string;
  /** The client's nonce, followed by the server's. */
  readonly nonce: string;
  /** The first messages of both sides, which the proof signs. */
  readonly firstMessages: string;
}

/** Real messages have about 100 bytes. The first one is kept until the exchange ends. */
const MAX_MESSAGE_BYTES = 16 * 1024;
/** The limit for queued password checks of HTTP clients; further ones are rejected. */
const MAX_WAITING_CHECKS = 64;
const SALT_BYTES = 24;

// Kafka accepts only ASCII, and no channel binding.
const NAME = '(?:[^\\0=,\\x80-\\xff]|=2C|=3D)+';
const VALUE = '[^\\0,\\x80-\\xff]+';
const NONCE = '[!-+\\--~]+';
const BASE64 = '[a-zA-Z0-9/+]*={0,2}';
const EXTENSIONS = `(?:,[A-Za-z]+=${VALUE})*`;
const CLIENT_FIRST = new RegExp(`^n,(?:a=(${NAME}))?,((?:m=${VALUE},)?n=(${NAME}),r=(${NONCE})(${EXTENSIONS}))$`);
const CLIENT_FINAL = new RegExp(`^(c=${BASE64},r=(${NONCE})${EXTENSIONS}),p=(${BASE64})$`);

/** SCRAM (RFC 5802, 7677) with the users of the metadata log, and with delegation tokens (KIP-48). */
export class ScramMechanism implements SaslServerMechanism {
  readonly #name: ScramName;
  readonly #hash: ScramHash;
  readonly #options: ScramOptions;
  readonly #tokenCredentials = new WeakMap<DelegationToken, Promise<ScramCredential>>();
  /** A keyed hash of each user's password that an HTTP client has sent. Such a client sends it with every request. */
  readonly #checkedPasswords = new WeakMap<ScramCredential, Buffer>();
  readonly #checkKey: Buffer;
  #lastCheck: Promise<unknown> = Promise.resolve();
  #waitingChecks = 0;

  constructor(name: ScramName, options: ScramOptions) {
    this.#name = name;
    this.#hash = SCRAM_HASHES[name];
    this.#options = options;
    this.#checkKey = options.random.bytes(SALT_BYTES);
  }

  begin(): TokenExchange {
    let exchange: ExchangeState | undefined;
    return (token, done) => {
      const message = token.length > MAX_MESSAGE_BYTES ? '' : token.toString('latin1');
      if (exchange !== undefined) return done(this.#finish(exchange, message));
      const match = CLIENT_FIRST.exec(message);
      if (match === null) return done(this.#malformed());
      const [, authorizationId, clientFirstBare, name = '', clientNonce = '', extensions = ''] = match;
      const user = name.replaceAll('=2C', ',').replaceAll('=3D', '=');
      const challenge = (credential: ScramCredential, identity: AuthenticatedIdentity): void => {
        const nonce = `${clientNonce}${this.#options.random.bytes(16).toString('hex')}`;
        const serverFirst = `r=${nonce},s=${Buffer.from(credential.salt).toString('base64')},i=${credential.iterations}`;
        exchange = {
          user,
          identity,
          credential,
          clientNonce,
          nonce,
          firstMessages: `${clientFirstBare},${serverFirst}`,
        };
        done((authorizationId ?? user) === user ? { token: Buffer.from(serverFirst) } : AUTHORIZATION_ID_MISMATCH);
      };
      if (/,tokenauth=[tT][rR][uU][eE](?:,|$)/.test(extensions)) return this.#findToken(user, challenge, done);
      const credential = this.#credentialOf(user);
      if (credential !== undefined) return challenge(credential, { principal: userPrincipal(user) });
      // An unknown name is not logged: it may be a password in the wrong field.
      return done(
        new SaslFailure(
          `fails authentication with a user name that has no ${this.#name} credential; kafka-configs adds one`,
        ),
      );
    };
  }

  #credentialOf(user: string): ScramCredential | undefined {
    const credential = this.#options.users().scramCredential(user, this.#hash.id);
    return credential !== undefined && credential.iterations >= MIN_ITERATIONS ? credential : undefined;
  }

  #findToken(
    tokenId: string,
    onFound: (credential: ScramCredential, identity: AuthenticatedIdentity) => void,
    onFailure: (failure: SaslFailure) => void,
  ): void {
    const { users, tokenSecretKey, clock, random } = this.#options;
    const token = tokenSecretKey === '' ? undefined : users().delegationTokens.get(tokenId);
    const expiresAtMs = token === undefined ? 0 : Math.min(token.expirationTimestamp, token.maxTimestamp);
    if (token === undefined || expiresAtMs <= clock.nowMs()) {
      onFailure(
        new SaslFailure(
          `fails authentication with a delegation token that ${token ? 'has expired' : 'this node does not know'}`,
        ),
      );
      return;
    }
    let credential = this.#tokenCredentials.get(token);
    if (credential === undefined) {
      const password = tokenHmac(tokenSecretKey, tokenId).toString('base64');
      const salt = random.bytes(SALT_BYTES);
      const keys = scramKeys(this.#hash, password, salt, MIN_ITERATIONS);
      credential = keys.then(({ storedKey, serverKey }) => ({
        salt,
        iterations: MIN_ITERATIONS,
        storedKey,
        serverKey,
      }));
      this.#tokenCredentials.set(token, credential);
    }
    const owner = userPrincipal(token.owner.slice(token.owner.indexOf(':') + 1));
    credential.then(
      (derived) => onFound(derived, { principal: { ...owner, isTokenAuthenticated: true }, expiresAtMs }),
      () => onFailure(new SaslFailure('fails authentication with a delegation token whose keys cannot be computed')),
    );
  }

  #finish(
    { user, identity, credential, clientNonce, nonce, firstMessages }: ExchangeState,
    message: string,
  ): Challenge | SaslFailure {
    const match = CLIENT_FINAL.exec(message);
    if (match === null) return this.#malformed();
    const [, withoutProof, receivedNonce = '', proof = ''] = match;
    const hasRepeatedNonce = receivedNonce === clientNonce + nonce;
    if (receivedNonce !== nonce && !(hasRepeatedNonce && this.#options.acceptsRepeatedNonce)) {
      const hint = hasRepeatedNonce
        ? ', as librdkafka does before 2.6.1; Kafka 4 rejects that, so update it or use PLAIN'
        : '';
      return new SaslFailure(`sends a wrong nonce in its ${this.#name} authentication${hint}`);
    }
    const authMessage = `${firstMessages},${withoutProof}`;
    const clientKey = xorClientSignature(this.#hash, Buffer.from(proof, 'base64'), credential.storedKey, authMessage);
    if (!constantTimeEquals(storedKeyOf(this.#hash, clientKey), credential.storedKey)) {
      const secretKind = identity.principal.isTokenAuthenticated ? 'HMAC for delegation token' : 'password for user';
      return new SaslFailure(`fails authentication with a wrong ${secretKind} ${JSON.stringify(user)} (${this.#name})`);
    }
    return {
      token: Buffer.from(`v=${scramHmac(this.#hash, credential.serverKey, authMessage).toString('base64')}`),
      identity,
      hasRepeatedNonce,
    };
  }

  #malformed(): SaslFailure {
    return new SaslFailure(`sends a SASL message that is not valid for ${this.#name}; user names must be ASCII`);
  }

  check(httpCredentials: HttpCredentials, done: (principal: KafkaPrincipal | undefined) => void): void {
    if ('user' in httpCredentials) this.#checkPassword(httpCredentials, done);
    else done(undefined);
  }

  #checkPassword(
    httpCredentials: { user: string; password: string },
    done: (principal: KafkaPrincipal | undefined) => void,
  ): void {
    const credential = this.#credentialOf(httpCredentials.user);
    const fingerprint = scramHmac(this.#hash, this.#checkKey, httpCredentials.password);
    const checked = credential && this.#checkedPasswords.get(credential);
    const isCached = checked !== undefined && constantTimeEquals(checked, fingerprint);
    if (isCached || this.#waitingChecks >= MAX_WAITING_CHECKS) {
      done(isCached ? userPrincipal(httpCredentials.user) : undefined);
      return;
    }
    this.#waitingChecks++;
    // One check runs at a time, because the syncs of logs need libuv's threads, too. An unknown user takes as long as others.
    const { salt, iterations } = credential ?? { salt: this.#checkKey, iterations: MIN_ITERATIONS };
    const keys = this.#lastCheck
      .then(() => scramKeys(this.#hash, httpCredentials.password, salt, iterations))
      .catch(() => {});
    this.#lastCheck = keys;
    void keys.then((derived) => {
      this.#waitingChecks--;
      const isValid =
        credential !== undefined &&
        derived !== undefined &&
        constantTimeEquals(derived.storedKey, credential.storedKey);
      if (isValid) this.#checkedPasswords.set(credential, fingerprint);
      done(isValid ? userPrincipal(httpCredentials.user) : undefined);
    });
  }
}
