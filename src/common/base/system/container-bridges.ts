/**
 * Finds the bridges of Docker and Podman. Only Linux has them; Docker Desktop forwards to the loopback address instead. The tables
 * of the kernel are read, because `os.networkInterfaces` leaves out a bridge without a running container.
 */
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { endianness } from 'node:os';
import { addressBytes } from '../java/host-address.ts';

export const MAY_HAVE_BRIDGES = process.platform === 'linux';

/** The names that the engines choose. `br0` or `br-lan` is a bridge to a real network. */
const BRIDGE_NAME = /^(?:docker\d+|docker_gwbridge|br-[0-9a-f]{12}|(?:cni-)?podman\d+)$/;

export interface Bridge {
  readonly name: string;
  /** This machine's IPv4 address on the bridge. */
  readonly address: string;
}

interface Route {
  readonly device: string;
  readonly network: number;
  readonly mask: number;
  readonly metric: number;
  readonly hasGateway: boolean;
}

function kernelTable(name: string): string {
  try {
    return MAY_HAVE_BRIDGES ? readFileSync(`/proc/net/${name}`, 'latin1') : '';
  } catch {
    // Some sandboxes have no such table. No peer counts as a container then.
    return '';
  }
}

/** The kernel prints an address as a number in the byte order of the machine. */
function addressNumber(hex: string): number {
  const bytes = Buffer.from(hex, 'hex');
  return endianness() === 'LE' ? bytes.readUInt32LE() : bytes.readUInt32BE();
}

/** The routes in the order in which the kernel prefers them. */
function readRoutes(): Route[] {
  const lines = kernelTable('route').matchAll(/^(\S+)\t(\w{8})\t(\w{8})\t\w+\t\d+\t\d+\t(-?\d+)\t(\w{8})\t/gm);
  return Array.from(lines, ([, device = '', network = '', gateway = '', metric, mask = '']) => ({
    device,
    network: addressNumber(network),
    mask: addressNumber(mask),
    metric: Number(metric) >>> 0,
    hasGateway: addressNumber(gateway) !== 0,
  })).sort((one, other) => other.mask - one.mask || one.metric - other.metric);
}

function isContainerRoute({ device, hasGateway }: Route): boolean {
  return BRIDGE_NAME.test(device) && !hasGateway;
}

function bridgeNameOf(address: string, routes: readonly Route[]): string | undefined {
  if (!isIPv4(address)) return undefined;
  const number = addressBytes(address).readUInt32BE();
  const route = routes.find(({ network, mask }) => (number & mask) >>> 0 === network);
  return route !== undefined && isContainerRoute(route) ? route.device : undefined;
}

/** The bridges that exist at this moment. */
export function containerBridges(): Bridge[] {
  const routes = readRoutes();
  if (!routes.some(isContainerRoute)) return [];
  const localLines = kernelTable('fib_trie').matchAll(/-- ([\d.]+)\n(?: +\/.*\n)*? +\/32 host LOCAL/g);
  return [...new Set(Array.from(localLines, ([, address = '']) => address))].flatMap((address) => {
    const name = bridgeNameOf(address, routes);
    return name === undefined ? [] : [{ name, address }];
  });
}

/**
 * True when the route to a peer leads directly to such a bridge. A peer elsewhere cannot receive replies to a spoofed
 * address.
 */
export function isContainerAddress(address: string): boolean {
  return bridgeNameOf(address, readRoutes()) !== undefined;
}
