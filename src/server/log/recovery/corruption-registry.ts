import { dirname } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { LogEnvironment } from '../partition-log-types.ts';

/** The file exists only while the registry has an entry. Apache Kafka ignores it. */
const REGISTRY_FILE = 'ottla-damage.json';
/** The other kinds are detected again at startup, or have no lasting effect. */
const STORED_KINDS: readonly CorruptionKind[] = ['damaged', 'missing', 'undecided', 'truncated', 'deleted'];

/**
 * - `damaged`, `missing`: a part of a segment that cannot be read
 * - `undecided`: a transaction whose marker is lost, and whose outcome is unknown
 * - `truncated`, `deleted`: the log has lost its newest or its oldest records
 * - `removed`: segment files were deleted or shortened while the log is open
 * - `skipped`: a coordinator cannot decode records
 * - `unopened`: the log cannot be opened
 * - `rebuilt`: an index was wrong
 */
type CorruptionKind =
  'damaged' | 'missing' | 'undecided' | 'truncated' | 'deleted' | 'removed' | 'skipped' | 'unopened' | 'rebuilt';

/** Corruption in one log. */
export interface CorruptionReport {
  readonly kind: CorruptionKind;
  readonly firstOffset: number;
  /** Exclusive; undefined when the end is unknown. */
  readonly nextOffset?: number | undefined;
  /** The line for the broker's log. It names the file. */
  readonly message: string;
  /**
   * For `missing`: true when the gap was above the cleaner's offset, and no compaction has run since. If that offset
   * covers it later, the checkpoint was restored. Release 0.7.0 did not store this.
   */
  readonly isAboveCleanerOffset?: boolean | undefined;
  /** For `truncated`: the first leader epoch in which this broker could give the offsets to other records. */
  readonly reusedFromEpoch?: number | undefined;
}

interface LogName {
  readonly topic: string;
  readonly partition: number;
  readonly topicId?: Uuid | undefined;
}

export interface CorruptionEntry extends CorruptionReport, LogName {
  readonly foundMs: number;
}

type Environment = Pick<LogEnvironment, 'fileSystem' | 'clock' | 'logger'>;

const NONE: readonly CorruptionEntry[] = [];

/**
 * Records and logs the storage corruption that a node has detected; `ottla doctor` reads it. It is persisted, because a
 * clean startup reads almost no records, and recovery removes the evidence of data loss.
 */
export class CorruptionRegistry {
  readonly #environment: Environment;
  readonly #entries = new Map<string, readonly CorruptionEntry[]>();
  #path: string | undefined;
  #savedText = '[]';
  #isSaveScheduled = false;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Reads the entries of earlier runs from a locked data directory, and stores changes there. */
  load(directory: string): void {
    const { fileSystem, logger } = this.#environment;
    this.#path = `${directory}/${REGISTRY_FILE}`;
    if (!fileSystem.exists(this.#path)) return;
    this.#savedText = fileSystem.readFile(this.#path).toString();
    const parsed: unknown = attempt(() => JSON.parse(this.#savedText));
    if (!Array.isArray(parsed)) logger.warn(`${this.#path} is malformed and is ignored`);
    else
      for (const entry of parsed.filter(isEntry))
        this.#entries.set(nameOfPartition(entry), [...this.entriesOf(entry), entry]);
  }

  get all(): CorruptionEntry[] {
    return [...this.#entries.values()].flat();
  }

  entriesOf(log: LogName): readonly CorruptionEntry[] {
    return this.#entries.size === 0 ? NONE : (this.#entries.get(nameOfPartition(log)) ?? NONE);
  }

  /** Logs and records corruption. */
  report(log: LogName, report: CorruptionReport, level: 'warn' | 'error' = 'error'): void {
    this.#environment.logger[level](report.message);
    this.record(log, report);
  }

  /** Records corruption that the caller logs. It replaces an entry of the same kind at the same offset. */
  record(log: LogName, report: CorruptionReport): void {
    const { topic, partition, topicId } = log;
    const entries = this.entriesOf(log);
    const existing = entries.find(
      ({ kind, firstOffset }) => kind === report.kind && firstOffset === report.firstOffset,
    );
    const foundMs = existing?.foundMs ?? this.#environment.clock.nowMs();
    const entry = {
      topic,
      partition,
      topicId,
      ...report,
      nextOffset: report.nextOffset ?? existing?.nextOffset,
      isAboveCleanerOffset: (existing ?? report).isAboveCleanerOffset,
      foundMs,
    };
    this.#entries.set(nameOfPartition(log), [...entries.filter((other) => other !== existing), entry]);
    this.#saveSoon();
  }

  /** Changes the entries of a log that match. */
  update(log: LogName, matches: (entry: CorruptionEntry) => boolean, changes: Partial<CorruptionReport>): void {
    const entries = this.entriesOf(log);
    if (!entries.some(matches)) return;
    this.#entries.set(
      nameOfPartition(log),
      entries.map((entry) => (matches(entry) ? { ...entry, ...changes } : entry)),
    );
    this.#saveSoon();
  }

  // Coalesces everything that a recovery finds into one write.
  #saveSoon(): void {
    if (this.#path === undefined || this.#isSaveScheduled) return;
    this.#isSaveScheduled = true;
    this.#environment.clock.schedule(0, () => this.save(), true);
  }

  /** Removes entries of a log; by default all. */
  remove(log: LogName, isObsolete: (entry: CorruptionEntry) => boolean = () => true): void {
    const remaining = this.entriesOf(log).filter((entry) => !isObsolete(entry));
    if (remaining.length === this.entriesOf(log).length) return;
    if (remaining.length === 0) this.#entries.delete(nameOfPartition(log));
    else this.#entries.set(nameOfPartition(log), remaining);
    this.save();
  }

  /** Writes the file if it has changed. Returns false after a disk error. */
  save(): boolean {
    const { fileSystem, logger } = this.#environment;
    this.#isSaveScheduled = false;
    const stored = this.all.filter(({ kind }) => STORED_KINDS.includes(kind));
    const text = JSON.stringify(stored);
    if (this.#path === undefined || text === this.#savedText) return true;
    try {
      if (stored.length === 0) {
        fileSystem.remove(this.#path);
        // With the old file, a start would report lost records where compaction has removed the repaired ones.
        fileSystem.syncDirectory(dirname(this.#path));
      } else fileSystem.writeFileAtomically(this.#path, text);
      this.#savedText = text;
      return true;
    } catch (error) {
      logger.warn(`${this.#path} cannot be written: ${String(error)}`);
      return false;
    }
  }

  /** Stops writing, because the directory is about to be unlocked. */
  close(): void {
    this.#path = undefined;
  }
}

function isEntry(value: Partial<CorruptionEntry> | null): value is CorruptionEntry {
  const { topic, partition, kind, firstOffset, nextOffset = 0, message, foundMs } = value ?? {};
  return (
    STORED_KINDS.some((stored) => stored === kind) &&
    [topic, message].every((text) => typeof text === 'string') &&
    [partition, firstOffset, nextOffset, foundMs].every(Number.isFinite)
  );
}
