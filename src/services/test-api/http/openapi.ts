import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { packageVersion } from '../../../common/base/package-version.ts';
import type { TestApiCall } from '../call.ts';

const ERROR = v.object({
  error_code: v.pipe(v.number(), v.description('The HTTP status of the response.')),
  errorName: v.optional(v.pipe(v.string(), v.description("Kafka's name of the error, as in the library."))),
  message: v.string(),
});
const DISRUPTIVE_NOTE = 'A broker with persistent data rejects this call, unless it was started with --allow-control.';

/** Checks that JSON Schema cannot express are left out. */
function schemaOf(schema: v.GenericSchema): JsonSchema {
  const { $schema: _, ...rest } = toJsonSchema(schema, { errorMode: 'ignore', target: 'draft-2020-12' });
  return rest;
}

function json(description: string, schema: object): object {
  return { description, content: { 'application/json': { schema } } };
}

function operationOf(
  name: string,
  { summary, method, path, isDisruptive, fields, output, bodySchema }: TestApiCall,
): object {
  const locationOf = (field: string) =>
    path.split('/').includes(`:${field}`) ? 'path' : method === 'POST' ? 'body' : 'query';
  const entries = Object.entries(fields);
  const inBody = entries.filter(([field]) => locationOf(field) === 'body');
  const fieldsSchema = schemaOf(v.strictObject(Object.fromEntries(inBody)));
  const body = json('The fields of the call.', bodySchema?.(fieldsSchema) ?? fieldsSchema);
  return {
    operationId: name,
    summary,
    ...(isDisruptive && { description: DISRUPTIVE_NOTE }),
    parameters: entries
      .filter(([field]) => locationOf(field) !== 'body')
      .map(([field, schema]) => ({
        name: field,
        in: locationOf(field),
        required: schema.type !== 'optional',
        schema: schemaOf(schema),
      })),
    ...(inBody.length > 0 && {
      requestBody: { ...body, required: inBody.some(([, { type }]) => type !== 'optional') },
    }),
    responses: {
      200: json('The result.', schemaOf(output)),
      431: { description: 'The URL and the headers are too long.', content: { 'text/plain': {} } },
      default: json('An error.', { $ref: '#/components/schemas/Error' }),
    },
  };
}

/** Describes calls in OpenAPI 3.1. */
export function openApi(basePath: string, calls: Readonly<Record<string, TestApiCall>>): object {
  const paths: Record<string, object> = {};
  for (const [name, call] of Object.entries(calls)) {
    const path = basePath + call.path.replaceAll(/:(\w+)/g, '{$1}');
    paths[path] = { ...paths[path], [call.method.toLowerCase()]: operationOf(name, call) };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'ottla',
      summary:
        'Control a Kafka broker from a test: seed data, read records, inject faults, force rebalances and restore snapshots.',
      version: packageVersion(),
    },
    paths,
    security: [{}, { basic: [] }],
    components: { schemas: { Error: schemaOf(ERROR) }, securitySchemes: { basic: { type: 'http', scheme: 'basic' } } },
  };
}
