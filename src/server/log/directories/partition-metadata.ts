import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { isUuid, type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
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

const ID_POSITION = contentOf('').length;
const FILE_BYTES = contentOf(ZERO_UUID).length;

/**
 * The start of the topic id in a file that was written only in part, and may end with zeros. Undefined for a file that is
 * complete, or has other damage.
 */
function tornTopicId(content: Buffer): string | undefined {
  const text = content.toString('latin1', 0, content.findLastIndex((byte) => byte !== 0) + 1);
  const isTorn = text.length < FILE_BYTES && contentOf('').startsWith(text.slice(0, ID_POSITION));
  return isTorn ? text.slice(ID_POSITION) : undefined;
}

function differsInOneByteAtMost(actual: Buffer, expected: Buffer): boolean {
  return actual.length === expected.length && actual.filter((byte, i) => byte !== expected[i]).length <= 1;
}

/**
 * The file `partition.metadata`, which holds a log's topic id. While this broker is down, a topic may be deleted and
 * another one created with the same name. So a log without a known topic id cannot be used.
 *
 * The file is synced with the log's first flush at the latest, and until then the recovery point is 0. So a power failure
 * can take it only from a log without synced records, which the next start renames as stray. After any other loss of the
 * file, a follower does the same, and a leader rejects the partition until an operator decides.
 */
export class PartitionMetadataFile {
  readonly #fileSystem: FileSystem;
  #directory: string;
  #topicId: Uuid | undefined;
  /** True when the log had never had a record at the time it was opened. */
  readonly #isUnused: boolean;
  /** True when the file and its name are known to be on the disk. */
  isSynced = false;

  private constructor(fileSystem: FileSystem, directory: string, topicId: Uuid | undefined, isUnused: boolean) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#topicId = topicId;
    this.#isUnused = isUnused;
  }

  /** Describes a log that has never had a record, without touching the disk. */
  static unwritten(fileSystem: FileSystem, directory: string, topicId: Uuid | undefined): PartitionMetadataFile {
    return new PartitionMetadataFile(fileSystem, directory, topicId, true);
  }

  /** @param isUnused true when the log has never had a record */
  static read(fileSystem: FileSystem, directory: string, isUnused: boolean): PartitionMetadataFile {
    const file = new PartitionMetadataFile(fileSystem, directory, undefined, isUnused);
    file.#topicId = parseTopicId(file.#content().toString());
    return file;
  }

  get path(): string {
    return `${this.#directory}/${PARTITION_METADATA}`;
  }

  #content(): Buffer {
    return this.#fileSystem.exists(this.path) ? this.#fileSystem.readFile(this.path) : EMPTY_BUFFER;
  }

  /** True when a power failure before the first sync has left records, but too little of this file to tell their topic. */
  get isLostBeforeSync(): boolean {
    if (this.isSynced || this.#isUnused || this.#topicId !== undefined) return false;
    const torn = tornTopicId(this.#content());
    return torn !== undefined && torn.length < MIN_ID_LENGTH;
  }

  get needsSync(): boolean {
    return !this.isSynced && this.#topicId !== undefined;
  }

  /** Throws INCONSISTENT_TOPIC_ID when the file in a directory names another topic. Changes nothing. */
  static checkTopicId(fileSystem: FileSystem, directory: string, topicId: Uuid): void {
    const found = PartitionMetadataFile.read(fileSystem, directory, true);
    if (found.belongsTo(topicId) === false) throw found.#topicMismatchError(topicId);
  }

  /** Makes the file for a log that has never had a record. The content of an old file does not matter. */
  write(): this {
    if (this.#topicId === undefined) return this;
    const handle = this.#fileSystem.open(this.path, 'write');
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
    const found = this.#content();
    if (differsInOneByteAtMost(found, Buffer.from(contentOf(topicId)))) return true;
    if (this.#topicId !== undefined) return false;
    if (this.#isUnused) return true;
    const torn = tornTopicId(found) ?? '';
    return torn.length >= MIN_ID_LENGTH ? topicId.startsWith(torn) : undefined;
  }

  /**
   * Checks that the log belongs to this topic, and rewrites a corrupt file. Throws INCONSISTENT_TOPIC_ID when it
   * belongs to another topic, and KAFKA_STORAGE_ERROR when its topic is unknown.
   */
  assign(topicId: Uuid): void {
    if (this.#topicId === topicId) return;
    if (this.belongsTo(topicId) !== true) throw this.#topicMismatchError(topicId);
    if (this.#isUnused) replaceFile(this.#fileSystem, this.path, contentOf(topicId));
    else this.#fileSystem.writeFileAtomically(this.path, contentOf(topicId));
    this.isSynced = !this.#isUnused;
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

  /** Syncs the content. The caller must also sync the directory. */
  sync(): void {
    const file = this.#fileSystem.open(this.path, 'write');
    try {
      file.sync();
    } finally {
      file.close();
    }
  }
}
