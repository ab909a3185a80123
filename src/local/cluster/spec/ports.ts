import { createServer, type Server } from 'node:net';
import { systemRandom } from '../../../common/base/random.ts';
import { ephemeralPorts, type PortRange } from '../../../common/base/system/ephemeral-ports.ts';
import { bindFailureReason, listenOn } from '../../../common/base/system/listen.ts';
import { PortError } from '../layout.ts';

/** The number of ports that are tried before any free port is taken. */
const MAX_TRIES = 100;
/** Clusters that start at the same time would often choose the same port of a smaller range. */
const MIN_RANGE_SIZE = 4000;
const MAX_RANGE_SIZE = 16_000;
/** Lower ports belong to known services, and browsers reject some of them. */
const LOWEST_PORT = 10_100;

/**
 * The range from which nodes get free ports. A node must get its ports again at each start, and an outgoing connection can take an
 * ephemeral port meanwhile. Undefined when nearly all ports are ephemeral.
 */
export function nonEphemeralPorts(ephemeral: PortRange): PortRange | undefined {
  const above = { first: Math.max(LOWEST_PORT, ephemeral.last + 1), last: 65_535 };
  const below = { first: Math.max(LOWEST_PORT, ephemeral.first - MAX_RANGE_SIZE), last: ephemeral.first - 1 };
  return [above, below].find(({ first, last }) => last - first >= MIN_RANGE_SIZE);
}

/**
 * Lists the candidates for each requested port. Each free port comes from its own slice of the range, at the same
 * random offset. Two clusters then collide less often than with a random number for each port.
 */
function candidatesFor(requestedPorts: readonly number[]): number[][] {
  const range = requestedPorts.includes(0) ? nonEphemeralPorts(ephemeralPorts()) : undefined;
  if (range === undefined) return requestedPorts.map((port) => [port]);
  const size = Math.floor((range.last - range.first) / requestedPorts.length);
  // Test suites may seed Math.random alike in all their processes.
  const offset = systemRandom.bytes(4).readUInt32LE();
  const portsInSlice = (slice: number) =>
    Array.from({ length: MAX_TRIES }, (_, i) => range.first + slice * size + ((offset + i) % size));
  return requestedPorts.map((port, slice) => (port === 0 ? [...portsInSlice(slice), 0] : [port]));
}

/** Listens on the first port that is free. Throws PortError for the last one. */
async function listenOnFirst([port = 0, ...others]: readonly number[]): Promise<{ server: Server; port: number }> {
  // A client that waits for the cluster connects to this port, too. Its connection would keep `close` from ending.
  const server = createServer((socket) => socket.destroy());
  try {
    return { server, port: await listenOn(server, '127.0.0.1', port) };
  } catch (error) {
    if (others.length > 0) return listenOnFirst(others);
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EADDRINUSE') throw new PortError(port, `port ${port} is in use by another process`);
    throw new PortError(port, `port ${port} ${bindFailureReason(error) ?? `cannot be used (${code})`}`);
  }
}

/**
 * Listens on all of the ports at the same time to check that they are free, then releases them. Port 0 takes a free one of
 * {@link nonEphemeralPorts}. Returns the ports in the same order. Throws ClusterError with the port that is in use.
 */
export async function probePorts(requestedPorts: readonly number[]): Promise<number[]> {
  const servers: Server[] = [];
  const ports: number[] = [];
  try {
    for (const candidates of candidatesFor(requestedPorts)) {
      const { server, port } = await listenOnFirst(candidates);
      servers.push(server);
      ports.push(port);
    }
    return ports;
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }
}

export async function isPortFree(port: number): Promise<boolean> {
  return probePorts([port]).then(
    () => true,
    () => false,
  );
}

/** The first free port from `first` on; 0 when the next ports are all in use. */
export async function nextFreePort(first: number): Promise<number> {
  for (let port = first; port < Math.min(first + MAX_TRIES, 65_536); port++) if (await isPortFree(port)) return port;
  return 0;
}

/** The OS does not know that the ports in `taken` are already reserved. */
export async function freePorts(count: number, taken: readonly number[]): Promise<number[]> {
  const free = await probePorts(Array<number>(count + taken.length).fill(0));
  return free.filter((port) => !taken.includes(port)).slice(0, count);
}
