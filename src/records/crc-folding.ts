/**
 * Shortens bytes to about 5 KB that have the same CRC-32C, with nothing but XOR (the method "Chorba", arXiv:2412.16398).
 *
 * A CRC is the remainder of a division of polynomials, so it does not change when a multiple of the divisor is added. For CRC-32C,
 * x^5275 + x^4508 + x^2751 + 1 is such a multiple, and so is its eighth power, which has the same distances in bytes instead of
 * bits. So a byte can be removed if it is XORed into the three bytes at {@link DISTANCES} behind it. WebAssembly does this for 16
 * bytes at a time, more than twice as fast as the native library computes the CRC.
 */

const FARTHEST = 5275;
const DISTANCES = [FARTHEST - 4508, FARTHEST - 2751, FARTHEST];
const VECTOR_BYTES = 16;
const STEP_BYTES = 4 * VECTOR_BYTES;

// The memory has the history (the last bytes of the previous piece), the present piece, and the rest that cannot be removed.
const PIECE_AT = Math.ceil(FARTHEST / STEP_BYTES) * STEP_BYTES;
const PIECE_BYTES = 48 * 1024;
const REST_AT = PIECE_AT + PIECE_BYTES;
const MAX_REST_BYTES = FARTHEST + STEP_BYTES;

/** Does `memory[at + i] ^= memory[history + i + FARTHEST - distance]` for all distances, in steps, until `end`. */
type Fold = (at: number, history: number, end: number) => void;

/** The parts of WebAssembly that are used here; Node's types do not have them. */
interface WebAssemblyApi {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object) => { exports: { fold: Fold; memory: { buffer: ArrayBuffer } } };
}

/** A number from 0 to 8191 in two bytes of LEB128, which is the same for signed and unsigned numbers. */
const leb = (value: number): number[] => [(value & 0x7f) | 0x80, value >> 7];
const sized = (...bytes: number[]): number[] => [...leb(bytes.length), ...bytes];
const name = (text: string): number[] => sized(...Buffer.from(text));

/** The instructions of {@link Fold}, in WebAssembly's binary format. */
function instructions(): number[] {
  const [at, history, end] = [0, 1, 2];
  const get = (local: number): number[] => [0x20, local];
  const load = (local: number, offset: number): number[] => [...get(local), 0xfd, 0x00, 0, ...leb(offset)];
  const store = (offset: number): number[] => [0xfd, 0x0b, 0, ...leb(offset)];
  const xor = [0xfd, 0x51];
  const advance = (local: number): number[] => [...get(local), 0x41, ...leb(STEP_BYTES), 0x6a, 0x21, local];
  const repeatWhileBelow = (body: number[]): number[] => [
    0x03,
    0x40,
    ...body,
    ...get(at),
    ...get(end),
    0x49,
    0x0d,
    0,
    0x0b,
  ];
  const step: number[] = [];
  for (let offset = 0; offset < STEP_BYTES; offset += VECTOR_BYTES) {
    const earlier = DISTANCES.flatMap((distance) => [...load(history, offset + FARTHEST - distance), ...xor]);
    step.push(...get(at), ...load(at, offset), ...earlier, ...store(offset));
  }
  return repeatWhileBelow([...step, ...advance(at), ...advance(history)]);
}

function moduleBytes(): Uint8Array {
  const int32 = 0x7f;
  const header = [0, ...Buffer.from('asm'), 1, 0, 0, 0];
  const types = [1, ...sized(1, 0x60, 3, int32, int32, int32, 0)];
  const functions = [3, ...sized(1, 0)];
  const onePageOfMemory = [5, ...sized(1, 0, 1)];
  const exports = [7, ...sized(2, ...name('fold'), 0, 0, ...name('memory'), 2, 0)];
  const code = [10, ...sized(1, ...sized(0, ...instructions(), 0x0b))];
  return Uint8Array.from([...header, ...types, ...functions, ...onePageOfMemory, ...exports, ...code]);
}

/** A CRC-32C begins by inverting the first four bytes. */
function invertStart(memory: Buffer, at: number): void {
  memory.writeInt32LE(~memory.readInt32LE(at), at);
}

function shorten(bytes: Buffer, memory: Buffer, fold: Fold): Buffer {
  const removedBytes = Math.floor((bytes.length - FARTHEST) / STEP_BYTES) * STEP_BYTES;
  memory.fill(0, 0, PIECE_AT);
  for (let from = 0; from < removedBytes; from += PIECE_BYTES) {
    const end = PIECE_AT + Math.min(PIECE_BYTES, removedBytes - from);
    memory.set(bytes.subarray(from, from + end - PIECE_AT), PIECE_AT);
    if (from === 0) invertStart(memory, PIECE_AT);
    fold(PIECE_AT, PIECE_AT - FARTHEST, end);
    memory.copyWithin(0, end - PIECE_AT, end);
  }
  // The rest gets the removed bytes. Its own bytes stay, so zeros take their place in the history.
  const restEnd = REST_AT + bytes.length - removedBytes;
  memory.fill(0, PIECE_AT, PIECE_AT + MAX_REST_BYTES);
  memory.set(bytes.subarray(removedBytes), REST_AT);
  fold(REST_AT, PIECE_AT - FARTHEST, restEnd);
  invertStart(memory, REST_AT);
  return memory.subarray(REST_AT, restEnd);
}

/**
 * Returns a function that shortens at least 6 KB; its result is valid until the next call. Without WebAssembly's vectors
 * (`--jitless`, old processors, a limit on virtual memory), the function returns the bytes as they are.
 */
export function createShortener(): (bytes: Buffer) => Buffer {
  try {
    const { Module, Instance }: WebAssemblyApi = Reflect.get(globalThis, 'WebAssembly');
    const { exports } = new Instance(new Module(moduleBytes()));
    const memory = Buffer.from(exports.memory.buffer);
    return (bytes) => shorten(bytes, memory, exports.fold);
  } catch {
    return (bytes) => bytes;
  }
}
