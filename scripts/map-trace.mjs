// Prints the stack trace on stdin with source positions. It repeats this checkout's build in memory, with source maps.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, posix, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { buildBundles } from './build/bundles.mjs';
import { manifest, root } from './build/project.mjs';
import { main, ScriptError } from './build/steps.mjs';

const USAGE = "reads a stack trace from stdin; --package DIRECTORY first compares this build with the user's package";
const OTHER_BUILD = `this checkout (${manifest.version}) is not the user's build; check out their version, and run npm ci`;
/** The location in `at name (PATH:1:2)` or `at PATH:1:2`. A path may have spaces, parentheses and backslashes. */
const LOCATION =
  /(\bat (?:[^(/\\\n]+ \(|async )?)(?:(?!:\d+:\d).)*?\b(dist[\\/]+(?:packages[\\/]+)?[\w.-]+):(\d+):(\d+)/g;
/** V8 points at the start of an expression or a name, where a mapping starts, or else at one of these operators. */
const OPERATOR = /^(?:[([`]|\??\.|[-+*/%|&?]*=|(?:await|yield|in|instanceof)\b)/;

const toPosix = (/** @type {string} */ path) => path.replaceAll(/\\+/g, '/');

/** @typedef {Map<string, string>} Files the texts of the bundles and their maps, by paths such as dist/launch.cjs */

/**
 * Returns the function that maps a position in one bundle. Its `fits` is false where no frame of this build is expected.
 * @param {Files} files
 * @param {string} name
 */
function locatorOf(files, name) {
  const map = new SourceMap(JSON.parse(files.get(`${name}.map`)));
  const lines = files.get(name).split('\n');
  // The wrapper of load-bundle.ts shifts only the first line, which has the banner.
  return (/** @type {number} */ line, /** @type {number} */ column) => {
    const entry = map.findEntry(line, column);
    const rest = lines[line]?.slice(column);
    // The bundler's own helpers have no source.
    if (!rest || entry.originalSource === undefined)
      return { position: `${name}:${line + 1}:${column + 1}`, fits: Boolean(rest) };
    const source = posix.join(posix.dirname(name), entry.originalSource);
    return {
      position: `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`,
      fits: (entry.generatedLine === line && entry.generatedColumn === column) || OPERATOR.test(rest),
    };
  };
}

/**
 * @param {Files} files
 * @param {string} trace
 */
function mapTrace(files, trace) {
  const locators = new Map();
  let [frames, misfits] = [0, 0];
  const mapped = trace.replaceAll(LOCATION, (whole, start, path, line, column) => {
    const name = toPosix(path);
    if (!files.has(`${name}.map`)) return whole;
    if (!locators.has(name)) locators.set(name, locatorOf(files, name));
    const { position, fits } = locators.get(name)(line - 1, column - 1);
    frames++;
    if (!fits) misfits++;
    return start + position;
  });
  return { mapped, frames, misfits };
}

await main('map-trace', USAGE, async () => {
  const { package: installed } = parseArgs({ options: { package: { type: 'string' } } }).values;
  const trace = await text(process.stdin);
  // An external map adds no comment to its bundle.
  const built = await buildBundles({ sourcemap: 'external', sourcesContent: false });
  const files = new Map(built.files.map((file) => [toPosix(relative(root, file.path)), file.text]));
  for (const [name, code] of installed === undefined ? [] : files) {
    if (!name.endsWith('.map') && readFileSync(join(installed, name), 'utf8') !== code)
      throw new ScriptError(`${name} differs, so ${OTHER_BUILD}`);
  }
  const { mapped, frames, misfits } = mapTrace(files, trace);
  if (frames === 0) throw new ScriptError("the input has no stack frame in ottla's bundles");
  process.stdout.write(mapped);
  if (misfits > 0 && installed === undefined)
    throw new ScriptError(`${misfits} of ${frames} frames do not fit the code, so probably ${OTHER_BUILD}`);
});
