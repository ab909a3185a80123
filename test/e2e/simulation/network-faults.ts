import { getOrInsert } from '../../../src/common/base/get-or-insert.ts';
import { pick, someOf } from './plan.ts';
import { ProcessClock } from './simulated-clock.ts';
import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';
import { CALM_LINKS, type SimulatedSocket } from './simulated-internet.ts';

/** The API keys that nodes send to each other: replication, markers, the quorum, and the requests to the controller. */
const NODE_API_KEYS = [1, 2, 24, 27, 52, 53, 54, 56, 58, 59, 62, 63, 67, 73];
/** Their epochs must make the requests of these APIs harmless at any later time: elections, AlterPartition and BrokerHeartbeat. */
const FENCED_API_KEYS = [52, 53, 54, 56, 63];
const REPEATS_PER_API = 4;
const REPEAT_TIMEOUT_MS = 500;

/** The faults of the network. Each returns false when it is not possible now. */
export class NetworkFaults {
  readonly #cluster: SimulatedCluster;
  readonly #clientHosts: () => readonly string[];
  /** The requests with epochs so far, by their API key. */
  readonly #requests = new Map<number, { socket: SimulatedSocket; chunks: readonly Uint8Array[] }[]>();

  constructor(cluster: SimulatedCluster, clientHosts: () => readonly string[]) {
    this.#cluster = cluster;
    this.#clientHosts = clientHosts;
    cluster.internet.onRequest = (socket, chunks) => {
      const { apiKey = -1 } = socket;
      if (FENCED_API_KEYS.includes(apiKey)) getOrInsert(this.#requests, apiKey, () => []).push({ socket, chunks });
    };
  }

  cutOff(node: SimulatedNode | undefined): boolean {
    const { internet, random, hosts } = this.#cluster;
    if (node === undefined) return false;
    const withClients = random.int(3) === 0;
    this.#cluster.trace(`${node.host} is cut off${withClients ? ' from clients too' : ''}`);
    internet.isolate(node.host, withClients ? [...hosts, ...this.#clientHosts()] : hosts);
    return true;
  }

  cutOneWay(): boolean {
    const { internet, hosts, random } = this.#cluster;
    const [from, to] = [pick(random, hosts), pick(random, hosts)];
    if (from === undefined || to === undefined || from === to) return false;
    this.#cluster.trace(`${from} > ${to} is cut`);
    internet.cut(from, to);
    return true;
  }

  heal(): boolean {
    const { internet } = this.#cluster;
    if (!internet.hasCuts) return false;
    this.#cluster.trace('all links work again');
    internet.heal();
    return true;
  }

  changeConditions(): boolean {
    const { internet, random } = this.#cluster;
    internet.conditions = {
      minDelayMs: 0.1,
      maxDelayMs: pick(random, [2, 2, 20, 300]),
      stallChance: pick(random, [0, 0, 0.01, 0.1]),
      stallMs: pick(random, [200, 3000]),
    };
    this.#cluster.trace(`conditions ${JSON.stringify(internet.conditions)}`);
    return true;
  }

  slowDownApis(): boolean {
    const { internet, random } = this.#cluster;
    internet.slowApis = {
      apiKeys: someOf(random, NODE_API_KEYS).slice(0, 4),
      delaysRequests: random.int(3) > 0,
      maxDelayMs: pick(random, [500, 4000]),
    };
    this.#cluster.trace(`slow APIs ${JSON.stringify(internet.slowApis)}`);
    return true;
  }

  /** Old requests arrive once more, as if an abandoned connection had kept an earlier attempt. */
  repeatOldRequests(): boolean {
    const { internet, random, clock } = this.#cluster;
    this.#cluster.trace('old requests arrive');
    const connect = internet.connectorOf({ host: 'past', clock: new ProcessClock(clock) });
    for (const requests of this.#requests.values()) {
      for (const { socket, chunks } of someOf(random, requests).slice(0, REPEATS_PER_API)) {
        const bytes = Buffer.concat(chunks);
        const stream = connect(socket.remoteAddress, socket.remotePort).on('error', () => {});
        stream.write(bytes.subarray(0, 4 + bytes.readInt32BE(0)));
        clock.schedule(REPEAT_TIMEOUT_MS, () => stream.destroy());
      }
    }
    return true;
  }

  breakConnections(): boolean {
    this.#cluster.trace('connections break');
    for (let i = this.#cluster.random.int(6); i >= 0; i--) this.#cluster.internet.breakOne();
    return true;
  }

  /** Ends all faults of the network. */
  stop(): void {
    const { internet } = this.#cluster;
    internet.conditions = CALM_LINKS;
    internet.slowApis = undefined;
    this.heal();
  }
}
