/** Parsers for duration and time options. They warn on stderr about ambiguous values. */
import { InvalidArgumentError } from 'commander';
import { calendarHint, durationWarning, fullDurationText, parseDuration } from '../../../common/base/text/durations.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import {
  type ParsedTimestamp,
  parseTimestampInput,
  TIMESTAMP_FORMATS,
  timestampHint,
} from '../../../common/base/text/timestamps.ts';
import type { CommandContext } from '../context.ts';

export function warnIfAmbiguous(io: CommandContext, warning: string | undefined): void {
  if (warning !== undefined) io.stderr.write(`WARNING: ${safeLine(warning)}\n`);
}

/**
 * Parses a duration option, such as `500ms`, `10s` or `1h30m`, to integer milliseconds.
 * @param unitless a non-zero number without a unit is ambiguous, so it is rejected unless the option needs seconds for
 *   backward compatibility
 */
export function durationParser(
  io: CommandContext,
  unitless: 'refused' | 'seconds' = 'refused',
): (text: string) => number {
  return (input) => {
    const text = input.trim();
    const isUnitless = /^[\d.]+$/.test(text);
    const durationMs = parseDuration(isUnitless ? `${text}s` : text);
    if (durationMs === undefined)
      throw new InvalidArgumentError(`It must be a duration, such as 500ms, 10s or 5m${calendarHint(text)}.`);
    if (isUnitless && durationMs > 0) {
      if (unitless === 'refused') throw new InvalidArgumentError(`It needs a unit, such as ${text}ms or ${text}s.`);
      warnIfAmbiguous(io, `${text} has no unit, and means ${fullDurationText(durationMs)}. Write ${text}s for that`);
    }
    warnIfAmbiguous(io, durationWarning(text));
    return Math.round(durationMs);
  };
}

/** Parses an option with a time in the past. */
export function pastTimeParser(io: CommandContext): (text: string) => ParsedTimestamp {
  return (text) => {
    const nowMs = io.clock.nowMs();
    const time = parseTimestampInput(text, nowMs);
    if (time === undefined)
      throw new InvalidArgumentError(
        `It must be like ${TIMESTAMP_FORMATS}, and a time that exists${timestampHint(text)}.`,
      );
    if (time.timeMs > nowMs) throw new InvalidArgumentError('It must be in the past.');
    warnIfAmbiguous(io, time.warning);
    return time;
  };
}
