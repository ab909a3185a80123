/** The awk of POSIX. Where that leaves a choice, it follows gawk. */
import { Options } from '../options.ts';
import { fail, readFile, type Tool } from '../tool.ts';
import { type Expression, Expressions } from './expressions.ts';
import { Machine } from './machine.ts';
import { type Jump, type Statement, Statements } from './statements.ts';
import { Tokens } from './tokens.ts';
import { isTrue, numberOf, type Variable } from './values.ts';

/** Carries `exit` or `next` out of a function. */
class FunctionJump extends Error {
  readonly jump: Jump;

  constructor(jump: Jump) {
    super(jump.name);
    this.jump = jump;
  }
}

function parameterOf(argument: Expression | undefined): Variable {
  const variable = argument?.variable?.();
  return variable && variable.value === undefined
    ? { argument: variable, ...(variable.table && { table: variable.table }) }
    : { value: argument?.get() };
}

function compile(program: string, machine: Machine): Record<'BEGIN' | 'main' | 'END', Statement[]> {
  const tokens = new Tokens(program);
  const expressions = new Expressions(tokens, machine);
  const statements = new Statements(tokens, expressions, machine);
  const rules: ReturnType<typeof compile> = { BEGIN: [], main: [], END: [] };

  const defineFunction = (token: string): void => {
    if (!token.endsWith('(')) tokens.expect('(');
    const parameters: string[] = [];
    for (; !tokens.accept(')'); tokens.skip(',')) parameters.push(tokens.take());
    expressions.parameters = parameters;
    const body = statements.block();
    expressions.parameters = [];
    expressions.functions.set(token.replace('(', ''), (args) => {
      const { locals } = machine;
      machine.locals = parameters.map((_, i) => parameterOf(args[i]));
      const jump = body();
      machine.locals = locals;
      if (jump && jump.name !== 'return') throw new FunctionJump(jump);
      return jump?.value;
    });
  };
  const rule = (): Statement => {
    const [first, last] = tokens.peek() === '{' ? [] : expressions.list();
    if (!/^[{;\n]?$/.test(tokens.peek())) tokens.invalid();
    const print: Statement = () => void machine.print(machine.text(machine.field(0)) + machine.setting('ORS'));
    const action = tokens.peek() === '{' ? statements.block() : print;
    let isInRange = false;
    return () => {
      if (first && !isInRange && !isTrue(first.get())) return undefined;
      isInRange = last !== undefined && !isTrue(last.get());
      return action();
    };
  };

  for (tokens.skip(';', '\n'); tokens.peek() !== ''; tokens.skip(';', '\n')) {
    const keyword = tokens.accept('BEGIN', 'END', 'function', 'func');
    if (keyword === 'BEGIN' || keyword === 'END') rules[keyword].push(statements.block());
    else if (keyword) defineFunction(tokens.take());
    else rules.main.push(rule());
  }
  for (const name of expressions.called) if (!expressions.functions.has(name)) tokens.invalid(name);
  return rules;
}

export const awk: Tool = (args, io) => {
  const options = new Options('awk', args, 'F,field-separator= v,assign= f,file=', true);
  const { operands } = options;
  const files = options.all('f').map((file) => readFile(file, io, 2));
  const program = files.length > 0 ? files.join('\n') : (operands.shift() ?? fail('it needs a program', 2));
  const machine = new Machine(io, operands);
  for (const [name, value] of options.given)
    if (name !== 'f' && !machine.assign(name === 'F' ? `FS=${value}` : value)) options.reject(`-v ${value}`);
  const { BEGIN, main, END } = compile(program, machine);
  let code = 0;
  /** Returns false after `exit`. */
  const run = (rules: readonly Statement[]): boolean => {
    let jump: Jump | undefined;
    try {
      for (const rule of rules) jump ??= rule();
    } catch (error) {
      if (!(error instanceof FunctionJump)) throw error;
      jump = error.jump;
    }
    if (jump?.name === 'nextfile') machine.skipFile();
    if (jump?.value !== undefined) code = numberOf(jump.value) & 0xff;
    return jump?.name !== 'exit';
  };
  if (run(BEGIN) && main.length + END.length > 0) {
    for (let record = machine.nextRecord(); record !== undefined; record = machine.nextRecord()) {
      machine.setField(0, record);
      if (!run(main)) break;
    }
  }
  run(END);
  machine.closeAll();
  return code;
};
