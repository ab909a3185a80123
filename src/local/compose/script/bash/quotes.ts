/**
 * Inside `$(…)`, the parser of just-bash takes the `#` of `$#` or `1#2` for a comment, and ends `$'…'` at `\'`. A script that it
 * cannot parse gets a second try in another spelling. Without an error, it takes the parentheses in a real comment for syntax,
 * and the quoted commas in `{"a,b",c}`.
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
const CLOSERS: Readonly<Record<string, string>> = { '"': '"', '$(': ')', '${': '}' };

/**
 * Undefined when a quote or substitution is not closed, which is an error in bash too.
 * @param spell gets each token, and whether it is directly inside `$(…)`
 */
function mapTokens(
  script: string,
  spell: (token: string, isInside: boolean) => string,
  outermost?: string,
): string | undefined {
  const closers: string[] = [];
  const delimiters: string[] = [];
  let result = '';
  for (let i = 0; i < script.length; ) {
    const closer = closers.at(-1) ?? outermost;
    const isCode = closer === undefined || closer === ')';
    const pattern = isCode ? IN_CODE : IN_QUOTES;
    pattern.lastIndex = i;
    const [token = '', delimiter] = pattern.exec(script) ?? [];
    i += token.length;
    if (token === '`' || (isCode && token === "'")) return undefined;
    const opened = CLOSERS[token] ?? (token === '(' && closer === ')' ? ')' : undefined);
    if (token === closer) closers.pop();
    else if (opened) closers.push(opened);
    if (delimiter) delimiters.push(delimiter);
    result += spell(token, closer === ')');
    for (const end of token === '\n' && isCode ? delimiters.splice(0) : []) {
      const text = new RegExp(`^(?:.*\\n)*?\\t*${end}(?:\\n|$)`).exec(script.slice(i))?.[0] ?? '';
      result += (spell === withoutSigns && mapTokens(text, spell, '"')) || text;
      i += text.length;
    }
  }
  return closers.length === 0 ? result : undefined;
}

function withoutSigns(token: string, isInside: boolean): string {
  if (token.startsWith('{'))
    return token.replaceAll(new RegExp(QUOTED, 'gs'), (text) => text.replaceAll(/[,{}]/g, disguiseSign));
  return isInside && token.startsWith('#') ? token.replaceAll(/[()'"`]/g, disguiseSign) : token;
}

export const disguiseText = (script: string): string =>
  (/[\s(;]#.*[()'"`]|(?<!\$)\{(?=\S).*['"\\]/.test(script) && mapTokens(script, withoutSigns)) || script;

export const respelled = (script: string): string | undefined =>
  mapTokens(script, (token, isInside) => {
    if (token === '$#') return `\${#}`;
    if (token === '#' && isInside) return disguiseSign(token);
    return token.startsWith("$'") ? token.replaceAll(/\\./gs, (each) => (each === "\\'" ? '\\047' : each)) : token;
  });
