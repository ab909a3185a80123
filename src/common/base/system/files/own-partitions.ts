/**
 * Distinguishes the partition directories that a broker has created from those that only look like one, such as a
 * user's copy named `backup-2026-12-30`. It uses files that every release has written: the metadata log and the offset
 * checkpoints.
 */

import { join } from 'node:path';
import { attempt } from '../../errors.ts';
import { METADATA_TOPIC } from '../../internal-topics.ts';
import type { FileSystem } from './file-system.ts';

/** The topics that a metadata log has ever had, by topic id. */
export type KnownTopics = ReadonlyMap<string, { readonly name: string; readonly partitions: Set<number> }>;

/** Positions in a record batch (magic 2). The batches of a metadata log are never compressed. */
const BATCH = { lengthAt: 8, lengthEnd: 12, attributesAt: 21, recordsAt: 61, controlFlag: 0x20 };
/** The API keys of TopicRecord and PartitionRecord. All their versions start with the fields that are read here. */
const TOPIC_RECORD = 2;
const PARTITION_RECORD = 3;
const UUID_BYTES = 16;
const MAX_NAME_LENGTH = 255;

/** Reads bytes in order. Throws RangeError at their end. */
class Cursor {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get hasMore(): boolean {
    return this.#at < this.#bytes.length;
  }

  unsignedVarint(): number {
    let value = 0;
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
      byte = this.#bytes.readUInt8(this.#at++);
      value += (byte & 0x7f) * factor;
    }
    return value;
  }

  take(length: number): Buffer {
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** The bytes after a zigzag length; none for null. */
  lengthPrefixed(): Buffer {
    const zigzag = this.unsignedVarint();
    return this.take(zigzag % 2 === 0 ? zigzag / 2 : 0);
  }
}

/** The values of the records in a segment or snapshot. Throws RangeError where the file is corrupt. */
function* valuesIn(file: Buffer): Generator<Cursor> {
  for (let at = 0; at + BATCH.recordsAt <= file.length;) {
    const batch = file.subarray(at, at + BATCH.lengthEnd + file.readUInt32BE(at + BATCH.lengthAt));
    at += batch.length;
    if ((batch.readInt16BE(BATCH.attributesAt) & BATCH.controlFlag) !== 0) continue;
    for (const records = new Cursor(batch.subarray(BATCH.recordsAt)); records.hasMore;) {
      const record = new Cursor(records.lengthPrefixed());
      // The value follows the attributes, the deltas of timestamp and offset, and the key.
      record.take(1);
      record.unsignedVarint();
      record.unsignedVarint();
      record.lengthPrefixed();
      yield new Cursor(record.lengthPrefixed());
    }
  }
}

/** Reads the metadata log of a node, which is in one of its data directories. Never throws. */
export function knownTopics(fileSystem: FileSystem, dataDirs: readonly string[]): KnownTopics {
  const topics = new Map<string, { name: string; partitions: Set<number> }>();
  const readFile = (path: string): void => {
    for (const value of valuesIn(fileSystem.readFile(path))) {
      const [, apiKey] = [value.unsignedVarint(), value.unsignedVarint(), value.unsignedVarint()];
      if (apiKey === TOPIC_RECORD) {
        const name = value.take(value.unsignedVarint() - 1).toString();
        const id = value.take(UUID_BYTES).toString('base64url');
        if (!topics.has(id)) topics.set(id, { name, partitions: new Set() });
      } else if (apiKey === PARTITION_RECORD) {
        const partition = value.take(4).readInt32BE();
        topics.get(value.take(UUID_BYTES).toString('base64url'))?.partitions.add(partition);
      }
    }
  };
  for (const directory of dataDirs.map((dataDir) => join(dataDir, `${METADATA_TOPIC}-0`))) {
    const names = attempt(() => fileSystem.list(directory)) ?? [];
    // A segment may add partitions to a topic that only a later snapshot still names.
    for (const extension of ['.checkpoint', '.log'])
      for (const name of names) if (name.endsWith(extension)) attempt(() => readFile(join(directory, name)));
  }
  return topics;
}

function textOf(fileSystem: FileSystem, path: string): string {
  return attempt(() => fileSystem.readFile(path).toString()) ?? '';
}

/**
 * Returns a predicate for the names in a data directory. It reads the files up front, so they may be removed
 * afterwards.
 */
export function ownPartitionFilter(
  fileSystem: FileSystem,
  dataDir: string,
  topics: KnownTopics = knownTopics(fileSystem, [dataDir]),
): (name: string) => boolean {
  const inMetadata = new Set(
    [...topics.values()].flatMap(({ name, partitions }) => [...partitions].map((partition) => `${name}-${partition}`)),
  );
  // The checkpoints list the logs that the broker had open. They help when the metadata log is corrupt or missing.
  const checkpointed = new Set(
    ['recovery-point', 'replication']
      .flatMap((kind) => textOf(fileSystem, join(dataDir, `${kind}-offset-checkpoint`)).split('\n'))
      .flatMap((line) => /^\S+ \d+(?= )/.exec(line)?.[0].replace(' ', '-') ?? []),
  );
  return (name) => {
    const [, topic = '', partition, suffix] = /^(.+)-(\d+)(?:\.[0-9a-f]{32}-(delete|stray|future))?$/.exec(name) ?? [];
    // Only a broker makes these names. But it marks every directory that it does not know as stray, also a user's copy.
    if (suffix === 'delete' || suffix === 'future') return true;
    const [, id] = /^topic_id: (\S+)/m.exec(textOf(fileSystem, join(dataDir, name, 'partition.metadata'))) ?? [];
    const owner = topics.get(id ?? '');
    if (owner === undefined)
      return checkpointed.has(`${topic}-${partition}`) || (id === undefined && inMetadata.has(`${topic}-${partition}`));
    // A name with a suffix is truncated to the maximum name length.
    const nameMatches = name.length === MAX_NAME_LENGTH ? owner.name.startsWith(topic) : owner.name === topic;
    return nameMatches && owner.partitions.has(Number(partition));
  };
}
