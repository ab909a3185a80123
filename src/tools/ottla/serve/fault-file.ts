import type { Clock, Timer } from '../../../base/clock.ts';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';

const POLL_MS = 100;

/**
 * The file with which `ottla cluster` cuts a node off from others: `{"cutOffFrom":[2,3]}`. After the cut the node copies the
 * file to `<file>.applied` to inform the launcher. The file is polled, because signals and sockets do not work on every system.
 */
export class FaultFile {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #apply: (nodeIds: readonly number[]) => void;
  #applied = '';
  #timer: Timer | undefined;

  private constructor(path: string, clock: Clock, apply: (nodeIds: readonly number[]) => void) {
    this.#path = path;
    this.#clock = clock;
    this.#apply = apply;
  }

  static watch(path: string, clock: Clock, apply: (nodeIds: readonly number[]) => void): FaultFile {
    const file = new FaultFile(path, clock, apply);
    file.#poll();
    return file;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #poll(): void {
    this.#timer = this.#clock.schedule(POLL_MS, () => this.#poll());
    if (!nodeFileSystem.exists(this.#path)) return;
    const text = nodeFileSystem.readFile(this.#path).toString();
    if (text === this.#applied) return;
    this.#applied = text;
    this.#apply(cutOffFrom(text));
    nodeFileSystem.writeFileAtomically(`${this.#path}.applied`, text);
  }
}

// The launcher replaces the file atomically, so it is always complete. Any other content means that there is no cut.
function cutOffFrom(text: string): number[] {
  try {
    const value = JSON.parse(text) as { cutOffFrom?: unknown };
    return Array.isArray(value.cutOffFrom) ? value.cutOffFrom.filter((id) => typeof id === 'number') : [];
  } catch {
    return [];
  }
}
