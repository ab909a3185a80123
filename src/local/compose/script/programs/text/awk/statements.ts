/** Compiles the statements of awk into functions. */
import { MAX_ROUNDS, reject } from '../../../bash/rejected-forms.ts';
import { compare } from '../tool.ts';
import type { Expression, Expressions } from './expressions.ts';
import type { Machine } from './machine.ts';
import type { Tokens } from './tokens.ts';
import { isTrue, sprintf, tableOf, textOf, type Value } from './values.ts';

/** Leaves a statement: `break`, `continue`, `next`, `nextfile`, `exit` or `return`. */
export interface Jump {
  readonly name: string;
  readonly value?: Value;
}

export type Statement = () => Jump | undefined;

const END_OF_STATEMENT = /^[;\n}]?$/;
const NOTHING: Statement = () => undefined;

function loop(body: Statement, goesOn: (round: number) => boolean, maxRounds = MAX_ROUNDS): Jump | undefined {
  for (let round = 0; goesOn(round); round++) {
    if (round >= maxRounds) reject('limit', '1,000,000 rounds of a loop in awk');
    const jump = body();
    if (jump && jump.name !== 'continue') return jump.name === 'break' ? undefined : jump;
  }
  return undefined;
}

export class Statements {
  readonly #tokens: Tokens;
  readonly #expressions: Expressions;
  readonly #machine: Machine;

  constructor(tokens: Tokens, expressions: Expressions, machine: Machine) {
    this.#tokens = tokens;
    this.#expressions = expressions;
    this.#machine = machine;
  }

  block(): Statement {
    const statements: Statement[] = [];
    this.#tokens.skip('\n');
    this.#tokens.expect('{');
    for (this.#tokens.skip(';', '\n'); !this.#tokens.accept('}'); this.#tokens.skip(';', '\n'))
      statements.push(this.#any());
    return () => {
      for (const statement of statements) {
        const jump = statement();
        if (jump) return jump;
      }
      return undefined;
    };
  }

  #any(): Statement {
    const tokens = this.#tokens;
    tokens.skip('\n');
    if (tokens.peek() === '{') return this.block();
    if (tokens.accept(';')) return NOTHING;
    if (tokens.accept('for')) return this.#for();
    if (tokens.accept('while')) {
      const [holds, body] = [this.#condition(), this.#any()];
      return () => loop(body, holds);
    }
    if (tokens.accept('do')) {
      const body = this.#any();
      tokens.skip(';', '\n');
      tokens.expect('while');
      const holds = this.#condition();
      return () => loop(body, (round) => round === 0 || holds());
    }
    if (tokens.accept('if')) {
      const [holds, yes] = [this.#condition(), this.#any()];
      tokens.skip(';', '\n');
      const no = tokens.accept('else') ? this.#any() : NOTHING;
      return () => (holds() ? yes() : no());
    }
    const statement = this.#simple();
    if (!END_OF_STATEMENT.test(tokens.peek())) tokens.invalid();
    return statement;
  }

  #condition(): () => boolean {
    this.#tokens.expect('(');
    const [condition = this.#tokens.invalid()] = this.#expressions.enclosed(')');
    return () => isTrue(condition.get());
  }

  #for(): Statement {
    const [tokens, expressions] = [this.#tokens, this.#expressions];
    tokens.expect('(');
    if (tokens.peek(1) === 'in' && tokens.peek(3) === ')') {
      const [key, , array, , body] = [
        expressions.variable(),
        tokens.take(),
        expressions.variable(),
        tokens.take(),
        this.#any(),
      ];
      return () => {
        // POSIX leaves the order open, but scripts expect numbers to ascend.
        const keys = [...tableOf(array()).keys()];
        if (keys.every((each) => /^\d+$/.test(each))) keys.sort((one, other) => compare(Number(one), Number(other)));
        const goesOn = (round: number): boolean => {
          if (round < keys.length) key().value = keys[round];
          return round < keys.length;
        };
        return loop(body, goesOn, keys.length);
      };
    }
    const [start, condition, step] = [';', ';', ')'].map((end) => expressions.enclosed(end)[0]);
    const body = this.#any();
    return () =>
      loop(body, (round) => {
        (round === 0 ? start : step)?.get();
        return condition === undefined || isTrue(condition.get());
      });
  }

  #simple(): Statement {
    const [tokens, expressions] = [this.#tokens, this.#expressions];
    const name = tokens.accept('break', 'continue', 'next', 'nextfile', 'exit', 'return');
    if (name) {
      const result = END_OF_STATEMENT.test(tokens.peek()) ? undefined : expressions.any();
      return () => ({ name, value: result?.get() });
    }
    if (/^printf?$/.test(tokens.peek())) return this.#print(tokens.take() === 'printf');
    if (!tokens.accept('delete')) {
      const expression = expressions.any();
      return () => void expression.get();
    }
    const array = expressions.variable();
    const items = tokens.accept('[') && expressions.enclosed(']');
    return () => void (items ? tableOf(array()).delete(expressions.keyOf(items)) : tableOf(array()).clear());
  }

  #print(isFormatted: boolean): Statement {
    const [tokens, expressions, machine] = [this.#tokens, this.#expressions, this.#machine];
    expressions.isInPrint = true;
    const given: Expression[] = /^(?:[;\n}|>]|>>|)$/.test(tokens.peek())
      ? [{ get: () => machine.field(0) }]
      : expressions.list();
    const items = (given.length === 1 && given[0]?.list) || given;
    const operator = tokens.accept('>', '>>', '|');
    const target = operator && expressions.concatenation();
    expressions.isInPrint = false;
    return () => {
      const values = items.map((item) => item.get());
      const text = isFormatted
        ? sprintf(machine.text(values[0]), values.slice(1), machine.setting('CONVFMT'))
        : values.map((value) => textOf(value, machine.setting('OFMT'))).join(machine.setting('OFS')) +
          machine.setting('ORS');
      return void (operator && target
        ? machine.writeTo(operator, machine.text(target.get()), text)
        : machine.print(text));
    };
  }
}
