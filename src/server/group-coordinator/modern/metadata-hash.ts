/** Hashes of the topics that a group subscribes to. A changed hash means that the assignment may have to change. */
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { type Uuid, uuidToBytes } from '../../../common/base/uuid.ts';

import type { GroupMetadataView } from '../types.ts';
import { xxh3 } from './xxh3.ts';

/** The hash of a group without any existing topic. */
export const NO_METADATA_HASH = '0000000000000000';
/** The version of the hash format; it is the first byte of the input. */
const MAGIC = 0;

/** Computes and caches topic hashes. Any topic change clears the cache. */
export class TopicHashes {
  readonly #metadata: GroupMetadataView;
  readonly #hashes = new Map<string, bigint>();
  #topicChanges = -1;
  /** Caches the last group hash, because the members of a group mostly join one after another with the same topics. */
  #last = { hashes: Buffer.alloc(0), groupHash: NO_METADATA_HASH };

  constructor(metadata: GroupMetadataView) {
    this.#metadata = metadata;
  }

  /** The hash of the existing topics as 16 hexadecimal digits. Kafka computes the same value. */
  groupHash(topics: Iterable<string>): string {
    const existing = [...new Set(topics)].filter((topic) => this.#metadata.topicId(topic) !== undefined).sort();
    if (existing.length === 0) return NO_METADATA_HASH;
    const hashes = Buffer.allocUnsafe(8 * existing.length);
    existing.forEach((topic, i) => {
      hashes.writeBigUInt64LE(this.#topicHash(topic), 8 * i);
    });
    if (!hashes.equals(this.#last.hashes))
      this.#last = { hashes, groupHash: xxh3(hashes).toString(16).padStart(16, '0') };
    return this.#last.groupHash;
  }

  #topicHash(topic: string): bigint {
    const metadata = this.#metadata;
    if (this.#topicChanges !== metadata.topicChangeCount) {
      this.#hashes.clear();
      this.#topicChanges = metadata.topicChangeCount;
    }
    const hash = getOrInsert(this.#hashes, topic, () => hashTopic(topic, metadata.topicId(topic) ?? '', metadata));
    return hash;
  }
}

// Writes numbers as little-endian and strings as UTF-16 code units followed by their length, like Kafka's hash stream.
function hashTopic(name: string, id: Uuid, metadata: GroupMetadataView): bigint {
  const count = metadata.partitionCount(name);
  const idBytes = uuidToBytes(id);
  const parts = [Buffer.of(MAGIC), idBytes.subarray(0, 8).reverse(), idBytes.subarray(8).reverse()];
  parts.push(...stringBytes(name), int32Bytes(count));
  for (let partition = 0; partition < count; partition++) {
    parts.push(int32Bytes(partition));
    for (const rack of [...metadata.partitionRacks(name, partition)].sort()) {
      parts.push(int32Bytes(rack.length), ...stringBytes(rack));
    }
  }
  return xxh3(Buffer.concat(parts));
}

function stringBytes(text: string): Buffer[] {
  return [Buffer.from(text, 'utf16le'), int32Bytes(text.length)];
}

function int32Bytes(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}
