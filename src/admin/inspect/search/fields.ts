/** The fields of a record that a search names, and the ways to compare them. */
import { compareNumbers, isNumber } from '../../../common/base/text/decimal.ts';
import { jsonMembers } from '../../../common/base/text/json-members.ts';
import { unquoted } from '../../../common/base/text/json-reader.ts';
import { parseInstant } from '../../../common/base/text/timestamps.ts';
import { wildcardMatcher } from '../wildcard.ts';
import type { QueriedRecord } from './conditions.ts';
import { ANY_MEMBER, type PathStep } from './field-names.ts';

/** A value in a search. Without quotes, `null` also means a missing key or value, and digits mean a number. */
export interface Literal {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** A value in a record. The kind `word` is JSON other than a string or number; `missing` is a null key or value. */
export interface FieldValue {
  readonly text: string;
  readonly kind: 'text' | 'word' | 'missing';
}

export type FieldPredicate = (actual: FieldValue) => boolean;

/** The maximum number of path steps that are tried in both camelCase and snake_case. */
const MAX_ALIASED_STEPS = 6;

/** The paths that a user may mean in Protobuf. Its JSON has `orderId` for the field `order_id`, but the keys of a map stay as they are. */
export function withProtobufNames(steps: readonly PathStep[]): PathStep[][] {
  let paths: PathStep[][] = [[]];
  for (const step of steps) {
    const camel: PathStep =
      typeof step === 'string' ? step.replace(/_(.?)/g, (_, next: string) => next.toUpperCase()) : step;
    const names: PathStep[] = camel === step || paths.length >= 2 ** MAX_ALIASED_STEPS ? [camel] : [camel, step];
    paths = paths.flatMap((path) => names.map((name): PathStep[] => [...path, name]));
  }
  return paths;
}

const MISSING: FieldValue = { text: '', kind: 'missing' };

/** A whole key or value. A string that was written with a schema is JSON; its quotes count only if the search has quotes, too. */
export function keyOrValueOf(record: QueriedRecord, part: 'key' | 'value', literal: Literal): FieldValue {
  const text = part === 'key' ? record.keyText : record.valueText;
  if (text === null) return MISSING;
  const isString = text.startsWith('"') && record.isDecoded(part) && !literal.text.includes('"');
  return isString ? fieldValueOfJson(text) : { text, kind: 'text' };
}

export function fieldValueOfJson(json: string): FieldValue {
  if (json.startsWith('"'))
    return { text: json.length > 1 && json.endsWith('"') ? unquoted(json) : json, kind: 'text' };
  return { text: json, kind: isNumber(json) ? 'text' : 'word' };
}

/** True when a value at a path within JSON text passes the test. Numbers keep all their digits. */
export function testPath(
  json: string,
  steps: readonly PathStep[],
  test: (json: string) => boolean,
  depth = 0,
): boolean {
  const step = steps[depth];
  if (step === undefined) return test(json);
  if (typeof step === 'number' && step < 0) {
    const member = [...jsonMembers(json)].at(step);
    return typeof member?.name === 'number' && testPath(member.text, steps, test, depth + 1);
  }
  for (const { name, text } of jsonMembers(json)) {
    if (step === ANY_MEMBER) {
      if (testPath(text, steps, test, depth + 1)) return true;
    } else if (name === step || (typeof name === 'number' && String(name) === step)) {
      return testPath(text, steps, test, depth + 1);
    }
  }
  return false;
}

const isNull = ({ text, isQuoted }: Literal): boolean => text === 'null' && !isQuoted;

/** The predicate for `field:pattern`, where `*` is a wildcard. */
export function wildcardPredicate(literal: Literal): FieldPredicate {
  const matches = wildcardMatcher(literal.text);
  return ({ text, kind }) => matches(text) || (kind === 'missing' && isNull(literal));
}

const ORDERING_OPERATORS: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
};

export const isOperator = (token: string): boolean =>
  ['=', '==', '!='].includes(token) || Object.hasOwn(ORDERING_OPERATORS, token);

/** The seconds may be left out. */
const instantOf = (text: string): ReturnType<typeof parseInstant> =>
  parseInstant(text.replace(/(?<=T\d\d:\d\d)(?=[Z+-])/, ':00'));

/** Compares as numbers when both are numbers, as instants when both are timestamps with a zone, and else as strings. */
export function comparisonPredicate(operator: string, literal: Literal): FieldPredicate {
  const expected = literal.text;
  const time = instantOf(expected);
  const order = (text: string): number => {
    const actual = time && instantOf(text);
    if (time && actual) return Number(actual.seconds - time.seconds) || actual.nanos - time.nanos;
    return compareNumbers(text, expected) ?? (text === expected ? 0 : text < expected ? -1 : 1);
  };
  if (operator === '!=') return ({ text, kind }) => kind !== 'missing' && order(text) !== 0;
  const isInOrder = ORDERING_OPERATORS[operator];
  if (isInOrder === undefined) return ({ text, kind }) => (kind === 'missing' ? isNull(literal) : order(text) === 0);
  // Compared as strings, `null` and "n/a" would be greater than every number. A date such as 2026-12-01 is greater than
  // 2026.
  const needsDigits = !literal.isQuoted && isNumber(expected);
  return ({ text, kind }) => kind === 'text' && (!needsDigits || /^-?\d/.test(text)) && isInOrder(order(text));
}
