/**
 * Compares the addresses in `zookeeper.connect` and in the quorum's properties, which can name the local host in many
 * ways.
 */

import { resolveHost } from '../client/connections/bootstrap.ts';
import { withTimeout } from '../common/base/async/deadline.ts';
import type { Clock } from '../common/base/clock.ts';
import { hostAndPort, isThisMachine } from '../common/base/hosts.ts';
import { listOf } from '../common/configs/properties.ts';

export const ZOOKEEPER_PORT = 2181;
const LOOKUP_TIMEOUT_MS = 2000;

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port`, `[::1]:port`, `id@host:port` and `NAME://host:port`. */
export function addressOf(text: string, defaultPort = 0): ServerAddress {
  const plain = text.trim().replace(/^(?:\d+@|[\w.-]+:\/\/)/, '');
  const [, bracketed, host = plain, port = defaultPort] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(plain) ?? [];
  return { host: (bracketed ?? host).toLowerCase(), port: Number(port) };
}

/** A DNS lookup that times out counts as failed. */
export async function resolvesToThisMachine(name: string, clock: Clock): Promise<boolean> {
  const addresses = await withTimeout(
    clock,
    LOOKUP_TIMEOUT_MS,
    resolveHost(name).catch(() => []),
  );
  return addresses?.some(isThisMachine) === true;
}

/** The canonical form of an address. */
export function addressKey({ host, port }: ServerAddress): string {
  return hostAndPort(isThisMachine(host) ? 'localhost' : host, port);
}

export interface ZooKeeperConnect {
  readonly servers: readonly ServerAddress[];
  /** Empty for the root. */
  readonly chroot: string;
  /** Two brokers that share one of these would be in one cluster. */
  readonly keys: readonly string[];
}

export function parseZooKeeperConnect(text: string): ZooKeeperConnect {
  const [hosts, ...path] = text.trim().split('/');
  // PowerShell turns commas into spaces.
  const servers = listOf(hosts?.replaceAll(/(?<=\w)\s+(?=[\w[])/g, ',')).map((server) =>
    addressOf(server, ZOOKEEPER_PORT),
  );
  const chroot = path.flatMap((part) => (part === '' ? [] : `/${part}`)).join('');
  return { servers, chroot, keys: servers.map((server) => addressKey(server) + chroot) };
}
