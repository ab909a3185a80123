import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { Answer } from '../http/answer.ts';
import { pagePolicy } from '../http/cross-site.ts';
import type { CheckedRequest } from '../http/server.ts';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '/index.html': 'text/html; charset=utf-8',
  '/favicon.svg': 'image/svg+xml',
};

/** The first parts of the addresses that people see. The registry has other ones, such as /schemas. */
const SCREENS: ReadonlySet<string> = new Set([
  '',
  'records',
  'groups',
  'clients',
  'topics',
  'cluster',
  'schema-registry',
  'doctor',
]);

interface Asset {
  /** Compressed with gzip by the build. */
  readonly content: Buffer;
  readonly headers: Readonly<Record<string, string>>;
}

const assets = new Map<string, Asset>();

// The build writes the files to dist/page. The source files of this module are in src/page.
function folder(): string {
  const here = dirname(fileURLToPath(import.meta.url));
  const beside = join(here, 'page');
  return existsSync(beside) ? beside : join(here, '../../dist/page');
}

function load(name: string): Asset {
  const known = assets.get(name);
  if (known !== undefined) return known;
  const content = readFileSync(join(folder(), `${name}.gz`));
  const etag = `"${createHash('sha256').update(content).digest('hex').slice(0, 16)}"`;
  // A browser that has the file takes the policy from the answer that says so.
  const policy = name.endsWith('.html')
    ? { 'Content-Security-Policy': pagePolicy(gunzipSync(content).toString()) }
    : {};
  const asset = { content, headers: { ETag: etag, 'Cache-Control': 'no-cache', Vary: 'Accept-Encoding', ...policy } };
  assets.set(name, asset);
  return asset;
}

/** Returns a file of the page. All screens have the same HTML file, which reads the address itself. */
export function assetAnswer({ path, method, headers }: CheckedRequest): Answer | undefined {
  if (method !== 'GET' && method !== 'HEAD') return undefined;
  const isScreen = SCREENS.has(path.split('/')[1] ?? '');
  const name = isScreen ? '/index.html' : path;
  const contentType = CONTENT_TYPES[name];
  if (contentType === undefined) return undefined;
  const { content, headers: common } = load(name);
  if (headers['if-none-match'] === common['ETag']) return { content: '', contentType, status: 304, headers: common };
  if (/\bgzip\b/.test(String(headers['accept-encoding'] ?? ''))) {
    return { content, contentType, headers: { ...common, 'Content-Encoding': 'gzip' } };
  }
  return { content: gunzipSync(content), contentType, headers: common };
}
