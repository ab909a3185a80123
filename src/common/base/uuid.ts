/**
 * Kafka's text form of a UUID: 16 bytes in URL-safe base64 without padding, 22 characters. All of ottla uses this
 * string; only the codec handles the bytes.
 */
export type Uuid = string;

/** The UUID of sixteen zero bytes, which means "none". */
export const ZERO_UUID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA';
/** The topic id of `__cluster_metadata`, the UUID (0, 1). */
export const METADATA_TOPIC_ID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ';
/** The directory id of a replica that was placed before directories had ids (KIP-858), the UUID (0, 0). */
export const MIGRATING_DIRECTORY: Uuid = ZERO_UUID;
/** The directory id of a replica whose directory is not chosen yet (KIP-858), the UUID (0, 1). */
export const UNASSIGNED_DIRECTORY: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ';
/** The directory id of a replica in a failed directory (KIP-858), the UUID (0, 2). */
export const LOST_DIRECTORY: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg';

const UUID_PATTERN = /^[A-Za-z0-9_-]{21}[AQgw]$/;

/** True when `text` is a UUID in Kafka's text form. */
export function isUuid(text: string): text is Uuid {
  return UUID_PATTERN.test(text);
}

/** Returns the 16 bytes of a UUID. Throws RangeError when `uuid` is invalid. */
export function uuidToBytes(uuid: Uuid): Buffer {
  const bytes = Buffer.allocUnsafe(16);
  writeUuid(uuid, bytes, 0);
  return bytes;
}

const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
/** The value of each character; 64 or more when base64 does not use the character. */
const DIGIT_OF = new Uint8Array(128).fill(64);
for (let i = 0; i < DIGITS.length; i++) DIGIT_OF[DIGITS.charCodeAt(i)] = i;

/**
 * Writes the 16 bytes of a UUID into `target`. Throws RangeError when `uuid` is invalid. Node's own decoder takes
 * several times as long, and a response may contain thousands of UUIDs.
 */
export function writeUuid(uuid: Uuid, target: Uint8Array, at: number): void {
  let combinedBits = uuid.length === 22 ? 0 : 64;
  const digit = (i: number): number => {
    const value = DIGIT_OF[uuid.charCodeAt(i)] ?? 64;
    combinedBits |= value;
    return value;
  };
  let to = at;
  // Four characters hold three bytes; the last two characters hold one.
  for (let i = 0; i < 20; i += 4) {
    const bits = (digit(i) << 18) | (digit(i + 1) << 12) | (digit(i + 2) << 6) | digit(i + 3);
    target[to++] = bits >> 16;
    target[to++] = bits >> 8;
    target[to++] = bits;
  }
  const last = (digit(20) << 6) | digit(21);
  target[to] = last >> 4;
  if (combinedBits >= 64 || (last & 15) !== 0) {
    throw new RangeError(`a UUID is 22 characters of URL-safe base64, received ${JSON.stringify(uuid)}`);
  }
}

/** Reads a UUID from the 16 bytes that start at `at`. */
export function uuidFromBytes(bytes: Uint8Array, at = 0): Uuid {
  const buffer = bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return buffer.toString('base64url', at, at + 16);
}
