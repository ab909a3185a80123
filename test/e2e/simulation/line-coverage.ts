/** Counts the lines of the bundled server that have run. Comments, types and lines with only brackets are not counted. */
import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { fileURLToPath } from 'node:url';

const DIRECTORIES = [
  'log',
  'raft',
  'broker/partitions',
  'transaction-coordinator',
  'group-coordinator/classic',
  'group-coordinator/consumer',
  'metadata/controller',
  'share',
];

export const COUNTED_SUFFIX = '?counted';

/**
 * Runs the bundle again, because V8 reports functions that never ran only for code that it loads while it counts. Returns a line for each
 * directory, and below it the files with the most lines that were not reached.
 */
export async function countLinesOf(bundleUrl: string): Promise<string> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const url = bundleUrl + COUNTED_SUFFIX;
  await import(url);
  const { result } = await session.post('Profiler.takePreciseCoverage');
  const ranges = result
    .filter((script) => script.url === url)
    .flatMap(({ functions }) => functions.flatMap((each) => each.ranges));
  const source = readFileSync(fileURLToPath(bundleUrl), 'utf8');
  const missedPositions = new Uint8Array(source.length).fill(1);
  // An inner range overrides the one around it.
  ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  for (const { startOffset, endOffset, count } of ranges)
    missedPositions.fill(Number(count === 0), startOffset, endOffset);
  const files = countLines(source, missedPositions);
  return DIRECTORIES.map((directory) => {
    const own = [...files].filter(([path]) => path.startsWith(`src/server/${directory}/`));
    const total = own.reduce((sum, [, lines]) => sum + lines.total, 0);
    const reached = total - own.reduce((sum, [, { missed }]) => sum + missed.length, 0);
    const worst = own.sort(([, a], [, b]) => b.missed.length - a.missed.length).slice(0, 5);
    const rows = worst.map(([path, { missed }]) => `${String(missed.length).padStart(8)}  ${path}\n`);
    return `${directory}: ${((100 * reached) / total).toFixed(1)}% of ${total} lines\n${rows.join('')}`;
  }).join('');
}

function countLines(source: string, missedPositions: Uint8Array): Map<string, { total: number; missed: string[] }> {
  const files = new Map<string, { total: number; missed: string[] }>();
  let lines = { total: 0, missed: [] as string[] };
  for (const { 1: code = '', 0: line, index } of source.matchAll(/^ *(.*)$/gm)) {
    // esbuild names the source file before its code.
    const path = /^\/\/ (\S+\.ts)$/.exec(line)?.[1];
    if (path !== undefined) {
      lines = files.get(path) ?? { total: 0, missed: [] };
      files.set(path, lines);
    } else if (/\w/.test(code) && !/^(\/[/*]|\*|import )/.test(code)) {
      lines.total++;
      if (missedPositions[index + line.length - code.length] === 1) lines.missed.push(code);
    }
  }
  return files;
}
