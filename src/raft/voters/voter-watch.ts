import type { RaftCore } from '../raft-core.ts';

/** The time between an answer of a voter and the next question. */
const PAUSE_MS = 50;
const REQUEST = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.4.0' };

/**
 * Tells a stopping node whether a majority of the voters still runs. Raft itself finds that out only by its timeouts, and a follower
 * knows nothing of other followers. So this asks each voter for its versions, again and again, until the node has stopped. The
 * connection to a voter that has stopped fails at once; a voter whose machine is gone fails after the request timeout.
 */
export class VoterWatch {
  readonly #core: RaftCore;
  /** The voters whose last request has failed. */
  readonly #gone = new Set<number>();

  constructor(core: RaftCore) {
    this.#core = core;
    for (const { key } of core.control.voters.nodes) if (key.id !== core.localKey.id) this.#probe(key.id);
  }

  /** True when so many voters are gone that the others can neither elect a leader nor commit a record. */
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
