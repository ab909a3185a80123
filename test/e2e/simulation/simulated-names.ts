import { dirname } from 'node:path/posix';
import type { Random } from '../../../src/common/base/random.ts';
import { IS_WINDOWS, withSlashes } from '../../support/system.ts';

/** The name of a path on a simulated disk, which has no drives and only one separator. */
export function nameOf(path: string): string {
  return IS_WINDOWS ? withSlashes(path).replace(/^[a-z]:/i, '') : path;
}

/** The creation, renaming or removal of a file. It may not be on the disk yet. */
interface Change {
  /** A sync of any of these directories puts the change on the disk. */
  readonly directories: readonly string[];
  undo(): void;
}

/**
 * The file names on a simulated disk. Changes reach the disk in their order, as with a journal. A change is certainly on
 * the disk when one of its directories was synced. Each path has the form of {@link nameOf}.
 */
export class SimulatedNames<File> {
  readonly #files = new Map<string, File>();
  readonly #directories = new Set<string>(['/']);
  #unsynced: Change[] = [];

  get files(): ReadonlyMap<string, File> {
    return this.#files;
  }

  get directories(): ReadonlySet<string> {
    return this.#directories;
  }

  #change(paths: readonly string[], undo: () => void): void {
    this.#unsynced.push({ directories: paths.map((path) => dirname(path)), undo });
  }

  /** Puts a file at `path`, and replaces any file that is there. */
  put(path: string, file: File): void {
    const former = this.#files.get(path);
    this.#files.set(path, file);
    this.#change([path], () => this.#restore(path, former));
  }

  #restore(path: string, former: File | undefined): void {
    if (former === undefined) this.#files.delete(path);
    else this.#files.set(path, former);
  }

  remove(path: string): void {
    const former = this.#files.get(path);
    if (!this.#files.delete(path)) return;
    this.#change([path], () => this.#restore(path, former));
  }

  makeDirectory(path: string): void {
    if (this.#directories.has(path)) return;
    this.makeDirectory(dirname(path));
    this.#directories.add(path);
    this.#change([path], () => this.#directories.delete(path));
  }

  removeDirectory(path: string): void {
    if (this.#directories.delete(path)) this.#change([path], () => this.#directories.add(path));
  }

  /** Renames a file, which may replace another one, or a directory with its content. Returns false when there is neither. */
  rename(from: string, to: string): boolean {
    const file = this.#files.get(from);
    if (file !== undefined) {
      const former = this.#files.get(to);
      this.#files.delete(from);
      this.#files.set(to, file);
      this.#change([from, to], () => {
        this.#restore(to, former);
        this.#files.set(from, file);
      });
      return true;
    }
    if (!this.#directories.has(from)) return false;
    this.#moveDirectory(from, to);
    this.#change([from, to], () => this.#moveDirectory(to, from));
    return true;
  }

  #moveDirectory(from: string, to: string): void {
    for (const [path, file] of [...this.#files]) {
      if (!path.startsWith(`${from}/`)) continue;
      this.#files.delete(path);
      this.#files.set(to + path.slice(from.length), file);
    }
    for (const path of [...this.#directories]) {
      if (path !== from && !path.startsWith(`${from}/`)) continue;
      this.#directories.delete(path);
      this.#directories.add(to + path.slice(from.length));
    }
  }

  /** Syncs the names in a directory, and all changes from before its last change. */
  sync(directory: string): void {
    this.beginSync(directory)();
  }

  /** Begins a {@link sync} of all changes up to now. The returned function ends it: then they are on the disk. */
  beginSync(directory: string): () => void {
    const last = this.#unsynced.findLast(({ directories }) => directories.includes(directory));
    // An earlier sync may have included the change already.
    return () => this.#unsynced.splice(0, last === undefined ? 0 : this.#unsynced.indexOf(last) + 1);
  }

  /** The machine has stopped. All changes after a random moment since the last sync are undone. */
  loseUnsynced(random: Random): void {
    const kept = random.int(this.#unsynced.length + 1);
    for (const { undo } of this.#unsynced.splice(kept).reverse()) undo();
    this.#unsynced = [];
  }
}
