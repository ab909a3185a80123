/** Formats numbers and plurals. Also used in the browser. */

/** `12,345`, with at most one decimal. Not by Intl: its tables take a browser a tenth of a second to load. */
export function formatCount(value: number): string {
  return String(Math.round(value * 10) / 10).replaceAll(/\B(?=(?:\d{3})+(?!\d))/g, ',');
}

/** The form of a word that fits a number: `plural(n, 'record')`, `plural(n, 'is', 'are')`. */
export function plural(value: number, one: string, several = `${one}s`): string {
  return value === 1 ? one : several;
}

/**
 * `1 record`, `12,345 records`
 * @param format `String` gives `12345 records`
 */
export function pluralize(value: number, noun: string, format: (value: number) => string = formatCount): string {
  return `${format(value)} ${plural(value, noun)}`;
}

/** `about ` before an estimated number; else empty. */
export function approxPrefix(isEstimate: boolean | undefined): string {
  return isEstimate ? 'about ' : '';
}

/** The first names of a list that may be long, such as `a, b, c and 12 more`. */
export function shortList(names: readonly string[], maxNames = 10): string {
  const more = names.length > maxNames ? ` and ${formatCount(names.length - maxNames)} more` : '';
  return names.slice(0, maxNames).join(', ') + more;
}
