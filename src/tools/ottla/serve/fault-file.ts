import type { Clock, Timer } from '../../../base/clock.ts';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';

const POLL_MS = 100;

/**
 * Follows the file with which `ottla cluster` cuts a node off from others: `{"cutOffFrom":[2,3]}`. After the cut the node copies the
 * file to `<file>.applied` to inform the launcher. The file is polled, because signals and sockets do not work on every system.
 */
export function watchFaultFile(
  path: string,
  clock: Clock,
  apply: (nodeIds: readonly number[]) => void,
): { stop(): void } {
  let applied = '';
  let timer: Timer;
  const poll = (): void => {
    timer = clock.schedule(POLL_MS, poll);
    if (!nodeFileSystem.exists(path)) return;
    const text = nodeFileSystem.readFile(path).toString();
    if (text === applied) return;
    applied = text;
    apply(cutOffFrom(text));
    nodeFileSystem.writeFileAtomically(`${path}.applied`, text);
  };
  poll();
  return { stop: () => timer.cancel() };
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
