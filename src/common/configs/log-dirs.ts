/** `log.dirs` is a list with commas and has no escape. So ottla writes a path with a comma as a `file:` URL, with `%2C`. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { attempt } from '../base/errors.ts';
import { listOf, type Properties, readPropertiesFile } from './properties.ts';

/** The value of `log.dirs` for these directories. */
export function logDirsText(directories: readonly string[]): string {
  return directories
    .map((path) => (path.includes(',') ? pathToFileURL(path).href.replaceAll(',', '%2C') : path))
    .join();
}

/** The path in one entry of `log.dirs`. */
export function logDirPath(entry: string): string {
  return /^file:\/\/.*%2C/.test(entry) ? (attempt(() => fileURLToPath(entry)) ?? entry) : entry;
}

/** The directories of `log.dirs`, or else of `log.dir`. */
export function dataDirsOf(properties: ReadonlyMap<string, string>): string[] {
  return listOf(properties.get('log.dirs') ?? properties.get('log.dir')).map(logDirPath);
}

/** Undefined for a directory that is not formatted. */
export function metaPropertiesIn(directory: string): Properties | undefined {
  return attempt(() => readPropertiesFile(join(directory, 'meta.properties'), '.'));
}

/**
 * Resolves a node's data path to its log directories: usually the path itself. Releases up to 0.5.0 split every path at
 * its commas, so existing data in the resulting directories is still used.
 * @param containNodeData whether the split directories contain this node's data. By default only the first is checked,
 *   which has the metadata log.
 */
export function resolveLogDirs(
  path: string,
  cwd: string,
  containNodeData = ([first = '']: readonly string[]): boolean => metaPropertiesIn(first) !== undefined,
): string[] {
  if (!path.includes(',') || metaPropertiesIn(resolve(cwd, path)) !== undefined) return [path];
  const parts = listOf(path).map((entry) => resolve(cwd, entry));
  return containNodeData(parts) ? parts : [path];
}

/** Does the same for a path that the user has given, which may also be a list such as `/disk1,/disk2`. */
export function resolveLogDirsOption(optionValue: string, cwd: string): string[] {
  const [first, ...others] = listOf(optionValue);
  // The name of a directory may also end with a comma.
  const isList = others.length > 0 && others.every(isAbsolute) && !existsSync(resolve(cwd, `${first},`));
  return isList ? listOf(optionValue).map((entry) => resolve(cwd, entry)) : resolveLogDirs(optionValue, cwd);
}

/** False for the directory of a node that has never reached its quorum, or has lost its metadata log. */
export function hasMetadataRecords(dataDir: string): boolean {
  const directory = join(dataDir, '__cluster_metadata-0');
  // Formatting the storage writes the snapshot at offset 0, so it does not count.
  const files = attempt(() => readdirSync(directory))?.filter((name) => /\.log$|[1-9].*\.checkpoint$/.test(name));
  return files?.some((name) => attempt(() => statSync(join(directory, name)).size)) === true;
}
