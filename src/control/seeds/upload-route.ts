/** The route for uploading a records file in chunks. It is not in the table of calls, because its body is not JSON. */
import { CONTROL_PATH, type Route, type RouteRequest } from '../../http/answer.ts';
import { answerOf } from '../http/errors.ts';
import { Session } from '../session.ts';
import type { Target } from '../target.ts';
import { addPiece } from './keeping/uploads.ts';

export const UPLOADS_PATH = `${CONTROL_PATH}/seed/uploads`;

export function uploadRoute(targetOf: (request: RouteRequest) => Target): Route {
  const run = async (request: RouteRequest): Promise<object> => {
    const { target, clock } = new Session(targetOf(request));
    const { params, query } = request;
    return {
      sizeBytes: addPiece(
        target,
        params['id'] ?? '',
        query.get('position') ?? '0',
        await request.body(),
        clock.nowMs(),
      ),
    };
  };
  return { method: 'PUT', path: `${UPLOADS_PATH}/:id`, handle: (request) => answerOf(() => run(request)) };
}
