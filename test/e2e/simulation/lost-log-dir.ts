import type { Random } from '../../../src/common/base/random.ts';
import { LOG_SUFFIX } from '../../../src/server/log/segments/log-files.ts';
import type { SimulatedFileSystem } from './simulated-file-system.ts';

/** Removes the directory of a partition, all its files, or its segments. Returns what happened, in words. */
export function loseDirectory(disk: SimulatedFileSystem, directory: string, random: Random): string {
  const how = ['is removed', 'is emptied', 'loses its segments'][random.int(3)] ?? '';
  for (const name of disk.list(directory)) {
    if (how !== 'loses its segments' || name.includes(LOG_SUFFIX)) disk.remove(`${directory}/${name}`);
  }
  if (how === 'is removed') disk.removeDirectory(directory);
  // A later power failure must not bring the files back.
  disk.syncDirectory(directory);
  disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
  return `${directory} ${how}`;
}
