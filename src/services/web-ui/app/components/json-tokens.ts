/** A JSON token. Punctuation and whitespace have no kind. */
export interface JsonToken {
  readonly text: string;
  readonly kind?: 'name' | 'string' | 'literal';
}

/** Text after this length is not highlighted, because each token costs an element. */
const MAX_HIGHLIGHT_LENGTH = 20_000;
/** A string may lack its closing quote, because lists show only the beginning of a value. */
const TOKEN = /("(?:[^"\\]|\\.)*"?)( ?:)?|-?\d[\d.eE+-]*|true|false|null/g;

/** Splits JSON for highlighting. It may be truncated or invalid; the tokens always add up to the text. */
export function highlightTokens(text: string): JsonToken[] {
  const tokens: JsonToken[] = [];
  let end = 0;
  for (const { 0: match, 1: string, 2: colon, index = 0 } of text.slice(0, MAX_HIGHLIGHT_LENGTH).matchAll(TOKEN)) {
    if (index > end) tokens.push({ text: text.slice(end, index) });
    const token = string ?? match;
    tokens.push({ text: token, kind: string === undefined ? 'literal' : colon === undefined ? 'string' : 'name' });
    end = index + token.length;
  }
  if (end < text.length) tokens.push({ text: text.slice(end) });
  return tokens;
}
