// Stores many bundles in one file. Each command has a bundle of its own, with only the code that it can reach, because that starts
// fastest. But most lines are the same in many bundles, so the file has each line once, in compressed blocks.
// src/tools/load-bundle.ts puts a bundle together again, byte for byte.
import { createHash } from 'node:crypto';
import { deflateSync } from 'node:zlib';

/** The size of the first line, and that of a block before its compression. load-bundle.ts has the same numbers. */
const HEAD_BYTES = 4096;
const BLOCK_BYTES = 64 * 1024;

/**
 * Returns the file. Its text has the lines of all bundles, and then a line for each bundle with its ranges of the text, as JSON:
 * `[start, length, start, length, ...]`. The first line of the file has a digest, the range of that line for each name, and the
 * sizes of the blocks. The blocks of the text follow.
 * @param {Map<string, string>} bundles ASCII texts by name
 * @returns {Buffer}
 */
export function shareLines(bundles) {
  const digest = createHash('sha256');
  for (const [name, text] of bundles) digest.update(name).update(text);
  let shared = '';
  /** @type {Map<string, number>} */
  const positions = new Map();
  // The largest bundle comes first, and so is one range.
  const bySize = [...bundles].sort(([, a], [, b]) => b.length - a.length);
  const lists = bySize.map(([name, text]) => {
    /** @type {number[]} */
    const ranges = [];
    let end = -1;
    for (const line of text.split(/(?<=\n)/)) {
      const start = positions.get(line) ?? shared.length;
      if (start === shared.length) {
        positions.set(line, start);
        shared += line;
      }
      if (start === end) ranges[ranges.length - 1] += line.length;
      else ranges.push(start, line.length);
      end = start + line.length;
    }
    return [name, JSON.stringify(ranges)];
  });
  /** @type {Record<string, number[]>} */
  const index = {};
  for (const [name, list] of lists) {
    index[name] = [shared.length + 1, list.length];
    shared += `\n${list}`;
  }
  const blocks = Array.from({ length: Math.ceil(shared.length / BLOCK_BYTES) }, (_, i) =>
    deflateSync(shared.slice(i * BLOCK_BYTES, (i + 1) * BLOCK_BYTES)),
  );
  const head = `// ${digest.digest('hex').slice(0, 16)} ${JSON.stringify(index)} ${blocks.map(({ length }) => length)}`;
  if (head.length >= HEAD_BYTES) throw new Error('the names of the bundles do not fit into the first line');
  return Buffer.concat([Buffer.from(`${head.padEnd(HEAD_BYTES - 1)}\n`), ...blocks]);
}
