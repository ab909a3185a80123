import { HttpError } from '../../../http/route.ts';
import type { RouteFactory } from '../context.ts';
import { ClusterFeed } from './cluster-feed.ts';
import { readHealth } from './health.ts';
import { MetadataHistory } from './history.ts';
import { runNodeCommand } from './node-commands.ts';

/** The routes of the Cluster screen: live and historical metadata, and fault injection for nodes. */
export const clusterRoutes: RouteFactory = (context) => {
  const { broker, clock } = context;
  const history =
    broker === undefined ? undefined : new MetadataHistory(broker.node.metadataLogDir, broker.quorum, clock);
  const feed = new ClusterFeed(context, history);
  return [
    { method: 'GET', path: '/_/cluster/live', handle: () => ({ events: feed.subscribe }) },
    { method: 'GET', path: '/_/cluster/health', handle: async () => ({ json: await readHealth(context) }) },
    {
      method: 'GET',
      path: '/_/cluster/at',
      handle: async ({ query }) => {
        const text = query.get('offset') ?? '';
        if (!/^\d{1,15}$/.test(text)) throw new HttpError(400, `offset must be a whole number, received "${text}"`);
        if (history === undefined) throw new HttpError(404, 'only an ottla broker can show earlier metadata');
        return { json: await history.overviewAt(Number(text)) };
      },
    },
    {
      method: 'POST',
      path: '/_/cluster/nodes/:node',
      handle: async (request) => {
        await runNodeCommand(context, request);
        return { json: {} };
      },
    },
  ];
};
