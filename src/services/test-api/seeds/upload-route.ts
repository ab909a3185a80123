/** The route for uploading a records file in chunks. It is not in the table of calls, because its body is not JSON. */
import { type Route, type RouteRequest, TEST_API_PATH } from '../../../http/route.ts';
import { toHttpResult } from '../http/errors.ts';
import { TestApiSession } from '../session.ts';
import type { TestCluster } from '../test-cluster.ts';
import { appendUploadChunk } from './store/uploads.ts';

export const UPLOADS_PATH = `${TEST_API_PATH}/seed/uploads`;

export function uploadRoute(targetOf: (request: RouteRequest) => TestCluster): Route {
  const run = async (request: RouteRequest): Promise<object> => {
    const { target, clock } = new TestApiSession(targetOf(request));
    const { params, query } = request;
    return {
      sizeBytes: appendUploadChunk(
        target,
        params['id'] ?? '',
        query.get('position') ?? '0',
        await request.body(),
        clock.nowMs(),
      ),
    };
  };
  return { method: 'PUT', path: `${UPLOADS_PATH}/:id`, handle: (request) => toHttpResult(() => run(request)) };
}
