import type { Clock, Timer } from '../../../base/clock.ts';
import { parseObject } from '../../../base/json-object.ts';
import { nodeFileSystem, watchFile } from '../../../base/system/files/file-system.ts';

const POLL_MS = 100;
/** Polls of a watched file only find what the watch has missed. Frequent ones would be much of an idle node's work. */
const WATCHED_POLL_MS = 2000;
/** A process with a watch takes several milliseconds longer to end, so a short run does without it. */
const POLLS_BEFORE_WATCH = 30;

/**
 * Follows the file with which `ottla cluster` cuts a node off from others: `{"cutOffFrom":[2,3]}`. After the cut the node copies the
 * file to `<file>.applied` to inform the launcher. It is a file, because signals and sockets do not work on every system.
 */
export function watchFaultFile(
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
    apply(cutOffFrom(text));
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

// The launcher replaces the file atomically, so it is always complete. Any other content means that there is no cut.
function cutOffFrom(text: string): number[] {
  const ids = parseObject(text)?.['cutOffFrom'];
  return Array.isArray(ids) ? ids.filter((id) => typeof id === 'number') : [];
}
