/**
 * The journal of a test run on an external cluster (OTTLA_USE): the topics and groups that it created. It is in a
 * temporary directory that the run keeps locked, so a later run on this machine can prove that it is dead, and which
 * topics it left.
 */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemRandom } from '../../../common/base/random.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { type FilePatterns, removeOwnFiles, TEST_API_FILES } from '../../../common/base/system/files/safe-removal.ts';
import { makeTemporaryDirectory, temporaryDirectories } from '../../../common/base/system/files/temporary-directory.ts';

const DIRECTORY_KIND = 'use';
const JOURNAL_FILE_NAME = 'run-notes';
const LOCK_FILE_NAME = '.lock';
const RUN_FILES: FilePatterns = [...TEST_API_FILES, [/^run-notes$/]];

/**
 * A run's marker: the config value that tags its topics. It begins with 808, because earlier releases, whose markers
 * begin with 807, would delete a topic with their prefix.
 */
export const RUN_MARKER_PATTERN = /^80[78]\d{13}$/;

/** The first word of a journal line. */
type EntryKind =
  /** The run's marker. */
  | 'mark'
  | 'address'
  /**
   * A topic name: CreateTopics is about to be sent ('creating'), got a response ('answered'), or succeeded ('created').
   */
  | 'creating'
  | 'answered'
  | 'created'
  | 'topic-id'
  /** A group that did not exist before a seed of this run, or of a dead one, committed its offsets. */
  | 'group';

export function appendToJournal(directory: string, kind: EntryKind, values: readonly string[]): void {
  const lines = values.map((value) => `${kind} ${JSON.stringify(value)}\n`);
  if (lines.length > 0) appendFileSync(join(directory, JOURNAL_FILE_NAME), lines.join(''));
}

export class RunJournal {
  readonly #lines: readonly string[];

  constructor(directory: string) {
    this.#lines = nodeFileSystem.readFile(join(directory, JOURNAL_FILE_NAME)).toString().split('\n').slice(0, -1);
  }

  valuesOf(kind: EntryKind): string[] {
    return this.#lines.flatMap((line) => (line.startsWith(`${kind} `) ? JSON.parse(line.slice(kind.length)) : []));
  }

  /**
   * True when no response to a CreateTopics request for this topic was recorded. The topic's marker then shows who
   * created it.
   */
  isCreating(name: string): boolean {
    const count = (kind: EntryKind): number => this.valuesOf(kind).filter((other) => other === name).length;
    return count('creating') > count('answered');
  }
}

export interface RunDirectory {
  readonly directory: string;
  readonly runMarker: string;
  /** Ends the run. Its journal is kept for the next run, unless it cleaned up everything. */
  end(isClean: boolean): void;
}

export function beginRun(address: string): RunDirectory {
  const directory = makeTemporaryDirectory(DIRECTORY_KIND);
  const lock = nodeFileSystem.lock(join(directory, LOCK_FILE_NAME));
  // Below 2^53, so that no client loses digits.
  const runMarker = `808${Array.from({ length: 13 }, () => systemRandom.int(10)).join('')}`;
  appendToJournal(directory, 'mark', [runMarker]);
  appendToJournal(directory, 'address', [address]);
  const end = (isClean: boolean): void => {
    lock.release();
    if (isClean) removeRunDirectory(directory);
  };
  return { directory, runMarker, end };
}

export function removeRunDirectory(directory: string): void {
  try {
    removeOwnFiles(nodeFileSystem, directory, RUN_FILES);
  } catch {
    // Another run is removing it.
  }
}

export interface OtherRun {
  readonly directory: string;
  readonly journal: RunJournal;
  /** False when its process may still run. */
  readonly isDead: boolean;
}

/** The runs whose journals this user can read, except the one in `ownDirectory`. */
export function otherRuns(ownDirectory: string): OtherRun[] {
  return temporaryDirectories(DIRECTORY_KIND).flatMap(({ directory }) => {
    if (directory === ownDirectory || !existsSync(join(directory, JOURNAL_FILE_NAME))) return [];
    try {
      return { directory, journal: new RunJournal(directory), isDead: isUnlocked(directory) };
    } catch {
      return [];
    }
  });
}

function isUnlocked(directory: string): boolean {
  try {
    nodeFileSystem.lock(join(directory, LOCK_FILE_NAME)).release();
    return true;
  } catch {
    return false;
  }
}
