import type { Clock } from '../../../base/clock.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type ClusterStatus, clusterStatus, withProcesses } from '../../../cluster/status.ts';

const UPDATE_MS = 1000;
/** A live view asks again soon, so it need not wait for an election. */
const PATIENCE_MS = 2000;
/** The interval at which a view checks for changes. */
export const VIEW_POLL_MS = 100;

/**
 * The status of a cluster for a live view. Every second it asks the brokers; a process that ended or was paused is shown at once.
 * During an election, the last answer of the brokers stays visible.
 */
export class LiveStatus {
  readonly #clock: Clock;
  #lastStatus: ClusterStatus | undefined;
  #failure: unknown;
  #isUpdating = false;
  #nextUpdateMs = 0;
  #shownStates = '';

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The status to show now; undefined when nothing has changed. */
  poll(cluster: Cluster): ClusterStatus | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    if (!this.#isUpdating && this.#clock.monotonicMs() >= this.#nextUpdateMs) void this.#update(cluster);
    const states = cluster.nodes.map(({ id }) => `${id} ${cluster.process(id).state()}`).join();
    if (this.#lastStatus === undefined || states === this.#shownStates) return undefined;
    this.#shownStates = states;
    return withProcesses(this.#lastStatus, cluster);
  }

  async #update(cluster: Cluster): Promise<void> {
    this.#isUpdating = true;
    this.#nextUpdateMs = this.#clock.monotonicMs() + UPDATE_MS;
    try {
      this.#lastStatus = await clusterStatus(cluster, PATIENCE_MS);
      this.#shownStates = '';
    } catch (error) {
      this.#failure = error;
    }
    this.#isUpdating = false;
  }
}
