/** Recognizes timestamps that were not meant as milliseconds since 1970. */
const DIGITS_OF_DATE =
  /^(?:19|20)\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])(?:(?:[01]\d|2[0-3])(?:[0-5]\d(?:[0-5]\d(?:\d{3})?)?)?)?$/;

/** The years 2001 to 2286 have 13 digits in milliseconds, and in no other usual form. */
export function isImplausibleTimestamp(timestampMs: number): boolean {
  return timestampMs < 1e12 || timestampMs >= 1e13;
}

/** The unit that a number seems to have, if not milliseconds since 1970. */
export function guessTimestampUnit(digits: string): string | undefined {
  const isSeconds = /^\d{9,10}(?:\.\d+)?$/.test(digits);
  if (DIGITS_OF_DATE.test(digits)) return isSeconds ? 'seconds or a date in digits' : 'a date in digits';
  if (isSeconds) return 'seconds';
  if (/^\d{15,16}$/.test(digits)) return 'microseconds';
  return /^\d{18,19}$/.test(digits) ? 'nanoseconds' : undefined;
}

/** A suffix for an error about a timestamp; empty unless it seems to have another unit. */
export function timestampUnitHint(digits: string): string {
  const unit = guessTimestampUnit(digits);
  return unit === undefined
    ? ''
    : `; ${digits} looks like ${unit}, but a timestamp counts whole milliseconds since 1970`;
}

/** The warning for a timestamp that seems to have another unit; else undefined. */
export function timestampUnitWarning(timestampMs: number): string | undefined {
  const unit = guessTimestampUnit(String(timestampMs));
  if (unit === undefined) return undefined;
  const date = new Date(timestampMs).toJSON()?.split('T')[0] ?? 'no date';
  return `the timestamp ${timestampMs} looks like ${unit}, but counts as milliseconds since 1970, which is ${date}`;
}
