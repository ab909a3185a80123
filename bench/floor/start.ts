import { BackgroundProcess, createTempDir, removeTempDir } from '../../test/support/processes.ts';
import type { Broker } from '../support.ts';

/** A process that takes and serves records: a broker, or the floor. */
export type Server = Pick<Broker, 'bootstrap' | 'pid' | 'directory' | 'stop'>;

/** Starts the program of server.ts. With a key store it speaks TLS. */
export async function startFloor(keyStoreFile?: string): Promise<Server> {
  const directory = createTempDir();
  const args = ['scripts/run-ts.mjs', 'bench/floor/server.ts', directory, ...(keyStoreFile ? [keyStoreFile] : [])];
  const floor = new BackgroundProcess(process.execPath, args);
  const [, port] = await floor.untilPrinted(/listening on (\d+)\n/);
  const stop = async (): Promise<void> => {
    await floor.stop();
    removeTempDir(directory);
  };
  return { bootstrap: `localhost:${port}`, pid: floor.child.pid ?? 0, directory, stop };
}
