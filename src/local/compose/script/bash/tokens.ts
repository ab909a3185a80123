/** Follows the quotes, substitutions and here-documents of a script, for the disguises that it needs before just-bash parses it. */

/** Matches the text before the start of a command. */
export const BEFORE_COMMAND = String.raw`(?:^|[\n;&|({!)]|\b(?:if|then|else|elif|for|while|until|do))[ \t]*`;
export const QUOTED = String.raw`\\.|'[^']*'|"(?:[^"\\$\x60]|\\.|\$\w)*"`;

const BOTH = String.raw`\\.|\$[#$({]|\x60(?:\\.|[^\x60\\])*\x60|"`;
const BRACES = String.raw`\{(?:[^\s'"\\\x60()]|(?<=\$)\([^()]*\)|${QUOTED})*\}`;
const KEYWORD = String.raw`(?:case(?=[ \t]+\S[^\n;]*\sin\s)|esac)(?<=${BEFORE_COMMAND}....)(?![^\s;&|()<>])`;
/** In `$[1 << n]` and subscripts, `<<` begins no here-document. */
const SHIFT = String.raw`\[[\w \t$]*<<[\w \t$]*\]`;
const IN_QUOTES = new RegExp(`${BOTH}|.`, 'sy');
const IN_CODE = new RegExp(
  String.raw`${BOTH}|${BRACES}|${KEYWORD}|${SHIFT}|\$'(?:\\.|[^'\\])*'|'[^']*'|(?<![^\s;&|(]|\\.)#[^\n]*|<<<|<<-?[ \t]*['"\\]?([\w.-]+)['"]?|.`,
  'sy',
);
/** The patterns of `case` end with a parenthesis that closes nothing. */
const CLOSERS: Readonly<Record<string, string>> = { '"': '"', '$(': ')', '(': ')', '((': ')', '${': '}', case: 'esac' };

interface Place {
  /** True in the code of a `$(…)`. */
  readonly isInside: boolean;
  /** True when the token continues a word. */
  readonly isInWord: boolean;
  /** False in double quotes, `${…}` and here-documents. */
  readonly isCode: boolean;
  /** True outside all quotes and expansions. */
  readonly isOutermost: boolean;
}

export type Spelling = (token: string, place: Place) => string;

interface Options {
  /** The opener that the whole text follows. */
  readonly within?: '"' | '$(';
  /** Without it, here-documents stay as they are. */
  readonly spellDocument?: Spelling;
}

/** Undefined when a quote or substitution is not closed, which is an error in bash too. */
export function mapTokens(
  script: string,
  spell: Spelling,
  { within, spellDocument }: Options = {},
): string | undefined {
  const openers: string[] = [];
  /** The patterns of the lines that end the next here-documents. */
  const endings: string[] = [];
  let result = '';
  let previous = '';
  for (let i = 0; i < script.length;) {
    const closer = CLOSERS[openers.at(-1) ?? within ?? ''];
    const context = openers.findLast((opener) => /["$]/.test(opener)) ?? within;
    const isInside = context === '$(';
    const isCode = isInside || context === undefined;
    const pattern = isCode ? IN_CODE : IN_QUOTES;
    pattern.lastIndex = i;
    const [token = '', delimiter] = pattern.exec(script) ?? [];
    i += token.length;
    if (token === '`' || (isCode && token === "'")) return undefined;
    const closed = token === closer ? openers.pop() : undefined;
    // In arithmetic, `<<` is a shift.
    const isArithmetic = openers.at(-1) === '((';
    if (token === '(' && isCode && (isArithmetic || /^\$?\($/.test(previous))) openers.push('((');
    else if (token !== closer && (token === '(' || token === 'case' ? isInside : CLOSERS[token])) openers.push(token);
    if (delimiter && !isArithmetic) endings.push((token[2] === '-' ? '\t*' : '') + delimiter.replaceAll('.', '\\.'));
    result += spell(token, {
      isInside,
      isCode,
      isOutermost: openers.length === 0,
      isInWord: /([^\s;&|(]|\\.)$/.test(previous),
    });
    // The end of a subshell ends a word, and that of a substitution does not.
    previous = closed === '(' ? ';' : token;
    for (const end of token === '\n' && isCode ? endings.splice(0) : []) {
      const text = new RegExp(`^(?:[^\\n]*\\n)*?${end}\\r?(?:\\n|$)`).exec(script.slice(i))?.[0] ?? '';
      result += (spellDocument && mapTokens(text, spellDocument, { within: '"' })) ?? text;
      i += text.length;
    }
  }
  return openers.length === 0 ? result : undefined;
}
