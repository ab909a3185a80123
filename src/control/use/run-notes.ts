/**
 * The notes of a run in the Kafka of OTTLA_USE: the ids of the topics that it has created. They are in a temporary folder, which the
 * run locks while it lives. So a later run on this machine can prove that a run is dead, and which topics it has left.
 */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemRandom } from '../../base/random.ts';
import { nodeFileSystem } from '../../base/system/files/file-system.ts';
import { type OwnFiles, removeOwnFiles, SEEDS_FILES } from '../../base/system/files/safe-removal.ts';
import { makeTemporaryFolder, temporaryFolders } from '../../base/system/files/temporary-folder.ts';

const FOLDER_KIND = 'use';
const NOTES_FILE_NAME = 'run-notes';
const LOCK_FILE_NAME = '.lock';
const RUN_FILES: OwnFiles = [...SEEDS_FILES, [/^run-notes$/]];

/** The value of a config that marks a topic. The marks of earlier releases begin with 807; those releases would delete such a topic. */
export const MARK = /^80[78]\d{13}$/;

/** The first word of a line says what the rest is. */
type Kind =
  | 'mark'
  | 'address'
  /** The name of a topic whose creation has begun, has ended, or has succeeded. */
  | 'creating'
  | 'answered'
  | 'created'
  | 'topic-id'
  /** A group that did not exist before a seed of this run, or of a dead one, committed its offsets. */
  | 'group';

export function note(folder: string, kind: Kind, values: readonly string[]): void {
  const lines = values.map((value) => `${kind} ${JSON.stringify(value)}\n`);
  if (lines.length > 0) appendFileSync(join(folder, NOTES_FILE_NAME), lines.join(''));
}

export class RunNotes {
  readonly #lines: readonly string[];

  constructor(folder: string) {
    this.#lines = nodeFileSystem.readFile(join(folder, NOTES_FILE_NAME)).toString().split('\n').slice(0, -1);
  }

  all(kind: Kind): string[] {
    return this.#lines.flatMap((line) => (line.startsWith(`${kind} `) ? JSON.parse(line.slice(kind.length)) : []));
  }

  /** True when a request to create this topic got no answer that was noted. The topic's mark then tells who has made it. */
  isCreating(name: string): boolean {
    const count = (kind: Kind): number => this.all(kind).filter((other) => other === name).length;
    return count('creating') > count('answered');
  }
}

export interface RunFolder {
  readonly folder: string;
  readonly mark: string;
  /** Ends the run. Its notes stay for the next run, unless it has left nothing. */
  end(hasLeftNothing: boolean): void;
}

export function beginRun(address: string): RunFolder {
  const folder = makeTemporaryFolder(FOLDER_KIND);
  const lock = nodeFileSystem.lock(join(folder, LOCK_FILE_NAME));
  // The mark is below 2^53, so that every program keeps its digits.
  const mark = `808${Array.from({ length: 13 }, () => systemRandom.int(10)).join('')}`;
  note(folder, 'mark', [mark]);
  note(folder, 'address', [address]);
  const end = (hasLeftNothing: boolean): void => {
    lock.release();
    if (hasLeftNothing) removeRunFolder(folder);
  };
  return { folder, mark, end };
}

export function removeRunFolder(folder: string): void {
  try {
    removeOwnFiles(nodeFileSystem, folder, RUN_FILES);
  } catch {
    // Another run is removing it.
  }
}

export interface OtherRun {
  readonly folder: string;
  readonly notes: RunNotes;
  /** False when its process may still run. */
  readonly isDead: boolean;
}

/** The runs whose notes this user can read, without the one in `ownFolder`. */
export function otherRuns(ownFolder: string): OtherRun[] {
  return temporaryFolders(FOLDER_KIND).flatMap(({ folder }) => {
    if (folder === ownFolder || !existsSync(join(folder, NOTES_FILE_NAME))) return [];
    try {
      return { folder, notes: new RunNotes(folder), isDead: isUnlocked(folder) };
    } catch {
      return [];
    }
  });
}

function isUnlocked(folder: string): boolean {
  try {
    nodeFileSystem.lock(join(folder, LOCK_FILE_NAME)).release();
    return true;
  } catch {
    return false;
  }
}
