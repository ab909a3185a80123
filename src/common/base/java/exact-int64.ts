/**
 * An int64 that is an identifier, such as a producer id: a number when it is a safe integer, otherwise its decimal digits. Each
 * value has one form, so it works with `===`, as the key of a Map, and in JSON.
 */
export type ExactInt64 = number | `${bigint}`;

export function toExactInt64(value: bigint): ExactInt64 {
  return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`;
}

/** For code whose own ids are safe integers: any other id becomes ±Infinity, which equals none of them. */
export function toSaturatedNumber(value: ExactInt64): number {
  return typeof value === 'number' ? value : Number(value) * Number.POSITIVE_INFINITY;
}
