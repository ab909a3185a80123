/** Where Docker would store a broker's data, which decides what `down` may delete. */
import { basename, isAbsolute, join } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { readTextFile } from '../../../common/base/text/decode.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { innermostMount, isWithin, type VolumeMount } from '../document/mounts.ts';
import type { ComposeFile } from '../project/file.ts';
import type { ComposeService } from '../project/service.ts';
import { Container } from './container.ts';
import { type LogDirectories, logDirectoriesOf } from './log-directories.ts';

/**
 * From the least to the most durable. `external` is a bind mount or an external volume. `other-mount` is in the
 * container, beside a mount for which releases up to 0.7.0 kept the data. These names are stored in compose.json.
 */
const LOCATIONS = ['container', 'other-mount', 'maybe-volume', 'volume', 'maybe-external', 'external'] as const;
export type DataLocation = (typeof LOCATIONS)[number];

/** True when data survives `down`; `always` when it also survives `down -v`. */
export type KeepsData = boolean | 'always';

export function mostDurable(locations: readonly DataLocation[]): DataLocation {
  return LOCATIONS.findLast((location) => locations.includes(location)) ?? 'container';
}

export function keepsDataIn(location: DataLocation): KeepsData {
  return location === 'external' || location === 'maybe-external' ? 'always' : location !== 'container';
}

/** Directories for secrets, configs and programs. */
const NON_DATA_PATH =
  /^\/(?:etc|var\/run|run|docker-entrypoint[^/]*)(?:\/|$)|\/(?:secrets?|certs?|certificates|ssl|tls|keytabs?|config|conf|scripts?|plugins?|libs|jars?)(?:\/|$)/;

/** What releases up to 0.7.0 stored: a guess from the names of the mounts' targets. */
export function legacyKeepsData({ mounts }: ComposeService): KeepsData {
  const guessed = mounts.filter(
    ({ target, isReadOnly }) =>
      !isReadOnly && !NON_DATA_PATH.test(target) && !/\.\w+$|^\/usr(?:\/|$)|\/logs(?:\/|$)/.test(target),
  );
  return guessed.some(({ isExternal }) => isExternal) ? 'always' : guessed.length > 0;
}

/** `down` also works when a mounted config file or an `env_file` is gone. */
function readLogDirectories(service: ComposeService, fileSystem: FileSystem): LogDirectories {
  try {
    const directories = logDirectoriesOf(new Container(service, fileSystem));
    return service.hasUnknownVariables ? { ...directories, isComplete: false } : directories;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { paths: [], isComplete: false };
  }
}

export function dataLocationOf(service: ComposeService, fileSystem: FileSystem): DataLocation {
  const { paths, isComplete } = readLogDirectories(service, fileSystem);
  const { mounts, tmpfsPaths = [] } = service;
  const isFile = (source: string): boolean =>
    isAbsolute(source) && fileSystem.exists(source) && !fileSystem.isDirectory(source);
  const isInMemory = (path: string, { target }: VolumeMount): boolean =>
    tmpfsPaths.some((tmpfs) => isWithin(path, tmpfs) && isWithin(tmpfs, target));
  const locationOf = (mount: VolumeMount): DataLocation => {
    const { source, target, isReadOnly, isExternal } = mount;
    if (isReadOnly || isFile(source) || isInMemory(target, mount)) return 'container';
    if (paths.some((path) => innermostMount(mounts, path) === mount && !isInMemory(path, mount)))
      return isExternal ? 'external' : 'volume';
    // A mount inside a log directory may hold a part of it.
    const subpaths = paths.flatMap((path) => (isWithin(target, path) ? target.slice(path.length) : []));
    const mayHoldData = [...subpaths, ...(isComplete ? [] : [target])].some((path) => !NON_DATA_PATH.test(path));
    if (!mayHoldData) return 'container';
    return isExternal ? 'maybe-external' : 'maybe-volume';
  };
  return mostDurable([
    ...mounts.map(locationOf),
    service.hasUnknownMounts ? 'maybe-external' : 'container',
    legacyKeepsData(service) ? 'other-mount' : 'container',
  ]);
}

/** What compose.json has about the data of a cluster. */
export interface StoredLocation {
  readonly keepsData: KeepsData;
  /** Not written up to version 0.7.0. */
  readonly dataLocation?: DataLocation | undefined;
}

export interface StoredCluster extends StoredLocation {
  /** The service names by node id. */
  readonly serviceNames: ReadonlyMap<number, string>;
  /** When compose.json was written. */
  readonly storedAtMs?: number | undefined;
}

function filesBeside({ path, directory }: ComposeFile, fileSystem: FileSystem): string[] {
  return (attempt(() => fileSystem.list(directory)) ?? [])
    .filter((name) => name === '.env' || /\.ya?ml$/.test(name))
    .map((name) => join(directory, name))
    .filter((other) => other !== path);
}

export function isEditedSince(file: ComposeFile, timeMs: number, fileSystem: FileSystem): boolean {
  const others = filesBeside(file, fileSystem).filter((other) => /^\.env$|compose/.test(basename(other)));
  return [file.path, ...others].some((input) => (fileSystem.modifiedMs(input) ?? 0) > timeMs);
}

/**
 * Earlier releases stored neither the files of `up` nor their content. It may have read something else if a file was edited
 * since, or if another one beside it, which may have been given with -f, mounts log directories.
 */
function mayDifferFromUp(file: ComposeFile, storedAtMs: number, fileSystem: FileSystem): boolean {
  const mountsLogDirs = (other: string): boolean => {
    const text = attempt(() => readTextFile(other)) ?? '';
    return /volumes/.test(text) && /LOGS?_DIR|log\.dir|\/logs\b/.test(text);
  };
  return isEditedSince(file, storedAtMs, fileSystem) || filesBeside(file, fileSystem).some(mountsLogDirs);
}

/** The location of an existing cluster's data. That of an earlier release is read from today's file, if there is one. */
export function storedLocationOf(
  { keepsData, dataLocation, serviceNames, storedAtMs = Number.POSITIVE_INFINITY }: StoredCluster,
  file: ComposeFile | undefined,
  fileSystem: FileSystem,
): DataLocation {
  if (dataLocation !== undefined && LOCATIONS.includes(dataLocation)) return dataLocation;
  const services = [...serviceNames.values()].map((name) => file?.allServices.find((service) => service.name === name));
  const mayDiffer = file !== undefined && mayDifferFromUp(file, storedAtMs, fileSystem);
  const guesses = services.map((service) => service !== undefined && legacyKeepsData(service));
  // The file has lost a mount if it does not explain the stored guess. An edit may also have dropped one that the guess missed.
  return mostDurable([
    ...services.map((service) => (service === undefined ? 'maybe-volume' : dataLocationOf(service, fileSystem))),
    keepsData === 'always' && !guesses.includes('always') ? 'maybe-external' : 'container',
    mayDiffer || (keepsData && !guesses.some(Boolean)) ? 'maybe-volume' : 'container',
  ]);
}

/**
 * What remains of a location when `up` applies a changed file. Docker leaves the data in a volume that the file has
 * dropped, and ottla has only one copy of it. A file that now names its `log.dirs` ends the doubt for `down -v`.
 */
export function locationAfterChange(
  before: DataLocation,
  services: readonly ComposeService[],
  fileSystem: FileSystem,
): DataLocation {
  if (before === 'other-mount') return 'container';
  const isKnown = services.every((service) => readLogDirectories(service, fileSystem).isComplete);
  return before === 'maybe-external' && isKnown ? 'maybe-volume' : before;
}
