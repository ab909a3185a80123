import { type Logger, silentLogger } from '../common/base/logger.ts';
import { FileInUseError } from '../common/base/system/files/file-lock.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { hasDataDirFiles, remainingFilesMessage, removeDataDir } from '../common/base/system/files/safe-removal.ts';
import type { BrokerServer } from '../server/broker/index.ts';

/** One listener serves all nodes of the process, because Node warns of more than ten. */
const toRemoveAtExit = new Set<EphemeralData>();

function removeAllAtExit(): void {
  for (const data of toRemoveAtExit) {
    try {
      data.broker?.abandon();
      data.remove(silentLogger);
    } catch {
      // The next start of a broker removes the remaining files.
    }
  }
}

/** The data of a node that is removed when the node is closed, or when the process ends before that. */
export class EphemeralData {
  /** Undefined while the directory has earlier data that the node has not started on: that may be another node's. */
  path: string | undefined;
  /** The broker on the directory. Its files are closed first, because Windows removes no directory with an open file. */
  broker: Pick<BrokerServer, 'abandon'> | undefined;
  readonly #logger: Logger;

  constructor(path: string | undefined, logger: Logger) {
    this.path = path !== undefined && hasDataDirFiles(nodeFileSystem, path) ? undefined : path;
    this.#logger = logger;
    if (toRemoveAtExit.size === 0) process.on('exit', removeAllAtExit);
    toRemoveAtExit.add(this);
  }

  /** Removes the broker's files. Other files in the directory are kept, and so is the data of another broker. */
  remove(logger = this.#logger): void {
    const { path } = this;
    try {
      const warning = path && remainingFilesMessage(path, removeDataDir(nodeFileSystem, path));
      if (warning) logger.warn(warning);
    } catch (error) {
      if (!(error instanceof FileInUseError)) throw error;
      logger.warn(`${path} is not removed: ${error.message}`);
    }
    toRemoveAtExit.delete(this);
    if (toRemoveAtExit.size === 0) process.off('exit', removeAllAtExit);
  }
}
