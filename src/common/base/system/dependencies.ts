/**
 * Lazily loads the npm packages that are not bundled. A broker may outlive its installation, as during `npm ci`, so a
 * failed load must be retriable. Hence no static imports of these packages: a module that has failed to load is never
 * evaluated again.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { attempt, messageOf } from '../errors.ts';
import { KafkaError } from '../kafka-error.ts';

/** The packages that a broker may first need long after its start. */
const LAZY_DEPENDENCIES = ['@bokuweb/zstd-wasm', '@node-rs/xxhash', 'crc-32', 'lz4-napi', 're2js', 'snappy'];

const locations = new Map<string, string>();
let cachedRequire: NodeJS.Require | undefined;

/** The `require` that finds this package's dependencies. */
export function packageRequire(): NodeJS.Require {
  cachedRequire ??= createRequire(import.meta.url);
  return cachedRequire;
}

/** Resolves the packages while they are installed. Node caches a missing package.json, and would never find that package again. */
export function locateDependencies(): void {
  for (const name of LAZY_DEPENDENCIES) attempt(() => locations.set(name, dependencyPath(name)));
}

/** The main file of a package. */
export function dependencyPath(name: string): string {
  return locations.get(name) ?? packageRequire().resolve(name);
}

/** True while a package that was installed at {@link locateDependencies} is absent. */
export function isDependencyRemoved(name: string): boolean {
  const path = locations.get(name);
  return path !== undefined && !existsSync(path);
}

/** The error for a package that cannot be loaded. `errorName` must be one that clients retry. */
export function missingDependencyError(name: string, cause: unknown, errorName = 'KAFKA_STORAGE_ERROR'): KafkaError {
  const [reason] = messageOf(cause).split('\n');
  return new KafkaError(errorName, `the package ${name} cannot be loaded; reinstall ottla, or restart it (${reason})`);
}

/** Returns the exports of a package. Throws a {@link missingDependencyError}. */
export function loadDependency<Exports>(name: string, errorName?: string): Exports {
  try {
    return packageRequire()(locations.get(name) ?? name);
  } catch (error) {
    throw missingDependencyError(name, error, errorName);
  }
}

type Re2js = typeof import('re2js');

let re2js: Re2js | undefined;

/** Regular expressions that match in linear time. Loading takes about 10 ms. */
export function loadRe2js(): Re2js {
  re2js ??= loadDependency<Re2js>('re2js', 'COORDINATOR_LOAD_IN_PROGRESS');
  return re2js;
}
