/**
 * The files that `exec` and `run` have written outside bind mounts. They lie beside the project's clusters, because a
 * volume outlasts a cluster that `down` removes. Each container, tmpfs and volume has a directory `KIND.NAME` there.
 */
import { lstatSync, mkdirSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import type { VolumeMount } from '../document/mounts.ts';

/** For all containers and volumes of a project. */
const MAX_STORED_BYTES = 2 ** 30;

/** `anonymous` has a container's anonymous volumes, `external` is a volume that `down -v` keeps, and `run` a container of `run`. */
type StoreKind = 'container' | 'tmpfs' | 'anonymous' | 'volume' | 'external' | 'run';
const STORE_NAME = /^(container|tmpfs|anonymous|volume|external|run)\.([\w.-]+)(?:@(.*))?$/;

export interface Store {
  readonly kind: StoreKind;
  /** That of the service or the volume. */
  readonly name: string;
  /** Tells the containers of `run` apart, and a tmpfs from that of the service's earlier process. */
  readonly start?: string | undefined;
}

/** The project's name has no dot, and the directory of each further cluster adds one to it. */
const projectOf = (clusterDirectory: string): string => basename(clusterDirectory).replace(/\..*/s, '');

function sizeOf(path: string): number {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats?.size ?? 0;
  return (attempt(() => readdirSync(path)) ?? []).reduce((sum, name) => sum + sizeOf(join(path, name)), 0);
}

export class StoredFiles {
  readonly directory: string;
  readonly maxBytes: number;
  #usedBytes: number | undefined;

  /** @param clusterDirectory that of any cluster of the project */
  constructor(clusterDirectory: string, maxBytes = MAX_STORED_BYTES) {
    this.directory = join(dirname(clusterDirectory), `${projectOf(clusterDirectory)}+files`);
    this.maxBytes = maxBytes;
  }

  /** The directory exists only after the first write. */
  pathOf({ kind, name, start }: Store): string {
    return join(this.directory, `${kind}.${name.replaceAll(/[^\w.-]/g, '_')}${start ? `@${start}` : ''}`);
  }

  /** Scripts write credentials into their containers. */
  create(): void {
    mkdirSync(dirname(this.directory), { recursive: true });
    mkdirSync(this.directory, { recursive: true, mode: 0o700 });
  }

  list(): Store[] {
    return (attempt(() => readdirSync(this.directory, { withFileTypes: true })) ?? []).flatMap((entry) => {
      const [, kind, name = '', start] = STORE_NAME.exec(entry.name) ?? [];
      return kind && entry.isDirectory() ? { kind: kind as StoreKind, name, start } : [];
    });
  }

  /** Follows no link. */
  remove(matches: (store: Store) => boolean): void {
    for (const store of this.list().filter(matches)) rmSync(this.pathOf(store), { recursive: true, force: true });
    attempt(() => rmdirSync(this.directory));
  }

  /** Counts a change of size. Returns false instead if that would pass the limit. */
  reserve(bytes: number): boolean {
    // Another process may have freed space meanwhile, so a write is refused only after a new count.
    if (this.#usedBytes === undefined || this.#usedBytes + bytes > this.maxBytes)
      this.#usedBytes = sizeOf(this.directory);
    if (bytes > 0 && this.#usedBytes + bytes > this.maxBytes) return false;
    this.#usedBytes += bytes;
    return true;
  }
}

/** Removes the files of each project that has no cluster but these. */
export function purgeStoredFiles(clusterDirectories: readonly string[]): void {
  for (const directory of clusterDirectories) {
    const others = (attempt(() => readdirSync(dirname(directory))) ?? [])
      .map((name) => join(dirname(directory), name))
      .filter((other) => projectOf(other) === projectOf(directory) && !clusterDirectories.includes(other));
    if (!others.some((other) => attempt(() => lstatSync(join(other, 'cluster.json')))))
      new StoredFiles(directory).remove(() => true);
  }
}

/** Where one container keeps its files. */
export class ContainerStore {
  readonly project: StoredFiles;
  readonly #container: Store;

  constructor(project: StoredFiles, container: Store & { readonly kind: 'container' | 'run' }) {
    this.project = project;
    this.#container = container;
  }

  /** The directory on this machine for a mount that is no bind mount, or else for the container, and the container path that it stands for. */
  rootOf(mount: VolumeMount | undefined): { directory: string; target: string } {
    const { kind, name, start } = this.#container;
    const rootIn = (store: Store, target = '/') => ({ directory: this.project.pathOf(store), target });
    if (mount?.source)
      return rootIn({ kind: mount.isExternal ? 'external' : 'volume', name: mount.source }, mount.target);
    if (kind === 'run') return rootIn(this.#container);
    if (mount === undefined) return rootIn({ kind, name });
    return rootIn(mount.isTmpfs ? { kind: 'tmpfs', name, start } : { kind: 'anonymous', name });
  }
}
