import type { SimulatedCluster } from './simulated-cluster.ts';

const MAX_REFUSING_MS = 1500;

export const NO_FALSE_SIGNAL_COUNTS = {
  /** Brokers that were fenced for a refused connection while they served clients. */
  falselyFencedBrokers: 0,
  /** Group members that were removed for a closed connection, and came back later. */
  falselyRemovedMembers: 0,
  /** The number of times the quorum leader looked dead to other nodes. */
  falselyDeadControllers: 0,
};

/** Makes running nodes look dead, as `Workload.hideMember` does for members. That may cost an election or a rebalance, but no record or commit. */
export class FalseSignals {
  readonly counts = { ...NO_FALSE_SIGNAL_COUNTS };
  readonly #cluster: SimulatedCluster;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    cluster.onLog = (message) => {
      const fencedId = /^broker (\d+) is fenced: its port refuses/.exec(message)?.[1];
      if (cluster.nodes[Number(fencedId) - 1]?.isReady) this.counts.falselyFencedBrokers++;
      if (message.includes('disconnected without leaving')) this.counts.falselyRemovedMembers++;
    };
  }

  /** Clients still reach the node, so a deposed leader keeps getting their writes. */
  hideNode(): void {
    const { nodes, hosts, random, internet } = this.#cluster;
    const node = nodes[random.int(nodes.length)];
    const peers = hosts.filter((host) => host !== node?.host && random.int(5) > 0);
    if (!node?.isRunning || peers.length === 0) return;
    this.#cluster.trace(`${node.host} looks dead to ${peers}`);
    if (node.server?.internals.raft.isLeader) this.counts.falselyDeadControllers++;
    internet.refuse(node.host, peers, random.int(MAX_REFUSING_MS));
  }
}
