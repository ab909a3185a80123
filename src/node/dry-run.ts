import { nodeFileSystem } from '../base/system/files/file-system.ts';
import type { NodeOptions } from './start-node.ts';
import { startNode } from './start-node.ts';
/**
 * Runs a start up to its first write or lock. By then it has checked its configs, key stores, ports and data directories, so it
 * throws what the real start would throw for them.
 * @param ownPorts the ports of the process that the node will replace
 */
export async function dryRunNode(options: NodeOptions, ownPorts: readonly number[] | 'all'): Promise<void> {
  let hasPassed = false;
  const pass = (): never => {
    hasPassed = true;
    throw new Error('the dry run has ended');
  };
  const { exists, isDirectory, isLink, list, readFile, fileSizeBytes } = nodeFileSystem;
  const makeDirectory = (path: string): void => void (exists(path) || pass());
  const writes = Object.fromEntries(Object.keys(nodeFileSystem).map((name) => [name, pass]));
  const fileSystem = {
    ...nodeFileSystem,
    ...writes,
    exists,
    isDirectory,
    isLink,
    list,
    readFile,
    fileSizeBytes,
    makeDirectory,
  };
  const environment = { ...options.environment, fileSystem };
  await startNode({ ...options, environment, http: undefined, dryRun: { ownPorts }, onOpened: pass }).catch(
    (error: unknown) => {
      if (!hasPassed) throw error;
    },
  );
}
