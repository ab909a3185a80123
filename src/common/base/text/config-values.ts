/** Kafka takes plain numbers as the values of configs. People may write `1 hour` for milliseconds and `100 MB` for bytes. */
import { calendarHint, durationWarning, fullDurationText, parseDuration } from './durations.ts';
import { normalizeListValue } from './lists.ts';
import { fullSizeText, parseSize, sizeWarning } from './sizes.ts';

const DURATION = {
  parse: parseDuration,
  text: fullDurationText,
  warning: durationWarning,
  expectedFormats: (text: string) =>
    `a whole number of milliseconds, or a duration such as 90s, 12h or 7d${calendarHint(text)}`,
};
const SIZE = {
  parse: parseSize,
  text: fullSizeText,
  warning: sizeWarning,
  expectedFormats: () => 'a whole number of bytes, or a size such as 500KB, 100MB or 1GiB',
};
const INTEGER = /^\s*[-+]?\d+\s*$/;

function kindOf(name: string): typeof DURATION | undefined {
  return name.endsWith('.ms') ? DURATION : name.endsWith('.bytes') ? SIZE : undefined;
}

/**
 * Converts a value to the form that Kafka expects. A string that is not a duration, size or list is unchanged;
 * {@link validateConfigValue} reports it.
 */
export function normalizeConfigValue(name: string, text: string): string {
  const value = kindOf(name)?.parse(text);
  return value === undefined ? normalizeListValue(name, text) : String(Math.round(value));
}

/**
 * The error message for an invalid duration or size, such as `6 months`. Undefined for a valid one, and for any other
 * config.
 */
export function validateConfigValue(name: string, input: string): string | undefined {
  const kind = kindOf(name);
  if (kind === undefined || INTEGER.test(input) || kind.parse(input) !== undefined) return undefined;
  return `${name} must be ${kind.expectedFormats(input)}`;
}

/**
 * Explains a user-entered config value: its readable form (`6 minutes` or `1 GB`, also for a plain number), and a
 * warning that begins with the config's name. {@link validateConfigValue} reports invalid values.
 */
export function explainConfigValue(name: string, input: string): { displayText?: string; warning?: string } {
  const kind = kindOf(name);
  const plain = normalizeConfigValue(name, input);
  if (kind === undefined || !INTEGER.test(plain)) return {};
  const value = Number(plain);
  if (value === -1 && name.includes('retention')) return { displayText: 'no limit' };
  if (value < 0 || !Number.isSafeInteger(value)) return {};
  const warning = kind.warning(input);
  return { displayText: kind.text(value), ...(warning !== undefined && { warning: `${name}=${warning}` }) };
}
