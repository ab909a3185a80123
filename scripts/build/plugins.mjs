// The plugins for esbuild. They decide what stays out of a bundle, and how it is loaded later.
import { readFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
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

/**
 * Returns a module that stands for another one, and loads it when an export is first read. This works because esbuild reads an
 * import of a CommonJS module at each use, from an object with that module's prototype. The object then keeps the export.
 * @param {string} specifier
 */
const standIn = (specifier) => `
import { loadedLate } from 'loaded-late';
module.exports = loadedLate(() => require(${JSON.stringify(specifier)}));`;

const LOADED_LATE_SOURCE = `export const loadedLate = (load) => Object.create(new Proxy({}, {
  get: (_, name, user) => (name === '__esModule' ? undefined : Object.defineProperty(user, name, { value: load()[name] })[name]),
}));`;

/** Modules of Node that take 1 to 6 ms each to load, and that a plain start of most commands does not need. */
const LATE_BUILT_INS = /^(?:node:)?(?:child_process|crypto|dns\/promises|module|os|tls|tty|v8|worker_threads)$/;

/**
 * The features that a plain broker does without, by their folders. Their code is in the bundle, so that its classes are the same
 * ones, but V8 neither compiles nor runs a module before something outside of the feature reads one of its exports.
 */
const LATE_FEATURES = {
  transactions: ['transactions', 'broker/transactions'],
  'share groups': ['share', 'groups/share', 'broker/share'],
  'streams groups': ['groups/streams'],
  logins: ['security/sasl', 'network/login'],
  TLS: ['security/key-stores', 'security/certificates', 'security/certificate-users', 'network/tls'],
  documentation: ['configs/documentation'],
};

/** @param {string} file */
const featureOf = (file) =>
  Object.entries(LATE_FEATURES).find(([, folders]) =>
    folders.some((folder) => file.startsWith(join(root, 'src', folder, '/'))),
  )?.[0];

/** Imports of LATE_BUILT_INS, and imports that lead into one of LATE_FEATURES, get a stand-in. */
export const modulesLoadLate = {
  name: 'modules-load-late',
  setup({ onResolve, onLoad }) {
    const isStatic = ({ namespace, kind }) => namespace !== 'stand-in' && kind !== 'dynamic-import';
    const standInFor = (path) => ({ path, namespace: 'stand-in', sideEffects: false });
    onResolve({ filter: LATE_BUILT_INS }, (use) =>
      isStatic(use) ? standInFor(`node:${use.path.replace('node:', '')}`) : undefined,
    );
    const names = Object.values(LATE_FEATURES).flatMap((folders) => folders.map((folder) => basename(folder)));
    onResolve({ filter: new RegExp(`^\\..*/(?:${names.join('|')})/`) }, (use) => {
      const file = resolve(use.resolveDir, use.path);
      const feature = featureOf(file);
      const isLate = isStatic(use) && feature !== undefined && feature !== featureOf(use.importer);
      // A stand-in cannot list its exports, so such a namespace would look empty.
      const isNamespace = (line) => line.includes(' * ') && line.includes(`from '${use.path}'`);
      if (isLate && readFileSync(use.importer, 'utf8').split('\n').some(isNamespace))
        return { errors: [{ text: `${use.path} is loaded late, so its exports must be imported by name` }] };
      return isLate ? standInFor(`./${relative(root, file).replaceAll('\\', '/')}`) : undefined;
    });
    onLoad({ filter: /.*/, namespace: 'stand-in' }, ({ path }) => ({ contents: standIn(path), resolveDir: root }));
    onResolve({ filter: /^loaded-late$/ }, ({ path }) => ({ path, namespace: 'loaded-late' }));
    onLoad({ filter: /.*/, namespace: 'loaded-late' }, () => ({ contents: LOADED_LATE_SOURCE }));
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
