/** The entry of dist/launch.cjs. The launchers in bin/ and the entries of the library load their bundle through it. */
import { join } from 'node:path';
import { loadBundle } from './load-bundle.ts';

/** The digest of all bundles; the build fills it in. */
declare const BUILD_DIGEST: string;
/** The commands of each smaller bundle, such as `ottla-topics`; the build fills them in. */
declare const PARTIAL_BUNDLES: Readonly<Record<string, readonly string[]>>;

/** The interpreter of compose scripts is large enough for a code cache of its own. */
const INTERPRETER = './packages/just-bash.js';

function requireWithCache(id: string): unknown {
  return id === INTERPRETER ? loadBundle(join(__dirname, id), BUILD_DIGEST, 'just-bash', require).exports : require(id);
}

/** Runs `ottla` or one of Kafka's tools with the arguments of this process. */
export async function launch(name: string): Promise<void> {
  const argv = process.argv.slice(2);
  const command = name === 'ottla' && /^[a-z][a-z\d-]*$/.test(argv[0] ?? '') ? `ottla-${argv[0]}` : name;
  // A process that only spawns a detached broker compiles no broker code, so sharing its cache would slow later broker
  // starts.
  const isLauncher = /serve/.test(command) && argv.some((arg) => ['--detach', '-d', '-daemon'].includes(arg));
  const cacheName = isLauncher ? `${command}-detach` : command;
  const partial = Object.keys(PARTIAL_BUNDLES).find((key) => PARTIAL_BUNDLES[key]?.includes(command));
  const bundle = `${partial ?? 'commands'}-bundle.js`;
  const { exports, codeCache } = loadBundle(
    join(__dirname, bundle),
    BUILD_DIGEST,
    cacheName,
    Object.assign(requireWithCache, require),
  );
  process.exitCode = await (exports as typeof import('./main.ts')).runTool(name, argv, codeCache);
}

/** Returns the exports of src/library.ts. */
export function loadLibrary(cacheName: string): unknown {
  return loadBundle(join(__dirname, 'library-bundle.js'), BUILD_DIGEST, cacheName, require).exports;
}
