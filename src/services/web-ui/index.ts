import type { Mount } from '../../http/mount.ts';
import { isPrivatePath, type Route } from '../../http/route.ts';
import { Router } from '../../http/router.ts';
import { webUiAccess } from './access.ts';
import { chartRoutes } from './charts/charts.ts';
import { clientRoutes } from './clients/clients.ts';
import { clusterRoutes } from './cluster/cluster.ts';
import type { RouteFactory, WebUiContext } from './context.ts';
import { doctorRoutes } from './doctor.ts';
import { flowRoutes } from './flow/flow.ts';
import { groupRoutes } from './groups/groups.ts';
import { liveStateLoop } from './live-loop.ts';
import { recordRoutes } from './records/index.ts';
import { schemaRoutes } from './schemas.ts';
import { serverInfoRoutes } from './server-info.ts';
import { topicRoutes } from './topics/topics.ts';

const ROUTE_FACTORIES: readonly RouteFactory[] = [
  clientRoutes,
  clusterRoutes,
  chartRoutes,
  doctorRoutes,
  flowRoutes,
  serverInfoRoutes,
  groupRoutes,
  recordRoutes,
  schemaRoutes,
  topicRoutes,
];

/** The web UI's HTTP API, below `/_/`. Its static files are in `assets.ts`. */
export function webUiApi(context: WebUiContext): Mount {
  return {
    matches: ({ path }) => isPrivatePath(path),
    access: webUiAccess(context.commandPrefix, context.bootstrapServers),
    handler: new Router(
      withFaultEvents(
        context,
        ROUTE_FACTORIES.flatMap((createRoutes) => createRoutes(context)),
      ),
    ),
  };
}

/** Adds the event `faults` to each live route, for the badge on every screen. One more route has only this event. */
function withFaultEvents(context: WebUiContext, routes: readonly Route[]): Route[] {
  const { localBroker } = context;
  const loop = localBroker && liveStateLoop(context, 'faults', () => localBroker.operations.faults());
  const faultsOnlyRoute: Route = { method: 'GET', path: '/_/faults/live', handle: () => ({ events: () => {} }) };
  return [...routes, faultsOnlyRoute].map((route) => {
    if (loop === undefined || !route.path.endsWith('/live')) return route;
    const handle: Route['handle'] = async (request) => {
      const result = await route.handle(request);
      if (!('events' in result)) return result;
      return {
        events: (stream) => {
          loop.add(stream);
          return result.events(stream);
        },
      };
    };
    return { ...route, handle };
  });
}
