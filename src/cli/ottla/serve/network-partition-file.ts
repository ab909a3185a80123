import type { Clock, Timer } from '../../../common/base/clock.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { nodeFileSystem, watchFile } from '../../../common/base/system/files/file-system.ts';

const POLL_MS = 100;
/** With a file watcher, polling is only a fallback. Frequent polls would dominate an idle node's CPU time. */
const WATCHED_POLL_MS = 2000;
/** A file watcher delays process exit by several milliseconds, so short runs do without it. */
const POLLS_BEFORE_WATCH = 30;

/**
 * Watches the file through which `ottla cluster` simulates a network partition: `{"cutOffFrom":[2,3]}` lists the
 * unreachable nodes. The node acknowledges by copying it to `<file>.applied`. A file is used because signals and
 * sockets do not work on every system.
 */
export function watchNetworkPartitionFile(
  path: string,
  clock: Clock,
  apply: (nodeIds: readonly number[]) => void,
): { stop(): void } {
  let applied = '';
  let timer: Timer;
  const read = (): void => {
    if (!nodeFileSystem.exists(path)) return;
    const text = nodeFileSystem.readFile(path).toString();
    if (text === applied) return;
    applied = text;
    apply(parseBlockedNodes(text));
    nodeFileSystem.writeFileAtomically(`${path}.applied`, text);
  };
  let watcher: ReturnType<typeof watchFile>;
  let pollCount = 0;
  const poll = (): void => {
    if (++pollCount === POLLS_BEFORE_WATCH) watcher = watchFile(path, read);
    timer = clock.schedule(watcher === undefined ? POLL_MS : WATCHED_POLL_MS, poll);
    read();
  };
  poll();
  return {
    stop: () => {
      timer.cancel();
      watcher?.close();
    },
  };
}

// The launcher replaces the file atomically, so it is always complete. Any other content means no network partition.
function parseBlockedNodes(text: string): number[] {
  const ids = parseObject(text)?.['cutOffFrom'];
  return Array.isArray(ids) ? ids.filter((id) => typeof id === 'number') : [];
}
