/** The timestamp deltas of the last batch that passed {@link fastScanRecords}. */
export const fastScanResult = { minTimestampDelta: 0, maxTimestampDelta: 0 };

/** The first number that is too large for a varint of three bytes. */
const LARGEST_DELTA = 1 << 20;

/**
 * Reads a varint of up to three bytes. Returns its value (still zigzag-encoded) times 4, plus its size; 0 when the
 * varint is longer. Packing both into one number avoids an allocation. Bytes past the end of the buffer count as 0.
 */
function varintAndSize(buffer: Buffer, at: number): number {
  const first = buffer[at] ?? 0;
  if (first < 0x80) return (first << 2) | 1;
  const second = buffer[at + 1] ?? 0;
  const firstTwo = (first & 0x7f) | (second << 7);
  if (second < 0x80) return (firstTwo << 2) | 2;
  const third = buffer[at + 2] ?? 0;
  return third < 0x80 ? (((firstTwo & 0x3fff) | (third << 14)) << 2) | 3 : 0;
}

/** The position after a length-prefixed field; -1 when it needs the slow path. A null field has length -1. */
function positionAfterField(buffer: Buffer, at: number, isNullable: boolean): number {
  const length = varintAndSize(buffer, at);
  const raw = length >> 2;
  if ((raw & 1) === 0) return length === 0 ? -1 : at + (length & 3) + (raw >> 1);
  return raw === 1 && isNullable ? at + (length & 3) : -1;
}

function positionAfterHeaders(buffer: Buffer, from: number, count: number, end: number): number {
  let at = from;
  for (let i = 0; i < count; i++) {
    at = positionAfterField(buffer, at, false);
    if (at < 0 || at >= end) return -1;
    at = positionAfterField(buffer, at, true);
    if (at < 0 || at > end) return -1;
  }
  return at;
}

/**
 * The fast path of record validation. True when `buffer` has exactly `count` records between `from` and `end` that are
 * well formed, with offset deltas 0, 1, 2, …, no field of a MiB or more, and timestamps within 17 minutes of the base
 * timestamp. Their timestamp range is then in {@link fastScanResult}. False only means that the slow path
 * (RecordCursor) must decide. This runs for every produced record, ten million per GB, so it neither allocates nor
 * writes.
 */
export function fastScanRecords(buffer: Buffer, from: number, end: number, count: number, needsKeys: boolean): boolean {
  if (count <= 0) return false;
  let minDelta = LARGEST_DELTA;
  let maxDelta = -LARGEST_DELTA;
  let at = from;
  for (let index = 0; index < count; index++) {
    // The varints are read in place, which saves a third of the time. The `- 1` removes the high bit of the byte before.
    let length = buffer[at++] ?? 0;
    if (length >= 1 << 7) length += ((buffer[at++] ?? 0) - 1) << 7;
    if (length >= 1 << 14) length += ((buffer[at++] ?? 0) - 1) << 14;
    const recordEnd = at + (length >> 1);
    if ((length & 1) === 1 || recordEnd > end) return false;
    // One byte of attributes comes before the timestamp.
    at++;
    let timestamp = buffer[at++] ?? 0;
    if (timestamp >= 1 << 7) timestamp += ((buffer[at++] ?? 0) - 1) << 7;
    if (timestamp >= 1 << 14) timestamp += ((buffer[at++] ?? 0) - 1) << 14;
    const delta = (timestamp >> 1) ^ -(timestamp & 1);
    if (delta > maxDelta) maxDelta = delta;
    if (delta < minDelta) minDelta = delta;
    let offset = buffer[at++] ?? 0;
    if (offset >= 1 << 7) offset += ((buffer[at++] ?? 0) - 1) << 7;
    if (offset >= 1 << 14) offset += ((buffer[at++] ?? 0) - 1) << 14;
    if (offset !== index << 1) return false;
    let keyLength = buffer[at++] ?? 0;
    if (keyLength >= 1 << 7) keyLength += ((buffer[at++] ?? 0) - 1) << 7;
    if (keyLength >= 1 << 14) keyLength += ((buffer[at++] ?? 0) - 1) << 14;
    if ((keyLength & 1) === 1 && (keyLength !== 1 || needsKeys)) return false;
    at += keyLength >> 1;
    if (at >= recordEnd) return false;
    let valueLength = buffer[at++] ?? 0;
    if (valueLength >= 1 << 7) valueLength += ((buffer[at++] ?? 0) - 1) << 7;
    if (valueLength >= 1 << 14) valueLength += ((buffer[at++] ?? 0) - 1) << 14;
    if ((valueLength & 1) === 1 && valueLength !== 1) return false;
    at += valueLength >> 1;
    const hasLongVarint = (length | timestamp | offset | keyLength | valueLength) >= 1 << 21;
    if (hasLongVarint || at >= recordEnd) return false;
    const headers = buffer[at++] ?? 1;
    if (headers !== 0) {
      if (headers >= 0x80 || (headers & 1) === 1) return false;
      at = positionAfterHeaders(buffer, at, headers >> 1, recordEnd);
    }
    if (at !== recordEnd) return false;
    // `at` has this value already, but the assignment breaks the data dependency, so the CPU can start on the next
    // record early.
    at = recordEnd;
  }
  if (at !== end) return false;
  fastScanResult.minTimestampDelta = minDelta;
  fastScanResult.maxTimestampDelta = maxDelta;
  return true;
}
