import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { SECURITY_HEADERS } from '../../http/cross-site.ts';
import { type AccessRule, acceptsJson, type Mount } from '../../http/mount.ts';
import type { HttpResult, RequestHead } from '../../http/route.ts';

const SCRIPT = 'text/javascript; charset=utf-8';

/**
 * A tab opened with an earlier release loads these scripts. An empty one makes it ask for a reload, while 404 would
 * make it retry.
 */
const LEGACY_SCRIPTS = ['cluster', 'curves', 'flow', 'clients', 'groups', 'schemas', 'topics', 'log-bars'];

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '/index.html': 'text/html; charset=utf-8',
  '/favicon.svg': 'image/svg+xml',
  ...Object.fromEntries(LEGACY_SCRIPTS.map((name) => [`/${name}.js`, SCRIPT])),
};

/** The first path segments of the screens. The schema registry uses others, such as /schemas. */
const SCREENS: ReadonlySet<string> = new Set([
  '',
  'flow',
  'records',
  'groups',
  'clients',
  'topics',
  'cluster',
  'schema-registry',
  'faults',
  'doctor',
]);

interface Asset {
  /** Compressed with gzip by the build. */
  readonly content: Buffer;
  readonly headers: Readonly<Record<string, string>>;
}

/** The content of hashes.json, which the build writes next to the assets. */
interface Hashes {
  /** `script-src` and `style-src`, with the hashes of the script and of the styles. */
  readonly sources: string;
  /** A hash of all files. */
  readonly version: string;
}

const assets = new Map<string, Asset>();

// The assets are next to the bundle, or in the build output when this runs from source.
function directory(): string {
  const here = dirname(fileURLToPath(import.meta.url));
  const bundled = join(here, 'page');
  return existsSync(bundled) ? bundled : join(here, '../../../dist/page');
}

function load(name: string): Asset {
  const cached = assets.get(name);
  if (cached !== undefined) return cached;
  const content = readFileSync(join(directory(), `${name}.gz`));
  const { sources, version }: Hashes = JSON.parse(readFileSync(join(directory(), 'hashes.json'), 'utf8'));
  const etag = `"${version}"`;
  // A browser with a cached file takes the policy from the 304 response.
  const policy = name.endsWith('.html') ? { 'Content-Security-Policy': contentSecurityPolicy(sources) } : {};
  const asset = { content, headers: { ETag: etag, 'Cache-Control': 'no-cache', Vary: 'Accept-Encoding', ...policy } };
  assets.set(name, asset);
  return asset;
}

/** The content security policy of the web UI. It allows the scripts and styles of the build, and no others. */
function contentSecurityPolicy(sources: string): string {
  return `${sources}; connect-src 'self'; img-src 'self' data:; ${SECURITY_HEADERS['Content-Security-Policy']}`;
}

/** The HTTP handler of the web UI's static assets. `onServed` is called for each response. */
export function webUiAssets(access: AccessRule, onServed: () => void): Mount {
  const handle = (request: RequestHead): HttpResult => {
    onServed();
    return fileResponse(request);
  };
  const matches = (request: RequestHead): boolean =>
    (request.method === 'GET' || request.method === 'HEAD') &&
    Object.hasOwn(CONTENT_TYPES, fileNameOf(request)) &&
    !(request.path === '/' && acceptsJson(request));
  return { matches, access, handler: { handle } };
}

/** All screens share one HTML file, which routes on the client. */
function fileNameOf({ path }: RequestHead): string {
  return SCREENS.has(path.split('/')[1] ?? '') ? '/index.html' : path;
}

function fileResponse(request: RequestHead): HttpResult {
  const { headers } = request;
  const name = fileNameOf(request);
  const contentType = CONTENT_TYPES[name] ?? '';
  if (contentType === SCRIPT) return { content: '', contentType };
  const { content, headers: common } = load(name);
  if (headers['if-none-match'] === common['ETag']) return { content: '', contentType, status: 304, headers: common };
  if (/\bgzip\b/.test(String(headers['accept-encoding'] ?? ''))) {
    return { content, contentType, headers: { ...common, 'Content-Encoding': 'gzip' } };
  }
  return { content: gunzipSync(content), contentType, headers: common };
}
