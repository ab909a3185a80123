import { existsSync, readFileSync } from 'node:fs';

let cachedVersion: string | undefined;

/** The version of the running code. It is read once, because the package may be upgraded under a running broker. */
export function packageVersion(): string {
  cachedVersion ??= readVersion();
  return cachedVersion ?? 'unknown';
}

/** The path to package.json differs between the source and the bundles, which have their own. */
function readVersion(): string | undefined {
  for (const path of ['../package.json', '../../../package.json']) {
    const url = new URL(path, import.meta.url);
    const { name, version } = existsSync(url) ? JSON.parse(readFileSync(url, 'utf8')) : {};
    if (name === 'ottla') return version;
  }
  return undefined;
}
