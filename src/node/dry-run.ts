import type { FileSystem } from '../common/base/system/files/file-system.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import type { NodeOptions } from './start-node.ts';
import { startNode } from './start-node.ts';
/**
 * Runs startup up to its first write or lock. By then configs, key stores, ports and data directories are validated, so
 * it throws the same errors as a real startup.
 * @param ownPorts the ports of the process that the node will replace
 */
export async function dryRunNode(options: NodeOptions, ownPorts: readonly number[] | 'all'): Promise<void> {
  let hasPassed = false;
  const pass = (): never => {
    hasPassed = true;
    throw new Error('the dry run has ended');
  };
  const { exists, isLink, list, readFile, fileSizeBytes } = nodeFileSystem;
  const writes = Object.fromEntries(Object.keys(nodeFileSystem).map((name) => [name, pass]));
  // A new data directory must not end the run before the existing ones are checked.
  const simulatedDirs = new Set<string>();
  const fileSystem: FileSystem = {
    ...{ ...nodeFileSystem, ...writes, exists, isLink, list, readFile, fileSizeBytes },
    makeDirectory: (path) => void (exists(path) || simulatedDirs.add(path)),
    restrictToOwner: () => {},
    isDirectory: (path) => simulatedDirs.has(path) || nodeFileSystem.isDirectory(path),
  };
  const environment = { ...options.environment, fileSystem };
  await startNode({ ...options, environment, http: undefined, dryRun: { ownPorts }, onOpened: pass }).catch(
    (error: unknown) => {
      if (!hasPassed) throw error;
    },
  );
  const { security } = options;
  // The renewal of a certificate is a write, and comes before the other checks.
  if (security.flags.tls)
    await dryRunNode({ ...options, security: { ...security, flags: { ...security.flags, tls: false } } }, ownPorts);
}
