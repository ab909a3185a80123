/** Collects the fields of a call from the path, the query and the body of a request. */
import { messageOf } from '../../../common/base/errors.ts';
import { isObject } from '../../../common/base/json-object.ts';
import { decodeText, TextError } from '../../../common/base/text/decode.ts';
import { depthOfJson, MAX_JSON_DEPTH } from '../../../common/base/text/json-reader.ts';
import { HttpError, type RouteRequest } from '../../../http/route.ts';
import type { TestApiCall } from '../call.ts';
import { formatInput } from '../options.ts';

/** The type of a schema of valibot, without `optional`. */
function typeOf(schema: { readonly type: string; readonly wrapped?: unknown } | undefined): string | undefined {
  return schema?.wrapped === undefined ? schema?.type : typeOf(schema.wrapped as typeof schema);
}

/** Coerces a URL parameter to its field's type. A value that does not parse stays a string, and fails validation. */
function coerce(call: TestApiCall, name: string, text: string): unknown {
  const type = Object.hasOwn(call.fields, name) ? typeOf(call.fields[name]) : undefined;
  if (type === 'number' && /^-?\d+(?:\.\d+)?$/.test(text)) return Number(text);
  return type === 'boolean' && /^(?:true|false)$/.test(text) ? text === 'true' : text;
}

function textOf(body: Buffer): string {
  try {
    return decodeText(body, { name: 'the body' }).trim();
  } catch (error) {
    throw error instanceof TextError ? new HttpError(400, error.message) : error;
  }
}

function bodyFields(call: TestApiCall, text: string): Readonly<Record<string, unknown>> {
  if (text === '') return {};
  if (call.method !== 'POST') throw new HttpError(400, `a ${call.method} takes its fields in the query, not in a body`);
  if (depthOfJson(text) > MAX_JSON_DEPTH) throw new HttpError(400, `the body has more than ${MAX_JSON_DEPTH} levels`);
  let fields: unknown;
  try {
    fields = JSON.parse(text);
  } catch (error) {
    throw new HttpError(400, `the body is not JSON: ${messageOf(error)}`);
  }
  if (isObject(fields)) return { ...fields, ...call.parseRawFields?.(text) };
  throw new HttpError(400, `the body must be a JSON object, received ${formatInput(fields)}`);
}

/** Throws HttpError 400 for a field that is given twice, and for a body that is no JSON object. */
export async function inputOf(call: TestApiCall, request: RouteRequest): Promise<Record<string, unknown>> {
  const urlParams = [...Object.entries(request.params), ...request.query];
  const fields = new Map<string, unknown>();
  for (const [name, value] of [
    ...urlParams.map(([field, text]) => [field, coerce(call, field, text)] as const),
    ...Object.entries(bodyFields(call, textOf(await request.body()))),
  ]) {
    if (fields.has(name)) throw new HttpError(400, `the field ${formatInput(name)} is given twice`);
    fields.set(name, value);
  }
  return Object.fromEntries(fields);
}
