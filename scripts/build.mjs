// Builds dist/ and the tools' launchers in bin/. Each command becomes one bundle with everything that it needs. That starts faster
// than thirty shared chunks (measured), and a fast start is a feature; dist/bundles.txt stores them without their repetitions. All
// bundles are CommonJS: their compiled code can then be kept (src/tools/load-bundle.ts), and every test runner can load the API.
// --types also writes the type declarations of the API.
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { shareLines } from './shared-lines.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const { build } = await import('esbuild').catch((error) => {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  console.error(`ottla: the packages of the build are not installed; run "npm ci" in ${root}`);
  process.exit(1);
});
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

// Dependencies are native packages, and a few that are loaded only on first use. All others are bundled.
const external = Object.keys(manifest.dependencies);
/** Packages that only some commands need. Each is a separate file in dist/packages. */
const LOADED_LATE = ['chalk', 'cli-progress', 'cli-table3', 'inquirer'];

const tools = Object.entries(JSON.parse(readFileSync(join(root, 'src/tools/tools.json'), 'utf8')));

// The entry file of a tool. `tool` is for `ottla <tool>`, with the error handling of a command; `run` is for the tool's
// own launcher.
const toolFile = (folder) => `
import { runLoadedTool } from './src/tools/main-of-one.ts';
import { runGuarded } from './src/tools/shared/run-guarded.ts';
import { tool as plain } from './src/tools/${folder}/command.ts';
export const tool = { ...plain, run: (argv, io) => runGuarded(plain, argv, io) };
export const run = (argv) => runLoadedTool(plain, argv);
`;

const virtualTools = {
  name: 'tools',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^tool:/ }, ({ path }) => ({ path: path.slice('tool:'.length), namespace: 'tool' }));
    onLoad({ filter: /.*/, namespace: 'tool' }, ({ path }) => ({
      contents: toolFile(path),
      resolveDir: root,
      loader: 'ts',
    }));
  },
};

/**
 * commander loads node:child_process, which takes 2 ms, but uses it only for subcommands in separate files. With this, it
 * is loaded only when it is used.
 */
const childProcessWhenNeeded = {
  name: 'child-process-when-needed',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:child_process$/ }, ({ importer }) =>
      /[\\/]commander[\\/]/.test(importer) ? { path: 'child_process', namespace: 'when-needed' } : undefined,
    );
    onLoad({ filter: /.*/, namespace: 'when-needed' }, () => ({
      contents: `exports.spawn = (...args) => require('node:child_process').spawn(...args);`,
    }));
  },
};

/** Imports in the registry of tools load the bundle of each tool. `ottla` and `ottla completion` use the registry. */
const toolsStayOutside = {
  name: 'tools-stay-outside',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]import-tool\.ts$/ }, () => ({
      contents: `export const importTool = ({ bundle }) => require(__dirname + '/launch.cjs').loadBundle(bundle);`,
    }));
  },
};

/** Imports of the packages in LOADED_LATE load their separate files. */
const packagesStayOutside = {
  name: 'packages-stay-outside',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: new RegExp(`^(${LOADED_LATE.join('|')})$`) }, ({ path }) => ({ path, namespace: 'late' }));
    onLoad({ filter: /.*/, namespace: 'late' }, ({ path }) => ({
      contents: `module.exports = require(__dirname + '/packages/${path}.cjs');`,
    }));
  },
};

/** Parts of ottla that are loaded when they are first used, by their source files. Each is a bundle. */
const LATE_PARTS = new Map([
  [join(root, 'src/node/http/service.ts'), 'http'],
  [join(root, 'src/node/http/site.ts'), 'site'],
  [join(root, 'src/registry/index.ts'), 'registry'],
]);

/** The API loads these parts as files of their own, so that a test runner's `require` sees them. */
const PARTS_WITH_FILES = ['http', 'registry'];

/**
 * A dynamic import() of a part in LATE_PARTS loads its bundle.
 * @param {'api' | 'program'} importer
 */
const partsLoadLate = (importer) => ({
  name: 'parts-load-late',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\/(?:index|service|site)\.ts$/ }, ({ path, resolveDir, kind }) => {
      const part = kind === 'dynamic-import' ? LATE_PARTS.get(resolve(resolveDir, path)) : undefined;
      return part === undefined ? undefined : { path: part, namespace: 'part' };
    });
    onLoad({ filter: /.*/, namespace: 'part' }, ({ path }) => ({
      contents:
        importer === 'api' && PARTS_WITH_FILES.includes(path)
          ? `module.exports = require(__dirname + '/${path}.cjs');`
          : `module.exports = require(__dirname + '/launch.cjs').loadBundle('${path}');`,
    }));
  },
});

/** The separate file of a package exports the value of `import x from`. */
const latePackages = {
  name: 'late-packages',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^package:/ }, ({ path }) => ({ path: path.slice('package:'.length), namespace: 'package' }));
    // ottla never asks questions that open an editor. That part of inquirer has tables of all character sets.
    onResolve({ filter: /^@inquirer\/external-editor$/ }, ({ path }) => ({ path, namespace: 'left-out' }));
    onLoad({ filter: /.*/, namespace: 'left-out' }, () => ({ contents: 'exports.editAsync = undefined;' }));
    onLoad({ filter: /.*/, namespace: 'package' }, ({ path }) => ({
      contents: `const all = require('${path}'); module.exports = all.__esModule ? all.default : all;`,
      resolveDir: root,
    }));
  },
};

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
  define: { 'import.meta.url': 'importMeta.url' },
};
const importMeta = "const importMeta = { get url() { return require('node:url').pathToFileURL(__filename).href; } };";
const oldestNode = Number.parseInt(manifest.engines.node.replace('>=', ''), 10);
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
/** The parts of the API that are separate files load one another. */
const partsStayOutside = {
  name: 'parts-stay-outside',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/suite\.ts$/ }, () => ({ path: './suite.js', external: true }));
    onResolve({ filter: /^\.\.\/start-broker\.ts$/ }, () => ({ path: './index.js', external: true }));
  },
};
/** The files that test runners load by path. */
const SETUP_FILES = {
  'run-start.js': "module.exports = (project) => require('./suite.js').startRun(project);",
  'run-end.js': "module.exports = () => require('./suite.js').endLastRun();",
  'jest-file.js': "module.exports = () => require('./suite.js').prepareFile();",
  'vitest-file.mjs': "import { prepareFile } from './suite.js';\nawait prepareFile();",
};
const programs = {
  ...common,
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
    // load-bundle.ts reads the files as latin1, which is faster.
    if (/[^\0-\x7f]/.test(text)) throw new Error(`${path} is not all ASCII`);
    // import() does not work in scripts that load-bundle.ts compiles. The banner defines importModule for the case that
    // Node loads the file.
    const content = text.replaceAll(/\bimport\("([^"]+)"\)/g, 'importModule("$1")');
    if (/\bimport\((?!specifier\))/.test(content)) throw new Error(`${path} has an import() that cannot be replaced`);
    const name = basename(path, '.cjs');
    if (bundles.has(name)) throw new Error(`two bundles are named ${name}`);
    bundles.set(name, content);
    if (PARTS_WITH_FILES.includes(name)) writeFileSync(path, content);
  }
  writeFileSync(join(root, 'dist/bundles.txt'), shareLines(bundles));
}

/** The tools that Kafka does not have. */
const ownTools = tools.filter(([, tool]) => tool.startsDirectly).map(([name]) => name);

/** Writes the license texts of the bundled packages, as the licenses require. */
function writeLicenses(inputs) {
  const folders = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? []);
  const texts = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
    const file = readdirSync(join(root, folder)).find((other) => /^licen[sc]e/i.test(other));
    const text = file === undefined ? `License: ${license}` : readFileSync(join(root, folder, file), 'utf8').trim();
    return `${name} ${version}\n\n${text}\n`;
  });
  writeFileSync(
    join(root, 'dist/LICENSES.txt'),
    `Packages that are part of ottla's files:\n\n${texts.join('\n---\n\n')}`,
  );
}

/**
 * Builds the files for the browser. They are compressed here, so that the broker only sends them. Script and styles are inside the
 * HTML file: each request of its own would delay the first screen.
 */
async function buildPage() {
  const source = join(root, 'src/page/app');
  const result = await build({
    absWorkingDir: root,
    entryPoints: ['main.tsx', 'app.css'].map((name) => ({ in: join(source, name), out: 'app' })),
    outdir: 'dist/page',
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome110', 'firefox115', 'safari16.4'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
    write: false,
  });
  const textOf = (ending) => result.outputFiles.find(({ path }) => path.endsWith(ending)).text.trim();
  const html = readFileSync(join(source, 'index.html'), 'utf8')
    .replace('<!-- app.css -->', () => `<style>${textOf('.css')}</style>`)
    .replace('<!-- app.js -->', () => `<script type="module">${textOf('.js')}</script>`);
  const files = { 'index.html': html, 'favicon.svg': readFileSync(join(source, 'favicon.svg')) };
  mkdirSync(join(root, 'dist/page'), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(root, `dist/page/${name}.gz`), gzipSync(content, { level: 9 }));
  return { metafile: result.metafile };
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
    plugins: [virtualTools, toolsStayOutside, packagesStayOutside, childProcessWhenNeeded, partsLoadLate('program')],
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
    plugins: [partsLoadLate('api')],
  }),
  build({
    ...api,
    entryPoints: ['suite', 'vitest', 'jest'].map((name) => `src/testing/setups/${name}.ts`),
    outdir: 'dist',
    plugins: [partsStayOutside, partsLoadLate('api')],
  }),
]);
built.push(await buildPage());
writePrograms(built.flatMap(({ outputFiles }) => outputFiles ?? []));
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
  define: { DIRECT_TOOLS: JSON.stringify(ownTools) },
});

// bin/ottla is in git. The launchers are CommonJS (bin/package.json), because Node does not load files with the ending .sh as
// modules. Absolute paths are resolved faster than relative ones.
for (const [command, file] of Object.entries(manifest.bin)) {
  if (command === 'ottla') continue;
  const path = join(root, file);
  const [, tool] = tools.find(([name, { alias }]) => [name, alias].includes(command.replace(/\.sh$/, ''))) ?? [];
  if (tool === undefined) throw new Error(`no tool is named ${command}`);
  const text = `#!/usr/bin/env node\nrequire(\`\${__dirname}/../dist/launch.cjs\`).launch('${tool.bundle}');\n`;
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
  chmodSync(path, 0o755);
}

if (process.argv.includes('--types')) await writeTypes();

/** Writes one declaration file for each entry of the package. It has only the exported types. */
async function writeTypes() {
  const { generateDtsBundle } = await import('dts-bundle-generator');
  const config = join(root, 'tsconfig.types.json');
  execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', config], {
    cwd: root,
    stdio: 'inherit',
  });
  const entries = { index: 'index', vitest: 'testing/setups/vitest', jest: 'testing/setups/jest' };
  const output = { noBanner: true, exportReferencedTypes: false };
  const texts = generateDtsBundle(
    Object.values(entries).map((source) => ({ filePath: join(root, `dist/types/${source}.d.ts`), output })),
    { preferredConfigPath: config },
  );
  // Symbol.asyncDispose is in the library of TypeScript 5.2. This declares it for older versions, and for projects without
  // that library.
  const symbols =
    'declare global {\n\tinterface SymbolConstructor {\n\t\treadonly asyncDispose: unique symbol;\n\t}\n}\n';
  for (const [i, name] of Object.keys(entries).entries()) {
    const text = texts[i] ?? '';
    writeFileSync(join(root, `dist/${name}.d.ts`), text.includes('asyncDispose') ? `${text}\n${symbols}` : text);
  }
  rmSync(join(root, 'dist/types'), { recursive: true });
}
