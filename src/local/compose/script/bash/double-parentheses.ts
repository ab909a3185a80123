/**
 * Inside `((…))`, the parser of just-bash takes `<<` for a here-document, splits `<=`, and pairs parentheses wrongly. So these are
 * disguised while the text is parsed, and restored in the tree.
 */
import { BEFORE_COMMAND, mapTokens, type Spelling } from './tokens.ts';

const SIGNS = '()<>&|!$. "#\',`{}[';
/** Unicode reserves the characters from here on for a program's internal use. */
const FIRST_DISGUISE = 0xfdd0;
/** After `$`, or where a command begins. */
const START = new RegExp(String.raw`\((?=\()(?<=(?:\$|${BEFORE_COMMAND})\()`, 'g');
const MAX_LENGTH = 1000;

export const disguiseSign = (sign: string): string => String.fromCharCode(FIRST_DISGUISE + SIGNS.indexOf(sign));

const STEP = /^(?:\w+(?:[<>+-]?=|[<>])\$?\{?#?\w{1,15}(?:\[@\])?\}?|\w+(?:\+\+|--)|)$/;

/** True for the header of a plain `for ((…))`, which just-bash runs correctly, and faster. */
export function isCounting(header: string): boolean {
  const parts = header.replaceAll(' ', '').split(';');
  return parts.length === 3 && parts.every((part) => STEP.test(part)) && !/\b0\d/.test(header);
}

/** The end of an expression that starts here. Undefined for what is none, such as `((a); b)`. */
function endOf(script: string, start: number): number | undefined {
  const tokens = script.slice(start, start + MAX_LENGTH).matchAll(/"\$\{?\w+\}?"|\[[^\]]*\]|[()'"]/g);
  let depth = 0;
  for (const { 0: token, index } of tokens) {
    if (token === '(') depth++;
    else if (depth > 0) depth -= Number(token === ')');
    else if (token.length === 1) return script.startsWith('))', start + index) ? start + index : undefined;
  }
  return undefined;
}

/** Blanks the parentheses that cannot begin an expression. In `"(($(date)))"`, a disguise would hide the substitution. */
const withoutPlainParentheses: Spelling = (token, { isCode }) => {
  if (token.startsWith('`')) return `\`${syntaxOf(token.slice(1, -1))}\``;
  return token === '$(' || (token === '(' && isCode) ? token : token.replaceAll('(', '_');
};

const syntaxOf = (script: string): string =>
  (script.includes('((') && mapTokens(script, withoutPlainParentheses, { spellDocument: withoutPlainParentheses })) ||
  script;

export function disguiseArithmetic(script: string): string {
  let [result, done] = ['', 0];
  for (const { index } of syntaxOf(script).matchAll(START)) {
    const end = index < done ? undefined : endOf(script, index + 2);
    if (end === undefined || isCounting(script.slice(index + 2, end))) continue;
    const inside = script.slice(index + 2, end).replaceAll(/[()<>&|!. "]|\$(?=[(!. "])/g, disguiseSign);
    result += script.slice(done, index + 2) + inside;
    done = end;
  }
  return result + script.slice(done);
}

export function restoreArithmetic<T extends object>(tree: T): T {
  const fields = tree as Record<string, unknown>;
  for (const [key, value] of Object.entries(fields)) {
    if (typeof value === 'string')
      fields[key] = value.replaceAll(/[\ufdd0-\ufde1]/g, (sign) => SIGNS.charAt(sign.charCodeAt(0) - FIRST_DISGUISE));
    else if (typeof value === 'object' && value !== null) restoreArithmetic(value);
  }
  return tree;
}
