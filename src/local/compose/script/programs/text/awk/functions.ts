/** The built-in functions of awk. */
import { formatDate } from '../date-format.ts';
import type { Expression } from './expressions.ts';
import type { Machine } from './machine.ts';
import { fatal, numberOf, sprintf, type Table, tableOf, type Value } from './values.ts';

/** The arguments of one call. */
export class Arguments {
  readonly machine: Machine;
  readonly list: readonly Expression[];

  constructor(machine: Machine, list: readonly Expression[]) {
    this.machine = machine;
    this.list = list;
  }

  /** By default the record. */
  text(i: number): string {
    return this.machine.text(i < this.list.length ? this.list[i]?.get() : this.machine.field(0));
  }

  number(i: number, fallback = 0): number {
    return i < this.list.length ? numberOf(this.list[i]?.get()) : fallback;
  }

  pattern(i: number): string {
    return this.list[i]?.regex ?? this.text(i);
  }

  /** Replaces the content of an array. */
  fill(i: number, values: readonly Value[], first: number): Table {
    const table = tableOf(this.list[i]?.variable?.() ?? fatal('an argument is not an array'));
    table.clear();
    for (const [key, value] of values.entries()) if (value !== undefined) table.set(String(key + first), value);
    return table;
  }
}

const lengthOf = (text: string): number => [...text].length;

const substitute = (last: number) => (args: Arguments) => {
  const { machine, list } = args;
  const [regex, template] = [machine.regex(args.pattern(0)), args.text(1)];
  const place = list[2]?.place?.();
  const replacement = ([found]: RegExpExecArray): string =>
    template.replaceAll(/\\\\\\[&\\]|\\\\(?=&)|\\?&/g, (token) =>
      token === '&' ? found : token.slice(token.length / 2),
    );
  const { text, count } = regex.replace(place ? machine.text(place.value) : args.text(2), replacement, 1, last);
  if (count > 0 && place) place.value = text;
  else if (count > 0 && list.length < 3) machine.setField(0, text);
  return count;
};

function gensub(args: Arguments): string {
  const [regex, template, how] = [args.machine.regex(args.pattern(0)), args.text(1), args.text(2)];
  const replacement = (match: RegExpExecArray): string =>
    template.replaceAll(/&|\\(.)/gs, (_, name = '0') => (/\d/.test(name) ? (match[Number(name)] ?? '') : name));
  const first = Math.max(1, Math.trunc(numberOf(how)));
  return regex.replace(args.text(3), replacement, first, /^g/i.test(how) ? Number.POSITIVE_INFINITY : first).text;
}

function match(args: Arguments): number {
  const { machine, list } = args;
  const text = args.text(0);
  const found = machine.regex(args.pattern(1)).exec(text);
  const start = found ? lengthOf(text.slice(0, found.index)) + 1 : 0;
  machine.global('RSTART').value = start;
  machine.global('RLENGTH').value = found ? lengthOf(found[0]) : -1;
  if (list.length > 2) args.fill(2, found?.map((group) => group && { text: group }) ?? [], 0);
  return start;
}

function split(args: Arguments): number {
  const { machine, list } = args;
  const separator = list.length > 2 ? args.pattern(2) : machine.setting('FS');
  return args.fill(1, machine.split(args.text(0), separator, list[2]?.regex ? true : undefined), 1).size;
}

/** As in gawk, a start before the text does not shorten the result. */
function substr(args: Arguments): string {
  const characters = [...args.text(0)];
  const start = Math.max(0, Math.trunc(args.number(1)) - 1);
  return characters.slice(start, start + Math.max(0, Math.trunc(args.number(2, characters.length)))).join('');
}

function index(args: Arguments): number {
  const [text = '', part = ''] = [args.text(0), args.text(1)].map((each) =>
    args.machine.ignoresCase ? each.toLowerCase() : each,
  );
  return text.includes(part) ? lengthOf(text.slice(0, text.indexOf(part))) + 1 : 0;
}

function format({ machine, list }: Arguments): string {
  const [first, ...values] = list.map((each) => each.get());
  return sprintf(machine.text(first), values, machine.setting('CONVFMT'));
}

function strftime(args: Arguments): string {
  const { nowMs, env } = args.machine.io;
  return formatDate(args.text(0), args.number(1, nowMs / 1000) * 1000, args.number(2) ? 'UTC' : env['TZ']);
}

/** A fixed sequence for each seed, as in any awk, but not the same one. */
function rand({ machine }: Arguments): number {
  const state = machine.global('random state');
  state.value = (Math.abs(Math.trunc(numberOf(state.value ?? 1))) * 48_271 + 1_234_567_891) % 2_147_483_647;
  return state.value / 2_147_483_647;
}

function srand(args: Arguments): Value {
  const [seed, state] = [args.machine.global('random seed'), args.machine.global('random state')];
  const previous = seed.value ?? 1;
  seed.value = args.number(0, Math.floor(args.machine.io.nowMs / 1000));
  state.value = seed.value;
  return previous;
}

type Builtin = readonly [minArguments: number, maxArguments: number, run: (args: Arguments) => Value];

const math = (calculate: (value: number) => number): Builtin => [1, 1, (args) => calculate(args.number(0))];

export const FUNCTIONS: ReadonlyMap<string, Builtin> = new Map(
  Object.entries<Builtin>({
    length: [0, 1, (args) => args.list[0]?.variable?.().table?.size ?? lengthOf(args.text(0))],
    substr: [2, 3, substr],
    index: [2, 2, index],
    split: [2, 3, split],
    match: [2, 3, match],
    sub: [2, 3, substitute(1)],
    gsub: [2, 3, substitute(Number.POSITIVE_INFINITY)],
    gensub: [3, 4, gensub],
    sprintf: [1, Number.POSITIVE_INFINITY, format],
    tolower: [1, 1, (args) => args.text(0).toLowerCase()],
    toupper: [1, 1, (args) => args.text(0).toUpperCase()],
    int: math(Math.trunc),
    sqrt: math(Math.sqrt),
    exp: math(Math.exp),
    log: math(Math.log),
    sin: math(Math.sin),
    cos: math(Math.cos),
    atan2: [2, 2, (args) => Math.atan2(args.number(0), args.number(1))],
    rand: [0, 0, rand],
    srand: [0, 1, srand],
    systime: [0, 0, ({ machine }) => Math.floor(machine.io.nowMs / 1000)],
    strftime: [1, 3, strftime],
    system: [1, 1, (args) => args.machine.flush() + args.machine.run(args.text(0))],
    close: [1, 1, (args) => args.machine.close(args.text(0))],
    fflush: [0, 1, ({ machine }) => machine.flush()],
  }),
);
