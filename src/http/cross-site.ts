/**
 * Decides which requests the page answers. The dangerous client of a local server is the user's own browser, which sends
 * requests for every website that is open. Requests of programs pass here; logins and permissions are in `access/`.
 */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

/** Names that always mean this machine, also from a container. */
const LOCAL_NAMES: ReadonlySet<string> = new Set(['localhost', 'host.docker.internal', 'gateway.docker.internal']);
const HOST = /^(?:\[([0-9a-f:.]{2,45})\]|([a-z0-9_.-]{1,253}))(?::(\d{1,5}))?$/i;

/** The name in a Host header, in lower case without its port; undefined when the header is missing or malformed. */
function hostName(header: string | undefined): string | undefined {
  const match = header === undefined ? null : HOST.exec(header);
  return (match?.[1] ?? match?.[2])?.toLowerCase();
}

export interface RequestHead {
  readonly method: string;
  /** The path without the query. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
}

/**
 * Returns the reason why a request is refused; undefined when it is allowed.
 *
 * The Host header must name this machine. A website whose name was changed to point to 127.0.0.1 (DNS rebinding) fails here,
 * because its name is in the header.
 *
 * Requests that change something, and all data of the page, must come from the page itself. `Sec-Fetch-Site` tells this, or
 * else `Origin`; a program sends neither.
 */
export function refusalOf(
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
  if ((method === 'GET' || method === 'HEAD') && !path.startsWith('/_/')) return undefined;
  const site = headers['sec-fetch-site'];
  if (site !== undefined) {
    return site === 'same-origin' || site === 'none' ? undefined : 'requests of other websites are refused';
  }
  const { origin } = headers;
  if (origin === undefined || origin.toLowerCase() === `${scheme}://${headers.host?.toLowerCase()}`) return undefined;
  return 'requests of other websites are refused';
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}

/** The scheme of the addresses on a listener. */
export function schemeOf(listener: { readonly securityProtocol: string } | undefined): 'http' | 'https' {
  return listener?.securityProtocol.endsWith('SSL') === true ? 'https' : 'http';
}

/** The refusal on a port that other machines can reach. */
export const PAGE_IS_OFF =
  'The page is off, because other machines can reach this port. Start the broker with --page to allow it.';

/**
 * Headers of every answer. There is no CORS header: other websites must not read anything. Only the file of the page has a policy
 * that lets it run: {@link pagePolicy}.
 */
export const SECURITY_HEADERS: OutgoingHttpHeaders = {
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
};

/** The content security policy of the page. It allows the script and the styles inside the file, and no others. */
export function pagePolicy(html: string): string {
  const hashOf = (element: string): string => {
    const content = new RegExp(`<${element}\\b[^>]*>(.*?)</${element}>`, 's').exec(html)?.[1] ?? '';
    return `'sha256-${createHash('sha256').update(content).digest('base64')}'`;
  };
  const allowed = `script-src ${hashOf('script')}; style-src ${hashOf('style')}; connect-src 'self'; img-src 'self' data:`;
  return `${allowed}; ${SECURITY_HEADERS['Content-Security-Policy']}`;
}
