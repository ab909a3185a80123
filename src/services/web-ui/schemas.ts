import { EMPTY_BUFFER } from '../../common/base/bytes.ts';
import type { SubjectInfo } from './api.ts';
import type { RouteFactory } from './context.ts';

/** The registry responds with 404 for a subject without a config of its own, which browsers log as an error. */
export const schemaRoutes: RouteFactory = (context) => [
  {
    method: 'GET',
    path: '/_/schemas/:subject',
    async handle({ params, method, query }) {
      const path = `/config/${encodeURIComponent(params['subject'] ?? '')}`;
      const registry = await context.registry();
      const { status, body, contentType } = await registry.handle({
        method,
        path,
        query,
        body: EMPTY_BUFFER,
        isForwarded: false,
      });
      return status === 404 ? { json: {} satisfies SubjectInfo } : { status, content: body, contentType };
    },
  },
];
