/** Counts the lines of the bundled server that have run. Comments, types and lines with only brackets are not counted. */
import { readFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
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

export class LineCoverage {
  readonly #session = new Session();

  /** Code that has run before, such as that at the top of a module, counts as reached. */
  constructor() {
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  /** A line for each directory, and below it the files with the most lines that were not reached. */
  describe(bundleUrl: string): string {
    const source = readFileSync(fileURLToPath(bundleUrl), 'utf8');
    const files = countLines(source, this.#missedPositions(bundleUrl, source.length));
    return DIRECTORIES.map((directory) => {
      const own = [...files].filter(([path]) => path.startsWith(`src/server/${directory}/`));
      const total = own.reduce((sum, [, lines]) => sum + lines.total, 0);
      const reached = total - own.reduce((sum, [, { missed }]) => sum + missed.length, 0);
      const worst = own.sort(([, a], [, b]) => b.missed.length - a.missed.length).slice(0, 5);
      const rows = worst.map(([path, { missed }]) => `${String(missed.length).padStart(8)}  ${path}\n`);
      return `${directory}: ${((100 * reached) / total).toFixed(1)}% of ${total} lines\n${rows.join('')}`;
    }).join('');
  }

  #missedPositions(bundleUrl: string, length: number): Uint8Array {
    let scripts: Profiler.ScriptCoverage[] = [];
    this.#session.post('Profiler.takePreciseCoverage', (_, coverage) => {
      scripts = coverage.result;
    });
    const ranges = scripts
      .filter(({ url }) => url === bundleUrl)
      .flatMap(({ functions }) => functions.flatMap((each) => each.ranges));
    const missed = new Uint8Array(length);
    // An inner range overrides the one around it.
    ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
    for (const { startOffset, endOffset, count } of ranges) missed.fill(Number(count === 0), startOffset, endOffset);
    return missed;
  }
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
