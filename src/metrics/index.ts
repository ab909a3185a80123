import { Slices } from '../base/slices.ts';
import type { BrokerView } from '../broker/broker-view.ts';
import { type Answer, HttpError, type Route } from '../http/answer.ts';
import type { AccessRule, Mount } from '../http/mount.ts';
import { Router } from '../http/router.ts';
import { CLUSTER_NAME } from '../protocol/acls.ts';
import {
  countUncleanElections,
  QuorumMetrics,
  unhealthyReason,
  writeBroker,
  writeCluster,
  writeConnections,
  writeQuotas,
  writeTraffic,
} from './broker.ts';
import { writeClients } from './clients.ts';
import { Exposition } from './exposition.ts';
import { GroupMetrics, type MetricsContext } from './groups.ts';
import { writeReplicas, writeTopics } from './partitions.ts';
import { ProcessMetrics } from './process.ts';
import { Reporters } from './reporters.ts';
import { RequestMetrics } from './requests.ts';
import { visibleMetrics } from './visible.ts';

const TEXT = 'text/plain; charset=utf-8';

const ACCESS: AccessRule = {
  name: 'metrics',
  denialOf(_, user) {
    const missing = user.lacks('CLUSTER', CLUSTER_NAME, 'DESCRIBE');
    if (missing.length === 0) return undefined;
    const text = `${user.name} may not read the metrics: that needs DESCRIBE on the cluster. ${user.remedy('--operation', 'Describe', '--cluster')}`;
    return { text, request: '/metrics', missing };
  },
};

/** The metrics for Prometheus. */
export function metrics(context: MetricsContext & { readonly broker: BrokerView | undefined }): Mount {
  const { broker, clock } = context;
  let collector: Collector | undefined;
  const handle: Route['handle'] = async ({ permissions }) => {
    if (broker === undefined) throw new HttpError(404, 'only the broker itself has metrics, at its own address');
    collector ??= new Collector(context, broker);
    const all = await collector.collect();
    const content = permissions === undefined ? all : await visibleMetrics(all, permissions, new Slices(clock));
    return { content, contentType: 'text/plain; version=0.0.4; charset=utf-8' };
  };
  const handler = new Router([{ method: 'GET', path: '/metrics', handle }]);
  return { owns: ({ path }) => path === '/metrics', access: ACCESS, handler };
}

/** The state of the broker, for the health checks of containers. */
export function health({ broker }: { readonly broker: BrokerView | undefined }): Mount {
  const paths = ['/healthz', '/readyz'];
  const handler = new Router(paths.map((path) => ({ method: 'GET', path, handle: () => healthAnswer(broker) })));
  return { owns: ({ path }) => paths.includes(path), access: 'everybody', handler };
}

function healthAnswer(broker: BrokerView | undefined): Answer {
  const reason = broker === undefined ? undefined : unhealthyReason(broker);
  if (broker === undefined || reason === undefined) return { content: 'ok\n', contentType: TEXT };
  // Everybody may ask, so a secured broker does not tell the reason.
  return { content: `${broker.isSecured ? 'not ready' : reason}\n`, contentType: TEXT, status: 503 };
}

/** Collects the metrics of a broker. */
class Collector {
  readonly #context: MetricsContext;
  readonly #broker: BrokerView;
  readonly #requests: RequestMetrics;
  readonly #groups: GroupMetrics;
  readonly #quorum = new QuorumMetrics();
  readonly #process: ProcessMetrics;
  readonly #uncleanElections: () => number;
  #current: Promise<Buffer> | undefined;

  constructor(context: MetricsContext, broker: BrokerView) {
    this.#context = context;
    this.#broker = broker;
    this.#requests = new RequestMetrics(broker, context.clock);
    this.#groups = new GroupMetrics(context, broker);
    this.#process = new ProcessMetrics(context.clock);
    this.#uncleanElections = countUncleanElections(broker);
    context.onClose(() => this.#requests.close());
  }

  /** The metrics as text. Scrapes at the same time share one answer. */
  collect(): Promise<Buffer> {
    this.#current ??= this.#collect().finally(() => {
      this.#current = undefined;
    });
    return this.#current;
  }

  async #collect(): Promise<Buffer> {
    const { clock } = this.#context;
    const broker = this.#broker;
    const exposition = new Exposition();
    const slices = new Slices(clock);
    const reporters = new Reporters(broker);
    const partitions = [...broker.replicas()];
    writeTraffic(exposition, broker.traffic);
    writeBroker(exposition, broker);
    writeCluster(exposition, broker, reporters, this.#uncleanElections());
    writeConnections(exposition, broker);
    writeQuotas(exposition, broker);
    this.#requests.write(exposition);
    this.#quorum.write(exposition, broker, clock.monotonicMs());
    await writeReplicas(exposition, partitions, slices);
    await writeTopics(exposition, broker, reporters, slices);
    await this.#groups.write(exposition, slices);
    await writeClients(exposition, broker.clientMetrics(), slices);
    await this.#process.write(exposition);
    return exposition.content;
  }
}
