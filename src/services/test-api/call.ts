/**
 * The definition of a test API call, shared by the library, HTTP and the CLI: input fields, route and handler.
 * `calls.ts` lists all calls.
 */
import type { JsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { objectOf } from './fields.ts';
import { formatInput, unknownOptionMessage } from './options.ts';
import type { TestApiSession } from './session.ts';

/** The fields of a call, by name. */
export type CallFields = v.ObjectEntries;
export type InputOf<F extends CallFields> = v.InferOutput<v.StrictObjectSchema<F, undefined>>;

export interface TestApiCall<F extends CallFields = CallFields, Output = unknown> {
  /** One sentence for openapi.json. */
  readonly summary: string;
  readonly method: 'GET' | 'POST' | 'DELETE';
  /**
   * The path below `/ottla/v1`. A segment such as `:topic` is a field; the other fields go in the body of a POST,
   * otherwise in the query.
   */
  readonly path: string;
  /**
   * True when the call destroys data or disrupts clients. Over HTTP, a persistent broker rejects it unless it was
   * enabled at startup.
   */
  readonly isDisruptive: boolean;
  readonly fields: F;
  /** The schema of the result, for openapi.json. The result is a JSON-serializable object. */
  readonly output: v.GenericSchema<unknown, Output>;
  /**
   * Parses the fields that `JSON.parse` would alter from the raw body. The result overrides the parsed fields of the
   * same names.
   */
  readonly parseRawFields?: (body: string) => Readonly<Record<string, unknown>>;
  /** Extends the body schema in openapi.json with the forms that `parseRawFields` accepts. */
  readonly bodySchema?: (fieldsSchema: JsonSchema) => JsonSchema;
  /** Throws KafkaError. */
  run(session: TestApiSession, input: InputOf<F>): Promise<Output>;
}

/** Gives the compiler the types of a call's input and output. */
export function defineCall<F extends CallFields, Output>(call: TestApiCall<F, Output>): TestApiCall<F, Output> {
  return call;
}

/**
 * Validates user input. Throws KafkaError INVALID_REQUEST, naming the first invalid field. A schema's message must
 * complete "FIELD must be"; `fields.ts` has such schemas.
 */
export function checkFields<F extends CallFields>(
  callName: string,
  fields: F,
  input: unknown,
  formatValue = formatInput,
): InputOf<F> {
  const { issues, output } = v.safeParse(objectOf(fields), input);
  if (issues === undefined) return output;
  // A misspelled field is reported as both unknown and missing; unknown gives the better hint.
  const issue: v.GenericIssue =
    issues.find(({ type, expected }) => type === 'strict_object' && expected === 'never') ?? issues[0];
  throw new KafkaError('INVALID_REQUEST', issueText(callName, fields, issue, formatValue));
}

function issueText(
  callName: string,
  fields: CallFields,
  { path, message, expected, input }: v.GenericIssue,
  formatValue: typeof formatInput,
): string {
  const keys = (path ?? []).map(({ key }) => key);
  const nameOf = (parts: readonly unknown[]): string =>
    parts.map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i === 0 ? '' : '.'}${key}`)).join('');
  const owner = nameOf(keys.slice(0, -1)) || callName;
  if (path?.at(-1)?.origin !== 'key')
    return `${nameOf(keys) || `the argument of ${callName}`} must be ${message}, received ${formatValue(input)}`;
  if (expected !== 'never') return `${owner} needs the field ${keys.at(-1)}`;
  const known = Object.keys(entriesAt({ entries: fields }, keys.slice(0, -1)));
  return unknownOptionMessage(owner, { [String(keys.at(-1))]: true }, known) ?? '';
}

/** The parts of valibot's schemas that lead to other schemas. */
interface NestedSchema {
  readonly entries?: CallFields;
  readonly wrapped?: unknown;
  readonly item?: unknown;
  readonly value?: unknown;
}

/** The fields of the object at a path. */
function entriesAt({ entries, wrapped, item, value }: NestedSchema, keys: readonly unknown[]): CallFields {
  if (wrapped !== undefined) return entriesAt(wrapped as NestedSchema, keys);
  if (keys.length === 0) return entries ?? {};
  return entriesAt((entries?.[String(keys[0])] ?? item ?? value ?? {}) as NestedSchema, keys.slice(1));
}

/** Checks the input of a call, and runs it. */
export async function invokeCall<F extends CallFields, Output>(
  name: string,
  call: TestApiCall<F, Output>,
  session: TestApiSession,
  input: unknown,
): Promise<Output> {
  const checked = checkFields(name, call.fields, input);
  session.checkOpen();
  return call.run(session, checked);
}
