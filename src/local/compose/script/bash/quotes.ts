/**
 * Inside `$(…)`, the parser of just-bash takes the `#` of `$#` or `1#2` for a comment, and the parentheses in a real comment for
 * syntax. It also takes the quoted commas in `{"a,b",c}` for syntax. None of that is sure to give an error, so each script is
 * disguised. The parser ends `$'…'` at `\'`, so a script that it cannot parse gets a second try in another spelling.
 */
import { disguiseSign } from './double-parentheses.ts';

const BOTH = String.raw`\\.|\$[#$({]|\x60(?:\\.|[^\x60\\])*\x60|"`;
const QUOTED = String.raw`\\.|'[^']*'|"(?:[^"\\$\x60]|\\.|\$\w)*"`;
const BRACES = String.raw`\{(?:[^\s'"\\\x60()]|(?<=\$)\([^()]*\)|${QUOTED})*\}`;
const IN_QUOTES = new RegExp(`${BOTH}|.`, 'sy');
const IN_CODE = new RegExp(
  String.raw`${BOTH}|${BRACES}|\$'(?:\\.|[^'\\])*'|'[^']*'|(?<![^\s;&|(]|\\.)#[^\n]*|<<<|<<-?[ \t]*['"\\]?(\w+)['"]?|.`,
  'sy',
);
const CLOSERS: Readonly<Record<string, string>> = { '"': '"', '$(': ')', '(': ')', '${': '}' };

/** Gets a token, whether it is directly inside `$(…)`, and whether it continues a word. */
type Spelling = (token: string, isInside: boolean, isInWord: boolean) => string;

/** Undefined when a quote or substitution is not closed, which is an error in bash too. */
function mapTokens(script: string, spell: Spelling, outermost?: string): string | undefined {
  const openers: string[] = [];
  const delimiters: string[] = [];
  let result = '';
  let previous = '';
  for (let i = 0; i < script.length;) {
    const closer = CLOSERS[openers.at(-1) ?? ''] ?? outermost;
    const isCode = closer === undefined || closer === ')';
    const pattern = isCode ? IN_CODE : IN_QUOTES;
    pattern.lastIndex = i;
    const [token = '', delimiter] = pattern.exec(script) ?? [];
    i += token.length;
    if (token === '`' || (isCode && token === "'")) return undefined;
    const closed = token === closer ? openers.pop() : undefined;
    if (token !== closer && (token === '(' ? closer === ')' : CLOSERS[token])) openers.push(token);
    if (delimiter) delimiters.push(delimiter);
    result += spell(token, closer === ')', /([^\s;&|(]|\\.)$/.test(previous));
    // The end of a subshell ends a word, and that of a substitution does not.
    previous = closed === '(' ? ';' : token;
    for (const end of token === '\n' && isCode ? delimiters.splice(0) : []) {
      const text = new RegExp(`^(?:.*\\n)*?\\t*${end}(?:\\n|$)`).exec(script.slice(i))?.[0] ?? '';
      result += (spell === disguiseCode && mapTokens(text, withoutSigns, '"')) || text;
      i += text.length;
    }
  }
  return openers.length === 0 ? result : undefined;
}

function withoutSigns(token: string, isInside: boolean): string {
  if (token.startsWith('{'))
    return token.replaceAll(new RegExp(QUOTED, 'gs'), (text) => text.replaceAll(/[,{}]/g, disguiseSign));
  return isInside && token.startsWith('#') ? token.replaceAll(/[()'"`]/g, disguiseSign) : token;
}

function disguiseCode(token: string, isInside: boolean, isInWord: boolean): string {
  if (token === '$#') return `\${#}`;
  // Within double quotes, `\"` between backticks is a quote, which the tokens would not show.
  if (token.startsWith('`') && !token.includes('\\"'))
    return `\`${mapTokens(token.slice(1, -1), withoutComments, ')') ?? token.slice(1, -1)}\``;
  const text = withoutSigns(token, isInside);
  if (isInside && token.startsWith('{')) return `{${mapTokens(text.slice(1), disguiseCode, ')') ?? text.slice(1)}`;
  return isInside && isInWord && token === '#' ? disguiseSign(token) : text;
}

// Between backticks, a comment ends at the closing one.
const withoutComments: Spelling = (token, isInside, isInWord) =>
  token.startsWith('#') && !isInWord ? '' : disguiseCode(token, isInside, isInWord);

export const disguiseText = (script: string): string =>
  (/#|(?<!\$)\{(?=\S).*['"\\]/.test(script) && mapTokens(script, disguiseCode)) || script;

export const respelled = (script: string): string | undefined =>
  mapTokens(script, (token) =>
    token.startsWith("$'") ? token.replaceAll(/\\./gs, (each) => (each === "\\'" ? '\\047' : each)) : token,
  );
