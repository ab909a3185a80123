/** Tunnels: the addresses to connect to in place of those that a cluster advertises, as with curl's `--connect-to`. */
import { isIPv6 } from 'node:net';
import { hostAndPort } from '../base/hosts.ts';

/** The client setting with the comma-separated tunnels. The first match for an address wins. */
export const CONNECT_TO_SETTING = 'ottla.connect.to';

interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Tunnel {
  readonly advertised: Address;
  readonly local: Address;
}

const FORM = 'ADVERTISED_HOST:PORT=LOCAL_HOST:PORT';
const ADDRESS = /^(?:\[([^\]]+)\]|([\w.-]+)):(\d+)$/;
export const MAX_PORT = 65_535;

/** `host:port`, with brackets around an IPv6 address. */
export function hostPortText({ host, port }: Address): string {
  return hostAndPort(host, port);
}

export function tunnelText({ advertised, local }: Tunnel): string {
  return `${hostPortText(advertised)}=${hostPortText(local)}`;
}

/** Returns the address, or a validation message. */
function parseAddress(text: string, side: string): Address | string {
  const [, ipv6, name, digits] = ADDRESS.exec(text.trim()) ?? [];
  const host = ipv6 !== undefined && isIPv6(ipv6) ? ipv6 : name;
  if (host === undefined) {
    const isBareIpv6 = isIPv6(text.slice(0, text.lastIndexOf(':')));
    return `The ${side} address must be ${isBareIpv6 ? 'in brackets, such as [::1]:9092' : 'HOST:PORT'}.`;
  }
  const port = Number(digits);
  return port >= 1 && port <= MAX_PORT ? { host, port } : `The ${side} port must be from 1 to ${MAX_PORT}.`;
}

/**
 * Parses a list separated by commas, or by the spaces that PowerShell turns them into. For invalid input, returns a
 * message about the first error, which does not quote the text.
 */
export function parseTunnels(text: string): Tunnel[] | string {
  const tunnels: Tunnel[] = [];
  for (const item of text.split(/,|(?<=\d)\s+(?=[\w[])/)) {
    const [left = '', right, ...rest] = item.split('=');
    if (right === undefined || rest.length > 0) return `Use ${FORM}, such as kafka-0.kafka:9092=localhost:9192.`;
    const [advertised, local] = [parseAddress(left, 'advertised'), parseAddress(right, 'local')];
    if (typeof advertised === 'string') return `${advertised} Use ${FORM}.`;
    if (typeof local === 'string') return `${local} Use ${FORM}.`;
    if (keyOf(tunnelTo(tunnels, advertised) ?? local) !== keyOf(local))
      return `${hostPortText(advertised)} has two local addresses.`;
    tunnels.push({ advertised, local });
  }
  return tunnels;
}

/** The tunnels in the value of {@link CONNECT_TO_SETTING}; none when it is missing or malformed. */
export function tunnelsIn(text: string | undefined): Tunnel[] {
  const tunnels = parseTunnels(text ?? '');
  return typeof tunnels === 'string' ? [] : tunnels;
}

// Host names ignore case and a trailing dot, and an IPv6 address has many notations.
function keyOf({ host, port }: Address): string {
  const bare = host.replace(/^\[|\]$|\.$/g, '').toLowerCase();
  const url = `http://[${bare}]`;
  return `${isIPv6(bare) && URL.canParse(url) ? new URL(url).hostname : bare}:${port}`;
}

/** The local end of the tunnel for an address; undefined when it has none. */
export function tunnelTo(tunnels: readonly Tunnel[], address: Address): Address | undefined {
  return tunnels.find(({ advertised }) => keyOf(advertised) === keyOf(address))?.local;
}

/** The name that a server's certificate must have. The local end of a tunnel stands for its advertised address. */
export function serverNameOf(tunnels: readonly Tunnel[], address: Address): string {
  const canonicalKeyOf = (one: Address): string => keyOf(one).replace(/^(?:127\.0\.0\.1|\[::1\]):/, 'localhost:');
  if (tunnelTo(tunnels, address) !== undefined) return address.host;
  return (
    tunnels.find(({ local }) => canonicalKeyOf(local) === canonicalKeyOf(address))?.advertised.host ?? address.host
  );
}
