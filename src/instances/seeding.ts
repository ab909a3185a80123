/**
 * Marks a local cluster that is loading its initial data (`--seed`). Its brokers already respond, but it is not ready.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import {
  removeRuntimeFile,
  runtimeDirectories,
  writeRuntimeState,
} from '../common/base/system/files/runtime-directory.ts';
import { findProcess, identifySelf } from '../common/base/system/processes/process-identity.ts';

const fileOf = (clusterId: string): string => `${encodeURIComponent(clusterId)}.seeding`;

/** Returns the function that removes the marker. A start does not fail for a marker that cannot be written. */
export function markSeeding(clusterId: string, env: NodeJS.ProcessEnv): () => void {
  const path = attempt(() =>
    writeRuntimeState(env, (directory) => {
      writeFileSync(join(directory, fileOf(clusterId)), JSON.stringify(identifySelf()));
      return join(directory, fileOf(clusterId));
    }),
  );
  return () => void (path && attempt(() => removeRuntimeFile(path)));
}

/** The marker of a killed process does not count. */
export function isSeeding(clusterId: string, env: NodeJS.ProcessEnv): boolean {
  return runtimeDirectories(env).some((directory) =>
    attempt(() => findProcess(JSON.parse(readFileSync(join(directory, fileOf(clusterId)), 'utf8')))),
  );
}
