/** The `volumes` of a service. */
import { isAbsolute, join, posix, resolve } from 'node:path';
import { excerpt } from './parse-context.ts';
import { booleanOf, isMap, mapOf, textOf, type YamlMap } from './yaml-values.ts';

/** A directory, file or volume that is mounted at `target` in the container. */
export interface VolumeMount {
  /** A path on this machine, or the name of a volume; empty for a volume without a name. */
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
  /** True for a directory or file of this machine and for an external volume: `down -v` does not delete them. */
  readonly isExternal: boolean;
  /** The text of a secret or config that has no file. */
  readonly content?: string;
  readonly isTmpfs?: true;
}

/** A Windows path with a drive letter, or a UNC path. */
const WINDOWS_PATH = /^(?:[A-Za-z]:[\\/]|\\\\)/;
/** A source that is a path, and not the name of a volume. */
const PATH = /^(?:[./~\\]|[A-Za-z]:)/;
/** `source:target[:mode]`. The colon of a drive belongs to the source; in `v:/data` and `v:/data:ro`, v is a volume. */
const SHORT_FORM = /^([A-Za-z]:\\[^:]*|[A-Za-z]:\/[^:]*(?=:\/)|[^:]*):([^:]*)(?::(.*))?$/s;

function partsOf(volume: unknown): { source: string; target: string; mode: string; isPath: boolean } {
  if (isMap(volume)) {
    const source = textOf(volume['source']);
    const mode = booleanOf(volume['read_only']) ? 'ro' : '';
    return { source, target: textOf(volume['target']), mode, isPath: volume['type'] === 'bind' || PATH.test(source) };
  }
  const [, source = '', target = textOf(volume), mode = ''] = SHORT_FORM.exec(textOf(volume)) ?? [];
  return { source, target, mode, isPath: PATH.test(source) };
}

export function writtenTargetOf(volume: unknown): string {
  return partsOf(volume).target;
}

export function isVolumeName(source: string): boolean {
  return source !== '' && !PATH.test(source);
}

/** Reads `[source:]target[:mode]`, or a map with `target`. `volumes` are those of the whole file. */
export function mountOf(volume: unknown, volumes: unknown = {}): VolumeMount {
  const { source, target, mode, isPath } = partsOf(volume);
  const { external, driver_opts: driverOptions } = mapOf(mapOf(volumes)[source]);
  // Removing a volume that stands for a host directory or a network share leaves the files there.
  const { device, type } = mapOf(driverOptions);
  const isOnDevice = textOf(device) !== '' && type !== 'tmpfs';
  return {
    source,
    target: posix.normalize(target).replace(/(?<=.)\/$/, ''),
    isReadOnly: mode.split(',').includes('ro'),
    isExternal: isPath || isOnDevice || isMap(external) || booleanOf(external),
  };
}

/** The map for `[source:]target[:mode]`, without the modes that mean nothing to ottla. */
export function longFormOf(volume: string): YamlMap {
  const { source, target, isReadOnly } = mountOf(volume);
  const kind = PATH.test(source) ? { type: 'bind', bind: { create_host_path: true } } : { type: 'volume', volume: {} };
  return { ...kind, ...(source === '' ? {} : { source }), target, ...(isReadOnly ? { read_only: true } : {}) };
}

/** The reason why Docker rejects `[source:]target[:mode]`. It takes every single letter before a colon for a drive. */
export function shortFormProblem(volume: string): string | undefined {
  const sections = volume.replaceAll(/(?<=^|:)\p{L}:(?:\p{L}(?=:))?/gu, 'drive').split(':');
  if (volume.length === 1 || volume.length === 2) return undefined;
  if (sections.includes('')) return `the volume ${excerpt(volume)} has an empty part`;
  return sections.length > 3 ? `the volume ${excerpt(volume)} has too many colons` : undefined;
}

/** Makes the source of a mount absolute: a relative path starts at `directory`, and `~` is the home directory. */
export function withAbsoluteSource(volume: unknown, directory: string, home: string | undefined): unknown {
  const { source, target, mode, isPath } = partsOf(volume);
  if (!isPath || source === '' || isAbsolute(source) || WINDOWS_PATH.test(source)) return volume;
  const absolute = source.startsWith('~') ? home && join(home, source.slice(1)) : resolve(directory, source);
  if (absolute === undefined) return volume;
  if (isMap(volume)) return { ...volume, source: absolute };
  const short = absolute + textOf(volume).slice(source.length);
  if (partsOf(short).source === absolute) return short;
  // The short form cannot hold a directory with a colon in its name.
  return { type: 'bind', source: absolute, target, ...(mode.split(',').includes('ro') ? { read_only: true } : {}) };
}

/** True for a directory itself and for everything below it. Both are normalized container paths. */
export function isWithin(path: string, directory: string): boolean {
  return path === directory || path.startsWith(directory === '/' ? directory : `${directory}/`);
}

/** The mounts of a container: those of its service, and each tmpfs. */
export function mountsWithTmpfs(service: {
  readonly mounts: readonly VolumeMount[];
  readonly tmpfsPaths?: readonly string[];
}): VolumeMount[] {
  const { mounts, tmpfsPaths = [] } = service;
  const tmpfsAt = (target: string): VolumeMount => {
    const isReadOnly = mounts.some((mount) => mount.target === target && mount.isReadOnly);
    return { source: '', target, isReadOnly, isExternal: false, isTmpfs: true };
  };
  return [...mounts.filter(({ target }) => !tmpfsPaths.includes(target)), ...tmpfsPaths.map(tmpfsAt)];
}

/** The mount through which a container sees a normalized path. */
export function innermostMount(mounts: readonly VolumeMount[], path: string): VolumeMount | undefined {
  return mounts
    .filter(({ target }) => isWithin(path, target))
    .sort((one, other) => other.target.length - one.target.length)[0];
}

/** The host path of a container path; undefined when no directory or file is mounted there. */
export function hostPathOf(
  { mounts }: { readonly mounts: readonly VolumeMount[] },
  containerPath: string,
): string | undefined {
  const path = posix.normalize(containerPath);
  const mount = innermostMount(mounts, path);
  if (mount === undefined || !isAbsolute(mount.source)) return undefined;
  return join(mount.source, path.slice(mount.target.length));
}
