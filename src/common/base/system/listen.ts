/**
 * Binds ports. Clients reach this machine as `localhost`, so a port is in use when a process listens on either loopback
 * address.
 * A successful bind is not enough: macOS and Windows allow it beside a wildcard listener, and no OS compares 127.0.0.1
 * with ::1.
 */
import { connect, createServer, type Server } from 'node:net';
import { isLocalhost, isWildcard } from '../hosts.ts';

/** Linux refuses to bind one address beside a listener on all addresses. macOS and Windows allow it, and give it that address's clients. */
const HAS_EXCLUSIVE_BINDS = process.platform === 'linux';
/** A closed port refuses the connection at once. A timeout means a listener with a full backlog, or a packet filter. */
const CONNECT_TIMEOUT_MS = 250;
const MAX_FREE_PORT_TRIES = 20;

/** A port that was bound. */
export interface BoundPort {
  readonly port: number;
  close(): void;
}

interface Address {
  readonly host: string;
  readonly port: number;
}

export function isPort(port: number): boolean {
  return port === (port & 0xffff);
}

/** Lets a server listen, whoever else has the port on other addresses. Rejects with the system's error. */
export function bindServer(server: Server, options: Address & { readonly backlog?: number }): Promise<BoundPort> {
  return new Promise((resolve, reject) => {
    const onListening = (): void => {
      server.off('error', onError);
      const address = server.address();
      const port = typeof address === 'object' && address !== null ? address.port : options.port;
      resolve({ port, close: () => void server.close() });
    };
    const onError = (error: Error): void => {
      server.off('listening', onListening);
      reject(error);
    };
    server.once('listening', onListening).once('error', onError);
    server.listen(options);
  });
}

/**
 * Describes why a bind failed, when another port would help; the text follows "the port" in a message. Windows reserves
 * ranges of ports, and rejects them with EACCES. It has no privileged ports.
 */
export function bindFailureReason(error: unknown): string | undefined {
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  if (code === 'EACCES' && process.platform === 'win32') return 'is reserved by Windows, as for Hyper-V or WSL';
  return code === 'EADDRINUSE' ? 'is in use' : undefined;
}

function isInUseError(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
}

/** False also when the machine lacks the address, as one without IPv6 does. */
function isBound(address: Address): Promise<boolean> {
  const server = createServer((socket) => socket.destroy());
  return bindServer(server, address).then((bound) => {
    bound.close();
    return false;
  }, isInUseError);
}

function tryToConnect(address: Address): Promise<'accepted' | 'refused' | 'inconclusive'> {
  return new Promise((resolve) => {
    const socket = connect({ ...address, timeout: CONNECT_TIMEOUT_MS });
    socket.once('connect', () => {
      // The system may give the socket the very port that it connects to. An ordinary close would then block that port for a minute.
      const isSelf = socket.localPort === address.port;
      if (isSelf) socket.resetAndDestroy();
      else socket.destroy();
      socket.once('close', () => resolve(isSelf ? 'refused' : 'accepted'));
    });
    socket.once('timeout', () => {
      socket.destroy();
      resolve('inconclusive');
    });
    // macOS resets the connection when the backlog is full.
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      resolve(code === 'ECONNRESET' ? 'inconclusive' : 'refused'),
    );
  });
}

/** Also true for a paused process, because the OS accepts its connections. */
async function hasListener(address: Address, hasExclusiveBinds: boolean): Promise<boolean> {
  const outcome = await tryToConnect(address);
  if (outcome !== 'inconclusive') return outcome === 'accepted';
  if (await isBound(address)) return true;
  return !hasExclusiveBinds && isBound({ ...address, host: address.host === '::1' ? '::' : '0.0.0.0' });
}

async function hasLoopbackListener(port: number, hasExclusiveBinds: boolean): Promise<boolean> {
  // A forwarded port may accept connections although nothing has bound it, also on Linux.
  if (await hasListener({ host: '127.0.0.1', port }, hasExclusiveBinds)) return true;
  // The first connection by IPv6 takes 7 ms. A refused bind alone proves nothing, because an outgoing connection may have the port.
  const ipv6 = { host: '::1', port };
  return (!hasExclusiveBinds || (await isBound(ipv6))) && hasListener(ipv6, hasExclusiveBinds);
}

/** Returns undefined when the port that the system has chosen is in use on another address. */
async function bindAnyPort<Bound extends BoundPort>(
  host: string,
  bind: (port: number) => Promise<Bound>,
  hasExclusiveBinds: boolean,
): Promise<Bound | undefined> {
  const bound = await bind(0);
  const { port } = bound;
  if (hasExclusiveBinds) {
    const otherLoopback = host === '::1' ? '127.0.0.1' : '::1';
    if (host === '::' || host === 'localhost' || !(await isBound({ host: otherLoopback, port }))) return bound;
  }
  bound.close();
  if (hasExclusiveBinds || (await hasLoopbackListener(port, false))) return undefined;
  return bind(port).catch((error: unknown) => (isInUseError(error) ? undefined : Promise.reject(error)));
}

/**
 * Calls `bind` for a port on which nothing listens; port 0 takes a free one. Rejects with the error of `bind`, or with
 * EADDRINUSE. Without the check, this process could take over the clients of another one for as long as it runs.
 */
export async function bindUnused<Bound extends BoundPort>(
  { host, port }: Address,
  bind: (port: number) => Promise<Bound>,
  hasExclusiveBinds = HAS_EXCLUSIVE_BINDS,
): Promise<Bound> {
  const servesLocalhost = isLocalhost(host) || isWildcard(host);
  if (!servesLocalhost || !isPort(port)) return bind(port);
  if (port !== 0 && !(await hasLoopbackListener(port, hasExclusiveBinds))) return bind(port);
  for (let tries = 0; port === 0 && tries < MAX_FREE_PORT_TRIES; tries++) {
    const bound = await bindAnyPort(host, bind, hasExclusiveBinds);
    if (bound !== undefined) return bound;
  }
  const error = new Error(`listen EADDRINUSE: a program answers on localhost:${port}`);
  throw Object.assign(error, { code: 'EADDRINUSE', syscall: 'listen', address: host, port });
}

/** Lets a server listen on a port that is not in use. Resolves to the port. Rejects like {@link bindUnused}. */
export async function listenOn(server: Server, host: string, port: number): Promise<number> {
  const bound = await bindUnused({ host, port }, (chosen) => bindServer(server, { host, port: chosen }));
  // A failed accept must not end the process; the server goes on.
  server.on('error', () => {});
  return bound.port;
}
