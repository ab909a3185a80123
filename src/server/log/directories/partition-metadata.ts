import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { isUuid, type Uuid } from '../../../common/base/uuid.ts';
import { PARTITION_METADATA } from '../segments/log-files.ts';
import { replaceFile } from './text-file.ts';

/** The number of characters that are enough to recognize a topic id: 48 bits. */
const MIN_ID_LENGTH = 8;

function contentOf(topicId: Uuid): string {
  return `version: 0\ntopic_id: ${topicId}`;
}

function parseTopicId(content: string): Uuid | undefined {
  const lines = content.trim().split('\n');
  if (lines[0] !== 'version: 0') return undefined;
  const topicId = /^topic_id: (\S+)$/.exec(lines[1] ?? '')?.[1];
  return topicId !== undefined && isUuid(topicId) ? topicId : undefined;
}

/** True when `actual` is a prefix of `expected` or differs from it in at most one byte. */
function isCorruptCopy(actual: Buffer, expected: Buffer): boolean {
  if (actual.length < expected.length) {
    return actual.length >= contentOf('').length + MIN_ID_LENGTH && actual.equals(expected.subarray(0, actual.length));
  }
  return actual.length === expected.length && actual.filter((byte, i) => byte !== expected[i]).length <= 1;
}

/**
 * The file `partition.metadata`, which holds a log's topic id. While this broker is down, a topic may be deleted and
 * another one created with the same name. So a log without a known topic id cannot be used.
 *
 * The file is synced before the first record, so creating thousands of partitions needs no sync. Records without this
 * file may belong to a deleted topic of the same name: a follower renames the directory as stray, and a leader rejects
 * the partition until an operator decides.
 */
export class PartitionMetadataFile {
  readonly #fileSystem: FileSystem;
  #directory: string;
  #topicId: Uuid | undefined;
  /** False only while the log has never had a record. */
  #isSynced: boolean;

  private constructor(fileSystem: FileSystem, directory: string, topicId: Uuid | undefined, isSynced: boolean) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#topicId = topicId;
    this.#isSynced = isSynced;
  }

  /** Describes a log that has never had a record, without touching the disk. */
  static unwritten(fileSystem: FileSystem, directory: string, topicId: Uuid | undefined): PartitionMetadataFile {
    return new PartitionMetadataFile(fileSystem, directory, topicId, false);
  }

  /** @param isUnused true when the log has never had a record; all other logs synced the file before their first one */
  static read(fileSystem: FileSystem, directory: string, isUnused: boolean): PartitionMetadataFile {
    const path = `${directory}/${PARTITION_METADATA}`;
    const topicId = fileSystem.exists(path) ? parseTopicId(fileSystem.readFile(path).toString()) : undefined;
    return new PartitionMetadataFile(fileSystem, directory, topicId, !isUnused);
  }

  /** Throws INCONSISTENT_TOPIC_ID when the file in a directory names another topic. Changes nothing. */
  static checkTopicId(fileSystem: FileSystem, directory: string, topicId: Uuid): void {
    const found = PartitionMetadataFile.read(fileSystem, directory, true);
    if (found.belongsTo(topicId) === false) throw found.#topicMismatchError(topicId);
  }

  /** Makes the file for a log that has never had a record. The content of an old file does not matter. */
  write(): this {
    if (this.#topicId === undefined) return this;
    const handle = this.#fileSystem.open(`${this.#directory}/${PARTITION_METADATA}`, 'write');
    try {
      handle.write([Buffer.from(contentOf(this.#topicId))], 0);
    } finally {
      handle.close();
    }
    return this;
  }

  moveTo(directory: string): void {
    this.#directory = directory;
  }

  get topicId(): Uuid | undefined {
    return this.#topicId;
  }

  /** Tells whether the log belongs to this topic; undefined when it has had records and their topic is no longer known. */
  belongsTo(topicId: Uuid): boolean | undefined {
    if (this.#topicId === topicId) return true;
    const path = `${this.#directory}/${PARTITION_METADATA}`;
    const found = this.#fileSystem.exists(path) ? this.#fileSystem.readFile(path) : EMPTY_BUFFER;
    if (isCorruptCopy(found, Buffer.from(contentOf(topicId)))) return true;
    if (this.#topicId !== undefined) return false;
    return this.#isSynced ? undefined : true;
  }

  /**
   * Checks that the log belongs to this topic, and rewrites a corrupt file. Throws INCONSISTENT_TOPIC_ID when it
   * belongs to another topic, and KAFKA_STORAGE_ERROR when its topic is unknown.
   */
  assign(topicId: Uuid): void {
    if (this.#topicId === topicId) return;
    if (this.belongsTo(topicId) !== true) throw this.#topicMismatchError(topicId);
    const path = `${this.#directory}/${PARTITION_METADATA}`;
    if (this.#isSynced) this.#fileSystem.writeFileAtomically(path, contentOf(topicId));
    else replaceFile(this.#fileSystem, path, contentOf(topicId));
    this.#topicId = topicId;
  }

  #topicMismatchError(topicId: Uuid): KafkaError {
    if (this.#topicId !== undefined) {
      const description = `${this.#directory} has topic id ${this.#topicId}`;
      return new KafkaError('INCONSISTENT_TOPIC_ID', `${description}, not ${topicId}`);
    }
    const problem = `${this.#directory} holds records, but its ${PARTITION_METADATA} is damaged and does not name their topic`;
    const hint = `if they belong to the current topic, write the lines "version: 0" and "topic_id: ${topicId}" into that file and start again; if not, move the directory away`;
    return new KafkaError('KAFKA_STORAGE_ERROR', `${problem}: ${hint}`);
  }

  /**
   * Syncs the file to the disk, once, before the first record. Otherwise a power failure could leave records without a known
   * topic.
   */
  sync(): void {
    if (this.#isSynced) return;
    if (this.#topicId !== undefined) {
      const file = this.#fileSystem.open(`${this.#directory}/${PARTITION_METADATA}`, 'write');
      try {
        file.sync();
      } finally {
        file.close();
      }
      this.#fileSystem.syncDirectory(this.#directory);
    }
    this.#isSynced = true;
  }
}
