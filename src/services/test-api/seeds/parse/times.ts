/** Parses the timestamps of seed records. */

import { isImplausibleTimestamp, timestampUnitHint } from '../../../../common/base/text/time-units.ts';
import { parseTimestampInput, timestampHint } from '../../../../common/base/text/timestamps.ts';
import type { SeedField } from './field.ts';

const TIMESTAMP_FORMATS = 'a time such as -2h, 8d ago, +5m, now, 2026-12-17T06:00Z or milliseconds since 1970';

export interface SeedTimestamp {
  readonly timestampMs: number | undefined;
  /** An offset from the time of seeding, instead of a timestamp. Negative for the past. */
  readonly relativeMs?: number | undefined;
  /** True when a numeric timestamp is implausible as milliseconds, so it may be in another unit. */
  readonly hasSuspectUnit?: boolean | undefined;
  /** A warning about ambiguous input. */
  readonly timeWarning?: string | undefined;
}

export function parseSeedTimestamp(field: SeedField | undefined): SeedTimestamp {
  if (field === undefined) return { timestampMs: undefined };
  const text = field.text(TIMESTAMP_FORMATS).trim();
  if (/^\d+(?:\.\d+)?$/.test(text)) {
    const { literal } = field;
    if (typeof literal !== 'number' || !Number.isSafeInteger(literal))
      throw field.mismatchError(TIMESTAMP_FORMATS, timestampUnitHint(text));
    return { timestampMs: literal, hasSuspectUnit: isImplausibleTimestamp(literal) };
  }
  const { timeMs = -1, relativeMs, warning: timeWarning } = parseTimestampInput(text, 0) ?? {};
  if (relativeMs !== undefined) return { timestampMs: undefined, relativeMs, timeWarning };
  if (timeMs < 0) throw field.mismatchError(TIMESTAMP_FORMATS, timestampHint(text));
  return { timestampMs: timeMs, timeWarning };
}
