// There is one bundle for all commands, two for the daily client commands, and one for the library. They are CommonJS,
// because Node can then keep their compiled code (src/cli/load-bundle.ts), and every test runner can load the library.
// They have no `import()`, which jest supports only with a flag.
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { PARTIAL_BUNDLES } from './partial-bundles.mjs';
import { build, manifest, oldestNode, root } from './project.mjs';

const common = {
  absWorkingDir: root,
  outdir: join(root, 'dist'),
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: `node${oldestNode}`,
  // The dependencies are native packages, and a few that are rarely needed. All other packages are bundled.
  external: Object.keys(manifest.dependencies),
  // Short names save 30 ms of each start.
  minify: true,
  // Node prints the whole source line of an error that nobody catches.
  lineLimit: 160,
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
  write: false,
};

/** Large packages that few runs need. Each is a file in dist/packages, which is read at its first `import()`. */
const LATE_PACKAGES = ['inquirer', 'yaml', 'just-bash/browser', 'jq-wasm'];
const lateFile = (/** @type {string} */ name) => `packages/${name.split('/')[0]}`;
const latePackages = {
  name: 'late-packages',
  setup({ onResolve }) {
    const filter = new RegExp(`^(?:${LATE_PACKAGES.join('|')})$`);
    onResolve({ filter }, ({ path }) => ({ path: `./${lateFile(path)}.js`, external: true }));
  },
};

/**
 * @param {string[]} commands
 * @returns {import('esbuild').Plugin}
 */
const onlyCommands = (commands) => ({
  name: 'only-commands',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/(?:ottla|kafka)\/[\w-]+\/command\.ts$/ }, ({ path }) =>
      commands.includes(path.split('/').slice(1, 3).join('-')) ? undefined : { path, external: true },
    );
    // The search for a suggestion needs every command.
    onResolve({ filter: /\/nearest-command\.ts$/ }, () => ({ path: './commands-bundle.js', external: true }));
  },
});

/**
 * @param {import('esbuild').BuildOptions} options
 * @param {Record<string, string>} entryPoints
 * @param {import('esbuild').Plugin[]} plugins
 */
const bundle = (options, entryPoints, plugins = []) =>
  build({
    ...options,
    entryPoints,
    // `import()` becomes `require`, because neither jest nor a script with cached code supports it without a flag.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'importMeta.url' },
    banner: {
      js: "'use strict'; const importMeta = { get url() { return require('node:url').pathToFileURL(__filename).href; } };",
    },
    plugins: [latePackages, ...plugins],
  });

/**
 * Builds the code for Node in memory. The same sources give the same bytes in any directory, so map-trace.mjs needs no stored maps.
 * launch.cjs is the last file.
 * @param {import('esbuild').BuildOptions} overrides
 */
export async function buildBundles(overrides) {
  const options = { ...common, ...overrides };
  const built = await Promise.all([
    bundle(options, { 'commands-bundle': 'src/cli/main.ts', 'library-bundle': 'src/library.ts' }),
    ...Object.entries(PARTIAL_BUNDLES).map(([name, commands]) =>
      bundle(options, { [`${name}-bundle`]: 'src/cli/main.ts' }, [onlyCommands(commands)]),
    ),
    build({
      ...options,
      entryPoints: Object.fromEntries(LATE_PACKAGES.map((name) => [lateFile(name), name])),
      alias: {
        '@inquirer/external-editor': './scripts/build/no-editor.mjs',
        turndown: './scripts/build/no-turndown.mjs',
        // Its ES module needs `import.meta`.
        'jq-wasm': createRequire(import.meta.url).resolve('jq-wasm'),
      },
      // just-bash reads this global as it loads, which makes Node load its HTTP client. Scripts have no network.
      define: { 'globalThis.Headers': 'undefined' },
    }),
  ]);
  const files = built.flatMap(({ outputFiles }) => outputFiles);
  const digest = createHash('sha256');
  for (const { path, contents } of files) if (path.endsWith('.js')) digest.update(contents);
  const message = `'ottla needs Node ${oldestNode} or newer, but this is Node ' + process.versions.node + '.'`;
  const launch = await build({
    ...options,
    entryPoints: { launch: 'src/cli/main-launch.ts' },
    outExtension: { '.js': '.cjs' },
    define: { BUILD_DIGEST: JSON.stringify(digest.digest('hex')), PARTIAL_BUNDLES: JSON.stringify(PARTIAL_BUNDLES) },
    // Node 12 can still read this file, and so reaches the check of its version.
    target: 'node12.20',
    banner: {
      js: `if (parseInt(process.versions.node) < ${oldestNode}) { console.error(${message}); process.exit(1); }`,
    },
  });
  return {
    files: [...files, ...launch.outputFiles],
    inputs: built.flatMap(({ metafile }) => Object.keys(metafile.inputs)),
  };
}
