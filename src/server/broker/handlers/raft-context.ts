import type { RaftRequestContext } from '../../raft/raft-types.ts';
import type { RequestContext } from '../requests/request-context.ts';

/** The parts of the request context that the raft layer uses. */
export function raftContext(context: RequestContext): RaftRequestContext {
  return { listenerName: context.listener.name, apiVersion: context.apiVersion };
}
