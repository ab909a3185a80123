import { EMPTY_BUFFER } from '../base/bytes.ts';
import { messageOf } from '../base/errors.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { nativeOr } from '../base/system/native-packages.ts';
import { compressSync, uncompressSync } from './portable/lz4-block.ts';
import { concat, ScratchBuffer } from './scratch-buffer.ts';

/**
 * The LZ4 frame format; the library is only used for the blocks. Writing the frame here keeps Kafka's layout (64 KB
 * independent blocks, no checksums). Reading it here can stop at a size limit, which the library's reader cannot do.
 */

// The library is loaded on first use, because this takes about 7 ms and 5 MB.
const library = nativeOr('lz4-napi', { compressSync, uncompressSync });

const sizedBlock = new ScratchBuffer();

const FRAME_MAGIC = 0x184d2204;
// Version 1 with independent blocks; blocks of 64 KB; the checksum of the header.
const FRAME_HEADER = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82]);
const END_MARK = Buffer.alloc(4);
const BLOCK_BYTES = 64 * 1024;
const UNCOMPRESSED_BLOCK = 0x80000000;
// A linked block can refer back to at most this many bytes.
const WINDOW_BYTES = 64 * 1024;

const VERSION_MASK = 0xc0;
const VERSION_1 = 0x40;
const BLOCK_INDEPENDENCE = 0x20;
const BLOCK_CHECKSUM = 0x10;
const CONTENT_SIZE = 0x08;
const CONTENT_CHECKSUM = 0x04;
const DICTIONARY_ID = 0x01;

export function compressLz4(records: Buffer, scratch?: ScratchBuffer): Buffer {
  const parts: Buffer[] = [FRAME_HEADER];
  for (let at = 0; at < records.length; at += BLOCK_BYTES) {
    const uncompressed = records.subarray(at, at + BLOCK_BYTES);
    // The library writes the uncompressed size into the first four bytes, where the frame needs the size of the block.
    const block = library().compressSync(uncompressed);
    if (block.length - 4 < uncompressed.length) {
      block.writeUInt32LE(block.length - 4, 0);
      parts.push(block);
    } else {
      const size = Buffer.allocUnsafe(4);
      size.writeUInt32LE(UNCOMPRESSED_BLOCK + uncompressed.length, 0);
      parts.push(size, uncompressed);
    }
  }
  parts.push(END_MARK);
  return concat(parts, scratch);
}

function corrupt(reason: string): KafkaError {
  return new KafkaError('CORRUPT_MESSAGE', `Failed to decompress record batch with lz4: ${reason}`);
}

interface Frame {
  readonly flags: number;
  readonly maxBlockBytes: number;
  readonly blocksAt: number;
}

function readHeader(compressed: Buffer): Frame {
  if (compressed.length < 7 || compressed.readUInt32LE(0) !== FRAME_MAGIC) throw corrupt('the frame magic is missing');
  const flags = compressed.readUInt8(4);
  if ((flags & VERSION_MASK) !== VERSION_1) throw corrupt(`unsupported frame version in flags ${flags}`);
  const sizeId = (compressed.readUInt8(5) >> 4) & 7;
  if (sizeId < 4) throw corrupt(`unsupported block size id ${sizeId}`);
  const optional = ((flags & CONTENT_SIZE) === 0 ? 0 : 8) + ((flags & DICTIONARY_ID) === 0 ? 0 : 4);
  return { flags, maxBlockBytes: 1 << (8 + 2 * sizeId), blocksAt: 7 + optional };
}

/** Decompresses one frame with at most `maxBlocks` blocks. Checksums are ignored, because the batch has its own CRC. */
export function decompressLz4(
  compressed: Buffer,
  maxBytes: number,
  maxBlocks: number,
  scratch?: ScratchBuffer,
): Buffer {
  const { flags, maxBlockBytes, blocksAt } = readHeader(compressed);
  const isLinked = (flags & BLOCK_INDEPENDENCE) === 0;
  const checksumBytes = (flags & BLOCK_CHECKSUM) === 0 ? 0 : 4;
  const blocks: Buffer[] = [];
  let window: Buffer = EMPTY_BUFFER;
  let total = 0;
  let at = blocksAt;
  for (;;) {
    if (at + 4 > compressed.length) throw corrupt('the frame ends without its end mark');
    const word = compressed.readUInt32LE(at);
    if (word === 0) break;
    if (blocks.length >= maxBlocks) throw corrupt(`more than ${maxBlocks} blocks in ${compressed.length} bytes`);
    const size = word & 0x7fffffff;
    const start = at + 4;
    if (size > maxBlockBytes || start + size > compressed.length) throw corrupt(`a block of ${size} bytes`);
    const stored = compressed.subarray(start, start + size);
    const capacity = Math.min(maxBlockBytes, maxBytes - total);
    const uncompressed =
      word >= UNCOMPRESSED_BLOCK ? stored : decompressBlock(stored, capacity, isLinked ? window : EMPTY_BUFFER);
    total += uncompressed.length;
    if (total > maxBytes) throw tooLarge(maxBytes);
    blocks.push(uncompressed);
    if (isLinked) window = Buffer.concat([window, uncompressed]).subarray(-WINDOW_BYTES);
    at = start + size + checksumBytes;
  }
  if ((flags & CONTENT_CHECKSUM) !== 0 && at + 8 > compressed.length) throw corrupt('the content checksum is missing');
  return concat(blocks, scratch);
}

function tooLarge(maxBytes: number): KafkaError {
  return new KafkaError('MESSAGE_TOO_LARGE', `lz4 records are larger than ${maxBytes} bytes when decompressed`);
}

function decompressBlock(block: Buffer, capacity: number, dictionary: Buffer): Buffer {
  const sized = sizedBlock.take(4 + block.length);
  sized.writeUInt32LE(capacity, 0);
  block.copy(sized, 4);
  try {
    return dictionary.length === 0 ? library().uncompressSync(sized) : library().uncompressSync(sized, dictionary);
  } catch (error) {
    const reason = messageOf(error);
    // The native package reports this only in its text.
    if (reason.includes('too small'))
      throw new KafkaError('MESSAGE_TOO_LARGE', `an lz4 block exceeds ${capacity} bytes`);
    throw corrupt(reason);
  }
}
