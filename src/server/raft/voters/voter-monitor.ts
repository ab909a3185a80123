import type { RaftCore } from '../raft-core.ts';

/** The delay between a voter's response and the next probe. */
const PROBE_INTERVAL_MS = 50;
const REQUEST = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.4.0' };

/**
 * Detects during shutdown whether a majority of the voters is still up. Raft itself finds that out only by its
 * timeouts, and a follower knows nothing of other followers. So this polls each voter with ApiVersions until the node
 * has stopped. Connecting to a stopped voter fails immediately; an unreachable host fails after the request timeout.
 */
export class VoterMonitor {
  readonly #core: RaftCore;
  /** The voters whose last request has failed. */
  readonly #unreachable = new Set<number>();

  constructor(core: RaftCore) {
    this.#core = core;
    for (const { key } of core.controlState.voters.nodes) if (key.id !== core.localKey.id) this.#probe(key.id);
  }

  /** True when the reachable voters can neither elect a leader nor commit a record. */
  get isQuorumLost(): boolean {
    const { nodes } = this.#core.controlState.voters;
    const unreachableCount = nodes.filter(({ key }) => this.#unreachable.has(key.id)).length;
    return unreachableCount > 0 && 2 * unreachableCount >= nodes.length;
  }

  #probe(id: number): void {
    const core = this.#core;
    const { transport, clock, config, listenerName } = core.options;
    const destination = core.controlState.voters.destination(id, listenerName);
    if (core.isStopped || destination === undefined) return;
    transport.send(destination, 'ApiVersions', REQUEST, config.requestTimeoutMs, ({ error }) => {
      if (error === undefined) this.#unreachable.delete(id);
      else this.#unreachable.add(id);
      if (!core.isStopped) clock.schedule(PROBE_INTERVAL_MS, () => this.#probe(id), true);
    });
  }
}
