import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import zlib from 'node:zlib';
import { KafkaError } from '../base/kafka-error.ts';
import { dependencyPath, missingDependencyError, packageRequire } from '../base/system/dependencies.ts';

/**
 * zstd from node:zlib if Node has it (22.15 and newer) and it works, else from @bokuweb/zstd-wasm. That package starts asynchronously,
 * but appending is synchronous. So the module is compiled here, synchronously, for the first zstd batch.
 */

interface NodeZstd {
  readonly constants: Record<string, number>;
  zstdCompressSync(data: Buffer, options: { params: Record<number, number> }): Buffer;
  zstdDecompressSync(data: Buffer, options: { maxOutputLength: number }): Buffer;
}

// The part of WebAssembly that @types/node does not declare.
declare const WebAssembly: {
  readonly Module: new (binary: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => object;
};

/** The used part of the package's emscripten module; pointers are positions in HEAPU8. */
interface ZstdModule {
  HEAPU8: Uint8Array;
  instantiateWasm: (imports: object, receive: (instance: object, module: object) => unknown) => unknown;
  init(binary: Uint8Array): void;
  _malloc(sizeBytes: number): number;
  _free(pointer: number): void;
  _ZSTD_compressBound(sizeBytes: number): number;
  _ZSTD_compress(to: number, toBytes: number, from: number, fromBytes: number, level: number): number;
  _ZSTD_decompress(to: number, toBytes: number, from: number, fromBytes: number): number;
  _ZSTD_isError(code: number): number;
}

const FRAME_MAGIC = 0xfd2fb528;
const INITIAL_OUTPUT_BYTES = 256 * 1024;
const DESTINATION_TOO_SMALL = -70;
// The limit for decompressed records. WebAssembly memory never shrinks, so the process keeps all that was ever used.
const MAX_WASM_BYTES = 512 * 1024 * 1024;

/** Each of these frames holds the letter a. */
const TWO_FRAMES = Buffer.from('28b52ffd200109000061'.repeat(2), 'hex');

let wasm: ZstdModule | undefined;
let isNodeDecoderCorrect: boolean | undefined;

function nodeZstd(): NodeZstd | undefined {
  const candidate: Partial<NodeZstd> = zlib;
  const { zstdCompressSync, zstdDecompressSync, constants } = candidate;
  if (zstdCompressSync === undefined || zstdDecompressSync === undefined || constants === undefined) return undefined;
  return { zstdCompressSync, zstdDecompressSync, constants };
}

/** Some versions of Node stop after the first frame, or accept a frame that is cut off (nodejs/node, issues 64741 and 64592). */
function decodesCorrectly(native: NodeZstd): boolean {
  const read = (data: Buffer): string | undefined => {
    try {
      return native.zstdDecompressSync(data, { maxOutputLength: 2 }).toString();
    } catch {
      return undefined;
    }
  };
  isNodeDecoderCorrect ??= read(TWO_FRAMES) === 'aa' && read(TWO_FRAMES.subarray(0, -1)) === undefined;
  return isNodeDecoderCorrect;
}

const WASM_PACKAGE = '@bokuweb/zstd-wasm';

function loadWasm(): ZstdModule {
  try {
    wasm ??= instantiateWasm(dirname(dependencyPath(WASM_PACKAGE)));
    return wasm;
  } catch (error) {
    throw missingDependencyError(WASM_PACKAGE, error);
  }
}

function instantiateWasm(directory: string): ZstdModule {
  const binary = readFileSync(join(directory, 'zstd.wasm'));
  const module: ZstdModule = packageRequire()(join(directory, 'module.js')).Module;
  module.instantiateWasm = (imports, receive) => {
    const compiled = new WebAssembly.Module(binary);
    return receive(new WebAssembly.Instance(compiled, imports), compiled);
  };
  // Another copy of ottla in this process may have started the module. A second start would leave its functions with the old memory.
  if (module.HEAPU8 === undefined) module.init(binary);
  return module;
}

function allocate(module: ZstdModule, sizeBytes: number): number {
  const pointer = module._malloc(Math.max(sizeBytes, 1));
  if (pointer === 0) throw new KafkaError('MESSAGE_TOO_LARGE', `zstd has no memory for ${sizeBytes} bytes`);
  return pointer;
}

/** Calls `run` with a copy of `data` and an output buffer of `toBytes` in the module's memory, then frees both. */
function withMemory(data: Buffer, toBytes: number, run: (module: ZstdModule, from: number, to: number) => number) {
  const module = loadWasm();
  const from = allocate(module, data.length);
  try {
    module.HEAPU8.set(data, from);
    const to = allocate(module, toBytes);
    try {
      const size = run(module, from, to);
      if (module._ZSTD_isError(size) !== 0) return size;
      return Buffer.from(module.HEAPU8.subarray(to, to + size));
    } finally {
      module._free(to);
    }
  } finally {
    module._free(from);
  }
}

export function compressZstd(records: Buffer, level: number): Buffer {
  const native = nodeZstd();
  if (native !== undefined) {
    return native.zstdCompressSync(records, {
      params: { [native.constants['ZSTD_c_compressionLevel'] ?? 100]: level },
    });
  }
  const bound = loadWasm()._ZSTD_compressBound(records.length);
  const result = withMemory(records, bound, (module, from, to) =>
    module._ZSTD_compress(to, bound, from, records.length, level),
  );
  if (typeof result === 'number') throw new KafkaError('UNKNOWN_SERVER_ERROR', `zstd failed with code ${result}`);
  return result;
}

/** Decompresses all frames; the result may have at most `maxBytes`. */
export function decompressZstd(compressed: Buffer, maxBytes: number): Buffer {
  if (compressed.length < 4 || compressed.readUInt32LE(0) !== FRAME_MAGIC) {
    throw new KafkaError('CORRUPT_MESSAGE', 'Failed to decompress record batch with zstd: the frame magic is missing');
  }
  const native = nodeZstd();
  if (native !== undefined && decodesCorrectly(native))
    return native.zstdDecompressSync(compressed, { maxOutputLength: maxBytes });
  // Kafka's frames do not state their decompressed size, so the output buffer grows until it is large enough.
  const limit = Math.min(maxBytes, MAX_WASM_BYTES);
  let capacity = Math.min(limit, Math.max(INITIAL_OUTPUT_BYTES, compressed.length * 4));
  for (;;) {
    const toBytes = capacity;
    const result = withMemory(compressed, toBytes, (module, from, to) =>
      module._ZSTD_decompress(to, toBytes, from, compressed.length),
    );
    if (typeof result !== 'number') return result;
    if (result !== DESTINATION_TOO_SMALL) {
      throw new KafkaError('CORRUPT_MESSAGE', `Failed to decompress record batch with zstd: code ${result}`);
    }
    if (capacity >= limit) {
      throw new KafkaError('MESSAGE_TOO_LARGE', `zstd records are larger than ${maxBytes} bytes when decompressed`);
    }
    capacity = Math.min(limit, capacity * 4);
  }
}
