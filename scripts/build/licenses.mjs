// The licenses of all that ottla ships. scripts/licenses/README.md explains their sources and their format.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dependencyDirectories, lockedPackages, NATIVE_PACKAGES, PORTABLE_PACKAGES } from './packages.mjs';
import { manifest, root } from './project.mjs';
import { ScriptError } from './steps.mjs';

/** @typedef {{ names: string[], license: string, text: string }} Section */

const LINE = `\n${'-'.repeat(100)}\n\n`;
const heading = (/** @type {string} */ text) => `\n${'#'.repeat(100)}\n${text}\n${'#'.repeat(100)}\n\n`;
const NATIVE_HEADING = heading('The native packages, with their builds for each platform and all that is inside those');
const read = (/** @type {string[]} */ ...path) => readFileSync(join(root, ...path), 'utf8');
/** @type {Record<string, { version: string, texts: string[], packages?: string[] }>} */
const INSIDE = JSON.parse(read('scripts/licenses/inside.json'));

/**
 * Sections with the same text become one.
 * @param {Section[]} sections
 */
export function joinSections(sections) {
  /** @type {Map<string, Section>} */
  const merged = new Map();
  for (const { names, license, text } of sections) {
    const key = `${license} ${text.replaceAll(/\s/g, '')}`;
    merged.set(key, { names: [...new Set([...(merged.get(key)?.names ?? []), ...names])], license, text });
  }
  const tidy = (/** @type {string} */ text) => text.replaceAll(/[ \t\r]+$/gm, '').replaceAll(/^\n+|\n+$/g, '');
  return Array.from(
    merged.values(),
    ({ names, license, text }) => `${names.join('\n')}\nLicense: ${license}\n\n${tidy(text)}\n`,
  ).join(LINE);
}

/**
 * @param {string} name a file in scripts/licenses/texts
 * @returns {Section[]}
 */
export function gathered(name) {
  return read(`scripts/licenses/texts/${name}.txt`)
    .split(LINE)
    .map((section) => {
      const [, names = '', license = '', text = ''] = /^(.*?)\nLicense: (.*?)\n\n(.*)$/s.exec(section) ?? [];
      return { names: names.split('\n'), license, text };
    });
}

/**
 * @param {string} directory
 * @returns {Section[]}
 */
function sectionsOf(directory) {
  const { name, version, license } = JSON.parse(read(directory, 'package.json'));
  const files = readdirSync(join(root, directory)).filter((file) => /^(?:licen[sc]e|copying|notice)/i.test(file));
  const inside = (INSIDE[name]?.texts ?? []).flatMap(gathered);
  for (const inlined of INSIDE[name]?.packages ?? []) {
    const nested = `${directory}/node_modules/${inlined}`;
    inside.push(...sectionsOf(existsSync(join(root, nested)) ? nested : `node_modules/${inlined}`));
  }
  if (files.length > 0) {
    const text = files.sort().map((file) => read(directory, file));
    return [{ names: [`${name} ${version}`], license, text: text.join('\n') }, ...inside];
  }
  if (inside.length > 0) return inside;
  throw new ScriptError(`${name} has no license file; scripts/licenses/README.md says how to add its text`);
}

/**
 * Writes dist/LICENSES.txt.
 * @param {string[]} inputs the paths of the bundled files
 */
export function writeLicenses(inputs) {
  const bundled = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(path)?.[0] ?? []);
  const textOf = (/** @type {string[]} */ directories, /** @type {Section[]} */ more = []) =>
    joinSections([...[...new Set(directories)].sort().flatMap(sectionsOf), ...more]);
  // A clone can be built without the packages that only its runs need.
  const installed = (/** @type {string[]} */ names) =>
    dependencyDirectories(names).filter((directory) => existsSync(join(root, directory)));
  const parts = [
    "These are the licenses of other people's work in ottla. LICENSE has ottla's own license, the Apache License 2.0.\n",
    heading("Parts of ottla's own files"),
    textOf(bundled, gathered('definitions')),
    heading('The packages that ottla loads on every platform'),
    textOf(installed(PORTABLE_PACKAGES)),
    NATIVE_HEADING,
    textOf(installed(NATIVE_PACKAGES)),
  ];
  writeFileSync(join(root, 'dist/LICENSES.txt'), parts.join(''));
}

/** Throws when a package has another version than the one whose texts were gathered. */
export function checkGathered(packages = lockedPackages()) {
  for (const [name, { version }] of Object.entries(INSIDE)) {
    const locked = packages[`node_modules/${name}`]?.version;
    if (locked === version) continue;
    const problem = `the license texts are for ${name} ${version}, but package-lock.json has ${locked ?? 'no such package'}`;
    throw new ScriptError(`${problem}; scripts/licenses/README.md says how to renew them`);
  }
}

/**
 * Returns the files that every artifact has, by their names.
 * @param {string} licenses
 */
export function legalFiles(licenses) {
  return { LICENSE: read('LICENSE'), NOTICE: read('NOTICE'), 'LICENSES.txt': licenses };
}

/**
 * Returns the licenses for an artifact with the built program.
 * @param {{ isNative: boolean }} artifact
 */
export function licensesOfProgram({ isNative }) {
  checkGathered();
  const all = read('dist/LICENSES.txt');
  return isNative ? all : all.slice(0, all.indexOf(NATIVE_HEADING));
}

/**
 * Returns the SPDX expression for ottla together with the sections of a text.
 * @param {string} licenses
 */
export function expressionOf(licenses) {
  const terms = (licenses.match(/(?<=^License: ).+/gm) ?? []).flatMap((expression) =>
    expression.includes(' OR ') ? `(${expression})` : expression.split(' AND '),
  );
  return [...new Set([manifest.license, ...terms.sort()])].join(' AND ');
}
