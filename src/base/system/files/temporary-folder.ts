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

/** The folders of this `kind`, with the ids of the processes that have made them. */
export function temporaryFolders(kind: string): { readonly folder: string; readonly pid: number }[] {
  const pattern = new RegExp(`^ottla-${kind}-(\\d+)-\\w{6}$`);
  return readdirSync(tmpdir()).flatMap((name) => {
    const pid = pattern.exec(name)?.[1];
    return pid === undefined ? [] : { folder: join(tmpdir(), name), pid: Number(pid) };
  });
}

/** Folders of this `kind` whose process ended without removing them. Folders without the file `mark` are left out. */
export function abandonedFolders(kind: string, mark: string): string[] {
  return temporaryFolders(kind).flatMap(({ folder, pid }) =>
    existsSync(join(folder, mark)) && identifyProcess(pid) === undefined ? folder : [],
  );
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
