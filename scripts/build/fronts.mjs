// Before a module imports a CommonJS file, Node searches all of its text for the names of exports. That takes 200 ms for the API.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './project.mjs';

/** The last statement of a bundle, in which esbuild lists the exports for that search. */
const EXPORT_NAMES = /0\s*&&\s*\(\s*module\.exports\s*=\s*\{[\w\s,]+\}\s*\);\s*$/;

/**
 * Moves dist/NAME.js to dist/NAME-code.js, and puts a small file with the same exports in its place.
 * @param {string} name
 */
export function putBehindFront(name) {
  const path = join(root, 'dist', `${name}.js`);
  const [names] = EXPORT_NAMES.exec(readFileSync(path, 'utf8')) ?? [];
  if (names === undefined) throw new Error(`${path} does not end with the names of its exports`);
  renameSync(path, join(root, 'dist', `${name}-code.js`));
  // The search would follow `module.exports = require(...)`.
  writeFileSync(path, `const code = require('./${name}-code.js');\nmodule.exports = code;\n${names}`);
}
