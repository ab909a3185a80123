/**
 * Rejects cross-site requests. The main threat to a local server is the user's own browser, which sends requests for
 * any open website. Non-browser clients pass; authentication and authorization are in `guard.ts`.
 */

import type { OutgoingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { isPrivatePath, isTestApiPath, type RequestHead } from './route.ts';

/** Names that always mean this machine, also from a container. */
const LOCAL_NAMES: ReadonlySet<string> = new Set(['localhost', 'host.docker.internal', 'gateway.docker.internal']);
const HOST = /^(?:\[([0-9a-f:.]{2,45})\]|([a-z0-9_.-]{1,253}))(?::(\d{1,5}))?$/i;

/** The name in a Host header, in lower case without its port; undefined when the header is missing or malformed. */
function hostName(header: string | undefined): string | undefined {
  const match = header === undefined ? null : HOST.exec(header);
  return (match?.[1] ?? match?.[2])?.toLowerCase();
}

/**
 * Returns why a request is rejected; undefined when it is allowed.
 *
 * The Host header must name this machine, which defeats DNS rebinding.
 *
 * Mutating requests, private paths and the test API must be same-origin, according to `Sec-Fetch-Site` or else
 * `Origin`. Non-browser clients send neither.
 */
export function crossSiteRejection(
  { method, path, headers }: RequestHead,
  allowedHosts: ReadonlySet<string>,
  scheme: 'http' | 'https',
): string | undefined {
  const host = hostName(headers.host);
  if (host === undefined) return 'the Host header is missing or malformed';
  const isLocal = LOCAL_NAMES.has(host) || host.endsWith('.localhost') || isIP(host) !== 0;
  if (!isLocal && !allowedHosts.has(host)) {
    return `the name ${host} is not known to this broker; to allow it, start with --allowed-host ${host}`;
  }
  if ((method === 'GET' || method === 'HEAD') && !isPrivatePath(path) && !isTestApiPath(path)) return undefined;
  const site = headers['sec-fetch-site'];
  if (site !== undefined) {
    return site === 'same-origin' || site === 'none' ? undefined : 'cross-site requests are rejected';
  }
  const { origin } = headers;
  if (origin === undefined || origin.toLowerCase() === `${scheme}://${headers.host?.toLowerCase()}`) return undefined;
  return 'cross-site requests are rejected';
}

/**
 * Set on every response. There is no CORS header: other websites must not read anything. An HTML file needs its own
 * policy to run.
 */
export const SECURITY_HEADERS: OutgoingHttpHeaders = {
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
};
