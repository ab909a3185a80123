// All artifacts have the version of package.json.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { lockedPackages } from './packages.mjs';
import { manifest, root } from './project.mjs';
import { run, ScriptError } from './steps.mjs';

const { version } = manifest;

/**
 * @param {string} place
 * @param {string | undefined} found
 */
function check(place, found) {
  if (found !== version) throw new ScriptError(`${place} has the version ${found}, but package.json has ${version}`);
}

export function checkPom() {
  const pom = readFileSync(join(root, 'bindings/java/pom.xml'), 'utf8');
  check('bindings/java/pom.xml', /^ {2}<version>(.*)<\/version>/m.exec(pom)?.[1]);
}

/** The tag that has started the workflow, or else the tags of this commit that look like a version. */
function tags() {
  const { GITHUB_REF_TYPE, GITHUB_REF_NAME = '' } = process.env;
  if (GITHUB_REF_TYPE === 'tag') return [GITHUB_REF_NAME];
  try {
    return run('git', ['--git-dir=.git', 'tag', '--points-at=HEAD'], root).match(/^v?\d+\.\d.*/gm) ?? [];
  } catch {
    // An archive of the sources has no tags.
    return [];
  }
}

export function checkVersions() {
  // npm, PyPI and Maven spell a version with more parts in different ways.
  if (!/^\d+\.\d+\.\d+$/.test(version))
    throw new ScriptError(`the version in package.json must be three numbers, such as 1.2.3, but is ${version}`);
  check('package-lock.json', lockedPackages()['']?.version);
  checkPom();
  for (const tag of tags())
    if (tag !== `v${version}`) throw new ScriptError(`the tag is ${tag}, but package.json needs the tag v${version}`);
}
