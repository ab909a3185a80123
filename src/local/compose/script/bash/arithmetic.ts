/** Evaluates the arithmetic of bash in 64 bits. just-bash calculates with doubles, and shifts in 32 bits. */

/** An error that bash reports too. */
export class ArithmeticError extends Error {}

export interface Operands {
  /** True when the subscripts of this array are strings. */
  isAssociative(name: string): boolean;
  get(name: string, key: string | undefined): string;
  set(name: string, key: string | undefined, value: bigint): void;
}

const MAX_DEPTH = 100;
const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ@_';
const TOKEN =
  /\d[\w#@]*|[A-Za-z_]\w*(?:\[(?:\[[^\]]*\]|[^\]])*\])?|(?:\+\+|--)(?:(?=\s*[A-Za-z_])|(?<=(?:\b[A-Za-z_]\w*|\])\s*..))|\*\*|&&|\|\||(?:<<|>>|[-+*/%&|^<>=!])=?|\S/g;
const INVALID_TOKEN = /^[^-\w+*/%&|^<>=!~?:,()]/;
const LEVELS = ['||', '&&', '|', '^', '&', '== !=', '< <= > >=', '<< >>', '+ -', '* / %', '**'].map((level) =>
  level.split(' '),
);

function fail(message: string): never {
  throw new ArithmeticError(message);
}

function power(base: bigint, exponent: bigint): bigint {
  if (exponent <= 0n) return exponent < 0n ? fail('exponent less than 0') : 1n;
  return BigInt.asIntN(64, power(BigInt.asIntN(64, base * base), exponent / 2n) * (exponent % 2n ? base : 1n));
}

const OPERATORS: Readonly<Record<string, (one: bigint, other: bigint) => bigint | boolean>> = {
  '||': (one, other) => one !== 0n || other !== 0n,
  '&&': (one, other) => one !== 0n && other !== 0n,
  '|': (one, other) => one | other,
  '^': (one, other) => one ^ other,
  '&': (one, other) => one & other,
  '==': (one, other) => one === other,
  '!=': (one, other) => one !== other,
  '<': (one, other) => one < other,
  '<=': (one, other) => one <= other,
  '>': (one, other) => one > other,
  '>=': (one, other) => one >= other,
  '<<': (one, other) => one << (other & 63n),
  '>>': (one, other) => one >> (other & 63n),
  '+': (one, other) => one + other,
  '-': (one, other) => one - other,
  '*': (one, other) => one * other,
  '/': (one, other) => one / (other || fail('division by 0')),
  '%': (one, other) => one % (other || fail('division by 0')),
  '**': power,
};

function numberOf(token: string): bigint {
  const [, prefix = '', digits = ''] = /^(0x|\d+#(?=.)|0|)(.*)/i.exec(token) ?? [];
  const base = prefix.endsWith('#') ? Number.parseInt(prefix, 10) : ([10, 8, 16][prefix.length] ?? 10);
  const values = Array.from(base > 36 ? digits : digits.toLowerCase(), (digit) => DIGITS.indexOf(digit));
  if (base < 2 || base > 64 || values.some((value) => value < 0 || value >= base))
    fail(`value too great for base in ${token}`);
  return BigInt.asIntN(
    64,
    values.reduce((sum, value) => sum * BigInt(base) + BigInt(value), 0n),
  );
}

/** Each function takes `isLive`, which is false in the operand that `&&`, `||` or `?:` skips. */
export function evaluate(text: string, operands: Operands, depth = 0): bigint {
  if (depth > MAX_DEPTH) fail('expression recursion level exceeded');
  const tokens: string[] = text.match(TOKEN) ?? [];
  const accept = (...wanted: string[]): string | undefined => {
    // bash fails as soon as it looks ahead at such a character, so `x = 1.5` assigns nothing.
    if (INVALID_TOKEN.test(tokens[0] ?? '')) fail('syntax error: invalid arithmetic operator');
    return wanted.includes(tokens[0] ?? '') ? tokens.shift() : undefined;
  };
  const expect = (token: string): string => accept(token) ?? fail('syntax error in expression');
  const calculate = (operator: string, one: bigint, other: bigint, isLive: boolean): bigint =>
    BigInt.asIntN(
      64,
      BigInt(OPERATORS[operator]?.(one, !isLive && other === 0n && /[/%]/.test(operator) ? 1n : other) ?? other),
    );

  const variable = (isLive: boolean) => {
    const [, name = '', subscript] =
      /^([A-Za-z_]\w*)(?:\[(.*)\])?$/s.exec(tokens.shift() ?? '') ?? fail('syntax error: operand expected');
    const key =
      subscript && isLive && !operands.isAssociative(name)
        ? String(evaluate(subscript, operands, depth + 1))
        : subscript;
    return {
      get: (): bigint => (isLive ? evaluate(operands.get(name, key), operands, depth + 1) : 0n),
      set(value: bigint): bigint {
        if (isLive) operands.set(name, key, value);
        return value;
      },
    };
  };
  const unary = (isLive: boolean): bigint => {
    const operator = accept('!', '~', '-', '+');
    if (operator)
      return calculate(
        { '!': '==', '~': '^' }[operator] ?? operator,
        operator === '~' ? -1n : 0n,
        unary(isLive),
        isLive,
      );
    if (/^\d/.test(tokens[0] ?? '')) return numberOf(tokens.shift() ?? '');
    if (accept('(')) {
      const value = sequence(isLive);
      expect(')');
      return value;
    }
    const prefix = accept('++', '--');
    const { get, set } = variable(isLive);
    const [old, step] = [get(), prefix ?? accept('++', '--')];
    const stepped = step ? set(calculate(step.charAt(0), old, 1n, isLive)) : old;
    return prefix ? stepped : old;
  };
  const binary = (level: number, isLive: boolean): bigint => {
    const operators = LEVELS[level];
    if (operators === undefined) return unary(isLive);
    let value = binary(level + 1, isLive);
    for (let operator = accept(...operators); operator; operator = accept(...operators)) {
      const isSkipped = operator === (value === 0n ? '&&' : '||');
      value = calculate(operator, value, binary(operator === '**' ? level : level + 1, isLive && !isSkipped), isLive);
    }
    return value;
  };
  const conditional = (isLive: boolean): bigint => {
    const value = binary(0, isLive);
    if (!accept('?')) return value;
    const [yes, , no] = [sequence(isLive && value !== 0n), expect(':'), conditional(isLive && value === 0n)];
    return value === 0n ? no : yes;
  };
  const assignment = (isLive: boolean): bigint => {
    if (!/^(?:<<|>>|[-+*/%&|^])?=$/.test(tokens[1] ?? '')) return conditional(isLive);
    const { get, set } = variable(isLive);
    const operator = tokens.shift()?.slice(0, -1) ?? '';
    return set(calculate(operator, operator ? get() : 0n, assignment(isLive), isLive));
  };
  const sequence = (isLive: boolean): bigint => {
    const value = assignment(isLive);
    return accept(',') ? sequence(isLive) : value;
  };

  const result = tokens.length > 0 ? sequence(true) : 0n;
  return tokens.length > 0 ? fail('syntax error in expression') : result;
}
