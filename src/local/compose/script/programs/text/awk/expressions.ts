/** Compiles the expressions of awk into functions. */
import { Arguments, FUNCTIONS } from './functions.ts';
import type { Machine } from './machine.ts';
import { KEYWORD, type Tokens } from './tokens.ts';
import { asScalar, fatal, isTrue, numberOf, tableOf, unescaped, type Value, type Variable } from './values.ts';

export interface Expression {
  get(): Value;
  /** For what can be assigned to. It evaluates an index once. */
  readonly place?: () => { value?: Value };
  /** For a bare name, which may be an array. */
  readonly variable?: () => Variable;
  /** The source of `/regex/`. */
  readonly regex?: string;
  /** The items of `(a, b)`. */
  readonly list?: readonly Expression[];
}

const GAWK_ONLY =
  /^(?:PROCINFO|FPAT|FIELDWIDTHS|RT|ARGIND|ERRNO|SYMTAB|(?:BEGIN|END)FILE|switch|asorti?|patsplit|strtonum|mktime)$/;
const OPERATORS: Readonly<Record<string, (one: number, other: number) => number>> = {
  '+': (one, other) => one + other,
  '-': (one, other) => one - other,
  '*': (one, other) => one * other,
  '/': (one, other) => one / (other || fatal('division by zero attempted')),
  '%': (one, other) => one % (other || fatal('division by zero attempted')),
  '^': (one, other) => one ** other,
  '**': (one, other) => one ** other,
};
/** The results of a comparison that satisfy it. */
const ORDERS: Readonly<Record<string, number[]>> = {
  '<': [-1],
  '<=': [-1, 0],
  '==': [0],
  '!=': [-1, 1],
  '>=': [0, 1],
  '>': [1],
};

function accessor(get: () => Value, set: (value: Value) => void) {
  return {
    get value() {
      return get();
    },
    set value(value) {
      set(value);
    },
  };
}

const calculated = (operator: string, left: Expression, right: Expression): Expression => ({
  get: () => OPERATORS[operator]?.(numberOf(left.get()), numberOf(right.get())),
});

export class Expressions {
  /** Those of the function that is being compiled. */
  parameters: readonly string[] = [];
  /** True in the arguments of `print`, where `>` and `|` redirect. */
  isInPrint = false;
  readonly functions = new Map<string, (args: readonly Expression[]) => Value>();
  readonly called = new Set<string>();
  readonly #tokens: Tokens;
  readonly #machine: Machine;

  constructor(tokens: Tokens, machine: Machine) {
    this.#tokens = tokens;
    this.#machine = machine;
  }

  any(): Expression {
    const condition = this.#or();
    if (!this.#tokens.accept('?')) return condition;
    const yes = this.any();
    this.#tokens.expect(':');
    const no = this.any();
    return { get: () => (isTrue(condition.get()) ? yes : no).get() };
  }

  list(): Expression[] {
    const items = [this.any()];
    while (this.#tokens.accept(',')) items.push(this.any());
    return items;
  }

  /** The items before a closing bracket. */
  enclosed(end: string): Expression[] {
    const { isInPrint } = this;
    this.isInPrint = false;
    const items = this.#tokens.peek() === end ? [] : this.list();
    this.#tokens.expect(end);
    this.isInPrint = isInPrint;
    return items;
  }

  variable(name = this.#tokens.take()): () => Variable {
    if (!/^[A-Za-z_]\w*$/.test(name) || KEYWORD.test(name)) this.#tokens.invalid();
    const index = this.parameters.indexOf(name);
    if (index >= 0) return () => this.#machine.locals[index] ?? {};
    if (GAWK_ONLY.test(name)) this.#tokens.invalid(name);
    const global = this.#machine.global(name);
    return () => global;
  }

  keyOf(items: readonly Expression[]): string {
    return items.map((item) => this.#machine.text(item.get())).join(this.#machine.setting('SUBSEP'));
  }

  concatenation(): Expression {
    const parts = [this.#sum()];
    for (
      let next = this.#tokens.peek();
      /^(?:[\w."$(]|!$|\+\+|--)/.test(next) && !KEYWORD.test(next);
      next = this.#tokens.peek()
    )
      parts.push(this.#sum());
    return (
      (parts.length === 1 && parts[0]) || {
        get: () => parts.reduce((text, part) => text + this.#machine.text(part.get()), ''),
      }
    );
  }

  #chain(operators: string[], operand: () => Expression, combine: typeof calculated): Expression {
    let left = operand();
    while (operators.includes(this.#tokens.peek())) left = combine(this.#tokens.take(), left, operand());
    return left;
  }

  #or(): Expression {
    const logical: typeof calculated = (operator, left, right) => ({
      get: () => Number(isTrue(left.get()) === (operator === '||') ? operator === '||' : isTrue(right.get())),
    });
    return this.#chain(['||'], () => this.#chain(['&&'], () => this.#membership(), logical), logical);
  }

  #membership(): Expression {
    const machine = this.#machine;
    let result = this.#chain(
      ['~', '!~'],
      () => this.#comparison(),
      (operator, left, right) => ({
        get() {
          const text = machine.text(left.get());
          return Number(machine.regex(right.regex ?? machine.text(right.get())).test(text) === (operator === '~'));
        },
      }),
    );
    while (this.#tokens.accept('in')) {
      const [items, array] = [result.list ?? [result], this.variable()];
      result = { get: () => Number(tableOf(array()).has(this.keyOf(items))) };
    }
    return result;
  }

  #comparison(): Expression {
    const operators = Object.keys(ORDERS).filter((operator) => operator !== '>' || !this.isInPrint);
    const piped = (): Expression => {
      const command = this.concatenation();
      if (this.isInPrint || !this.#tokens.accept('|')) return command;
      this.#tokens.expect('getline');
      return this.#getline(command);
    };
    return this.#chain(operators, piped, (operator, left, right) => ({
      get: () => Number(ORDERS[operator]?.includes(this.#machine.compare(left.get(), right.get()))),
    }));
  }

  #sum(): Expression {
    return this.#chain(['+', '-'], () => this.#chain(['*', '/', '%'], () => this.#unary(), calculated), calculated);
  }

  #unary(): Expression {
    const operator = this.#tokens.accept('!', '-', '+');
    const operand = operator ? this.#unary() : this.#assignment();
    if (operator === '!') return { get: () => Number(!isTrue(operand.get())) };
    if (operator) return { get: () => (operator === '-' ? -1 : 1) * numberOf(operand.get()) };
    return this.#tokens.accept('^', '**') ? calculated('^', operand, this.#unary()) : operand;
  }

  #assignment(): Expression {
    const target = this.#primary();
    const { place } = target;
    if (place === undefined || !/^(?:\+\+|--|(?:[-+*/%^]|\*\*)?=)$/.test(this.#tokens.peek())) return target;
    const operator = this.#tokens.take();
    if (!operator.endsWith('=')) return this.#step(target, operator, true);
    const [source, calculate] = [this.any(), OPERATORS[operator.slice(0, -1)]];
    return {
      get() {
        const [value, to] = [source.get(), place()];
        const result = calculate ? calculate(numberOf(to.value), numberOf(value)) : value;
        to.value = result;
        return result;
      },
    };
  }

  #step({ place = this.#tokens.invalid() }: Expression, operator: string, isPostfix: boolean): Expression {
    return {
      get() {
        const target = place();
        const old = numberOf(target.value);
        target.value = operator === '++' ? old + 1 : old - 1;
        return isPostfix ? old : target.value;
      },
    };
  }

  #primary(): Expression {
    const machine = this.#machine;
    const token = this.#tokens.take();
    if (/^(?:\.?\d|".)/s.test(token)) {
      const value = token.startsWith('"')
        ? unescaped(token.slice(1, -1))
        : Number(token.replace(/^0(?=[0-7]+$)/, '0o'));
      return { get: () => value };
    }
    if (/^\/.*\/$/.test(token)) {
      const regex = token.slice(1, -1);
      machine.regex(regex);
      return { regex, get: () => Number(machine.regex(regex).test(machine.text(machine.field(0)))) };
    }
    if (token === '++' || token === '--') return this.#step(this.#primary(), token, false);
    if (token === 'getline') return this.#getline();
    if (token === '$') {
      const index = /^[-+!]$/.test(this.#tokens.peek()) ? this.#unary() : this.#primary();
      const number = (): number => Math.trunc(numberOf(index.get()));
      const place = (i = number()) =>
        accessor(
          () => machine.field(i, true),
          (value) => machine.setField(i, value),
        );
      return { place, get: () => machine.field(number()) };
    }
    if (token === '(') {
      const list = this.enclosed(')');
      const [only = this.#tokens.invalid()] = list;
      return list.length > 1 ? { list, get: () => this.#tokens.invalid() } : { get: () => only.get() };
    }
    if (token.endsWith('(')) return this.#call(token.slice(0, -1), this.enclosed(')'));
    if (FUNCTIONS.has(token)) return this.#call(token, this.#tokens.accept('(') ? this.enclosed(')') : []);
    const variable = this.variable(token);
    if (!this.#tokens.accept('[')) {
      const place = (): Variable => asScalar(variable(), token);
      return { variable, place, get: () => place().value };
    }
    // gawk's `match` would have stored these.
    if (this.#tokens.peek(1) === ',' && /^"(?:start|length)"$/.test(this.#tokens.peek(2)) && this.#tokens.has('match('))
      this.#tokens.invalid(`the ${this.#tokens.peek(2)} of a group of match`);
    const items = this.enclosed(']');
    const place = () => {
      const [key, table] = [this.keyOf(items), tableOf(variable())];
      if (!table.has(key)) table.set(key, undefined);
      return accessor(
        () => table.get(key),
        (value) => table.set(key, value),
      );
    };
    return { place, get: () => place().value };
  }

  #call(name: string, list: readonly Expression[]): Expression {
    const builtin = FUNCTIONS.get(name);
    if (builtin === undefined) {
      this.called.add(name);
      return { get: () => this.functions.get(name)?.(list) };
    }
    const [min, max, run] = builtin;
    if (list.length < min || list.length > max) this.#tokens.invalid(`${name} with ${list.length} arguments`);
    const args = new Arguments(this.#machine, list);
    return { get: () => run(args) };
  }

  #getline(command?: Expression): Expression {
    const machine = this.#machine;
    const next = this.#tokens.peek();
    const target = /^[A-Za-z_$]/.test(next) && !KEYWORD.test(next) ? this.#primary().place : undefined;
    const source = command ?? (this.#tokens.accept('<') && this.#primary());
    return {
      get() {
        const place = target?.();
        // Also at the end of the input, the target exists afterwards.
        void place?.value;
        const record = source ? machine.readFrom(machine.text(source.get()), source === command) : machine.nextRecord();
        if (!record) return record === false ? -1 : 0;
        if (place) place.value = record;
        else machine.setField(0, record);
        return 1;
      },
    };
  }
}
