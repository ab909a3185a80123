/** The `ports` of a service. */
import { isIP } from 'node:net';
import { excerpt } from './parse-context.ts';
import { isMap, textOf } from './yaml-values.ts';

/** A port that a service publishes on this machine. */
export interface PublishedPort {
  /** The port on this machine; 0 when Docker would choose it. */
  readonly host: number;
  readonly container: number;
}

export interface ParsedPorts {
  /** Only those for TCP. Lazy, because a range may be long. */
  readonly ports: Iterable<PublishedPort>;
  /** The reason why Docker rejects the entry. With `isFatal`, ottla cannot determine its ports either. */
  readonly problem?: { readonly text: string; readonly isFatal: boolean };
}

/** Reads `9092:9092`, `127.0.0.1:9092:9092/tcp`, `9092`, ranges, or a map with target and published. */
export function readPorts(entry: unknown): ParsedPorts {
  const [, address = '', suffix = ''] = /^([^/]*)(?:\/(.*))?$/s.exec(textOf(entry)) ?? [];
  const parts = address.split(':');
  const [target, published, protocol] = isMap(entry)
    ? [textOf(entry['target']), textOf(entry['published']), textOf(entry['protocol'])]
    : [parts.at(-1) ?? '', parts.at(-2) ?? '', suffix];
  const invalid = (text: string): ParsedPorts => ({ ports: [], problem: { text, isFatal: true } });
  const [container, host] = [rangeOf(target), published === '' ? { from: 0, count: 0 } : rangeOf(published)];
  if (container === undefined || host === undefined)
    return invalid(`${excerpt(container === undefined ? target : published)} is not a port`);
  if (!/^(?:tcp|udp|sctp|)$/i.test(protocol)) return invalid(`${excerpt(protocol)} is not a protocol`);
  // A single container port may have several host ports; Docker takes a free one of them.
  if (host.count !== 0 && host.count !== container.count && container.count > 1)
    return invalid(`ports ${address} has ranges of different lengths`);
  const ports = /^(?:tcp)?$/i.test(protocol) ? portsIn(host, container) : [];
  const ip = parts
    .slice(0, -2)
    .join(':')
    .replace(/^\[(.*)\]$/, '$1');
  if (ip === '' || isIP(ip) !== 0) return { ports };
  return { ports, problem: { text: `${excerpt(ip)} in ports is not an IP address`, isFatal: false } };
}

interface PortRange {
  readonly from: number;
  readonly count: number;
}

function* portsIn(host: PortRange, container: PortRange): Iterable<PublishedPort> {
  for (let i = 0; i < container.count; i++)
    yield { host: host.count === 0 ? 0 : host.from + i, container: container.from + i };
}

function rangeOf(text: string): PortRange | undefined {
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  const isValid = Number(from) <= Number(to) && Number(to) <= 65_535;
  return isValid ? { from: Number(from), count: Number(to) - Number(from) + 1 } : undefined;
}
