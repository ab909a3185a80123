import { TimeSlicer } from '../../common/base/async/time-slicer.ts';
import { CLUSTER_NAME } from '../../common/protocol/acls.ts';
import type { AccessRule, Mount } from '../../http/mount.ts';
import { HttpError, type HttpResult, type Route } from '../../http/route.ts';
import { Router } from '../../http/router.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import {
  countUncleanElections,
  QuorumMetrics,
  reportsForCluster,
  unhealthyReason,
  writeBrokerMetrics,
  writeClusterMetrics,
  writeConnectionMetrics,
  writeQuotaMetrics,
  writeTrafficMetrics,
} from './broker.ts';
import { writeClientMetrics } from './clients.ts';
import { Exposition } from './exposition.ts';
import { GroupMetrics, type MetricsContext } from './groups.ts';
import { writeReplicaMetrics, writeTopicMetrics } from './partitions.ts';
import { ProcessMetrics } from './process.ts';
import { RequestMetrics } from './requests.ts';
import { visibleMetrics } from './visible.ts';

const TEXT = 'text/plain; charset=utf-8';

const ACCESS: AccessRule = {
  name: 'metrics',
  denialOf(_, user) {
    const missing = user.missingPermissions('CLUSTER', CLUSTER_NAME, 'DESCRIBE');
    if (missing.length === 0) return undefined;
    const text = `${user.name} may not read the metrics: that needs DESCRIBE on the cluster. ${user.aclHint('--operation', 'Describe', '--cluster')}`;
    return { text, request: '/metrics', missing };
  },
};

/** The HTTP handler of the Prometheus endpoint, `/metrics`. */
export function metricsMount(context: MetricsContext & { readonly broker: BrokerView | undefined }): Mount {
  const { broker, clock } = context;
  let collect: (() => Promise<Buffer>) | undefined;
  const handle: Route['handle'] = async ({ permissions }) => {
    if (broker === undefined) throw new HttpError(404, 'only the broker itself has metrics, at its own address');
    collect ??= createCollector(context, broker);
    const all = await collect();
    const content = permissions === undefined ? all : await visibleMetrics(all, permissions, new TimeSlicer(clock));
    return { content, contentType: 'text/plain; version=0.0.4; charset=utf-8' };
  };
  const handler = new Router([{ method: 'GET', path: '/metrics', handle }]);
  return { matches: ({ path }) => path === '/metrics', access: ACCESS, handler };
}

/** The HTTP handler of the health check endpoints. */
export function healthMount({ broker }: { readonly broker: BrokerView | undefined }): Mount {
  const paths = ['/healthz', '/readyz'];
  const handler = new Router(paths.map((path) => ({ method: 'GET', path, handle: () => healthResponse(broker) })));
  return { matches: ({ path }) => paths.includes(path), access: 'everybody', handler };
}

function healthResponse(broker: BrokerView | undefined): HttpResult {
  const reason = broker === undefined ? undefined : unhealthyReason(broker);
  if (broker === undefined || reason === undefined) return { content: 'ok\n', contentType: TEXT };
  // The endpoint is unauthenticated, so a secured broker does not reveal the reason.
  return { content: `${broker.isSecured ? 'not ready' : reason}\n`, contentType: TEXT, status: 503 };
}

/** Starts observing a broker. Returns a function that renders its metrics; concurrent scrapes share one result. */
function createCollector(context: MetricsContext, broker: BrokerView): () => Promise<Buffer> {
  const { clock } = context;
  const requests = new RequestMetrics(broker, clock);
  const groups = new GroupMetrics(context, broker);
  const quorum = new QuorumMetrics();
  const processMetrics = new ProcessMetrics(clock);
  const uncleanElections = countUncleanElections(broker);
  context.onClose(() => requests.close());
  const collect = async (): Promise<Buffer> => {
    const exposition = new Exposition();
    const timeSlicer = new TimeSlicer(clock);
    const isClusterReporter = reportsForCluster(broker);
    const partitions = [...broker.replicas()];
    writeTrafficMetrics(exposition, broker.traffic);
    writeBrokerMetrics(exposition, broker);
    writeClusterMetrics(exposition, broker, isClusterReporter, uncleanElections());
    writeConnectionMetrics(exposition, broker);
    writeQuotaMetrics(exposition, broker);
    requests.write(exposition);
    quorum.write(exposition, broker, clock.monotonicMs());
    await writeReplicaMetrics(exposition, partitions, timeSlicer);
    await writeTopicMetrics(exposition, broker, isClusterReporter, timeSlicer);
    await groups.write(exposition, timeSlicer);
    await writeClientMetrics(exposition, broker.clientMetrics(), timeSlicer);
    await processMetrics.write(exposition);
    return exposition.content;
  };
  let current: Promise<Buffer> | undefined;
  return () => {
    current ??= collect().finally(() => {
      current = undefined;
    });
    return current;
  };
}
