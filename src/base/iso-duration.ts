const DURATION = /^([-+]?)P(?:([-+]?\d+)D)?(T(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?\d+)(?:[.,](\d{0,9}))?S)?)?$/i;

/** Converts an ISO-8601 duration `PnDTnHnMn.nS` to milliseconds, like Java's Duration.parse. Undefined when it is invalid. */
export function parseIsoDuration(text: string): number | undefined {
  const match = DURATION.exec(text);
  const [, sign, days, timePart, hours, minutes, seconds, fraction] = match ?? [];
  const hasTime = hours !== undefined || minutes !== undefined || seconds !== undefined;
  if (match === null || (timePart !== undefined && !hasTime) || (days === undefined && !hasTime)) {
    return undefined;
  }
  const fractionMs = Number(`0.${fraction === undefined || fraction === '' ? '0' : fraction}`) * 1000;
  const wholeMs =
    Number(days ?? 0) * 86_400_000 +
    Number(hours ?? 0) * 3_600_000 +
    Number(minutes ?? 0) * 60_000 +
    Number(seconds ?? 0) * 1000;
  const totalMs = wholeMs + (seconds?.startsWith('-') === true ? -fractionMs : fractionMs);
  return sign === '-' ? -totalMs : totalMs;
}
