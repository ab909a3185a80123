// The folder of a release. It holds one release and nothing else, and SHA256SUMS proves which files an earlier run has made.
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Refusal } from '../build/steps.mjs';

const SUMS = 'SHA256SUMS';
/** The Finder of macOS leaves this in each folder that it has shown. */
const FINDER = '.DS_Store';

const lineOf = (/** @type {string} */ name, /** @type {Buffer} */ content) =>
  `${createHash('sha256').update(content).digest('hex')}  ${name}\n`;

/**
 * Returns the names of the files of an earlier run. Throws when the folder has anything else.
 * @param {string} folder
 */
export function earlierFiles(folder) {
  if (!existsSync(folder)) return [];
  if (!statSync(folder).isDirectory()) throw new Refusal(`${folder} is a file; name a new or an empty folder`);
  const names = readdirSync(folder).filter((name) => name !== FINDER);
  const isFile = (/** @type {string} */ name) => names.includes(name) && lstatSync(join(folder, name)).isFile();
  const sums = isFile(SUMS) ? readFileSync(join(folder, SUMS), 'utf8') : '';
  // Every release has a wheel for `any`, which tells its list from one that somebody else has written.
  const isOwnList = /^(?:[\da-f]{64} {2}ottla-\S+\n)+$/.test(sums) && sums.includes('-py3-none-any.whl\n');
  const isOwn = (/** @type {string} */ name) =>
    isOwnList && isFile(name) && (name === SUMS || sums.includes(lineOf(name, readFileSync(join(folder, name)))));
  const foreign = names.find((name) => !isOwn(name));
  if (foreign === undefined) return names;
  throw new Refusal(
    `${folder} has ${JSON.stringify(foreign)}, which no release has made; name a new or an empty folder`,
  );
}

/**
 * Writes the files and their SHA256SUMS in the place of an earlier release. Returns their names.
 * @param {string} folder
 * @param {import('../build/packages.mjs').Files} files
 */
export function writeRelease(folder, files) {
  for (const name of earlierFiles(folder)) if (name !== SUMS) rmSync(join(folder, name));
  mkdirSync(folder, { recursive: true });
  const names = [...files.keys()].sort();
  // The list comes first, so that a run that is stopped here leaves a folder that the next one accepts.
  writeFileSync(join(folder, SUMS), names.map((name) => lineOf(name, files.get(name))).join(''));
  for (const name of names) writeFileSync(join(folder, name), files.get(name));
  return [...names, SUMS];
}
