/** Splits an awk program into tokens. */
import { reject } from '../../../bash/rejected-forms.ts';

const TOKEN =
  /(?:[ \t\r]|\\\n|#.*)*("(?:\\[\s\S]|[^"\\\n])*"|0x[\da-f]+|(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?|\w+\(?|\*\*=?|\+\+|--|&&|\|\||>>|!~|[-+*/%^<>=!]=|[\s\S]|$)/iy;
const REGEX = /(?:\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\\n])*\]|\\.|[^/\\\n])*\//y;
export const KEYWORD =
  /^(?:BEGIN|END|function|func|if|else|while|for|do|break|continue|next|nextfile|exit|return|delete|in|getline|printf?)$/;

export class Tokens {
  readonly #tokens: string[] = [];
  readonly #program: string;
  position = 0;

  /** A regular expression keeps its slashes, and a call its opening parenthesis. */
  constructor(program: string) {
    this.#program = program;
    for (let at = 0; at < program.length;) {
      TOKEN.lastIndex = at;
      let [, token = ''] = TOKEN.exec(program) ?? [];
      at = TOKEN.lastIndex;
      const last = this.#tokens.at(-1) ?? '';
      if (token.startsWith('/') && (KEYWORD.test(last) || !/(?:[\w")\].]|\+\+|--|.\/)$/.test(last))) {
        REGEX.lastIndex = at - token.length + 1;
        token = `/${REGEX.exec(program)?.[0] ?? this.invalid()}`;
        at = REGEX.lastIndex;
      }
      if (token.endsWith('(') && KEYWORD.test(token.slice(0, -1))) this.#tokens.push(token.slice(0, -1), '(');
      else if (token !== '\n' || !/^(?:[{,?:\n]|&&|\|\||do|else|)$/.test(last)) this.#tokens.push(token);
    }
  }

  /** Empty at the end. */
  peek(ahead = 0): string {
    return this.#tokens[this.position + ahead] ?? '';
  }

  has(token: string): boolean {
    return this.#tokens.includes(token);
  }

  take(): string {
    return this.#tokens[this.position++] || this.invalid();
  }

  accept(...tokens: string[]): string | undefined {
    return tokens.includes(this.peek()) ? this.take() : undefined;
  }

  expect(token: string): void {
    if (!this.accept(token)) this.invalid();
  }

  skip(...tokens: string[]): void {
    while (tokens.includes(this.peek())) this.position++;
  }

  invalid(found = this.#program): never {
    return reject('awk', found);
  }
}
