/** Human-readable sizes, in powers of 1000. Also used in the browser. */
import { pluralize } from './counts.ts';

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];

/**
 * `410 B`, `1.2 GB`, `5.0 TB`
 * @param rounding `down` also leaves out a decimal zero: `5 TB`
 */
export function sizeText(sizeBytes: number, rounding: 'nearest' | 'down' = 'nearest'): string {
  let power = 0;
  while (sizeBytes >= 1000 ** (power + 1) && power < UNITS.length - 1) power++;
  const size = sizeBytes / 1000 ** power;
  const hasDecimal = power > 0 && size < 10;
  if (rounding === 'down') return `${hasDecimal ? Math.floor(size * 10) / 10 : Math.floor(size)} ${UNITS[power]}`;
  return `${hasDecimal ? size.toFixed(1) : Math.round(size)} ${UNITS[power]}`;
}

/** A size without loss of precision: `1.5 GB`, `1 GiB`, `1,048,588 bytes`. */
export function fullSizeText(sizeBytes: number): string {
  for (let power = UNITS.length - 1; power > 0; power--) {
    const [decimal, binary] = [sizeBytes / 1000 ** power, sizeBytes / 1024 ** power];
    if (decimal >= 1 && sizeBytes % (1000 ** power / 10) === 0) return `${decimal} ${UNITS[power]}`;
    if (binary >= 1 && Number.isInteger(binary * 2)) return `${binary} ${UNITS[power]?.[0]}iB`;
  }
  return pluralize(sizeBytes, 'byte');
}

const SIZE_PATTERN = /^(\d+(?:\.\d*)?|\.\d+)\s*(?:([KMGTP])(i?)(B?)|B|bytes?)$/i;

/** Converts a size with a unit, such as `100 MB`, `1GiB` or `1.5k`, to bytes; undefined for any other text. */
export function parseSize(text: string): number | undefined {
  const [, number, letter = 'B', binary] = SIZE_PATTERN.exec(text.trim()) ?? [];
  const power = UNITS.findIndex((name) => name.startsWith(letter.toUpperCase()));
  const sizeBytes = Math.round(Number(number) * (binary ? 1024 : 1000) ** power);
  return Number.isFinite(sizeBytes) ? sizeBytes : undefined;
}

/** The warning for an ambiguous size. Java and Docker read `1g` as 1 GiB, and `1Gb` may be bits. */
export function sizeWarning(text: string): string | undefined {
  const [, number, letter, binary, last] = SIZE_PATTERN.exec(text.trim()) ?? [];
  if (letter === undefined) return undefined;
  const capital = letter.toUpperCase();
  const meaning = `${number}${letter}${binary}${last} means ${pluralize(parseSize(text) ?? 0, 'byte')}`;
  if (last === 'b' && letter === capital) return `${meaning}: b is bytes, not bits`;
  if (last !== '' || binary !== '') return undefined;
  return `${meaning}. Write ${number}${capital}B for that, or ${number}${capital}iB for powers of 1024`;
}
