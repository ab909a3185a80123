import { existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifyProcess } from '../processes/process-identity.ts';
import { nodeFileSystem } from './file-system.ts';
import { removeDataDir } from './safe-removal.ts';

/** The variable that names the system's temporary folder. */
export const TEMPORARY_FOLDER_VARIABLE = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';

/** Makes a folder in the system's temporary folder. Its name contains `kind` and the id of this process. */
export function makeTemporaryFolder(kind: string): string {
  return mkdtempSync(join(tmpdir(), `ottla-${kind}-${process.pid}-`));
}

/** Folders of this `kind` whose process ended without removing them. Folders without the file `mark` are left out. */
export function abandonedFolders(kind: string, mark: string): string[] {
  const pattern = new RegExp(`^ottla-${kind}-(\\d+)-\\w{6}$`);
  return readdirSync(tmpdir())
    .filter((name) => {
      const pid = pattern.exec(name)?.[1];
      return pid !== undefined && existsSync(join(tmpdir(), name, mark)) && identifyProcess(Number(pid)) === undefined;
    })
    .map((name) => join(tmpdir(), name));
}

const BROKER = 'broker';

/** Makes the folder of a broker that keeps no data, and removes the folders of such brokers that were killed. */
export function makeBrokerFolder(): string {
  for (const folder of abandonedFolders(BROKER, '.lock')) {
    try {
      removeDataDir(nodeFileSystem, folder);
    } catch {
      // Its broker runs in another container, it belongs to another user, or another process is removing it.
    }
  }
  return makeTemporaryFolder(BROKER);
}
