/** All APIs of Kafka 4.4 by API key. Loads every schema, for the broker and tests; tools import only what they need. */

import type { MessageSchema } from '../schema.ts';
import * as messages from './index.ts';

export interface Api {
  readonly request: MessageSchema;
  readonly response: MessageSchema;
}

const schemas: readonly MessageSchema[] = Object.values(messages).sort((a, b) => a.apiKey - b.apiKey);
const responses = new Map(schemas.filter(({ type }) => type === 'response').map((schema) => [schema.apiKey, schema]));

/** The request and response schemas by API key. */
export const apis: ReadonlyMap<number, Api> = new Map(
  schemas.flatMap((request): [number, Api][] => {
    const response = responses.get(request.apiKey);
    return request.type === 'request' && response !== undefined ? [[request.apiKey, { request, response }]] : [];
  }),
);
