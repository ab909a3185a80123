import { existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifyProcess } from '../processes/process-identity.ts';
import { nodeFileSystem } from './file-system.ts';
import { removeDataDir } from './safe-removal.ts';

/** The variable that names the system's temporary directory. */
export const TEMPORARY_DIRECTORY_VARIABLE = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';

/** Makes a directory in the system's temporary directory. Its name contains `kind` and the id of this process. */
export function makeTemporaryDirectory(kind: string): string {
  return mkdtempSync(join(tmpdir(), `ottla-${kind}-${process.pid}-`));
}

/** The directories of this `kind`, with the ids of the processes that have made them. */
export function temporaryDirectories(kind: string): { readonly directory: string; readonly pid: number }[] {
  const pattern = new RegExp(`^ottla-${kind}-(\\d+)-\\w{6}$`);
  return readdirSync(tmpdir()).flatMap((name) => {
    const pid = pattern.exec(name)?.[1];
    return pid === undefined ? [] : { directory: join(tmpdir(), name), pid: Number(pid) };
  });
}

/**
 * Directories of this `kind` whose process exited without removing them. Directories without `markerFile` are skipped.
 */
export function abandonedDirectories(kind: string, markerFile: string): string[] {
  return temporaryDirectories(kind).flatMap(({ directory, pid }) =>
    existsSync(join(directory, markerFile)) && identifyProcess(pid) === undefined ? directory : [],
  );
}

/** Makes a directory for data that stays. No release takes it for an abandoned one. */
export function makeKeptDirectory(): string {
  return makeTemporaryDirectory('data');
}

const BROKER = 'broker';

/** Makes the directory of a broker that keeps no data, and removes the directories of such brokers that were killed. */
export function makeBrokerDirectory(): string {
  for (const directory of abandonedDirectories(BROKER, '.lock')) {
    try {
      removeDataDir(nodeFileSystem, directory);
    } catch {
      // Its broker runs in another container, it belongs to another user, or another process is removing it.
    }
  }
  return makeTemporaryDirectory(BROKER);
}
