import { isDependencyRemoved, loadDependency } from './dependencies.ts';

/**
 * Native packages only make ottla faster. They are missing after `--omit=optional` and on rare processors, and Windows cannot
 * load them without the Visual C++ runtime. Each caller then uses code in JavaScript.
 */

let firstMissing: string | undefined;
let warn: ((message: string) => void) | undefined;
let hasWarned = false;

/** Returns the exports of a native package, or undefined when it cannot be loaded. */
export function loadNative<Exports>(name: string): Exports | undefined {
  try {
    return loadDependency(name);
  } catch {
    firstMissing ??= name;
    warnOnce();
    return undefined;
  }
}

/** Returns a function that gives a native package, loaded at the first call, or else its replacement in JavaScript. */
export function nativeOr<Exports>(name: string, fallback: Exports): () => Exports {
  let loaded: Exports | undefined;
  return () => {
    // A package that is being reinstalled is tried again later.
    if (loaded === undefined && !isDependencyRemoved(name)) loaded = loadNative<Exports>(name) ?? fallback;
    return loaded ?? fallback;
  };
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
  warn(
    `the native package ${firstMissing} is not installed or cannot be loaded${hint}; everything works, but more slowly`,
  );
}
