import { pollUntil } from '../../../common/base/async/deadline.ts';
import type { Clock } from '../../../common/base/clock.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { ClusterError, type ClusterLayout } from '../layout.ts';
import type { NodeProcess } from '../processes/node-process.ts';

const POLL_MS = 15;
const CONFIRM_TIMEOUT_MS = 5000;

/**
 * The network partitions between a cluster's nodes. Each node reads its blocked peers from a file (key `cutOffFrom`).
 */
export class NetworkPartitions {
  readonly #layout: ClusterLayout;
  readonly #fileSystem: FileSystem;
  readonly #clock: Clock;
  readonly #process: (id: number) => NodeProcess;

  constructor(layout: ClusterLayout, fileSystem: FileSystem, clock: Clock, process: (id: number) => NodeProcess) {
    this.#layout = layout;
    this.#fileSystem = fileSystem;
    this.#clock = clock;
    this.#process = process;
  }

  /**
   * Blocks the traffic between the groups of nodes in both directions. Earlier partitions of the named nodes are
   * replaced. Resolves when every running node has confirmed it.
   */
  partition(groups: readonly (readonly number[])[]): Promise<void> {
    const othersOf = (group: readonly number[]): number[] => groups.flat().filter((id) => !group.includes(id));
    return this.set(new Map(groups.flatMap((group) => group.map((id) => [id, othersOf(group)]))));
  }

  /** Sets the blocked peers of nodes. Resolves when every running one has confirmed its list. */
  async set(blockedPeers: ReadonlyMap<number, readonly number[]>): Promise<void> {
    for (const [id, others] of blockedPeers) this.#write(id, others);
    await this.#waitForConfirmation([...blockedPeers.keys()]);
  }

  /** Removes all network partitions. Resolves when every running node has confirmed it. */
  async heal(ids: readonly number[]): Promise<void> {
    for (const id of ids) if (this.#fileSystem.exists(this.#layout.faultsPath(id))) this.#write(id, []);
    await this.#waitForConfirmation(ids);
  }

  #write(id: number, peers: readonly number[]): void {
    this.#fileSystem.writeFileAtomically(this.#layout.faultsPath(id), JSON.stringify({ cutOffFrom: peers }));
  }

  blockedPeersOf(id: number): readonly number[] {
    const path = this.#layout.faultsPath(id);
    if (!this.#fileSystem.exists(path)) return [];
    const value = JSON.parse(this.#fileSystem.readFile(path).toString()) as { cutOffFrom?: unknown };
    return Array.isArray(value.cutOffFrom) ? value.cutOffFrom.filter((other) => typeof other === 'number') : [];
  }

  // A node confirms by copying the file to `.applied`. A stopped or paused node does so when it runs again.
  async #waitForConfirmation(ids: readonly number[]): Promise<void> {
    const isConfirmed = (id: number): boolean => {
      const path = this.#layout.faultsPath(id);
      if (this.#process(id).state() !== 'running' || !this.#fileSystem.exists(path)) return true;
      const applied = `${path}.applied`;
      return (
        this.#fileSystem.exists(applied) && this.#fileSystem.readFile(applied).equals(this.#fileSystem.readFile(path))
      );
    };
    const polling = { clock: this.#clock, timeoutMs: CONFIRM_TIMEOUT_MS, pauseMs: POLL_MS };
    if (await pollUntil(polling, () => ids.every(isConfirmed))) return;
    const missing = ids.filter((id) => !isConfirmed(id)).join(', ');
    throw new ClusterError(`node ${missing} did not confirm within ${CONFIRM_TIMEOUT_MS} ms`);
  }
}
