// Stores many bundles in one file. Each command has a bundle of its own, with only the code that it can reach, because that starts
// fastest. But most lines are the same in many bundles, so the file has each line once. src/tools/load-bundle.ts puts a bundle
// together again, byte for byte.
import { createHash } from 'node:crypto';

/** The size of the first line. load-bundle.ts has the same number. */
const HEAD_BYTES = 4096;

/**
 * Returns the file's text. After the lines of all bundles, each bundle has a line with its ranges of the file, as JSON:
 * `[start, length, start, length, ...]`. The first line has a digest, and the range of that line for each name.
 * @param {Map<string, string>} bundles ASCII texts by name
 * @returns {string}
 */
export function shareLines(bundles) {
  const digest = createHash('sha256');
  for (const [name, text] of bundles) digest.update(name).update(text);
  let file = ' '.repeat(HEAD_BYTES);
  /** @type {Map<string, number>} */
  const positions = new Map();
  // The largest bundle comes first, and so is one range.
  const bySize = [...bundles].sort(([, a], [, b]) => b.length - a.length);
  const lists = bySize.map(([name, text]) => {
    /** @type {number[]} */
    const ranges = [];
    let end = 0;
    for (const line of text.split(/(?<=\n)/)) {
      const start = positions.get(line) ?? file.length;
      if (start === file.length) {
        positions.set(line, start);
        file += line;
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
    index[name] = [file.length + 1, list.length];
    file += `\n${list}`;
  }
  const head = `// ${digest.digest('hex').slice(0, 16)} ${JSON.stringify(index)}`;
  if (head.length >= HEAD_BYTES) throw new Error('the names of the bundles do not fit into the first line');
  return `${head.padEnd(HEAD_BYTES - 1)}\n${file.slice(HEAD_BYTES)}\n`;
}
