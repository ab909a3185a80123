import { getOrInsert } from '../../../src/common/base/get-or-insert.ts';
import type { Random } from '../../../src/common/base/random.ts';
import { IS_WINDOWS, withSlashes } from '../../support/system.ts';
import type { SimulatedFile } from './simulated-file.ts';

const MAX_CACHED_PATHS = 10_000;
const namesByPath = new Map<string, readonly string[]>();

/** The names in a path on a simulated disk, which has no drives and only one separator. */
export function namesOf(path: string): readonly string[] {
  if (namesByPath.size > MAX_CACHED_PATHS) namesByPath.clear();
  return getOrInsert(namesByPath, path, () =>
    (IS_WINDOWS ? withSlashes(path).replace(/^[a-z]:/i, '') : path).split('/').filter((name) => name !== ''),
  );
}

export type Entry = SimulatedFile | SimulatedDirectory;

/** Names that get another entry, or none, all at once. */
type Change = readonly (readonly [name: string, entry: Entry | undefined])[];

function apply(entries: Map<string, Entry>, change: Change): void {
  for (const [name, entry] of change) {
    if (entry === undefined) entries.delete(name);
    else entries.set(name, entry);
  }
}

/**
 * The names in one directory of a simulated disk. Its changes reach the disk in their order, and independently of all other
 * directories and files. So a new directory is lost with all its synced files, unless its parent was synced too.
 */
export class SimulatedDirectory {
  readonly entries = new Map<string, Entry>();
  /** The entries at the last sync. */
  readonly durable = new Map<string, Entry>();
  readonly #unsynced: Change[] = [];

  change(...change: Change): void {
    apply(this.entries, change);
    this.#unsynced.push(change);
  }

  /** Begins a sync of all changes up to now. The returned function ends it: then they are on the disk. */
  beginSync(): () => void {
    const last = this.#unsynced.at(-1);
    return () => {
      // A later sync may have included the change already.
      const count = last === undefined ? 0 : this.#unsynced.indexOf(last) + 1;
      for (const change of this.#unsynced.splice(0, count)) apply(this.durable, change);
    };
  }

  /** A synced copy of the tree. With `powerFailure`, each directory and file loses a random part of its unsynced changes. */
  copy(powerFailure?: Random): SimulatedDirectory {
    let { entries } = this;
    if (powerFailure !== undefined) {
      entries = new Map(this.durable);
      // Losing nothing or everything finds the most: one file then contradicts another.
      const { length } = this.#unsynced;
      const keptCount = [0, powerFailure.int(length + 1), length][powerFailure.int(3)];
      for (const change of this.#unsynced.slice(0, keptCount)) apply(entries, change);
    }
    const copy = new SimulatedDirectory();
    for (const [name, entry] of entries) copy.entries.set(name, entry.copy(powerFailure));
    for (const [name, entry] of copy.entries) copy.durable.set(name, entry);
    return copy;
  }

  *files(): Generator<SimulatedFile> {
    for (const entry of this.entries.values()) {
      if (entry instanceof SimulatedDirectory) yield* entry.files();
      else yield entry;
    }
  }
}
