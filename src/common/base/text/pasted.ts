/** The characters that web pages, slides and chat programs put in place of hyphens, spaces and quotes. */

const DASHES = /[\u2010-\u2015\u2043\u2212\u2500\u2e3a\u2e3b\u30fc\ufe58\ufe63\uff0d]/g;
const SPACES = /[\u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]/g;
const INVISIBLE = /[\u00ad\u180e\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g;
const QUOTES = /[\u00ab\u00b4\u00bb\u2018-\u201f\u2032\u2033\u2039\u203a\uff02\uff07]/g;

const KINDS = [
  [DASHES, 'a typographic dash'],
  [SPACES, 'a typographic space'],
  [INVISIBLE, 'an invisible character'],
  [QUOTES, 'a typographic quote'],
] as const;

const NAMES: Readonly<Record<string, string>> = {
  '\u00a0': 'a non-breaking space',
  '\u00ad': 'a soft hyphen',
  '\u200b': 'a zero-width space',
  '\u2010': 'a typographic hyphen',
  '\u2011': 'a non-breaking hyphen',
  '\u2013': 'an en dash',
  '\u2014': 'an em dash',
  '\u202f': 'a narrow non-breaking space',
  '\u2212': 'a minus sign',
  '\ufeff': 'a byte order mark',
};

export function isAscii(text: string): boolean {
  return !/[\u0080-\uffff]/.test(text);
}

/**
 * Restores ASCII dashes and spaces, and removes typographic quotes. Invisible characters are replaced by `invisible`.
 */
export function normalizeTypography(text: string, invisible = ''): string {
  if (isAscii(text)) return text;
  return text.replace(DASHES, '-').replace(SPACES, ' ').replace(INVISIBLE, invisible).replace(QUOTES, '');
}

/** Names the first of these characters in a string, as in `an en dash (U+2013)`. */
export function findTypographicCharacter(text: string): string | undefined {
  for (const character of isAscii(text) ? '' : text) {
    const [, kind] = KINDS.find(([characters]) => character.search(characters) === 0) ?? [];
    const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    if (kind !== undefined) return `${NAMES[character] ?? kind} (U+${code})`;
  }
  return undefined;
}
