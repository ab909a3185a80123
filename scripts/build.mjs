// Builds dist/ and the tools' launchers in bin/. Each command becomes one bundle with everything that it needs. That starts faster
// than thirty shared chunks (measured), and a fast start is a feature; dist/bundles.dat stores them without their repetitions. All
// bundles are CommonJS: their compiled code can then be kept (src/tools/load-bundle.ts), and every test runner can load the API.
// --types also writes the type declarations of the API.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { putBehindFront } from './build/fronts.mjs';
import { writeLaunchers } from './build/launchers.mjs';
import { writeLicenses } from './build/licenses.mjs';
import { buildPage } from './build/page.mjs';
import {
  LATE_PARTS,
  LOADED_LATE,
  latePackages,
  modulesLoadLate,
  PARTS_WITH_FILES,
  packagesStayOutside,
  partsLoadLate,
  partsStayOutside,
  toolsStayOutside,
  virtualTools,
} from './build/plugins.mjs';
import { build, manifest, oldestNode, root, tools } from './build/project.mjs';
import { scriptText } from './build/script-text.mjs';
import { shareLines } from './build/shared-lines.mjs';
import { writeTypes } from './build/types.mjs';

// Dependencies are native packages, and a few that are loaded only on first use. All others are bundled.
const external = Object.keys(manifest.dependencies);

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node20',
  external,
  minifySyntax: true,
  minifyWhitespace: true,
  // Node prints the whole source line of an error that nobody catches.
  lineLimit: 160,
  logLevel: 'warning',
  legalComments: 'none',
  metafile: true,
  format: 'cjs',
  define: { 'import.meta.url': 'importMeta.url', 'import.meta.require': 'undefined' },
};
const importMeta = "const importMeta = { get url() { return require('node:url').pathToFileURL(__filename).href; } };";
/**
 * Returns code that stops an older Node before it fails at some missing function.
 * @param {(text: string) => string} refuse gives the code that ends with a message
 */
const nodeCheck = (refuse) =>
  `if (parseInt(process.versions.node) < ${oldestNode}) { ${refuse(`'ottla needs Node ${oldestNode} or newer, but this is Node ' + process.versions.node + '.'`)} }`;
const api = {
  ...common,
  banner: { js: nodeCheck((text) => `throw new Error(${text});`) + importMeta },
  // Jest supports import() only with a flag of Node.
  supported: { 'dynamic-import': false },
};
/** The files that test runners load by path. */
const SETUP_FILES = {
  'run-start.js': "module.exports = (project) => require('./suite.js').startRun(project);",
  'run-end.js': "module.exports = () => require('./suite.js').endLastRun();",
  'jest-file.js': "module.exports = () => require('./suite.js').prepareFile();",
  'vitest-file.mjs': "import { prepareFile } from './suite.js';\nawait prepareFile();",
  'jest-restore.js': `const hooks = require('@jest/globals');
const currentTest = () => ({ name: hooks.expect.getState().currentTestName });
require('./suite.js').restoreEachTest({ ...hooks, currentTest });`,
  'vitest-restore.mjs': `import { afterAll, beforeAll, beforeEach } from 'vitest';
import { restoreEachTest } from './suite.js';
let test;
const before = (run, timeoutMs) => beforeEach(({ task }) => { test = task; return run(); }, timeoutMs);
// The teardown of fixtures and onTestFinished come after afterEach.
const after = (run, timeoutMs) => beforeEach(({ onTestFinished }) => { onTestFinished(run, timeoutMs); });
restoreEachTest({ beforeAll, afterAll, beforeEach: before, afterEach: after, currentTest: () => test });`,
};
const programs = {
  ...common,
  define: { ...common.define, 'import.meta.require': 'require' },
  outExtension: { '.js': '.cjs' },
  banner: { js: `${importMeta}const importModule = module.importModule ?? ((specifier) => import(specifier));` },
  write: false,
};

/**
 * Writes the bundles that load-bundle.ts loads.
 * @param {import('esbuild').OutputFile[]} outputFiles
 */
function writePrograms(outputFiles) {
  /** @type {Map<string, string>} */
  const bundles = new Map();
  for (const { path, text } of outputFiles) {
    const content = scriptText(path, text);
    const name = basename(path, '.cjs');
    if (bundles.has(name)) throw new Error(`two bundles are named ${name}`);
    bundles.set(name, content);
    if (PARTS_WITH_FILES.includes(name)) writeFileSync(path, content);
  }
  // Yarn would unpack a package that has a file named *.bin.
  writeFileSync(join(root, 'dist/bundles.dat'), shareLines(bundles));
}

rmSync(join(root, 'dist'), { recursive: true, force: true });
mkdirSync(join(root, 'dist'));
const built = await Promise.all([
  build({
    ...programs,
    entryPoints: {
      ottla: 'src/tools/main.ts',
      ...Object.fromEntries(tools.map(([, { bundle, folder }]) => [bundle, `tool:${folder}`])),
      ...Object.fromEntries([...LATE_PARTS].map(([file, name]) => [name, file])),
    },
    outdir: 'dist',
    plugins: [virtualTools, toolsStayOutside, packagesStayOutside, modulesLoadLate, partsLoadLate('program')],
  }),
  build({
    ...common,
    entryPoints: Object.fromEntries(LOADED_LATE.map((name) => [name, `package:${name}`])),
    outdir: 'dist/packages',
    minify: true,
    outExtension: { '.js': '.cjs' },
    plugins: [latePackages],
  }),
  build({
    ...api,
    entryPoints: { index: 'src/index.ts' },
    outdir: 'dist',
    plugins: [modulesLoadLate, partsLoadLate('api')],
  }),
  build({
    ...api,
    entryPoints: ['suite', 'vitest', 'jest'].map((name) => `src/testing/setups/${name}.ts`),
    outdir: 'dist',
    plugins: [partsStayOutside, modulesLoadLate, partsLoadLate('api')],
  }),
]);
built.push(await buildPage());
writePrograms(built.flatMap(({ outputFiles }) => outputFiles ?? []));
putBehindFront('index', { keepsCode: true });
putBehindFront('suite', { keepsCode: false });
for (const [name, text] of Object.entries(SETUP_FILES)) writeFileSync(join(root, 'dist', name), `${text}\n`);
writeFileSync(join(root, 'dist/package.json'), '{ "type": "commonjs" }\n');
writeLicenses(built.flatMap(({ metafile }) => Object.keys(metafile.inputs)));

// This file comes last, because bin/ottla takes it as the sign of a finished build.
await build({
  ...common,
  entryPoints: ['src/tools/main-launch.ts'],
  outfile: 'dist/launch.cjs',
  // Node 12 can still read this file, and so reaches the check.
  target: 'node12.20',
  supported: { 'node-colon-prefix-require': true },
  banner: { js: nodeCheck((text) => `console.error(${text}); process.exit(1);`) },
  plugins: [modulesLoadLate],
  define: { DIRECT_TOOLS: JSON.stringify(tools.filter(([, tool]) => tool.startsDirectly).map(([name]) => name)) },
});

writeLaunchers();
if (process.argv.includes('--types')) await writeTypes();
