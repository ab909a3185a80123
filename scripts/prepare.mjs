// The scripts `prepare`, `prepack` and `postpack` of the package. npm runs `prepare` after `npm ci` in a clone, and twice when it
// installs from a git URL: in an `npm install` that it starts in a temporary clone, and again before it packs that clone.
import { execFileSync, execSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = realpathSync(join(dirname(fileURLToPath(import.meta.url)), '..'));
const { env } = process;
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';
/** True when npm was started in this directory, not in a project that installs it. */
const isStartedHere = `${realpathSync(env.INIT_CWD ?? root)}${sep}`.startsWith(`${root}${sep}`);

/**
 * Before npm 12, the inner `npm install` inherits --global. So it installs no packages, and puts a link to the temporary clone in
 * the place of the directory into which the outer one is about to unpack. That link would be dead at the end.
 *
 * It also deletes that directory first. `bundleDependencies` in package.json is needed for this reason: npm unpacks a package with
 * bundled dependencies before all others, so the other dependencies are not in the directory yet.
 */
function restoreGlobalDirectory() {
  for (const modules of ['lib/node_modules', 'node_modules']) {
    const path = join(env.npm_config_global_prefix ?? root, modules, 'ottla');
    if (!existsSync(path) || !lstatSync(path).isSymbolicLink() || realpathSync(path) !== root) continue;
    unlinkSync(path);
    mkdirSync(path);
  }
}

/** Installs the packages of the build into this directory, whatever the outer npm was told. */
function installBuildPackages() {
  const options =
    '--global=false --location=project --prefix=. --include=dev --include=optional --ignore-scripts --no-audit';
  execSync(`npm ci ${options}`, { cwd: root, stdio: 'inherit' });
}

/** @param {string[]} args */
function build(args) {
  execFileSync(process.execPath, [join(root, 'scripts/build.mjs'), ...args], { cwd: root, stdio: 'inherit' });
}

/**
 * npm warns about a tarball with the script `prepare`, although it never runs that script. So the script has another name while
 * npm packs. If the packing is interrupted, the next one gives the name back.
 * @param {string} from
 * @param {string} to
 */
function renameScript(from, to) {
  const path = join(root, 'package.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace(`"${from}":`, `"${to}":`));
}

const event = env.npm_lifecycle_event;
const canBuild = existsSync(join(root, 'node_modules/esbuild'));
if (event === 'postpack') {
  renameScript('prepare-clone', 'prepare');
} else if (isStartedHere && env._PACOTE_NO_PREPARE_ !== undefined) {
  // The second run builds.
  if (isGlobal) restoreGlobalDirectory();
} else if (isStartedHere && ['pack', 'publish'].includes(env.npm_command ?? '') && event === 'prepare') {
  // `prepack` has built the package.
} else if (isStartedHere && !isGlobal && event === 'prepare') {
  if (canBuild) build([]);
  else console.error('ottla is not built, because its devDependencies are not installed');
} else {
  if (!canBuild) installBuildPackages();
  // Only a project imports the library, and needs its types.
  build(isGlobal || env.npm_command === 'exec' ? [] : ['--types']);
  // Without the directory for the tarball, npm fails before `postpack`.
  const destination = resolve(env.INIT_CWD ?? root, env.npm_config_pack_destination ?? '.');
  if (event === 'prepack' && existsSync(destination)) renameScript('prepare', 'prepare-clone');
}
