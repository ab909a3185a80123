import { createPublicKey, type KeyObject } from 'node:crypto';
import type { Clock } from '../../base/clock.ts';
import { messageOf } from '../../base/errors.ts';
import { isObject, parseObject } from '../../base/json-object.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Logger } from '../../base/logger.ts';

/** A public key of an identity provider. */
export interface SigningKey {
  readonly id: unknown;
  /** The only algorithm that the key is for, if it names one. */
  readonly algorithmName: unknown;
  readonly key: KeyObject;
}

export interface KeySetOptions {
  /** Reads the JSON of the key set. Rejects with an Error that says why. */
  readonly load: () => Promise<string>;
  /** The age at which the keys are read again. */
  readonly refreshMs: number;
  /** The minimum interval between reloads caused by unknown keys or failures. */
  readonly minReloadIntervalMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The keys of an identity provider (JWKS, RFC 7517). They are reloaded during authentication, when they are stale or a
 * token names an unknown key, so an idle broker needs no timer. The old keys are kept while the provider is
 * unreachable.
 */
export class KeySet {
  readonly #options: KeySetOptions;
  #keys: readonly SigningKey[];
  #loadedAtMs: number;
  #lastAttemptMs = Number.NEGATIVE_INFINITY;
  #hasFailed = false;
  #loading: Promise<void> | undefined;

  /** Reads the keys for the first time. Rejects when that fails. */
  static async open(options: KeySetOptions): Promise<KeySet> {
    return new KeySet(options, parseKeys(await options.load()));
  }

  private constructor(options: KeySetOptions, keys: readonly SigningKey[]) {
    this.#options = options;
    this.#keys = keys;
    this.#loadedAtMs = options.clock.monotonicMs();
  }

  /** Finds the first matching key. `done` may be called synchronously. */
  find(predicate: (key: SigningKey) => boolean, done: (key: SigningKey | undefined) => void): void {
    const { clock, refreshMs, minReloadIntervalMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const key = this.#keys.find(predicate);
    const isStale = nowMs - this.#loadedAtMs >= refreshMs;
    const needsReload = key === undefined || isStale;
    const mayReload = (isStale && !this.#hasFailed) || nowMs - this.#lastAttemptMs >= minReloadIntervalMs;
    if (needsReload && mayReload) this.#loading ??= this.#reload();
    // A provider that has failed may take long to fail again. Known keys do not wait for that.
    const shouldWait = key === undefined || (isStale && !this.#hasFailed);
    if (shouldWait && this.#loading !== undefined) void this.#loading.then(() => done(this.#keys.find(predicate)));
    else done(key);
  }

  async #reload(): Promise<void> {
    const { load, clock, logger } = this.#options;
    try {
      this.#keys = parseKeys(await load());
      this.#loadedAtMs = clock.monotonicMs();
      this.#hasFailed = false;
    } catch (error) {
      const reason = messageOf(error);
      if (!this.#hasFailed)
        logger.warn(`the keys for bearer tokens cannot be read again, so the old ones stay: ${reason}`);
      this.#hasFailed = true;
    }
    this.#lastAttemptMs = clock.monotonicMs();
    this.#loading = undefined;
  }
}

function parseKeys(text: string): SigningKey[] {
  const keys = parseObject(text)?.['keys'];
  if (!Array.isArray(keys)) throw new KafkaError('INVALID_CONFIG', 'it is not a key set (JWKS): it has no list "keys"');
  return keys.flatMap((jwk: unknown) => {
    if (!isObject(jwk) || (jwk['use'] ?? 'sig') !== 'sig') return [];
    try {
      return [{ id: jwk['kid'], algorithmName: jwk['alg'], key: createPublicKey({ key: jwk, format: 'jwk' }) }];
    } catch {
      // RFC 7517: keys of unknown types are ignored.
      return [];
    }
  });
}
