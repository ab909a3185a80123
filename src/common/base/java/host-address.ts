import { isIPv4, isIPv6 } from 'node:net';

const IPV4_BYTES = 4;
const IPV6_BYTES = 16;
const IPV6_GROUPS = 8;

/** The bytes of an IP address, like Java's InetAddress.getAddress; 0.0.0.0 for any other text. */
export function addressBytes(text: string): Buffer {
  if (isIPv4(text)) return Buffer.from(text.split('.').map(Number));
  const address = text.split('%')[0] ?? '';
  if (!isIPv6(address)) return Buffer.alloc(IPV4_BYTES);
  const [head = '', tail] = withoutIpv4(address).split('::');
  const before = groupsOf(head);
  const after = groupsOf(tail ?? '');
  const zeros = tail === undefined ? 0 : IPV6_GROUPS - before.length - after.length;
  const bytes = Buffer.alloc(IPV6_BYTES);
  for (const [i, group] of [...before, ...Array<number>(zeros).fill(0), ...after].entries()) {
    bytes.writeUInt16BE(group, 2 * i);
  }
  return bytes;
}

function groupsOf(text: string): number[] {
  return text === '' ? [] : text.split(':').map((group) => Number.parseInt(group, 16));
}

// The last 32 bits may be written as an IPv4 address.
function withoutIpv4(address: string): string {
  const at = address.lastIndexOf(':') + 1;
  const last = address.slice(at);
  if (!isIPv4(last)) return address;
  const bytes = addressBytes(last);
  return `${address.slice(0, at)}${bytes.readUInt16BE(0).toString(16)}:${bytes.readUInt16BE(2).toString(16)}`;
}

/** Formats an address of 4 or 16 bytes like Java does; undefined for any other length. */
export function formatIpAddress(bytes: Buffer): string | undefined {
  if (bytes.length === IPV4_BYTES) return [...bytes].join('.');
  if (bytes.length !== IPV6_BYTES) return undefined;
  return Array.from({ length: IPV6_GROUPS }, (_, i) => bytes.readUInt16BE(2 * i).toString(16)).join(':');
}

/** A range of addresses: all that start with the same `bits` as `bytes`. */
export interface AddressRange {
  readonly bytes: Buffer;
  readonly bits: number;
}

/** Parses CIDR notation such as `10.0.0.0/8` or `2001:db8::/32`; undefined for any other text. */
export function parseAddressRange(text: string): AddressRange | undefined {
  const range = readAddressRange(text);
  return typeof range === 'string' ? undefined : range;
}

/** Parses CIDR notation as Kafka does. For invalid input, returns Kafka's error message. */
export function readAddressRange(text: string): AddressRange | string {
  return text.includes(':') ? readIpv6Range(text) : readIpv4Range(text);
}

// Leading zeros are allowed, and the numbers stay decimal.
function readIpv4Range(text: string): AddressRange | string {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\/(\d{1,2})$/.exec(text);
  if (match === null) return `Could not parse [${text}]`;
  const bytes = match.slice(1, -1).map(Number);
  const bits = Number(match.at(-1));
  const tooLarge = bytes.find((byte) => byte > 255);
  if (tooLarge !== undefined) return `Value [${tooLarge}] not in range [0,255]`;
  return bits > 8 * IPV4_BYTES ? `Value [${bits}] not in range [0,32]` : { bytes: Buffer.from(bytes), bits };
}

function readIpv6Range(text: string): AddressRange | string {
  const [, address, bits] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  if (address === undefined) return `Could not parse [${text}]`;
  if (Number(bits) > 8 * IPV6_BYTES) return `Could not parse [${text}] - prefix length must be between 0 and 128`;
  if (!isIPv6(address)) return `Could not parse [${address}]`;
  const bytes = addressBytes(address);
  // Java turns such an address into one of IPv4.
  if (formatIpAddress(bytes)?.startsWith('0:0:0:0:0:ffff:'))
    return `Could not parse [${address}] - not an IPv6 address`;
  return { bytes, bits: Number(bits) };
}

export function isInRange(address: Buffer, { bytes, bits }: AddressRange): boolean {
  if (address.length !== bytes.length) return false;
  return bytes.every((byte, i) => {
    const ignoredBits = Math.min(8, Math.max(0, 8 * (i + 1) - bits));
    return byte >> ignoredBits === (address[i] ?? 0) >> ignoredBits;
  });
}
