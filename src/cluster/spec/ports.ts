import { createServer, type Server } from 'node:net';
import { ClusterError, PortError } from '../layout.ts';

function listen(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    // A client that waits for the cluster connects to this port, too. Its connection would keep `close` from ending.
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'is in use by another process' : `cannot be used (${error.code})`;
      reject(new PortError(port, why));
    });
    server.listen(port, 'localhost', () => resolve(server));
  });
}

/**
 * Listens on all of the ports at the same time to check that they are free, then releases them. Port 0 takes any free port.
 * Returns the ports in the same order. Throws ClusterError with the port that is in use.
 */
export async function claimPorts(wanted: readonly number[]): Promise<number[]> {
  const servers: Server[] = [];
  try {
    for (const port of wanted) servers.push(await listen(port));
    return servers.map((server) => {
      const address = server.address();
      if (address === null || typeof address === 'string') throw new ClusterError('the system assigned no port');
      return address.port;
    });
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }
}

export async function isFree(port: number): Promise<boolean> {
  return claimPorts([port]).then(
    () => true,
    () => false,
  );
}

/** The number of ports that are tried before any free port is taken. */
const MAX_TRIES = 100;

/** The first free port from `first` on; 0 when the next ports are all in use. */
export async function nextFreePort(first: number): Promise<number> {
  for (let port = first; port < Math.min(first + MAX_TRIES, 65_536); port++) if (await isFree(port)) return port;
  return 0;
}
