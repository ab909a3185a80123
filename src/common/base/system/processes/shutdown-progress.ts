/** The file through which a node reports a slow shutdown. Its listeners are closed by then. */
import { attempt } from '../../errors.ts';
import { parseObject } from '../../json-object.ts';
import type { FileSystem } from '../files/file-system.ts';

/** It lies beside the lock of each data directory. */
export const SHUTDOWN_PROGRESS_FILE = '.shutdown-progress';

export interface ShutdownProgress {
  /** The number of completed disk operations. Time alone never increases it. */
  readonly steps: number;
  readonly flushedLogs: number;
  /** The number of logs that had unflushed records. */
  readonly totalLogs: number;
}

/** Undefined when there is no valid report. Nodes up to 0.7.0 write none. */
export function readShutdownProgress(fileSystem: FileSystem, dataDir: string): ShutdownProgress | undefined {
  const text = attempt(() => fileSystem.readFile(`${dataDir}/${SHUTDOWN_PROGRESS_FILE}`).toString());
  const { steps, flushedLogs, totalLogs } = parseObject(text ?? '') ?? {};
  if (typeof steps !== 'number' || typeof flushedLogs !== 'number' || typeof totalLogs !== 'number') return undefined;
  return { steps, flushedLogs, totalLogs };
}
