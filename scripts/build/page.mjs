import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, root } from './project.mjs';

const source = join(root, 'src/page/app');

/** The name of a file as esbuild's metafile has it. */
const inputName = (path) => relative(root, path).replaceAll('\\', '/');
/** The name of the file that the browser gets for `import(path)`. `CONTENT_TYPES` in src/page/assets.ts must list it. */
const laterName = (path) => `${basename(path, extname(path))}.js`;

/** The name of a script or of styles in a content security policy. */
const hashOf = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

async function bundle(options) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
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
    ...options,
  });
  const textOf = (ending) => outputFiles.find(({ path }) => path.endsWith(ending))?.text.trim() ?? '';
  // `ottlaImport` is in parts/later.tsx.
  const script = textOf('.js').replaceAll(/\bimport\((?="\/[\w-]+\.js"\))/g, 'ottlaImport(');
  return { script, styles: textOf('.css'), inputs: metafile.inputs };
}

/** Leaves the target of each `import()` out, and adds its path to `laterPaths`. */
function leaveLaterOut(laterPaths) {
  const setup = (plugin) =>
    plugin.onResolve({ filter: /^\./ }, ({ kind, path, importer }) => {
      if (kind !== 'dynamic-import') return undefined;
      laterPaths.add(join(dirname(importer), path));
      return { path: `/${laterName(path)}`, external: true };
    });
  return { name: 'later', setup };
}

/** Takes the modules that the first file has from there, and adds their names to `shared`. Preact and signals must exist once. */
function takeFromFirst(firstInputs, shared) {
  const setup = (plugin) => {
    plugin.onResolve({ filter: /./ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (kind !== 'import-statement' || pluginData === 'asked') return undefined;
      const name = inputName((await plugin.resolve(path, { kind, resolveDir, pluginData: 'asked' })).path);
      if (!(name in firstInputs)) return undefined;
      shared.add(name);
      // The ending makes it a CommonJS module, whose exports need not be known.
      return { path: `${name}.cjs`, namespace: 'shared', pluginData: name };
    });
    plugin.onLoad({ filter: /./, namespace: 'shared' }, ({ pluginData: name }) => ({
      contents: `module.exports = globalThis.ottlaModules[${JSON.stringify(name)}];`,
    }));
  };
  return { name: 'shared', setup };
}

/** The first file: the app, and the modules that it shares with later files. */
function bundleFirst(shared, laterPaths) {
  const names = [...shared].sort();
  const contents = [
    ...names.map((name, i) => `import * as module${i} from './${name}';`),
    `import './${inputName(source)}/main.tsx';`,
    `import './${inputName(source)}/app.css';`,
    `globalThis.ottlaModules = { ${names.map((name, i) => `'${name}': module${i}`).join(', ')} };`,
  ].join('\n');
  return bundle({ stdin: { contents, resolveDir: root }, plugins: [leaveLaterOut(laterPaths)] });
}

/** The page's policy allows no style element but the first, so a later file adds its styles by script. */
function withStyles({ script, styles }) {
  if (styles === '') return script;
  const add = `const sheet=new CSSStyleSheet;sheet.replaceSync(${JSON.stringify(styles)});document.adoptedStyleSheets.push(sheet)`;
  return `${script}{${add}}`;
}

/**
 * Builds the files for the browser. They are compressed here, so that the broker only sends them. Script and styles of the first
 * screen are inside the HTML file: each request of its own would delay it. Each `import()` gives one more file, with its styles.
 */
export async function buildPage() {
  const laterPaths = new Set();
  const shared = new Set();
  const { inputs } = await bundleFirst(shared, laterPaths);
  const plugins = [leaveLaterOut(laterPaths), takeFromFirst(inputs, shared)];
  const files = { 'favicon.svg': readFileSync(join(source, 'favicon.svg')) };
  const allInputs = { ...inputs };
  const hashes = [];
  for (const path of laterPaths) {
    const later = await bundle({ entryPoints: [path], format: 'iife', globalName: 'ottlaExports', plugins });
    const text = withStyles(later);
    files[laterName(path)] = text;
    hashes.push(hashOf(text));
    Object.assign(allInputs, later.inputs);
  }
  const { script, styles } = await bundleFirst(shared, laterPaths);
  files['index.html'] = readFileSync(join(source, 'index.html'), 'utf8')
    .replace('<!-- app.css -->', () => `<style>${styles}</style>`)
    .replace('<!-- app.js -->', () => `<script type="module">${script}</script>`);
  mkdirSync(join(root, 'dist/page'), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(root, `dist/page/${name}.gz`), gzipSync(content, { level: 9 }));
  // A broker would have to load node:crypto for these, which delays its first screen.
  const sources = `script-src ${[hashOf(script), ...hashes].join(' ')}; style-src ${hashOf(styles)}`;
  const version = createHash('sha256').update(Object.values(files).join()).digest('hex').slice(0, 16);
  writeFileSync(join(root, 'dist/page/hashes.json'), JSON.stringify({ sources, version }));
  const ownInputs = Object.entries(allInputs).filter(([name]) => !name.startsWith('shared:'));
  return { metafile: { inputs: Object.fromEntries(ownInputs) } };
}
