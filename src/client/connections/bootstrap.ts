import { isIPv4 } from 'node:net';
import { maskSecrets } from '../../common/base/text/secret-names.ts';
import type { Node } from '../../common/network/connection.ts';
import { configError } from '../../common/network/errors.ts';
import { type Tunnel, tunnelTo } from '../../common/network/tunnels.ts';
import type { ClientLogger } from '../environment.ts';

const HOST_PORT = /^(?:[0-9a-zA-Z\-%._]*:\/\/)?\[?([0-9a-zA-Z\-%._:]*)\]?:([0-9]+)$/;

/** The dotted form of an IPv4 address as Java reads it: all parts are decimal, and the last one fills the remaining bytes. */
function parseIpv4(host: string): string | undefined {
  const parts = /^(?:::ffff:(?=.*\.))?(\d+(?:\.\d+){0,3})$/i.exec(host)?.[1]?.split('.').map(Number) ?? [];
  const last = parts.pop();
  if (last === undefined || last >= 256 ** (4 - parts.length) || parts.some((part) => part > 255)) return undefined;
  return [24, 16, 8, 0].map((shift, i) => parts[i] ?? (last >>> shift) & 255).join('.');
}

/** Splits `[protocol://][host]:port` like Kafka's client. Returns undefined for a malformed string. */
export function parseHostPort(url: string): { host: string; port: number } | undefined {
  const [, host, port] = HOST_PORT.exec(url.trim()) ?? [];
  if (host === undefined) return undefined;
  return { host: /^(?:localhost)?$/i.test(host) ? 'localhost' : (parseIpv4(host) ?? host), port: Number(port) };
}

/**
 * Replaces an empty host with localhost, and restores the commas that PowerShell turns into spaces. Anything else is
 * left unchanged, even if invalid.
 */
export function normalizeAddresses(list: string): string {
  const normalize = (item: string): string => {
    const addresses = item.trim().split(/\s+/);
    if (addresses.some((address) => !HOST_PORT.test(address))) return item;
    const withHosts = addresses.map((address) => address.replace(/(^|\/\/)\[?\]?(?=:\d+$)/, '$1localhost'));
    return item.replace(item.trim(), withHosts.join());
  };
  return list.split(',').map(normalize).join();
}

/** The addresses of a host (KIP-302). IPv4 comes first, as in Java. */
export async function resolveHost(host: string): Promise<string[]> {
  // `lookup` returns an IPv6 address as it is. `isIP` would take milliseconds to compile its pattern.
  if (isIPv4(host)) return [host];
  const { lookup } = await import('node:dns/promises');
  const found = await lookup(host, { all: true, verbatim: true });
  return found.toSorted((a, b) => a.family - b.family).map(({ address }) => address);
}

/** An address as Java prints it: `localhost/127.0.0.1:9092`. The name is omitted when the host is an IP literal. */
export function addressText(host: string, address: string, port: number): string {
  return `${host === address ? '' : host}/${address}:${port}`;
}

/**
 * The bootstrap addresses as nodes with the ids -1, -2, … Names that do not resolve are skipped with a warning. Throws
 * ClientError with Kafka's text when an address is malformed or none is left.
 */
export async function bootstrapNodes(
  urls: readonly string[],
  setting: string,
  logger: ClientLogger,
  tunnels: readonly Tunnel[] = [],
  resolver?: { readonly resolve: typeof resolveHost },
): Promise<Node[]> {
  if (urls.length === 0) {
    throw configError(`Configuration '${setting}' must not be empty. Valid values include: any non-empty value`, [
      setting,
    ]);
  }
  if (urls.includes('')) throw configError(`Configuration '${setting}' values must not be empty.`, [setting]);
  const addresses = urls.map((url) => ({ url, ...parseBootstrapUrl(url, setting) }));
  const resolvable = await Promise.all(
    addresses.map(async ({ url, host, port }) => {
      try {
        await (resolver ?? { resolve: resolveHost }).resolve(tunnelTo(tunnels, { host, port })?.host ?? host);
        return { host, port };
      } catch {
        logger.warn(
          `Couldn't resolve server ${url} from bootstrap.servers as DNS resolution failed for ${host}`,
          'unresolved-host',
        );
        return undefined;
      }
    }),
  );
  const nodes = resolvable
    .filter((address) => address !== undefined)
    .map(({ host, port }, i) => ({ id: -1 - i, host, port, rack: null }));
  if (nodes.length === 0)
    throw configError('No resolvable bootstrap urls given in bootstrap.servers', [setting], 'found-by-constructor');
  return nodes;
}

function parseBootstrapUrl(url: string, setting: string): { host: string; port: number } {
  const address = parseHostPort(url);
  if (address === undefined)
    throw configError(`Invalid url in ${setting}: ${maskSecrets(url, '[hidden]')}`, [setting], 'found-by-constructor');
  if (address.port > 65535) throw configError(`Invalid port in ${setting}: ${url}`, [setting], 'found-by-constructor');
  return address;
}
