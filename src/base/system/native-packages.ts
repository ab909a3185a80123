import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';

/**
 * Native packages only make ottla faster. They are missing after `--omit=optional` and on rare processors, and Windows cannot
 * load them without the Visual C++ runtime. Each caller then uses code in JavaScript.
 */

/** The end of the warning, by which a launcher finds it in the log of a node. */
export const SLOWER_TEXT = 'everything works, but more slowly';

let firstMissing: string | undefined;
let warn: ((message: string) => void) | undefined;
let hasWarned = false;

/** Returns a `require` for ottla's packages. The build gives the commands their own, because making one takes 2 ms. */
export function ownRequire(): NodeJS.Require {
  return (import.meta as { require?: NodeJS.Require }).require ?? createRequire(import.meta.url);
}

/**
 * Every broker needs checksums at its start. Their package takes 3 ms to find its binary, so the usual one is tried first. Undefined
 * for other packages, and where that binary is not found or does not fit.
 */
function loadBinary<Exports>(name: string): Exports | undefined {
  if (name !== '@node-rs/crc32') return undefined;
  const { platform, arch } = process;
  const system = `${platform}-${arch}${platform === 'linux' ? '-gnu' : platform === 'win32' ? '-msvc' : ''}`;
  // npm may install the binary for glibc also on Alpine Linux.
  if (existsSync(`/lib/ld-musl-${arch === 'x64' ? 'x86_64' : 'aarch64'}.so.1`)) return undefined;
  try {
    return ownRequire()(`${name}-${system}/crc32.${system}.node`);
  } catch {
    return undefined;
  }
}

/** Returns the exports of a native package, or undefined when it cannot be loaded. */
export function loadNative<Exports>(name: string): Exports | undefined {
  try {
    return loadBinary<Exports>(name) ?? ownRequire()(name);
  } catch {
    firstMissing ??= name;
    warnOnce();
    return undefined;
  }
}

/** Warns when a native package is missing, now or at its first use. A process warns only once. */
export function warnOfMissingNatives(logger: { warn(message: string): void }): void {
  warn = (message) => logger.warn(message);
  warnOnce();
}

function warnOnce(): void {
  if (hasWarned || warn === undefined || firstMissing === undefined) return;
  hasWarned = true;
  const hint = process.platform === 'win32' ? ' (it needs the Visual C++ runtime)' : '';
  warn(`the native package ${firstMissing} is not installed or cannot be loaded${hint}; ${SLOWER_TEXT}`);
}
