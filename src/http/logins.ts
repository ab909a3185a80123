import { createHmac } from 'node:crypto';
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { KafkaPrincipal } from '../security/principal.ts';
import type { Credentials } from '../security/sasl/mechanism.ts';
import { HttpError } from './answer.ts';

/** Valid credentials are checked again after this time, so that a removed user or a changed password takes effect. */
export const RECHECK_MS = 5000;
/** After wrong credentials, the response and the address's next attempt are delayed by this time. */
export const FAILURE_DELAY_MS = 250;
/** The limits on queued attempts, per address and in total. */
const MAX_WAITING_OF_ADDRESS = 16;
const MAX_WAITING = 256;
const MAX_REMEMBERED = 1000;

/** A client's connection. */
export interface LoginPeer {
  readonly listener: { readonly name: string };
  readonly remoteAddress: string;
}

export interface LoginsOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Checks credentials as a listener does. Resolves to undefined when they are wrong. */
  check(peer: LoginPeer, credentials: Credentials): Promise<KafkaPrincipal | undefined>;
}

/** The credentials in an Authorization header; undefined when it has neither Basic nor Bearer. */
export function credentialsOf(header: string): Credentials | undefined {
  const [, scheme = '', value = ''] = /^(basic|bearer) +(\S+)$/i.exec(header) ?? [];
  if (scheme.toLowerCase() === 'bearer') return { token: value };
  const text = Buffer.from(value, 'base64').toString();
  const colonAt = text.indexOf(':');
  return colonAt < 0 ? undefined : { user: text.slice(0, colonAt), password: text.slice(colonAt + 1) };
}

/** The attempts of one address, which are checked one after another. */
interface Line {
  last: Promise<unknown>;
  count: number;
}

/**
 * Checks the credentials of HTTP requests. HTTP sends them with every request, and SCRAM hashing is slow by design, so
 * valid credentials are cached, and each address gets one check of new ones at a time.
 */
export class Logins {
  readonly #options: LoginsOptions;
  /** Credentials are cached by an HMAC with this key, never in plain text. */
  readonly #hashKey: Buffer;
  /** The credentials that were valid at their last check, oldest check first. */
  readonly #good = new Map<string, { readonly principal: KafkaPrincipal; readonly checkedMs: number }>();
  readonly #running = new Map<string, Promise<KafkaPrincipal | undefined>>();
  readonly #lines = new Map<string, Line>();
  /** The credentials with which a connection has authenticated. */
  readonly #keyOfConnection = new WeakMap<LoginPeer, string>();

  constructor(options: LoginsOptions) {
    this.#options = options;
    this.#hashKey = options.random.bytes(32);
  }

  /** The user with these credentials; undefined when they are wrong. Throws HttpError 429 when too many attempts wait. */
  async userOf(peer: LoginPeer, credentials: Credentials): Promise<KafkaPrincipal | undefined> {
    const text = JSON.stringify([peer.listener.name, credentials]);
    const key = createHmac('sha256', this.#hashKey).update(text).digest('base64');
    // Cached credentials are rejected too. Otherwise their fast response would allow unthrottled guessing.
    const isCrowded =
      (this.#lines.get(peer.remoteAddress)?.count ?? 0) >= MAX_WAITING_OF_ADDRESS || this.#running.size >= MAX_WAITING;
    if (isCrowded && this.#keyOfConnection.get(peer) !== key) {
      throw new HttpError(429, 'Too many authentication attempts are pending. Try again in a moment.');
    }
    const principal = await this.#find(key, peer, credentials);
    if (principal !== undefined) this.#keyOfConnection.set(peer, key);
    return principal;
  }

  async #find(key: string, peer: LoginPeer, credentials: Credentials): Promise<KafkaPrincipal | undefined> {
    const { clock, check } = this.#options;
    const good = this.#good.get(key);
    if (good !== undefined && clock.monotonicMs() - good.checkedMs < RECHECK_MS) return good.principal;
    const running = this.#running.get(key);
    if (running !== undefined) return running;
    const checkNow = () => check(peer, credentials);
    // A user who has authenticated before skips the queue.
    const result = good === undefined ? this.#inLine(peer.remoteAddress, checkNow) : checkNow();
    this.#running.set(key, result);
    try {
      const principal = await result;
      this.#remember(key, principal);
      return principal;
    } finally {
      this.#running.delete(key);
    }
  }

  #remember(key: string, principal: KafkaPrincipal | undefined): void {
    this.#good.delete(key);
    if (principal !== undefined) this.#good.set(key, { principal, checkedMs: this.#options.clock.monotonicMs() });
    const [oldest] = this.#good.keys();
    if (oldest !== undefined && this.#good.size > MAX_REMEMBERED) this.#good.delete(oldest);
  }

  #inLine(address: string, check: () => Promise<KafkaPrincipal | undefined>): Promise<KafkaPrincipal | undefined> {
    const line = this.#lines.get(address) ?? { last: Promise.resolve(), count: 0 };
    line.count++;
    this.#lines.set(address, line);
    const result = line.last
      .then(() => this.#slowly(check))
      .finally(() => {
        if (--line.count === 0) this.#lines.delete(address);
      });
    line.last = result.catch(() => {});
    return result;
  }

  async #slowly(check: () => Promise<KafkaPrincipal | undefined>): Promise<KafkaPrincipal | undefined> {
    const principal = await check();
    if (principal !== undefined) return principal;
    await new Promise<void>((resolve) => this.#options.clock.schedule(FAILURE_DELAY_MS, resolve, true));
    return undefined;
  }
}
