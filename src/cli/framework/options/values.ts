/** Parsers for the values of options. */
import { InvalidArgumentError } from 'commander';
import { restoreConfigCommas, splitList } from '../../../common/base/text/lists.ts';

export function integerInRange(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!/^\d+$/.test(text) || value < min || value > max) {
      throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
    }
    return value;
  };
}

/** Parses an option that must not be empty. The text is empty when a script uses an unset variable (`--data-dir "$DIR"`). */
export function notEmpty(text: string): string {
  if (text === '') throw new InvalidArgumentError('It must not be empty.');
  return text;
}

/** Parses a repeatable option. */
export function collect(text: string, previous: string[] = []): string[] {
  return [...previous, text];
}

/** Parses a repeatable `KEY=VALUE` option. */
export function collectPairs(text: string, previous: Record<string, string> = {}): Record<string, string> {
  const at = text.indexOf('=');
  if (at <= 0) throw new InvalidArgumentError('It must be KEY=VALUE.');
  const name = text.slice(0, at).trim();
  return { ...previous, [name]: restoreConfigCommas(name, text.slice(at + 1).trim()) };
}

/** Parses a repeatable option that takes a list of names without whitespace. */
export function collectList(text: string, previous: readonly string[] = []): string[] {
  return [...previous, ...splitList(text).map(notEmpty)];
}

/** Parses a repeatable option that takes a list of partitions. */
export function partitionNumbers(text: string, previous: readonly number[] = []): number[] {
  const items = splitList(text);
  if (!items.every((item) => /^\d{1,9}$/.test(item)))
    throw new InvalidArgumentError('It must be a number from 0, or several: 0,2.');
  return [...new Set([...previous, ...items.map(Number)])];
}

/** The value of `--tail`, as Docker takes it: a number of lines, or `all`. */
export function tailCount(text: string): number {
  return text === 'all' ? Number.POSITIVE_INFINITY : integerInRange(0, 1_000_000)(text);
}
