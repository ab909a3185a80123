/**
 * Inside `$(…)`, the parser of just-bash takes the `#` of `$#` or `1#2` for a comment, and ends `$'…'` at `\'`. A script that it
 * cannot parse gets a second try in another spelling.
 */
import { disguiseSign } from './double-parentheses.ts';

const BOTH = String.raw`\\.|\$[#$({]|\x60(?:\\.|[^\x60\\])*\x60|"`;
const IN_QUOTES = new RegExp(`${BOTH}|.`, 'sy');
const IN_CODE = new RegExp(
  String.raw`${BOTH}|\$'(?:\\.|[^'\\])*'|'[^']*'|(?<![^\s;&|(])#[^\n]*|<<<|<<-?[ \t]*['"\\]?(\w+)['"]?|.`,
  'sy',
);
const CLOSERS: Readonly<Record<string, string>> = { '"': '"', '$(': ')', '${': '}' };

/** Undefined when a quote or substitution is not closed, which is an error in bash too. */
export function respelled(script: string): string | undefined {
  const closers: string[] = [];
  const delimiters: string[] = [];
  let result = '';
  for (let i = 0; i < script.length; ) {
    const closer = closers.at(-1);
    const isCode = closer !== '"' && closer !== '}';
    const pattern = isCode ? IN_CODE : IN_QUOTES;
    pattern.lastIndex = i;
    const [token = '', delimiter] = pattern.exec(script) ?? [];
    i += token.length;
    if (token === '`' || (isCode && token === "'")) return undefined;
    const opened = CLOSERS[token] ?? (token === '(' && closer === ')' ? ')' : undefined);
    if (token === closer) closers.pop();
    else if (opened) closers.push(opened);
    if (delimiter) delimiters.push(delimiter);
    if (token === '$#') result += `\${#}`;
    else if (token === '#' && closer === ')') result += disguiseSign(token);
    else
      result += token.startsWith("$'") ? token.replaceAll(/\\./gs, (each) => (each === "\\'" ? '\\047' : each)) : token;
    // The text of a here-document stays as it is.
    for (const end of token === '\n' && isCode ? delimiters.splice(0) : []) {
      const text = new RegExp(`^(?:.*\\n)*?\\t*${end}(?:\\n|$)`).exec(script.slice(i))?.[0] ?? '';
      result += text;
      i += text.length;
    }
  }
  return closers.length === 0 ? result : undefined;
}
