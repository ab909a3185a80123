// The npm packages that the wheels and the jar copy, at the versions of the lock file.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { manifest, root } from './project.mjs';
import { Refusal, run, withTemporaryFolder } from './steps.mjs';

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
 * Returns the folders of packages and of all that they need. Their builds for a platform are among them only when one is named.
 * @param {string[]} names
 * @param {Platform} [platform]
 */
export function dependencyFolders(names, platform) {
  const locked = lockedPackages();
  const folders = new Set(names.map((name) => `node_modules/${name}`));
  const fits = (/** @type {string} */ folder) => {
    const { os, cpu, libc } = locked[folder] ?? {};
    return os?.includes(platform?.os) && cpu?.includes(platform?.cpu) && (libc?.includes(platform?.libc) ?? true);
  };
  for (const folder of folders) {
    const find = (/** @type {string} */ name, parent = folder) => {
      const path = posix.join(parent, 'node_modules', name);
      return path in locked || parent === '.' ? path : find(name, posix.dirname(parent));
    };
    const { dependencies = {}, optionalDependencies = {} } = locked[folder] ?? {};
    for (const name of Object.keys(dependencies)) folders.add(find(name));
    for (const name of Object.keys(optionalDependencies)) if (fits(find(name))) folders.add(find(name));
  }
  return [...folders].sort();
}

/**
 * Returns the files below a folder.
 * @param {string} folder
 * @param {string} prefix the start of the paths in the result
 * @param {(path: string) => boolean} isWanted
 * @returns {Files}
 */
export function filesIn(folder, prefix = '', isWanted = () => true) {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'));
  return new Map(
    paths
      .filter((path) => isWanted(prefix + path) && statSync(join(folder, path)).isFile())
      .sort()
      .map((path) => [prefix + path, readFileSync(join(folder, path))]),
  );
}

/**
 * Returns the files of each package. npm fetches the builds that are not installed, and checks them against the lock file.
 * @param {string[]} folders
 * @returns {Map<string, Files>}
 */
export function readPackages(folders) {
  const locked = lockedPackages();
  const isInstalled = (/** @type {string} */ folder) => {
    const path = join(root, folder, 'package.json');
    return existsSync(path) && JSON.parse(readFileSync(path, 'utf8')).version === locked[folder]?.version;
  };
  const absent = [...new Set(folders)].filter((folder) => !isInstalled(folder));
  for (const folder of absent)
    if (locked[folder]?.os === undefined)
      throw new Refusal(`${folder} is missing, or is not the version of package-lock.json; run "npm ci"`);
  return withTemporaryFolder((download) => {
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
    const read = (/** @type {string} */ folder) =>
      filesIn(join(absent.includes(folder) ? download : root, folder), `${folder}/`, (path) => !NOT_NEEDED.test(path));
    return new Map([...new Set(folders)].map((folder) => [folder, read(folder)]));
  });
}
