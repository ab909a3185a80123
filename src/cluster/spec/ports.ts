import { createServer, type Server } from 'node:net';
import { listenOn } from '../../base/system/listen.ts';
import { PortError } from '../layout.ts';

/**
 * Listens on all of the ports at the same time to check that they are free, then releases them. Port 0 takes any free port.
 * Returns the ports in the same order. Throws ClusterError with the port that is in use.
 */
export async function claimPorts(wanted: readonly number[]): Promise<number[]> {
  const servers: Server[] = [];
  const ports: number[] = [];
  try {
    for (const port of wanted) {
      // A client that waits for the cluster connects to this port, too. Its connection would keep `close` from ending.
      const server = createServer((socket) => socket.destroy());
      const refuse = ({ code }: NodeJS.ErrnoException): never => {
        throw new PortError(port, code === 'EADDRINUSE' ? 'is in use by another process' : `cannot be used (${code})`);
      };
      ports.push(await listenOn(server, '127.0.0.1', port).catch(refuse));
      servers.push(server);
    }
    return ports;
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
