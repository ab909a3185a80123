import type { RaftCore } from '../raft-core.ts';

/** The delay between a voter's response and the next probe. */
const PAUSE_MS = 50;
const REQUEST = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.4.0' };

/**
 * Detects during shutdown whether a majority of the voters is still up. Raft itself finds that out only by its
 * timeouts, and a follower knows nothing of other followers. So this polls each voter with ApiVersions until the node
 * has stopped. Connecting to a stopped voter fails immediately; an unreachable host fails after the request timeout.
 */
export class VoterWatch {
  readonly #core: RaftCore;
  /** The voters whose last request has failed. */
  readonly #gone = new Set<number>();

  constructor(core: RaftCore) {
    this.#core = core;
    for (const { key } of core.control.voters.nodes) if (key.id !== core.localKey.id) this.#probe(key.id);
  }

  /** True when the reachable voters can neither elect a leader nor commit a record. */
  get isMajorityGone(): boolean {
    const { nodes } = this.#core.control.voters;
    const goneCount = nodes.filter(({ key }) => this.#gone.has(key.id)).length;
    return goneCount > 0 && 2 * goneCount >= nodes.length;
  }

  #probe(id: number): void {
    const core = this.#core;
    const { transport, clock, config, listenerName } = core.options;
    const destination = core.control.voters.destination(id, listenerName);
    if (core.isStopped || destination === undefined) return;
    transport.send(destination, 'ApiVersions', REQUEST, config.requestTimeoutMs, ({ error }) => {
      if (error === undefined) this.#gone.delete(id);
      else this.#gone.add(id);
      if (!core.isStopped) clock.schedule(PAUSE_MS, () => this.#probe(id), true);
    });
  }
}
