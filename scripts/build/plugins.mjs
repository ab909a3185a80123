// The plugins for esbuild. They decide what stays out of a bundle, and how it is loaded later.
import { join, resolve } from 'node:path';
import { root } from './project.mjs';

/** Packages that only some commands need. Each is a separate file in dist/packages. */
export const LOADED_LATE = ['chalk', 'cli-progress', 'cli-table3', 'inquirer'];

// The entry file of a tool. `tool` is for `ottla <tool>`, with the error handling of a command; `run` is for the tool's
// own launcher.
const toolFile = (folder) => `
import { runLoadedTool } from './src/tools/main-of-one.ts';
import { runGuarded } from './src/tools/shared/run-guarded.ts';
import { tool as plain } from './src/tools/${folder}/command.ts';
export const tool = { ...plain, run: (argv, io) => runGuarded(plain, argv, io) };
export const run = (argv) => runLoadedTool(plain, argv);
`;

export const virtualTools = {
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

/** Modules of Node that take 1 to 6 ms each to load, and that a plain start of most commands does not need. */
const LATE_BUILT_INS = /^(?:node:)?(child_process|crypto|dns\/promises|os|tls|tty|v8|worker_threads)$/;

/**
 * These modules are loaded when one of their exports is first read. esbuild reads an import of a CommonJS module at each use, and
 * keeps the module's prototype.
 */
export const builtInsLoadLate = {
  name: 'built-ins-load-late',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: LATE_BUILT_INS }, ({ path, namespace, kind }) =>
      namespace === 'built-in' || kind === 'dynamic-import'
        ? undefined
        : { path: path.replace('node:', ''), namespace: 'built-in', sideEffects: false },
    );
    onLoad({ filter: /.*/, namespace: 'built-in' }, ({ path }) => ({
      contents: `let loaded;
        const get = (_, name) => (name === '__esModule' ? undefined : (loaded ??= require('node:${path}'))[name]);
        module.exports = Object.create(new Proxy({}, { get }));`,
    }));
  },
};

/** `ottla` and `ottla completion` load the bundle of a tool in place of its source. */
export const toolsStayOutside = {
  name: 'tools-stay-outside',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]import-tool\.ts$/ }, () => ({
      contents: `export const importTool = ({ bundle }) => require(__dirname + '/launch.cjs').loadBundle(bundle);`,
    }));
  },
};

/** Imports of the packages in LOADED_LATE load their separate files. */
export const packagesStayOutside = {
  name: 'packages-stay-outside',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: new RegExp(`^(${LOADED_LATE.join('|')})$`) }, ({ path }) => ({ path, namespace: 'late' }));
    onLoad({ filter: /.*/, namespace: 'late' }, ({ path }) => ({
      contents: `module.exports = require(__dirname + '/packages/${path}.cjs');`,
    }));
  },
};

/** Parts of ottla that are loaded when they are first used, by their source files. Each is a bundle. */
export const LATE_PARTS = new Map([
  [join(root, 'src/node/http/service.ts'), 'http'],
  [join(root, 'src/node/http/site.ts'), 'site'],
  [join(root, 'src/registry/index.ts'), 'registry'],
  [join(root, 'src/control/seeds/index.ts'), 'seeds'],
  [join(root, 'src/control/http/owner-server.ts'), 'owner-server'],
]);

/** The API loads these parts as files of their own, so that a test runner's `require` sees them. */
export const PARTS_WITH_FILES = ['http', 'registry', 'seeds'];

/**
 * A dynamic import() of a part in LATE_PARTS loads its bundle.
 * @param {'api' | 'program'} importer
 */
export const partsLoadLate = (importer) => ({
  name: 'parts-load-late',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\/(?:index|service|site|owner-server)\.ts$/ }, ({ path, resolveDir, kind }) => {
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
export const latePackages = {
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

/** The parts of the API that are separate files load one another. */
export const partsStayOutside = {
  name: 'parts-stay-outside',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/suite\.ts$/ }, () => ({ path: './suite.js', external: true }));
    onResolve({ filter: /^\.\.\/start-broker\.ts$/ }, () => ({ path: './index.js', external: true }));
  },
};
