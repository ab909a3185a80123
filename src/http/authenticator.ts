import { createHmac } from 'node:crypto';
import type { Clock } from '../common/base/clock.ts';
import type { Random } from '../common/base/random.ts';
import type { KafkaPrincipal } from '../common/security/principal.ts';
import type { HttpCredentials } from '../common/security/sasl/mechanism.ts';
import { HttpError } from './route.ts';

/** Valid credentials are checked again after this time, so that a removed user or a changed password takes effect. */
export const REAUTH_INTERVAL_MS = 5000;
/** After wrong credentials, the response and the address's next attempt are delayed by this time. */
export const FAILURE_DELAY_MS = 250;
/** The limits on queued attempts, per address and in total. */
const MAX_WAITING_PER_ADDRESS = 16;
const MAX_WAITING = 256;
const MAX_CACHED = 1000;

/** A client's connection. */
export interface AuthPeer {
  readonly listener: { readonly name: string };
  readonly remoteAddress: string;
}

export interface AuthenticatorOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Checks credentials as a listener does. Resolves to undefined when they are wrong. */
  check(peer: AuthPeer, credentials: HttpCredentials): Promise<KafkaPrincipal | undefined>;
}

/** The credentials in an Authorization header; undefined when it has neither Basic nor Bearer. */
export function credentialsOf(header: string): HttpCredentials | undefined {
  const [, scheme = '', value = ''] = /^(basic|bearer) +(\S+)$/i.exec(header) ?? [];
  if (scheme.toLowerCase() === 'bearer') return { token: value };
  const text = Buffer.from(value, 'base64').toString();
  const colonAt = text.indexOf(':');
  return colonAt < 0 ? undefined : { user: text.slice(0, colonAt), password: text.slice(colonAt + 1) };
}

/** The attempts of one address, which are checked one after another. */
interface AttemptQueue {
  last: Promise<unknown>;
  count: number;
}

/**
 * Checks the credentials of HTTP requests. HTTP sends them with every request, and SCRAM hashing is slow by design, so
 * valid credentials are cached, and each address gets one check of new ones at a time.
 */
export class HttpAuthenticator {
  readonly #options: AuthenticatorOptions;
  /** Credentials are cached by an HMAC with this key, never in plain text. */
  readonly #hashKey: Buffer;
  /** The credentials that were valid at their last check, oldest check first. */
  readonly #cache = new Map<string, { readonly principal: KafkaPrincipal; readonly checkedMs: number }>();
  readonly #inFlightChecks = new Map<string, Promise<KafkaPrincipal | undefined>>();
  readonly #queues = new Map<string, AttemptQueue>();
  /** The credentials with which a connection has authenticated. */
  readonly #keyOfConnection = new WeakMap<AuthPeer, string>();

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    this.#hashKey = options.random.bytes(32);
  }

  /** The user with these credentials; undefined when they are wrong. Throws HttpError 429 when too many attempts wait. */
  async authenticate(peer: AuthPeer, credentials: HttpCredentials): Promise<KafkaPrincipal | undefined> {
    const text = JSON.stringify([peer.listener.name, credentials]);
    const key = createHmac('sha256', this.#hashKey).update(text).digest('base64');
    // Cached credentials are rejected too. Otherwise their fast response would allow unthrottled guessing.
    const isOverloaded =
      (this.#queues.get(peer.remoteAddress)?.count ?? 0) >= MAX_WAITING_PER_ADDRESS ||
      this.#inFlightChecks.size >= MAX_WAITING;
    if (isOverloaded && this.#keyOfConnection.get(peer) !== key) {
      throw new HttpError(429, 'Too many authentication attempts are pending. Try again in a moment.');
    }
    const principal = await this.#resolvePrincipal(key, peer, credentials);
    if (principal !== undefined) this.#keyOfConnection.set(peer, key);
    return principal;
  }

  async #resolvePrincipal(
    key: string,
    peer: AuthPeer,
    credentials: HttpCredentials,
  ): Promise<KafkaPrincipal | undefined> {
    const { clock, check } = this.#options;
    const cached = this.#cache.get(key);
    if (cached !== undefined && clock.monotonicMs() - cached.checkedMs < REAUTH_INTERVAL_MS) return cached.principal;
    const running = this.#inFlightChecks.get(key);
    if (running !== undefined) return running;
    const checkNow = () => check(peer, credentials);
    // A user who has authenticated before skips the queue.
    const result = cached === undefined ? this.#enqueue(peer.remoteAddress, checkNow) : checkNow();
    this.#inFlightChecks.set(key, result);
    try {
      const principal = await result;
      this.#updateCache(key, principal);
      return principal;
    } finally {
      this.#inFlightChecks.delete(key);
    }
  }

  #updateCache(key: string, principal: KafkaPrincipal | undefined): void {
    this.#cache.delete(key);
    if (principal !== undefined) this.#cache.set(key, { principal, checkedMs: this.#options.clock.monotonicMs() });
    const [oldest] = this.#cache.keys();
    if (oldest !== undefined && this.#cache.size > MAX_CACHED) this.#cache.delete(oldest);
  }

  #enqueue(address: string, check: () => Promise<KafkaPrincipal | undefined>): Promise<KafkaPrincipal | undefined> {
    const queue = this.#queues.get(address) ?? { last: Promise.resolve(), count: 0 };
    queue.count++;
    this.#queues.set(address, queue);
    const result = queue.last
      .then(() => this.#delayOnFailure(check))
      .finally(() => {
        if (--queue.count === 0) this.#queues.delete(address);
      });
    queue.last = result.catch(() => {});
    return result;
  }

  async #delayOnFailure(check: () => Promise<KafkaPrincipal | undefined>): Promise<KafkaPrincipal | undefined> {
    const principal = await check();
    if (principal !== undefined) return principal;
    await new Promise<void>((resolve) => this.#options.clock.schedule(FAILURE_DELAY_MS, resolve, true));
    return undefined;
  }
}
