/** Sizes for people, in powers of 1000. The browser uses this, too. */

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

/** Converts a size with a unit, such as `100 MB` or `1.5k`, to bytes; undefined for any other text. */
export function parseSize(text: string): number | undefined {
  const [, number, unit] = /^(\d+(?:\.\d*)?|\.\d+)\s*([KMGTP]B?|B)$/.exec(text.trim().toUpperCase()) ?? [];
  if (unit === undefined) return undefined;
  return Math.round(Number(number) * 1000 ** UNITS.findIndex((name) => name.startsWith(unit)));
}
