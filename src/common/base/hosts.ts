/**
 * The meanings of "local host", from the narrowest. They make no DNS lookup, which may be slow, and expect a host in lower
 * case, without brackets. Access control, credentials and read-only profiles depend on them, so do not widen one.
 */
import { hostname, networkInterfaces } from 'node:os';
import { attempt } from './errors.ts';

/** True for `localhost` and the two addresses that it resolves to. Another program may listen on 127.0.0.2. */
export function isLocalhost(host: string): boolean {
  return host === 'localhost' || host === '127.0.0.1' || host === '::1';
}

/** True for a peer or a bind address that no other machine can use. */
export function isLoopback(host: string): boolean {
  return isLocalhost(host) || /^127\.\d+\.\d+\.\d+$/.test(host);
}

/** True when a connection to this host goes over the loopback interface. Not for bind addresses: it includes 0.0.0.0. */
export function connectsToLoopback(host: string): boolean {
  return isLocalhost(host) || host === '0.0.0.0' || /^127\.[\d.]+$/.test(host);
}

/** True for a bind address that stands for all interfaces. */
export function isWildcard(host: string): boolean {
  return host === '' || host === '0.0.0.0' || host === '::';
}

/** True for the exact host name of this machine, and the addresses of its interfaces. */
export function isOwnHost(host: string): boolean {
  if (host === hostname().toLowerCase()) return true;
  return Object.values(attempt(networkInterfaces) ?? {}).some((all = []) =>
    all.some(({ address }) => address === host),
  );
}

/** True for all of the above, and for the usual variants of the host name, which are only likely to be this machine. */
export function isThisMachine(host: string): boolean {
  if (connectsToLoopback(host) || isWildcard(host) || host === 'localhost.localdomain') return true;
  const name = hostname().toLowerCase();
  return host === name.split('.')[0] || host === `${name}.local` || isOwnHost(host);
}

/** `host:port`, with brackets around an IPv6 address. */
export function hostAndPort(host: string, port: number | string): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}
