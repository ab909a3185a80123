const QUOTED = /\\(.)|'([^']*)'|"((?:\\.|[^"\\])*)"/gs;
/** A comment, a redirection or a word. */
const TOKEN = new RegExp(`#[^\\n]*|\\d*[<>]+&?\\s*\\S*|(?:${QUOTED.source}|[^\\s;&|<>])+`, 'gs');

function withoutQuotes(word: string): string {
  return word.replaceAll(
    QUOTED,
    (_, escaped?: string, single?: string, double = '') =>
      escaped?.replace('\n', '') ?? single ?? double.replaceAll(/\\(?:([$`"\\])|\n)/g, '$1'),
  );
}

/** The words of a `command` string. No shell reads it, so operators, redirections and comments have no effect. */
export function splitWords(text: string): string[] {
  return (text.match(TOKEN) ?? []).filter((token) => !/^(?:#|\d*[<>]|\\\n$)/.test(token)).map(withoutQuotes);
}
