/** Goal: input is split into lines as Java's BufferedReader does it, wherever the chunks end. */
import { describe, expect, test } from 'vitest';
import { LineScanner } from '../../../src/common/base/text/lines/line-scanner.ts';

function scan(chunks: readonly Buffer[]): string[] {
  const lines: string[] = [];
  const scanner = new LineScanner((source, start, end) => lines.push(source.toString('utf8', start, end)));
  for (const chunk of chunks) scanner.push(chunk);
  scanner.end();
  return lines;
}

const INPUTS: readonly (readonly [string, string, string[]])[] = [
  ['line feeds', 'a\nbc\n\nd\n', ['a', 'bc', '', 'd']],
  ['a last line without an end', 'a\nb', ['a', 'b']],
  ['carriage return and line feed', 'a\r\nb\r\n', ['a', 'b']],
  ['carriage returns alone', 'a\rb\r\rc', ['a', 'b', '', 'c']],
  ['all line ends mixed', 'a\n\rb\r\n\r\nc\n\n', ['a', '', 'b', '', 'c', '']],
  ['nothing', '', []],
  ['only a line end', '\n', ['']],
  ['letters of several bytes', 'é\n漢字\n🎉x\n', ['é', '漢字', '🎉x']],
];

describe('lines', () => {
  test.each(INPUTS)('are the same in one chunk and cut at every position: %s', (_, input, lines) => {
    const bytes = Buffer.from(input);
    expect(scan([bytes])).toEqual(lines);
    for (let at = 0; at <= bytes.length; at++) {
      expect(scan([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(lines);
    }
    expect(scan([...bytes].map((byte) => Buffer.from([byte])))).toEqual(lines);
  });

  test('invalid UTF-8 becomes the replacement character, only in its own line', () => {
    const bytes = Buffer.concat([Buffer.from('ok é\n'), Buffer.from([0xff, 0xfe, 0x00, 0x01]), Buffer.from('\nok\n')]);
    expect(scan([bytes])).toEqual(['ok é', '\ufffd\ufffd\0\x01', 'ok']);
  });

  test('a chunk may be reused after push', () => {
    const lines: string[] = [];
    const scanner = new LineScanner((source, start, end) => lines.push(source.toString('utf8', start, end)));
    const chunk = Buffer.from('whole\nbegun');
    scanner.push(chunk);
    chunk.fill('x');
    scanner.push(Buffer.from(' and ended\n'));
    expect(lines).toEqual(['whole', 'begun and ended']);
  });
});

test('lines of any length are found in a large chunk', () => {
  const expected = [65_535, 0, 65_534, 200_000, 1, 70_000].map((length, index) => String(index).repeat(length));
  const lines: string[] = [];
  const scanner = new LineScanner((source, start, end) => lines.push(source.toString('utf8', start, end)));
  scanner.push(Buffer.from(`${expected.join('\n')}\n`));
  expect(lines).toEqual(expected);
});
