import { gunzipSync, gzipSync } from 'node:zlib';
import { messageOf } from '../base/errors.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { compressLz4, decompressLz4 } from './lz4-frame.ts';
import type { ScratchBuffer } from './scratch-buffer.ts';
import { compressSnappy, decompressSnappy } from './snappy-container.ts';
import { compressZstd, decompressZstd } from './zstd.ts';

/** Kafka's names of the codecs. */
export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

const CODEC_NAMES: readonly CodecName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const ZLIB_CHUNK_BYTES = 64 * 1024;
/** The smallest compressed size of a full block from any client: 64 KB of the same byte in lz4. */
const MIN_BLOCK_BYTES = 256;
/** The number of blocks that may be smaller: the last one, and those of a client that flushes now and then. */
const SMALL_BLOCKS = 16;

/** The name of a codec id. Throws INVALID_RECORD for an id that Kafka does not know. */
export function codecName(id: number): CodecName {
  const name = CODEC_NAMES[id];
  if (name === undefined) throw new KafkaError('INVALID_RECORD', `Unknown compression type id: ${id}`);
  return name;
}

/** The id of a codec in the batch attributes. */
export function codecId(name: CodecName): number {
  return CODEC_NAMES.indexOf(name);
}

/**
 * Compresses the records of a batch. `level` is Kafka's compression.<codec>.level (gzip -1 or 1 to 9, zstd -131072 to
 * 22). It is ignored for lz4, because the library has only one level. The result may be in `scratch`.
 */
export function compress(codec: CodecName, records: Buffer, level?: number, scratch?: ScratchBuffer): Buffer {
  switch (codec) {
    case 'none':
      return records;
    case 'gzip':
      return gzipSync(records, { level: level ?? -1, chunkSize: ZLIB_CHUNK_BYTES });
    case 'snappy':
      return compressSnappy(records, scratch);
    case 'lz4':
      return compressLz4(records, scratch);
    case 'zstd':
      return compressZstd(records, level ?? 3);
  }
}

/**
 * The largest number of blocks that real snappy or lz4 data has. Each block costs a call of the library, and a linked lz4
 * block also a copy of 64 KB: a batch of 1 MB with blocks of one byte would take seconds.
 */
function maxBlocksIn(compressed: Buffer): number {
  return SMALL_BLOCKS + Math.floor(compressed.length / MIN_BLOCK_BYTES);
}

/**
 * Decompresses the records of a batch. Throws CORRUPT_MESSAGE when the bytes do not fit the codec, and MESSAGE_TOO_LARGE
 * when the result is larger than `maxBytes`. On Node 20 the first zstd batch loads a WebAssembly module (about 6 ms and
 * 5 MB). The result may be in `scratch`.
 */
export function decompress(codec: CodecName, compressed: Buffer, maxBytes: number, scratch?: ScratchBuffer): Buffer {
  try {
    switch (codec) {
      case 'none':
        return compressed;
      case 'gzip':
        return gunzipSync(compressed, { maxOutputLength: maxBytes, chunkSize: ZLIB_CHUNK_BYTES });
      case 'snappy':
        return decompressSnappy(compressed, maxBytes, maxBlocksIn(compressed), scratch);
      case 'lz4':
        return decompressLz4(compressed, maxBytes, maxBlocksIn(compressed), scratch);
      case 'zstd':
        return decompressZstd(compressed, maxBytes);
    }
  } catch (error) {
    if (error instanceof KafkaError) throw error;
    if (error instanceof RangeError && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE') {
      throw new KafkaError('MESSAGE_TOO_LARGE', `${codec} records are larger than ${maxBytes} bytes when decompressed`);
    }
    throw new KafkaError('CORRUPT_MESSAGE', `Failed to decompress record batch with ${codec}: ${messageOf(error)}`);
  }
}
