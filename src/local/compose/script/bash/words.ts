/**
 * Makes each word expand to the fields that it has in bash. just-bash gets that right only for a word of one kind. Any other
 * expands to one text, with marks that say how each part was quoted. A probe splits that text.
 */
import type { Call, Result } from '../call.ts';
import { withoutBraces } from './braces.ts';
import { HOOK_PATH } from './prelude.ts';
import { rejection } from './rejected-forms.ts';
import {
  assignment,
  type Command,
  command,
  group,
  type Node,
  nameOf,
  nodesIn,
  outputOf,
  type Part,
  quoted,
  statement,
  textOf,
  type Word,
  word,
} from './tree.ts';

type Expansion = Extract<Part, { type: 'ParameterExpansion' }>;

/** Unicode reserves these for a program's internal use. After `QUOTED`, there is a field even if it stays empty. */
const [QUOTED, IN_QUOTES, UNQUOTED, SPLIT, NEXT_FIELD, DROPPED] = [
  '\ufde8',
  '\ufde9',
  '\ufdea',
  '\ufdeb',
  '\ufdec',
  '\ufded',
];
const TEXT = '__ottla_word';

const text = (value: string): Part => ({ type: 'Literal', value });
const expansion = (parameter: string, operation: Expansion['operation'] = null): Part => ({
  type: 'ParameterExpansion',
  parameter,
  operation,
});
/** As the last argument of a probe, this keeps `$_`. */
const LAST_WORD = quoted(expansion('_'));
const isQuoted = ({ type }: Part): boolean => /Quoted|Escaped/.test(type);
const isSplit = ({ type }: Part): boolean => /Parameter|Command/.test(type);
const isStar = ({ parameter, operation }: Expansion): boolean =>
  operation && 'star' in operation ? operation.star : /\*\]?$/.test(parameter);
/** True for an operation that just-bash applies to the joined items of a list. */
const joins = ({ operation }: Expansion): boolean =>
  operation?.type === 'CaseModification' || (operation?.type === 'Transform' && /[QEULu]/.test(operation.operator));

function isList({ parameter, operation }: Expansion): boolean {
  // The probe would lose an assignment or an error.
  if (operation?.type === 'Indirection') return !/Assign|Error/.test(operation.innerOp?.type ?? '');
  return operation?.type !== 'Length' && ('star' in (operation ?? {}) || /[@*]\]?$/.test(parameter));
}

/** The word of `${a:-word}` or `${a:+word}`. */
const operandOf = (part: Part): Word | undefined =>
  part.type === 'ParameterExpansion' &&
  (part.operation?.type === 'DefaultValue' || part.operation?.type === 'UseAlternative')
    ? part.operation.word
    : undefined;

function withOperand(part: Expansion, change: (parts: Part[]) => Part[]): Expansion {
  const { operation } = part;
  if (operation?.type !== 'DefaultValue' && operation?.type !== 'UseAlternative') return part;
  return { ...part, operation: { ...operation, word: word(...change(operation.word.parts)) } };
}

/** Calls the probe `items`. */
function itemsOf(part: Expansion, ...how: [mark: string, separator: string]): Part {
  const { operation } = part;
  const parameter = part.parameter.replace(/\*(?=\]?$)/, '@');
  const call = (list: Part): Command =>
    command(HOOK_PATH, 'items', ...how.map((each) => quoted(text(each))), quoted(list), LAST_WORD);
  if (!joins(part))
    return outputOf(
      call(expansion(parameter, operation && 'star' in operation ? { ...operation, star: false } : operation)),
    );
  const array = [quoted(expansion('__ottla_item', operation))];
  const assignments = [{ ...assignment('__ottla_items', word()), value: null, append: true, array }];
  const loop: Command = {
    type: 'For',
    variable: '__ottla_item',
    words: [quoted(expansion(parameter))],
    body: [statement({ ...command(':'), name: null, assignments })],
    redirections: [],
  };
  return outputOf(group([loop, call(expansion('__ottla_items[@]'))].map(statement)));
}

/** In an assignment or a here-document, just-bash would apply the pattern of `${list[@]%a}` to the joined items. */
export const withJoinedLists = ({ parts }: { parts: Part[] }): Word =>
  word(
    ...parts.map((part): Part => {
      if (part.type === 'DoubleQuoted') return { ...part, parts: withJoinedLists(part).parts };
      return part.type === 'ParameterExpansion' &&
        isList(part) &&
        (joins(part) || part.operation?.type.startsWith('Pattern'))
        ? itemsOf(part, '', isStar(part) ? '' : ' ')
        : part;
    }),
  );

/** True for `"$@"` and the like, which may have no field. */
const mayVanish = (part: Part): boolean => part.type === 'ParameterExpansion' && isList(part) && !isStar(part);

const markedQuotes = (parts: readonly Part[]): Part[] => [
  text(parts.some(mayVanish) ? IN_QUOTES : QUOTED),
  ...marked(parts, IN_QUOTES),
];

/** @param mark for the text among the parts */
function marked(parts: readonly Part[], mark: string): Part[] {
  const isInQuotes = mark === IN_QUOTES;
  const valueMark = isInQuotes ? mark : SPLIT;
  return parts.flatMap((part): Part[] => {
    if (part.type === 'DoubleQuoted') return quoted(...markedQuotes(part.parts)).parts;
    const isPlain = part.type === 'Glob' || (part.type === 'Literal' && !part.value.includes('\\'));
    if (part.type !== 'ParameterExpansion') return [text(isSplit(part) ? valueMark : isPlain ? mark : QUOTED), part];
    const own = withOperand(part, (operand) => (isInQuotes ? markedQuotes(operand) : marked(operand, SPLIT)));
    if (!isList(own) || own.operation?.type === 'UseAlternative') return [text(valueMark), own];
    const items = (list: Expansion): Part =>
      isInQuotes && !isStar(list) ? itemsOf(list, QUOTED, NEXT_FIELD) : itemsOf(list, valueMark, '');
    if (!own.operation || !('checkEmpty' in own.operation)) return [items(own)];
    // Of `${@:-word}`, only the word or the error counts. The items follow, if there are any.
    const operation = {
      ...own.operation,
      type: 'UseAlternative',
      word: word(items({ ...own, operation: null })),
    } as const;
    return [text(DROPPED), own, { ...own, operation }];
  });
}

/** The name of the probe that a part calls. That of `${a%:}` is inside an `if` without a line. */
function probeOf(part: Part): string {
  const first = part.type === 'CommandSubstitution' ? part.body.statements[0]?.pipelines[0]?.commands[0] : undefined;
  if (first?.type === 'If' && nodesIn(first).every(({ line }) => line === undefined)) return 'unset';
  return (first?.type === 'SimpleCommand' && nameOf(first) === HOOK_PATH && textOf(first.args[0])) || '';
}

const printsNoValue = (part: Part): boolean => /^(?:placeholder|optional|unset)$/.test(probeOf(part));
const mayHaveBlanks = (part: Part): boolean =>
  part.type === 'ParameterExpansion'
    ? part.parameter !== '#'
    : isSplit(part) && !printsNoValue(part) && probeOf(part) !== 'calculate';

const nestedIn = (parts: readonly Part[]): Part[] =>
  parts.flatMap((part) => [part, ...nestedIn((part.type === 'DoubleQuoted' ? part : operandOf(part))?.parts ?? [])]);

/** True for a word that needs no marks. */
function isOfOneKind({ parts }: Word): boolean {
  const nested = nestedIn(parts);
  const expansions = nested.filter((part) => part.type === 'ParameterExpansion');
  const [only] = expansions;
  if (nested.length === 2 && nested[0]?.type === 'DoubleQuoted' && only && isList(only))
    return !only.operation || !(joins(only) || isStar(only) || 'checkEmpty' in only.operation);
  const own = parts.filter((part) => !printsNoValue(part));
  const hasQuotes = nested.some(isQuoted) || expansions.some(({ operation }) => operation?.type === 'AssignDefault');
  return !(
    (hasQuotes && parts.some(isSplit)) ||
    (own.length > 1 && own.some(mayHaveBlanks)) ||
    parts.some(({ type }) => type === 'Glob') ||
    expansions.some((part) => mayVanish(part) || (isList(part) && (part.operation || parts.includes(part))))
  );
}

/** Assigns the marked text in this shell, so that the word keeps its effects, and calls the probe. Expands to nothing. */
function splitByProbe({ parts }: Word, keepsStatus: boolean): Word {
  const zero = { type: 'ArithNumber', value: 0 } as const;
  // just-bash stores the value as it is.
  const value = Object.assign({ ...zero }, { value: '' });
  const expression = { type: 'ArithAssignment', operator: '=', variable: TEXT, value } as const;
  const length = { type: 'ArithmeticExpression', expression } as const;
  const assigned = expansion(TEXT, { type: 'AssignDefault', checkEmpty: true, word: word(...marked(parts, UNQUOTED)) });
  return word(
    expansion('#', { type: 'Substring', offset: length, length: { ...length, expression: zero } }),
    expansion(TEXT, {
      type: 'PatternReplacement',
      pattern: word(),
      replacement: word(assigned),
      all: false,
      anchor: null,
    }),
    outputOf(command(HOOK_PATH, 'fields', keepsStatus ? word(expansion('?')) : '0', LAST_WORD)),
  );
}

/** @param isAssigned true for the items of an array, whose assignment has the status of its last command substitution */
export function repairWords(words: readonly Word[], source: string, isAssigned = false): Word[] {
  const keepsStatus =
    !isAssigned ||
    nestedIn(words.flatMap(({ parts }) => parts)).some((part) =>
      part.type === 'ParameterExpansion' ? part.parameter === '?' : mayHaveBlanks(part),
    );
  const hasKey = ({ parts: [first, ...rest] }: Word): boolean =>
    isAssigned && first?.type === 'Glob' && rest.some((part) => /^\]?\+?=|\]\+?=/.test(textOf(part) ?? ''));
  return withoutBraces(words, source).map((each) =>
    isOfOneKind(each) || hasKey(each) ? each : splitByProbe(each, keepsStatus),
  );
}

/** Escapes the quoted characters of a field that has a wildcard, and leaves it to just-bash to match the files. */
function wordOf(field: readonly (readonly [mark: string, value: string])[], dropsUnmatched: boolean): Word {
  const isPlain = (mark: string): boolean => mark === UNQUOTED || mark === SPLIT;
  if (!field.some(([mark, value]) => isPlain(mark) && /[*?[(]/.test(value)))
    return word({ type: 'SingleQuoted', value: field.map(([, value]) => value).join('') });
  const parts = field.flatMap(([mark, value]) =>
    isPlain(mark) ? text(value) : Array.from(value, (each): Part => ({ type: 'Escaped', value: each })),
  );
  return word(...parts, ...(dropsUnmatched ? [{ type: 'Glob', pattern: '' } as const] : []));
}

/** The field splitting of POSIX. */
function fieldsOf(markedText: string, separators: string): [mark: string, value: string][][] {
  const fields: [string, string][][] = [];
  let field: [string, string][] = [];
  /** True when blanks have ended the last field, so that a separator after them belongs to them. */
  let isAfterBlank = false;
  const add = (mark: string, value: string): void => {
    if (value === '' && mark !== QUOTED) return;
    field.push([mark, value]);
    isAfterBlank = false;
  };
  const end = (isBlank: boolean): void => {
    if (field.length > 0 || !(isBlank || isAfterBlank)) fields.push(field);
    isAfterBlank = isBlank && (isAfterBlank || field.length > 0);
    field = [];
  };
  const separator = new RegExp(
    `([${Array.from(separators, (each) => `\\u{${each.codePointAt(0)?.toString(16)}}`).join('')}])`,
    'u',
  );
  for (const [, mark = '', value = ''] of markedText.matchAll(/([\ufde8-\ufdec])([^\ufde8-\ufded]*)/g)) {
    if (mark === NEXT_FIELD) end(true);
    const pieces = mark === SPLIT || mark === UNQUOTED ? value.split(mark === SPLIT ? separator : /\\(.)/s) : [value];
    for (const [i, piece] of pieces.entries())
      if (i % 2 === 0) add(mark, piece);
      else if (mark === SPLIT) end(/[ \t\n]/.test(piece));
      else add(QUOTED, piece);
  }
  end(true);
  return fields;
}

export class Fields {
  #words: Word[] = [];

  /** Answers the probes `items` and `fields`. */
  answer({ name, args: [first = '', given, ...items], variables }: Call): Result {
    const separators = variables.get('IFS') ?? ' \t\n';
    if (name === 'items') {
      const separator = given || ([...separators][0] ?? (first === SPLIT ? NEXT_FIELD : ''));
      const joined = items
        .slice(0, -1)
        .map((item) => first + item)
        .join(separator === NEXT_FIELD ? separator : first + separator);
      // The last mark keeps the newlines before it.
      return { code: Number(variables.get('?') ?? 0), stdout: joined + (first && IN_QUOTES) };
    }
    const dropsUnmatched = variables.get('BASHOPTS')?.includes('nullglob') === true;
    this.#words = fieldsOf(variables.get(TEXT) ?? '', separators).map((field) => wordOf(field, dropsUnmatched));
    return { code: Number(first) };
  }

  /** just-bash expands one word of a list after the other. So the list can go on with the fields that a probe has just found. */
  linked(node: Node): Node {
    const words = 'args' in node ? node.args : 'words' in node ? node.words : 'append' in node ? node.array : null;
    const isSplitByProbe = ({ parts: [, second] }: Word) =>
      second?.type === 'ParameterExpansion' && second.parameter === TEXT;
    if (!words?.some(isSplitByProbe)) return node;
    const take = (): Word[] => this.#words.splice(0);
    Object.defineProperty(words, Symbol.iterator, {
      *value() {
        for (const each of words.values()) {
          yield each;
          yield* take();
        }
      },
    });
    return node;
  }
}

/** Since bash 5.2, `&` stands for the match. With `//`, just-bash finds no `*` in an empty value. */
export function repairReplacement(node: Expansion): Part {
  const { operation } = node;
  if (operation?.type !== 'PatternReplacement') return node;
  const plainTextOf = ({ parts }: Word): string =>
    parts.map((part) => (part.type === 'Glob' ? part.pattern : part.type === 'Literal' ? part.value : '_')).join('');
  if (plainTextOf(operation.replacement ?? word()).includes('&'))
    return outputOf(rejection('replacement', node.parameter));
  const isAll = /^\*+$/.test(plainTextOf(operation.pattern));
  const own = isAll ? { ...node, operation: { ...operation, all: false } } : node;
  // Nothing matches in an unset variable.
  return (isAll || operation.anchor) && !isList(node)
    ? expansion(node.parameter, { type: 'UseAlternative', checkEmpty: false, word: word(own) })
    : own;
}
