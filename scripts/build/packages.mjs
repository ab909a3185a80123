// The npm packages that the wheels and the jar copy, at the versions of the lock file.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { manifest, root } from './project.mjs';
import { run, ScriptError, withTemporaryDirectory } from './steps.mjs';

/** @typedef {Map<string, Buffer>} Files the contents by their paths, which have slashes */
/** @typedef {{ os: string, cpu: string, libc?: string }} Platform in the words of npm */

/** The dependencies that are not native. ottla works without the others. */
export const PORTABLE_PACKAGES = ['@bokuweb/zstd-wasm', 'crc-32', 're2js'];
export const NATIVE_PACKAGES = Object.keys(manifest.dependencies).filter((name) => !PORTABLE_PACKAGES.includes(name));
/** What ottla never loads. The licenses of all packages are in one file, LICENSES.txt. */
const NOT_NEEDED =
  /\.(?:[cm]?ts|map|bare|c|h|md)$|\/(?:LICENSE|CMakeLists\.txt|browser\.js)$|\/zstd-wasm\/dist\/(?:esm|web)\/|\/prebuilds\//;

/** @returns {Record<string, { version: string, os?: string[], cpu?: string[], libc?: string[], dependencies?: object, optionalDependencies?: object }>} */
export const lockedPackages = () => JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;

/**
 * Returns the directories of packages and of all that they need. Their builds for a platform are among them only when one is named.
 * @param {string[]} names
 * @param {Platform} [platform]
 */
export function dependencyDirectories(names, platform) {
  const locked = lockedPackages();
  const directories = new Set(names.map((name) => `node_modules/${name}`));
  const fits = (/** @type {string} */ directory) => {
    const { os, cpu, libc } = locked[directory] ?? {};
    return os?.includes(platform?.os) && cpu?.includes(platform?.cpu) && (libc?.includes(platform?.libc) ?? true);
  };
  for (const directory of directories) {
    const find = (/** @type {string} */ name, parent = directory) => {
      const path = posix.join(parent, 'node_modules', name);
      return path in locked || parent === '.' ? path : find(name, posix.dirname(parent));
    };
    const { dependencies = {}, optionalDependencies = {} } = locked[directory] ?? {};
    for (const name of Object.keys(dependencies)) directories.add(find(name));
    for (const name of Object.keys(optionalDependencies)) if (fits(find(name))) directories.add(find(name));
  }
  return [...directories].sort();
}

/**
 * Returns the files below a directory.
 * @param {string} directory
 * @param {string} prefix the start of the paths in the result
 * @param {(path: string) => boolean} isWanted
 * @returns {Files}
 */
export function filesIn(directory, prefix = '', isWanted = () => true) {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'));
  return new Map(
    paths
      .filter((path) => isWanted(prefix + path) && statSync(join(directory, path)).isFile())
      .sort()
      .map((path) => [prefix + path, readFileSync(join(directory, path))]),
  );
}

/**
 * Returns the files of each package. npm fetches the builds that are not installed, and checks them against the lock file.
 * @param {string[]} directories
 * @returns {Map<string, Files>}
 */
export function readPackages(directories) {
  const locked = lockedPackages();
  const isInstalled = (/** @type {string} */ directory) => {
    const path = join(root, directory, 'package.json');
    return existsSync(path) && JSON.parse(readFileSync(path, 'utf8')).version === locked[directory]?.version;
  };
  const absent = [...new Set(directories)].filter((directory) => !isInstalled(directory));
  for (const directory of absent)
    if (locked[directory]?.os === undefined)
      throw new ScriptError(`${directory} is missing, or is not the version of package-lock.json; run "npm ci"`);
  return withTemporaryDirectory((download) => {
    if (absent.length > 0) {
      const dependencies = Object.fromEntries(absent.map((f) => [f.replace('node_modules/', ''), locked[f].version]));
      // Without `os` and `cpu`, npm installs a package on any machine.
      const entries = absent.map((f) => [f, { version: locked[f].version, integrity: locked[f].integrity }]);
      const lock = { lockfileVersion: 3, packages: { '': { dependencies }, ...Object.fromEntries(entries) } };
      writeFileSync(join(download, 'package.json'), JSON.stringify({ dependencies }));
      writeFileSync(join(download, 'package-lock.json'), JSON.stringify(lock));
      const quietly = ['--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
      run('npm', ['ci', '--prefix', download, ...quietly], download);
    }
    const read = (/** @type {string} */ directory) =>
      filesIn(
        join(absent.includes(directory) ? download : root, directory),
        `${directory}/`,
        (path) => !NOT_NEEDED.test(path),
      );
    return new Map([...new Set(directories)].map((directory) => [directory, read(directory)]));
  });
}
