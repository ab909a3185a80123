import { watch } from 'node:fs';
import { basename, dirname } from 'node:path';

/**
 * Calls `onChange` when a file is created, replaced or changed. A shared folder may miss changes. Returns undefined when the system
 * cannot watch: only Linux is asked, because on Windows a watch keeps the folder in use.
 */
export function watchFile(path: string, onChange: () => void): { close(): void } | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    const watcher = watch(dirname(path), { persistent: false }, (_, name) => {
      if (name === basename(path)) onChange();
    });
    return watcher.on('error', () => watcher.close());
  } catch {
    // The user may have no watches left.
    return undefined;
  }
}
