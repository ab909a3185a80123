import { silentLogger } from '../../../../src/common/base/logger.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { type RegistryRequest, type RegistryResponse, SchemaRegistry } from '../../../../src/schema-registry/index.ts';
import { requestOf } from '../../../schema-registry/harness.ts';
import type { ProcessClock } from '../simulated-clock.ts';
import { BROKER_PORT, type SimulatedCluster, type SimulatedNode } from '../simulated-cluster.ts';

const PASS_ON_TIMEOUT_MS = 10_000;
const CLIENT_TIMEOUT_MS = 3000;
/** Stands for the node's own broker. The address is never used: a name would need a lookup. */
const OWN_BROKER = '127.0.0.1';

export interface Answer {
  /** Zero when no answer came in time. */
  readonly status: number;
  readonly body: unknown;
}

/** The schema registry in the process of each node. Requests between them take the links of the simulated network. */
export class Registries {
  readonly #cluster: SimulatedCluster;
  #byProcess = new WeakMap<ProcessClock, SchemaRegistry>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Makes a registry that has not read anything, as after a restart. */
  create({ id, host, clock }: SimulatedNode): SchemaRegistry {
    const cluster = this.#cluster;
    const connector = cluster.internet.connectorOf({ host, clock });
    return new SchemaRegistry({
      clientProperties: new Map([['bootstrap.servers', `${OWN_BROKER}:${BROKER_PORT}`]]),
      clientEnvironment: {
        clock,
        random: seededRandom(cluster.random.int(2 ** 32)),
        logger: silentLogger,
        connector: (name, port) => connector(name === OWN_BROKER ? host : name, port),
      },
      nodeId: id,
      logger: {
        info: () => {},
        warn: (message) => cluster.trace(`${host} warn ${message}`),
        error: (message, cause) => cluster.fail(`${host} logged "${message}"`, cause),
      },
      forwardRequest: (nodeId, request) => this.#send(host, clock, nodeId, request, PASS_ON_TIMEOUT_MS),
    });
  }

  /** Gives each node a new registry at its next request. */
  forget(): void {
    for (const { clock } of this.#cluster.nodes) this.#byProcess.get(clock)?.close();
    this.#byProcess = new WeakMap();
  }

  #of(node: SimulatedNode): SchemaRegistry {
    const registry = this.#byProcess.get(node.clock) ?? this.create(node);
    this.#byProcess.set(node.clock, registry);
    return registry;
  }

  #send(
    from: string,
    clock: Pick<ProcessClock, 'schedule'>,
    nodeId: number,
    request: RegistryRequest,
    timeoutMs: number,
  ): Promise<RegistryResponse> {
    const { internet, nodes } = this.#cluster;
    const node = nodes[nodeId - 1];
    return new Promise((resolve, reject) => {
      if (node?.isReady !== true) {
        clock.schedule(internet.delayMs(), () => reject(new Error(`node ${nodeId} refuses the connection`)));
        return;
      }
      const timer = clock.schedule(timeoutMs, () => reject(new Error(`node ${nodeId} does not answer`)));
      const { host, clock: process } = node;
      const reply = (response: RegistryResponse): void => {
        if (process.isDead) return;
        internet.whenOpen(host, from, () => {
          timer.cancel();
          clock.schedule(internet.delayMs(), () => resolve(response));
        });
      };
      internet.later(() => {
        internet.whenOpen(from, host, () => process.run(() => void this.#of(node).handle(request).then(reply)));
      });
    });
  }

  /** Sends `METHOD /path` from a client's host to the registry of a node. */
  async ask(from: string, nodeId: number, line: string, body?: unknown): Promise<Answer> {
    const cluster = this.#cluster;
    const response = await this.#send(from, cluster.clock, nodeId, requestOf(line, body), CLIENT_TIMEOUT_MS).catch(
      () => undefined,
    );
    cluster.trace(
      `${from} at n${nodeId}: ${line} ${JSON.stringify(body) ?? ''} -> ${response?.status} ${response?.body}`,
    );
    return response === undefined
      ? { status: 0, body: undefined }
      : { status: response.status, body: JSON.parse(response.body) };
  }
}
