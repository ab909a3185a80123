// Before a module imports a CommonJS file, Node searches all of its text for the names of exports. That takes 200 ms for the API.
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oldestNode, root } from './project.mjs';
import { scriptText } from './script-text.mjs';

/** The last statement of a bundle, in which esbuild lists the exports for that search. */
const EXPORT_NAMES = /0\s*&&\s*\(\s*module\.exports\s*=\s*\{[\w\s,]+\}\s*\);\s*$/;

/**
 * True when Node itself loads the file. A bundler, or a test runner with its own globals, must load the code in its own way.
 * A Node that is too old must get the API's error, because launch.cjs would end the process.
 */
const IS_LOADED_BY_NODE = `parseInt(process.versions.node) >= ${oldestNode} && module.load && require('node:vm').runInThisContext('Object') === Object`;

/**
 * Moves dist/NAME.js to dist/NAME-code.js, and puts a small file with the same exports in its place.
 * @param {string} name
 * @param {{ keepsCode: boolean }} options `keepsCode` keeps the compiled code between runs, like that of the commands
 */
export function putBehindFront(name, { keepsCode }) {
  const path = join(root, 'dist', `${name}.js`);
  const text = scriptText(path, readFileSync(path, 'utf8'));
  const [names] = EXPORT_NAMES.exec(text) ?? [];
  if (names === undefined) throw new Error(`${path} does not end with the names of its exports`);
  writeFileSync(join(root, 'dist', `${name}-code.js`), text);
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 16);
  const kept = keepsCode
    ? `${IS_LOADED_BY_NODE} ? module.require('./launch.cjs').loadFile('${name}-code', '${digest}') : `
    : '';
  // The search would follow `module.exports = require(...)`.
  writeFileSync(path, `const code = ${kept}require('./${name}-code.js');\nmodule.exports = code;\n${names}`);
}
