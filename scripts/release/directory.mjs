// The directory of a release. It holds one release and nothing else, and SHA256SUMS proves which files an earlier run has made.
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ScriptError } from '../build/steps.mjs';

const SUMS = 'SHA256SUMS';
/** The Finder of macOS leaves this in each directory that it has shown. */
const FINDER = '.DS_Store';

const lineOf = (/** @type {string} */ name, /** @type {Buffer} */ content) =>
  `${createHash('sha256').update(content).digest('hex')}  ${name}\n`;

/**
 * Returns the names of the files of an earlier run. Throws when the directory has anything else.
 * @param {string} directory
 */
export function earlierFiles(directory) {
  if (!existsSync(directory)) return [];
  if (!statSync(directory).isDirectory())
    throw new ScriptError(`${directory} is a file; name a new or an empty directory`);
  const names = readdirSync(directory).filter((name) => name !== FINDER);
  const isFile = (/** @type {string} */ name) => names.includes(name) && lstatSync(join(directory, name)).isFile();
  const sums = isFile(SUMS) ? readFileSync(join(directory, SUMS), 'utf8') : '';
  // Every release has a wheel for `any`, which tells its list from one that somebody else has written.
  const isOwnList = /^(?:[\da-f]{64} {2}ottla-\S+\n)+$/.test(sums) && sums.includes('-py3-none-any.whl\n');
  const isOwn = (/** @type {string} */ name) =>
    isOwnList && isFile(name) && (name === SUMS || sums.includes(lineOf(name, readFileSync(join(directory, name)))));
  const foreign = names.find((name) => !isOwn(name));
  if (foreign === undefined) return names;
  throw new ScriptError(
    `${directory} has ${JSON.stringify(foreign)}, which no release has made; name a new or an empty directory`,
  );
}

/**
 * Writes the files and their SHA256SUMS in the place of an earlier release. Returns their names.
 * @param {string} directory
 * @param {import('../build/packages.mjs').Files} files
 */
export function writeRelease(directory, files) {
  for (const name of earlierFiles(directory)) if (name !== SUMS) rmSync(join(directory, name));
  mkdirSync(directory, { recursive: true });
  const names = [...files.keys()].sort();
  // The list comes first, so that a run that is stopped here leaves a directory that the next one accepts.
  writeFileSync(join(directory, SUMS), names.map((name) => lineOf(name, files.get(name))).join(''));
  for (const name of names) writeFileSync(join(directory, name), files.get(name));
  return [...names, SUMS];
}
