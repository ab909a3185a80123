/** Points in time as Avro and Protobuf write them in JSON. */

const INSTANT = /^((?:[+-]\d{6}|\d{4})-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/;

export interface Instant {
  /** The seconds since 1970. */
  readonly seconds: bigint;
  /** The nanoseconds after them; never negative. */
  readonly nanos: number;
}

/** Reads a time like `2024-02-29T12:00:00.5Z` or `2024-02-29T12:00:00+01:00`; undefined when there is no such time. */
export function parseInstant(text: string): Instant | undefined {
  const match = INSTANT.exec(text);
  if (match === null) return undefined;
  const [, dateTime = '', fraction = '', sign, hours, minutes] = match;
  const timeMs = Date.parse(`${dateTime}Z`);
  // JavaScript takes the 30th of February for the 1st of March.
  if (Number.isNaN(timeMs) || !new Date(timeMs).toISOString().startsWith(dateTime)) return undefined;
  const offsetSeconds = sign === undefined ? 0 : Number(`${sign}1`) * (Number(hours) * 3600 + Number(minutes) * 60);
  return { seconds: BigInt(timeMs / 1000 - offsetSeconds), nanos: Number(fraction.padEnd(9, '0')) };
}
