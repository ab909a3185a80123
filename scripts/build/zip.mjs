import { deflateRawSync } from 'node:zlib';
import crc32 from 'crc-32';

/** The wheels share most of their files. @type {WeakMap<Buffer, Buffer>} */
const deflated = new WeakMap();

/**
 * Returns a ZIP archive. Its times are fixed, so the same files give the same bytes.
 * @param {Map<string, Buffer | string>} files
 * @param {number} level 0 does not compress
 */
export function zip(files, level = 6) {
  /** @param {[bytes: number, value: number][]} fields */
  const pack = (...fields) =>
    Buffer.concat(
      fields.map(([bytes, value]) => {
        const field = Buffer.alloc(bytes);
        field.writeUIntLE(value, 0, bytes);
        return field;
      }),
    );
  const [VERSION, FROM_UNIX, UTF_8, DEFLATE, JANUARY_1980, FILE_MODE] = [20, 0x300, 0x800, 8, 0x21, 0o100644];
  const [entries, directory] = /** @type {[Buffer[], Buffer[]]} */ ([[], []]);
  let offset = 0;
  for (const [path, text] of files) {
    const content = typeof text === 'string' ? Buffer.from(text) : text;
    const [pathBytes, data] = [Buffer.from(path), deflated.get(content) ?? deflateRawSync(content, { level })];
    deflated.set(content, data);
    const method = pack([2, VERSION], [2, UTF_8], [2, DEFLATE], [2, 0], [2, JANUARY_1980]);
    const sizes = pack(
      [4, crc32.buf(content) >>> 0],
      [4, data.length],
      [4, content.length],
      [2, pathBytes.length],
      [2, 0],
    );
    const entry = Buffer.concat([pack([4, 0x04034b50]), method, sizes, pathBytes, data]);
    const place = pack([6, 0], [2, 0], [2, FILE_MODE], [4, offset]);
    directory.push(pack([4, 0x02014b50], [2, FROM_UNIX | VERSION]), method, sizes, place, pathBytes);
    entries.push(entry);
    offset += entry.length;
  }
  const index = Buffer.concat(directory);
  const end = pack([4, 0x06054b50], [4, 0], [2, files.size], [2, files.size], [4, index.length], [4, offset], [2, 0]);
  return Buffer.concat([...entries, index, end]);
}
