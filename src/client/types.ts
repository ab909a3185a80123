import type { KafkaError } from '../common/base/kafka-error.ts';
import type { Uuid } from '../common/base/uuid.ts';

/** The result of one item of a call: its value or its error. Distinguish them with `instanceof KafkaError`. */
export type Result<T> = T | KafkaError;

/** Results per item, in the order of the request. */
export type Results<K, T> = Map<K, Result<T>>;

/** The timeout of a call including all retries; default `default.api.timeout.ms` (60 000). */
export interface CallOptions {
  readonly timeoutMs?: number | undefined;
}

/** The options of a call that changes something. */
export interface ChangeOptions extends CallOptions {
  /** Called before each request, also a repeated one, with the keys of its results. A failure does not tell whether one was sent. */
  readonly onSend?: ((keys: readonly string[]) => void) | undefined;
}

export type { Uuid };
