/** Goal: a file or stream, as people save it, gives the text of the clean one, or an error that names the cause. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { decodeText, readTextFile, stripBom, TextStreamDecoder } from '../../../src/common/base/text/decode.ts';

const TEXT = 'name=café 🦦\r\nnext=line\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf32 = (text: string): Buffer => Buffer.from(Uint32Array.from([...text], (c) => c.codePointAt(0) ?? 0).buffer);
const FORMS: [string, Buffer][] = [
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16LE with a mark', utf16(`\uFEFF${TEXT}`)],
  ['UTF-16BE with a mark', utf16(`\uFEFF${TEXT}`).swap16()],
  ['UTF-16LE', utf16(TEXT)],
  ['UTF-16BE', utf16(TEXT).swap16()],
];

function streamed(bytes: Buffer, chunkBytes: number): Buffer {
  const decoder = new TextStreamDecoder({ name: 'stdin' });
  const out: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) out.push(decoder.push(bytes.subarray(at, at + chunkBytes)));
  return Buffer.concat([...out, decoder.end()]);
}

describe('decoding', () => {
  it.each(FORMS)('reads %s, whole and in chunks of every size', (_name, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
    for (let size = 1; size <= bytes.length; size++) expect(streamed(bytes, size).toString()).toBe(TEXT);
  });

  it.each(['Привет\r\nмир\r\n', 'Привет\nмир\n', '晚上好\r\n世界\r\n', 'こんにちは\n', `${'語'.repeat(400)}\r\n`])(
    'knows UTF-16 without a mark by its line ends: %#',
    (text) => {
      for (const bytes of [utf16(text), utf16(text).swap16()]) expect(decodeText(bytes)).toBe(text);
      expect(streamed(utf16(text), 100).toString()).toBe(text);
    },
  );

  it('does not take letters with the byte of a line end for another encoding', () => {
    const text = 'ਪੰਜਾਬ ਹੈ।ਪਰ\n…ਪਰ\nગુજરાતી\nഊര\n晚上\n上不\n晚上';
    for (const bytes of [utf16(`\uFEFF${text}`), utf16(`\uFEFF${text}`).swap16()]) expect(decodeText(bytes)).toBe(text);
  });

  it.each(['b=22\r\n', 'b=2\n', 'b=\nc=\n', 'b=é2\n', 'b=2\r\nc', 'a\n', 'a\nb\n', 'a\r\nb'])(
    'rejects %j before or after UTF-16',
    (lines) => {
      const after = Buffer.concat([utf16('\uFEFFa=1\r\n'), Buffer.from(lines)]);
      expect(() => decodeText(after)).toThrow('mixes UTF-16 with another encoding in line 2');
      for (const size of [1, 100]) expect(() => streamed(after, size)).toThrow('in line 2');
      for (const start of [lines, `b${lines}`]) {
        expect(() => decodeText(Buffer.concat([Buffer.from(start), utf16('name=value\r\n')]))).toThrow('mixes');
      }
    },
  );

  it('removes the marks of files that were joined, and no other', () => {
    expect(decodeText(Buffer.from('\uFEFFa\n\uFEFFb\uFEFFc'))).toBe('a\nb\uFEFFc');
    expect(stripBom(Buffer.from('\uFEFFb')).toString()).toBe('b');
  });

  it('names the cause and the line', () => {
    const latin1 = Buffer.from('a\ncafé\n', 'latin1');
    expect(() => decodeText(latin1, { name: 'f' })).toThrow('f is not UTF-8 in line 2');
    expect(decodeText(latin1, { invalidUtf8: 'latin1' })).toBe('a\ncafé\n');
    for (const bytes of [utf32('\uFEFFabc'), utf32('abc'), utf32('\uFEFFabc').swap32(), utf32('abc').swap32()]) {
      expect(() => decodeText(bytes)).toThrow('is in UTF-32');
      expect(() => streamed(bytes, 1)).toThrow('stdin is in UTF-32');
    }
    expect(() => decodeText(Buffer.concat([Buffer.from('first=line of it\n'), utf16('b')]))).toThrow(
      'line 2 has a NUL',
    );
    expect(() => decodeText(utf16('\uFEFFa\nb\uD800c'))).toThrow('line 2 is not UTF-16');
    expect(() => streamed(utf16('\uFEFFa\nb\nc').subarray(0, -1), 3)).toThrow('line 3 is not UTF-16');
  });

  it('passes other streams on at once, without a copy', () => {
    const decoder = new TextStreamDecoder();
    for (const chunk of [Buffer.from('a\n'), Buffer.from([0xff, 0xfe, 0])]) expect(decoder.push(chunk)).toBe(chunk);
    const binary = Buffer.from([0, 0, 0, 0, 1, 2, 0x61, 0xe9, 10]);
    expect(streamed(binary, 2)).toEqual(binary);
  });
});

describe('reading a file', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ottla-decode-'));
  afterAll(() => rmSync(cwd, { recursive: true }));

  it('reads up to the limit, and rejects a larger file without reading it', () => {
    writeFileSync(join(cwd, 'f'), 'abcd');
    expect(readTextFile('f', { cwd, maxBytes: 4 })).toBe('abcd');
    truncateSync(join(cwd, 'f'), 17 * 1024 * 1024);
    const fileSystem = { ...nodeFileSystem, readFile: () => expect.unreachable() };
    expect(() => readTextFile('f', { cwd, fileSystem })).toThrow('f is larger than the limit of 16 MiB');
  });

  it('stops at the limit in a device without an end', () => {
    if (process.platform === 'win32') return;
    expect(() => readTextFile('/dev/zero', { maxBytes: 100_000 })).toThrow('larger than the limit of 100000 bytes');
  });

  it('names a missing file and a directory', () => {
    expect(() => readTextFile('none', { cwd })).toThrow('none does not exist');
    expect(() => readTextFile('.', { cwd, name: 'The key' })).toThrow('The key is a directory, not a file');
  });
});
