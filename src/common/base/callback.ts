import type { KafkaError } from './kafka-error.ts';

/** Receives the result, or the error when the operation failed. Called exactly once. */
export type Callback<T> = (result: T | KafkaError) => void;
