/**
 * Schemas for the input fields of calls. Each has a description for openapi.json, and messages that complete "FIELD
 * must be".
 */
import * as v from 'valibot';

/** The maximum length of a string in the Kafka protocol. */
const MAX_NAME_LENGTH = 32_767;
const MAX_INT32 = 0x7fffffff;

/** A non-empty string that fits the Kafka protocol. */
export function nameField(description: string): v.GenericSchema<string> {
  const message = `a string of 1 to ${MAX_NAME_LENGTH} characters`;
  return v.pipe(
    v.string('a string'),
    v.minLength(1, message),
    v.maxLength(MAX_NAME_LENGTH, message),
    v.description(description),
  );
}

export function integerField(description: string, min = 0, max = MAX_INT32): v.GenericSchema<number> {
  const kind = `a whole number, ${min} or more`;
  const range = v.maxValue<number, number, string>(max, `a whole number from ${min} to ${max}`);
  return v.pipe(v.number(kind), v.integer(kind), v.minValue(min, kind), range, v.description(description));
}

export function booleanField(description: string): v.GenericSchema<boolean> {
  return v.pipe(v.boolean('true or false'), v.description(description));
}

export function enumField<const Choice extends string>(
  description: string,
  choices: readonly Choice[],
): v.GenericSchema<Choice> {
  return v.pipe(v.picklist(choices, `one of ${choices.join(', ')}`), v.description(description));
}

export function arrayField<Input, Output>(
  description: string,
  item: v.GenericSchema<Input, Output>,
): v.GenericSchema<Input[], Output[]> {
  return v.pipe(v.array(item, 'a list'), v.description(description));
}

/** valibot accepts an array as an object. */
function rejectingArrays<Schema extends v.GenericSchema & { readonly message: string }>(schema: Schema): Schema {
  const neverSchema = v.never(schema.message);
  const run: v.GenericSchema['~run'] = (dataset, config) =>
    (Array.isArray(dataset.value) ? neverSchema : schema)['~run'](dataset, config);
  return { ...schema, '~run': run };
}

/** An object with exactly these fields. */
export function objectOf<F extends v.ObjectEntries>(fields: F): v.StrictObjectSchema<F, string> {
  return rejectingArrays(v.strictObject(fields, `an object with the fields ${Object.keys(fields).join(', ')}`));
}

/** An object with arbitrary keys. */
export function mapField<Value>(
  description: string,
  value: v.GenericSchema<Value>,
): v.GenericSchema<Record<string, Value>> {
  return v.pipe(rejectingArrays(v.record(v.string(), value, 'an object')), v.description(description));
}

export const timeoutMs = v.optional(
  integerField('The timeout of the wait. The default is 4000, or 10000 while a node is paused or partitioned.'),
);

/** The result of a call that only has an effect. */
export const emptyResult = v.object({});

/** A result field that is present only when the input was ambiguous. */
export const WARNINGS = v.optional(
  v.pipe(v.array(v.string()), v.readonly(), v.description('Warnings about ambiguous input.')),
);
