/** Parsers for duration and time options. They warn on stderr about ambiguous values. */
import { InvalidArgumentError } from 'commander';
import { calendarHint, durationWarning, fullDurationText, parseDuration } from '../../../base/text/durations.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { MOMENT_FORMS, type Moment, momentHint, readMoment } from '../../../base/text/moments.ts';
import type { CommandContext } from '../context.ts';

export function warnOfDoubt(io: CommandContext, warning: string | undefined): void {
  if (warning !== undefined) io.stderr.write(`WARNING: ${safeLine(warning)}\n`);
}

/**
 * Parses a duration option, such as `500ms`, `10s` or `1h30m`, to integer milliseconds.
 * @param unitless a non-zero number without a unit is ambiguous, so it is rejected unless the option needs seconds for
 *   backward compatibility
 */
export function duration(io: CommandContext, plainNumber: 'refused' | 'seconds' = 'refused'): (text: string) => number {
  return (typed) => {
    const text = typed.trim();
    const isPlain = /^[\d.]+$/.test(text);
    const durationMs = parseDuration(isPlain ? `${text}s` : text);
    if (durationMs === undefined)
      throw new InvalidArgumentError(`It must be a duration, such as 500ms, 10s or 5m${calendarHint(text)}.`);
    if (isPlain && durationMs > 0) {
      if (plainNumber === 'refused') throw new InvalidArgumentError(`It needs a unit, such as ${text}ms or ${text}s.`);
      warnOfDoubt(io, `${text} has no unit, and means ${fullDurationText(durationMs)}. Write ${text}s for that`);
    }
    warnOfDoubt(io, durationWarning(text));
    return Math.round(durationMs);
  };
}

/** Parses an option with a time in the past. */
export function pastMoment(io: CommandContext): (text: string) => Moment {
  return (text) => {
    const nowMs = io.clock.nowMs();
    const moment = readMoment(text, nowMs);
    if (moment === undefined)
      throw new InvalidArgumentError(`It must be like ${MOMENT_FORMS}, and a time that exists${momentHint(text)}.`);
    if (moment.timeMs > nowMs) throw new InvalidArgumentError('It must be in the past.');
    warnOfDoubt(io, moment.warning);
    return moment;
  };
}
