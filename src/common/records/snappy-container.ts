import { KafkaError } from '../base/kafka-error.ts';
import { nativeOr } from '../base/system/native-packages.ts';
import { compressSync, uncompressSync } from './portable/snappy-block.ts';
import { concat, type ScratchBuffer } from './scratch-buffer.ts';

/**
 * Snappy in the container of the Java library (xerial), as Kafka writes it: a 16-byte header, then blocks with an int32
 * length and raw snappy. Raw snappy without a container can be read too, because librdkafka may send it.
 */

const fallback = { compressSync, uncompressSync };
type Snappy = typeof import('snappy') | typeof fallback;

// The library is loaded on first use, because this takes about 10 ms and 6 MB.
const library = nativeOr<Snappy>('snappy', fallback);

const XERIAL_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);
const XERIAL_HEADER = Buffer.concat([XERIAL_MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);
const BLOCK_BYTES = 32 * 1024;

export function compressSnappy(records: Buffer, scratch?: ScratchBuffer): Buffer {
  const parts: Buffer[] = [XERIAL_HEADER];
  for (let at = 0; at < records.length; at += BLOCK_BYTES) {
    const block = library().compressSync(records.subarray(at, at + BLOCK_BYTES));
    const size = Buffer.allocUnsafe(4);
    size.writeInt32BE(block.length, 0);
    parts.push(size, block);
  }
  return concat(parts, scratch);
}

function corrupt(reason: string): KafkaError {
  return new KafkaError('CORRUPT_MESSAGE', `Failed to decompress record batch with snappy: ${reason}`);
}

// Raw snappy starts with its uncompressed size. The library trusts this number, so it is checked first.
function uncompressedSize(raw: Buffer): number {
  let size = 0;
  for (let i = 0; i < 5; i++) {
    const byte = raw[i];
    if (byte === undefined) break;
    size += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return size;
  }
  throw corrupt('the plain size is missing');
}

function decompressRaw(raw: Buffer, remainingBytes: number, maxBytes: number): Buffer {
  if (uncompressedSize(raw) > remainingBytes) {
    throw new KafkaError('MESSAGE_TOO_LARGE', `snappy records are larger than ${maxBytes} bytes when decompressed`);
  }
  const uncompressed = library().uncompressSync(raw);
  return typeof uncompressed === 'string' ? Buffer.from(uncompressed) : uncompressed;
}

export function decompressSnappy(
  compressed: Buffer,
  maxBytes: number,
  maxBlocks: number,
  scratch?: ScratchBuffer,
): Buffer {
  if (compressed.length < XERIAL_HEADER.length || XERIAL_MAGIC.compare(compressed, 0, XERIAL_MAGIC.length) !== 0) {
    return decompressRaw(compressed, maxBytes, maxBytes);
  }
  const blocks: Buffer[] = [];
  let total = 0;
  for (let at = XERIAL_HEADER.length; at < compressed.length;) {
    if (blocks.length >= maxBlocks) throw corrupt(`more than ${maxBlocks} blocks in ${compressed.length} bytes`);
    if (at + 4 > compressed.length) throw corrupt('it ends within a block size');
    const size = compressed.readInt32BE(at);
    if (size < 0 || at + 4 + size > compressed.length) throw corrupt(`a block of ${size} bytes`);
    const uncompressed = decompressRaw(compressed.subarray(at + 4, at + 4 + size), maxBytes - total, maxBytes);
    total += uncompressed.length;
    blocks.push(uncompressed);
    at += 4 + size;
  }
  return concat(blocks, scratch);
}
