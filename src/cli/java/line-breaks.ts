// Java's line BreakIterator for ASCII text, which both of Kafka's option parsers use to wrap their help. It decides
// between which two characters a line may break. The rules were derived by running Java on every pair of characters.

const NO_BREAK_AFTER = new Set(`'([{$`);
const NO_BREAK_BEFORE = new Set(' .,:;!?\'")]}%');
const BREAK_AFTER = new Set('.,:;!?")]}%');

function isDigit(char: string | undefined): boolean {
  return char !== undefined && char >= '0' && char <= '9';
}

function isWhitespace(char: string | undefined): boolean {
  return char === undefined || char === ' ' || char === '\t' || char === '\n';
}

/** A number with a sign or a separator. A line may break after it, unlike after digits inside a word. */
const NUMBER_AT_END = /(?:(?:^|[\s([{$.,:;!?)\]}%"])-\d[\d.,]*|(?:^|\W)\d+[.,]\d[\d.,]*)$/;

function breaksAfterHyphen(line: string, at: number): boolean {
  const after = line.charAt(at);
  if (after === '-' || after === "'" || after === '$') return false;
  // A hyphen before a number is its sign, unless a word stands before the hyphen.
  const previous = line[at - 2];
  const startsToken = isWhitespace(previous) || NO_BREAK_AFTER.has(previous ?? '') || BREAK_AFTER.has(previous ?? '');
  return !(startsToken && /^['([{$]*\d/.test(line.slice(at, at + 8)));
}

/** A double quote opens a quotation when it comes first or follows whitespace, an opening bracket or a hyphen. */
function opensQuote(line: string, at: number): boolean {
  const previous = line[at - 1];
  return isWhitespace(previous) || previous === '(' || previous === '[' || previous === '{' || previous === '-';
}

function mayBreak(line: string, at: number): boolean {
  const before = line.charAt(at - 1);
  const after = line.charAt(at);
  if (before === '\t' || before === '\n') return true;
  if (after === '\t' || after === '\n') return false;
  if (before === ' ') return after !== ' ';
  if (NO_BREAK_AFTER.has(before) || after === ' ') return false;
  if (before === '"' && opensQuote(line, at - 1)) return false;
  if (before === '-') return breaksAfterHyphen(line, at);
  if (BREAK_AFTER.has(before)) {
    if (NO_BREAK_BEFORE.has(after) || after === '$') return false;
    return !((before === '.' || before === ',') && isDigit(line[at - 2]) && isDigit(after));
  }
  if (after === '(' || after === '[' || after === '{') return true;
  const isAfterNumber = isDigit(before) && !isDigit(after) && !NO_BREAK_BEFORE.has(after) && after !== '-';
  return isAfterNumber && NUMBER_AT_END.test(line.slice(0, at));
}

/** Splits a string wherever Java may break a line. Joining the segments gives `text` again. */
export function splitAtLineBreaks(text: string): string[] {
  const segments: string[] = [];
  let start = 0;
  for (let at = 1; at < text.length; at++) {
    if (!mayBreak(text, at)) continue;
    segments.push(text.slice(start, at));
    start = at;
  }
  if (start < text.length) segments.push(text.slice(start));
  return segments;
}
