// `npm run release -- [DIRECTORY] [--no-java]` builds all that a release publishes, and publishes nothing. docs/internals/releasing.md describes it.
// It builds in a copy of the sources, so the clone does not change, and no leftover of an earlier build gets into an artifact.
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { checkGathered } from './build/licenses.mjs';
import { filesIn } from './build/packages.mjs';
import { manifest, root } from './build/project.mjs';
import { main, run, ScriptError, withTemporaryDirectory } from './build/steps.mjs';
import { checkVersions } from './build/versions.mjs';
import { WHEELS } from './build/wheels.mjs';
import { mavenBundle, sign } from './release/bundle.mjs';
import { earlierFiles, writeRelease } from './release/directory.mjs';
import { manifestWith, ownerOf, pomWith } from './release/owner.mjs';

const USAGE = 'the arguments are DIRECTORY and --no-java';
/** The README of the tarball is the page of the package in the registry. */
const BY_NAME = '`npx ottla serve` starts a broker, and `npm install -g ottla` installs all commands. Or run these';
const POM = 'bindings/java/pom.xml';
/** What the package ships as it is. The build writes the rest. */
const SHIPPED = manifest.files.map((path) => path.replace(/\/.*/, '')).filter((path) => !/^(?:bin|dist)$/.test(path));
const SOURCES = [
  ...['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.types.json', 'bin/ottla', 'bin/package.json'],
  ...SHIPPED,
  ...['scripts', 'src', 'bindings/python/ottla'],
  ...[POM, 'bindings/java/src', 'bindings/java/start.cjs'],
];
const name = `ottla-${manifest.version}`;

/**
 * @param {string} copy
 * @param {import('./release/owner.mjs').Owner | undefined} owner
 */
function copySources(copy, owner) {
  const filter = (/** @type {string} */ path) => !basename(path).startsWith('.');
  for (const path of SOURCES) cpSync(join(root, path), join(copy, path), { recursive: true, filter });
  mkdirSync(join(copy, 'node_modules'));
  for (const entry of readdirSync(join(root, 'node_modules')).filter(filter)) {
    const [from, to] = [join(root, 'node_modules', entry), join(copy, 'node_modules', entry)];
    // npm does not pack what is behind a link.
    if (manifest.bundleDependencies.includes(entry)) cpSync(from, to, { recursive: true, dereference: true });
    else symlinkSync(from, to, 'junction');
  }
  if (owner === undefined) return;
  const change = (/** @type {string} */ path, /** @type {(text: string) => string} */ changed) =>
    writeFileSync(join(copy, path), changed(readFileSync(join(copy, path), 'utf8')));
  change('package.json', (text) => manifestWith(text, owner));
  change('README.md', (text) => text.replace('ottla is not in a package registry. Run these', BY_NAME));
  change(POM, (text) => pomWith(text, owner, `v${manifest.version}`));
}

/** @param {string} copy */
function buildTarballAndWheels(copy) {
  const built = join(copy, 'built');
  mkdirSync(built);
  // This builds dist/, which the wheels and the jar then take.
  run('npm', ['pack', '--ignore-scripts=false', '--pack-destination', built], copy);
  const platforms = Array.from(WHEELS.keys(), (platform) => `--platform=${platform}`);
  run(process.execPath, ['scripts/build-python.mjs', built, ...platforms], copy);
  return filesIn(built);
}

/**
 * @param {string} copy
 * @param {import('./release/bundle.mjs').Key | undefined} key
 */
function buildJars(copy, key) {
  run(process.execPath, ['scripts/build-java.mjs', '--javadoc'], copy);
  const files = filesIn(join(copy, 'bindings/java/target'), '', (path) => /^ottla-[^/]+\.jar$/.test(path));
  files.set(`${name}.pom`, readFileSync(join(copy, POM)));
  return files.set(`${name}-maven-bundle.zip`, mavenBundle(files, key));
}

/** Takes the key out of the variables, so that no tool of the build sees it. */
function takeKey() {
  const { RELEASE_GPG_KEY: armored, RELEASE_GPG_PASSPHRASE: passphrase = '' } = process.env;
  delete process.env.RELEASE_GPG_KEY;
  delete process.env.RELEASE_GPG_PASSPHRASE;
  return armored ? { armored, passphrase } : undefined;
}

await main('release', USAGE, () => {
  const { values, positionals } = parseArgs({ options: { 'no-java': { type: 'boolean' } }, allowPositionals: true });
  if (positionals.length > 1) throw new ScriptError(`there is more than one directory; ${USAGE}`);
  // npm runs a script in the clone's root, but a relative path means the directory in which the user is.
  const start = (process.env.npm_lifecycle_event === 'release' && process.env.INIT_CWD) || '.';
  const directory = positionals[0] ? resolve(start, positionals[0]) : join(root, 'release');
  const [owner, key, hasJava] = [ownerOf(process.env), takeKey(), !values['no-java']];
  // All checks come before the build.
  checkVersions();
  checkGathered();
  earlierFiles(directory);
  if (hasJava) run('mvn', ['--version'], root);
  if (hasJava && key) sign([Buffer.alloc(0)], key);
  if (process.stderr.isTTY) console.error(`release: building ${name}, which takes a minute or two`);
  const files = withTemporaryDirectory((copy) => {
    copySources(copy, owner);
    return new Map([...buildTarballAndWheels(copy), ...(hasJava ? buildJars(copy, key) : [])]);
  });
  for (const file of writeRelease(directory, files)) console.log(join(directory, file));
  const unset = [
    !owner && 'RELEASE_REPOSITORY',
    !owner?.name && 'RELEASE_DEVELOPER',
    hasJava && !key && 'RELEASE_GPG_KEY',
  ];
  if (unset.some(Boolean))
    console.error(`release: you can install these files, but to publish them, set ${unset.filter(Boolean).join(', ')}`);
});
