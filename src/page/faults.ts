import type { Route } from '../http/answer.ts';
import type { PageContext } from './context.ts';
import { liveEvent } from './live-loop.ts';

/** Adds the event `faults` to each live route, for the mark on every screen. One more route has only this event. */
export function withFaults(context: PageContext, routes: readonly Route[]): Route[] {
  const { own } = context;
  const loop = own && liveEvent(context, 'faults', () => own.steering.faults());
  const alone: Route = { method: 'GET', path: '/_/faults/live', handle: () => ({ events: () => {} }) };
  return [...routes, alone].map((route) => {
    if (loop === undefined || !route.path.endsWith('/live')) return route;
    const handle: Route['handle'] = async (request) => {
      const answer = await route.handle(request);
      if (!('events' in answer)) return answer;
      return {
        events: (stream) => {
          loop.add(stream);
          return answer.events(stream);
        },
      };
    };
    return { ...route, handle };
  });
}
