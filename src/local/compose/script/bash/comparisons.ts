/** Evaluates `[ … ]` on strings and integers. just-bash rounds large integers, and takes many mistakes for true or false. */
import type { Result } from '../call.ts';
import { HOOK_PATH } from './prelude.ts';
import { literal, nameOf, type SimpleCommand, textOf } from './tree.ts';

/** The operators that need the files or variables of just-bash. */
const OTHER_OPERATOR = /^-(?:[b-hkpr-xGLNORS]|nt|ot|ef)$/;
const ORDERS: Readonly<Record<string, number[]>> = {
  '=': [0],
  '==': [0],
  '!=': [-1, 1],
  '<': [-1],
  '>': [1],
  '-eq': [0],
  '-ne': [-1, 1],
  '-lt': [-1],
  '-le': [-1, 0],
  '-gt': [1],
  '-ge': [0, 1],
};

class InvalidTest extends Error {}

export function withOwnComparison(node: SimpleCommand): SimpleCommand {
  const name = nameOf(node) ?? '';
  const isOwn = /^(?:\[|test)$/.test(name) && !node.args.some((arg) => OTHER_OPERATOR.test(textOf(arg) ?? ''));
  return isOwn ? { ...node, name: literal(HOOK_PATH), args: [literal('compare'), literal(name), ...node.args] } : node;
}

function fail(message: string): never {
  throw new InvalidTest(message);
}

function integerOf(text: string): bigint {
  const value = /^\s*[-+]?\d+\s*$/.test(text) ? BigInt(text) : undefined;
  return value !== undefined && value === BigInt.asIntN(64, value)
    ? value
    : fail(`${text}: integer expression expected`);
}

/** Up to four arguments, POSIX decides by their number. */
function holds(args: readonly string[]): boolean {
  const [first = '', second = '', third = ''] = args;
  if (args.length < 2) return first !== '';
  if (args.length === 3 && Object.hasOwn(ORDERS, second)) {
    const [one, other] = second.startsWith('-') ? [integerOf(first), integerOf(third)] : [first, third];
    return ORDERS[second]?.includes(one < other ? -1 : Number(one > other)) === true;
  }
  if (args.length === 3 && /^-[ao]$/.test(second))
    return second === '-a' ? first !== '' && third !== '' : first + third !== '';
  if (args.length < 5 && first === '!') return !holds(args.slice(1));
  if (args.length === 2)
    return /^-[nz]$/.test(first) ? (second === '') === (first === '-z') : fail(`${first}: unary operator expected`);
  if (args.length < 5 && first === '(' && args.at(-1) === ')') return holds(args.slice(1, -1));
  const rest = [...args];
  const accept = (token: string): boolean => rest[0] === token && rest.shift() !== undefined;
  const term = (): boolean => {
    if (rest.length === 0) fail('argument expected');
    if (accept('!')) return !term();
    if (accept('(')) return [any(), accept(')') || fail("`)' expected")].every(Boolean);
    const isBinary = rest.length > 2 && Object.hasOwn(ORDERS, rest[1] ?? '');
    return holds(rest.splice(0, isBinary ? 3 : /^-[nz]$/.test(rest[0] ?? '') ? 2 : 1));
  };
  const all = (): boolean => [term(), !accept('-a') || all()].every(Boolean);
  const any = (): boolean => [all(), accept('-o') && any()].some(Boolean);
  return [any(), rest.length === 0 || fail('too many arguments')].every(Boolean);
}

/** Answers the probe. Returns undefined when one of the other operators has come from a variable. */
export function comparison([name, ...args]: readonly string[]): Result | undefined {
  try {
    if (name === '[' && args.pop() !== ']') fail("missing `]'");
    return { code: Number(!holds(args)) };
  } catch (error) {
    if (!(error instanceof InvalidTest)) throw error;
    return args.some((arg) => OTHER_OPERATOR.test(arg) || (arg === '-a' && args.length === 2))
      ? undefined
      : { code: 2, stderr: `bash: ${name}: ${error.message}\n` };
  }
}
