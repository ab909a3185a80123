// Builds dist/ and the launchers in bin/. --types adds the library's type declarations; --readable keeps names for debugging.
// There is one bundle for all commands, two for the daily client commands, and one for the library. They are CommonJS,
// because Node can then keep their compiled code (src/cli/load-bundle.ts), and every test runner can load the library.
// They have no `import()`, which jest supports only with a flag. The library's entries are small files, because Node scans the whole
// text of an imported CommonJS file for its exports.
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeLaunchers } from './build/launchers.mjs';
import { writeLicenses } from './build/licenses.mjs';
import { PARTIAL_BUNDLES } from './build/partial-bundles.mjs';
import { build, manifest, oldestNode, root } from './build/project.mjs';
import { writeTypes } from './build/types.mjs';
import { buildPage } from './build/web-ui.mjs';

const dist = join(root, 'dist');
const common = {
  absWorkingDir: root,
  outdir: dist,
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: `node${oldestNode}`,
  // The dependencies are native packages, and a few that are rarely needed. All other packages are bundled.
  external: Object.keys(manifest.dependencies),
  // Short names save 30 ms of each start.
  minify: !process.argv.includes('--readable'),
  // Node prints the whole source line of an error that nobody catches.
  lineLimit: 160,
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
};

/** Large packages that few runs need. Each is a file in dist/packages, which is read at its first `import()`. */
const LATE_PACKAGES = ['inquirer', 'yaml', 'just-bash/browser'];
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
  },
});

/**
 * @param {Record<string, string>} entryPoints
 * @param {import('esbuild').Plugin[]} plugins
 */
const bundle = (entryPoints, plugins = []) =>
  build({
    ...common,
    entryPoints,
    // `import()` becomes `require`, because neither jest nor a script with cached code supports it without a flag.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'importMeta.url' },
    banner: {
      js: "'use strict'; const importMeta = { get url() { return require('node:url').pathToFileURL(__filename).href; } };",
    },
    plugins: [latePackages, ...plugins],
  });

rmSync(dist, { recursive: true, force: true });
cpSync(join(root, 'scripts/build/entries'), dist, { recursive: true });
const built = await Promise.all([
  bundle({ 'commands-bundle': 'src/cli/main.ts', 'library-bundle': 'src/library.ts' }),
  ...Object.entries(PARTIAL_BUNDLES).map(([name, commands]) =>
    bundle({ [`${name}-bundle`]: 'src/cli/main.ts' }, [onlyCommands(commands)]),
  ),
  build({
    ...common,
    entryPoints: Object.fromEntries(LATE_PACKAGES.map((name) => [lateFile(name), name])),
    alias: {
      '@inquirer/external-editor': './scripts/build/no-editor.mjs',
      turndown: './scripts/build/no-turndown.mjs',
    },
    // just-bash reads this global as it loads, which makes Node load its HTTP client. Scripts have no network.
    define: { 'globalThis.Headers': 'undefined' },
  }),
  buildPage(),
]);
writeLicenses(built.flatMap(({ metafile }) => Object.keys(metafile.inputs)));

const digest = createHash('sha256');
for (const name of ['commands', 'library', ...Object.keys(PARTIAL_BUNDLES)])
  digest.update(readFileSync(join(dist, `${name}-bundle.js`)));
digest.update(readFileSync(join(dist, 'packages/just-bash.js')));
const refusal = `'ottla needs Node ${oldestNode} or newer, but this is Node ' + process.versions.node + '.'`;
// This file comes last, because bin/ottla takes it as the sign of a finished build.
await build({
  ...common,
  entryPoints: { launch: 'src/cli/main-launch.ts' },
  outExtension: { '.js': '.cjs' },
  define: { BUILD_DIGEST: JSON.stringify(digest.digest('hex')), PARTIAL_BUNDLES: JSON.stringify(PARTIAL_BUNDLES) },
  // Node 12 can still read this file, and so reaches the check of its version.
  target: 'node12.20',
  banner: {
    js: `if (parseInt(process.versions.node) < ${oldestNode}) { console.error(${refusal}); process.exit(1); }`,
  },
});

writeLaunchers();
if (process.argv.includes('--types')) await writeTypes();
