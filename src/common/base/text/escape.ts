/** Makes untrusted text safe for a terminal or a log by escaping its control characters. */

/**
 * Control characters, line separators, and characters that change the direction of writing. The patterns list all others,
 * which is faster than Unicode classes; records pass through them.
 */
const UNSAFE_IN_A_LINE = /[^ -~\u00a0-\u2027\u202f-\u2065\u206a-\uffff]/g;
const UNSAFE = /[^\t\n -~\u00a0-\u2027\u202f-\u2065\u206a-\uffff]/g;
const SHORT_FORMS: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** `\u00e4`: a character as JSON and properties files write it. */
export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** `\x1b` or `\n`: a byte as a shell writes it. */
export function byteEscape(character: string): string {
  return SHORT_FORMS[character] ?? `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

// JSON text has no raw character below the space, so it stays valid and keeps its meaning.
const escaped = (character: string): string => (character < ' ' ? byteEscape(character) : unicodeEscape(character));

/** Escapes all characters that could control a terminal, such as `\x1b`. Line feeds and tabs stay. */
export function safeText(text: string): string {
  return text.replace(UNSAFE, escaped);
}

/** Does the same for a name or a line of a log: line feeds and tabs are escaped too. */
export function safeLine(text: string): string {
  return text.replace(UNSAFE_IN_A_LINE, escaped);
}

/** Names a character that people cannot see or tell from another: `a no-break space (U+00A0)`. */
export function characterName(character: string): string {
  const code = `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
  if (/[\u00a0\u2007\u202f]/.test(character)) return `a no-break space (${code})`;
  if (character === '\ufeff') return `a byte order mark (${code})`;
  if (/[\u2018-\u201f]/.test(character)) return `a typographic quote (${code})`;
  return /[\p{Z}\p{C}]/u.test(character) ? `an invisible character (${code})` : `the character ${character} (${code})`;
}

const COLOUR = new RegExp(`(${String.fromCharCode(27)}\\[\\d\\d?m)`);

/** Does the same as {@link safeText} for a text with ottla's own colours. The names in it must have passed {@link safeLine}. */
export function safeColouredText(text: string): string {
  return text
    .split(COLOUR)
    .map((part, i) => (i % 2 === 1 ? part : safeText(part)))
    .join('');
}
