import type { Server } from 'node:net';
import { isNode } from './runtime.ts';

const LOOPBACK_FAMILIES: ReadonlyMap<string, number> = new Map([
  ['127.0.0.1', 4],
  ['::1', 6],
]);

/**
 * Does the same as `server.listen`. That method first loads node:dns and node:cluster and compiles the pattern of IPv6 addresses,
 * which takes 10 ms. A loopback address needs none of it, so it goes straight to the last step, where Node still has that.
 */
export function startListening(
  server: Server,
  options: { readonly host: string; readonly port: number; readonly backlog?: number },
  onListening: () => void,
): void {
  const { host, port, backlog } = options;
  const family = LOOPBACK_FAMILIES.get(host);
  const bind: unknown = isNode && Reflect.get(server, '_listen2');
  const isValidPort = port === (port & 0xffff);
  server.once('listening', onListening);
  if (typeof bind === 'function' && family !== undefined && isValidPort) bind.call(server, host, port, family, backlog);
  else server.listen(options);
}

/** Lets a server listen. Resolves to its port, which the system chooses for port 0. Rejects with the system's error. */
export function listenOn(server: Server, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    startListening(server, { host, port }, () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : port);
    });
  });
}
