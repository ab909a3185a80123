/** The main uses as users type them, against the clone in BENCH_AGAINST. Without it, this clone runs against itself, which shows the noise. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { repository } from '../test/support/processes.ts';
import { againstOtherClone, OTHER_CLONE } from './other-clone.ts';
import type { Row } from './support.ts';

const START = 'ottla start --port 0';
const PRODUCE = 'seq 2000000 | ottla produce t';

/** The timed line comes last. */
const USES: Readonly<Record<string, readonly string[]>> = {
  'start a broker in the background': [START],
  'start three brokers in the background': ['ottla cluster up -d --port 0'],
  'pipe 2 million lines into the producer': [`${START} --topic t`, PRODUCE],
  'pipe 2 million records out of the consumer': [
    `${START} --topic t`,
    PRODUCE,
    'test $(ottla consume t -e | wc -l) = 2000000',
  ],
};

function timeOfLast(lines: readonly string[], clone: string): number {
  const home = mkdtempSync(join(tmpdir(), 'ottla-bench-'));
  const PATH = join(clone, 'bin') + delimiter + process.env['PATH'];
  const { HOME, XDG_CACHE_HOME } = process.env;
  const env = { PATH, HOME, XDG_CACHE_HOME, TMPDIR: home, XDG_DATA_HOME: home, XDG_CONFIG_HOME: home };
  const time = (line: string): number => {
    const startMs = performance.now();
    execFileSync('sh', ['-c', line], { env, stdio: 'pipe' });
    return performance.now() - startMs;
  };
  try {
    return lines.map(time).at(-1) ?? Number.NaN;
  } finally {
    time('ottla stop --all');
    rmSync(home, { recursive: true });
  }
}

export async function mainUses(runs: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, lines] of Object.entries(USES)) {
    const measure = async (clone: string): Promise<number> => timeOfLast(lines, clone);
    rows.push(...(await againstOtherClone(OTHER_CLONE ?? repository, runs, { name, unit: 'ms' }, measure)));
  }
  return rows;
}
