import { readFileSync } from 'node:fs';

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** The ports that the system gives to outgoing connections, and to servers that ask for port 0. */
export function ephemeralPorts(): PortRange {
  try {
    const [first, last] = readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/).map(Number);
    if (first && last) return { first, last };
  } catch {
    // Only Linux has the file, and a sandbox may hide it. The defaults of the systems follow.
  }
  return process.platform === 'linux' ? { first: 32_768, last: 60_999 } : { first: 49_152, last: 65_535 };
}
