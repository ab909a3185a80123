import { isPrivatePath, type Route } from '../http/answer.ts';
import type { Mount } from '../http/mount.ts';
import { Router } from '../http/router.ts';
import { pageAccess } from './access.ts';
import { charts } from './charts/charts.ts';
import { clients } from './clients/clients.ts';
import { cluster } from './cluster/cluster.ts';
import type { PageContext, PagePart } from './context.ts';
import { doctor } from './doctor.ts';
import { flow } from './flow/flow.ts';
import { groups } from './groups/groups.ts';
import { hello } from './hello.ts';
import { liveEvent } from './live-loop.ts';
import { records } from './records/index.ts';
import { topics } from './topics/topics.ts';

const PARTS: readonly PagePart[] = [clients, cluster, charts, doctor, flow, hello, groups, records, topics];

/** The web UI's HTTP API, below `/_/`. Its static files are in `assets.ts`. */
export function pageData(context: PageContext): Mount {
  return {
    owns: ({ path }) => isPrivatePath(path),
    access: pageAccess(context.terminal, context.bootstrapServers),
    handler: new Router(
      withFaults(
        context,
        PARTS.flatMap((part) => part(context)),
      ),
    ),
  };
}

/** Adds the event `faults` to each live route, for the badge on every screen. One more route has only this event. */
function withFaults(context: PageContext, routes: readonly Route[]): Route[] {
  const { own } = context;
  const loop = own && liveEvent(context, 'faults', () => own.operations.faults());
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
