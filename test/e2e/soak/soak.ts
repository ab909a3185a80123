/** Shares the time of a soak among its searches, and reports what they find. */
import { runJob } from './job.ts';
import type { Search } from './searches.ts';

export interface SoakOptions {
  readonly searches: readonly Search[];
  readonly workers: number;
  readonly stop: AbortSignal;
  readonly print: (line: string) => void;
}

/** A running job counts as this long, so that the next free worker takes another search. */
const ESTIMATED_JOB_MS = 30_000;

/** Runs jobs until `stop` is aborted, also after a failure. Returns the exit code. */
export async function soak({ searches, workers, stop, print }: SoakOptions): Promise<number> {
  const totals = searches.map((search) => ({ ...search, usedMs: 0, passed: 0, failed: 0, stopped: 0 }));
  const failures: string[] = [];

  const work = async (): Promise<void> => {
    while (!stop.aborted) {
      const search = totals.reduce((least, it) => (it.usedMs / it.weight < least.usedMs / least.weight ? it : least));
      const [job, startMs] = [search.nextJob(), performance.now()];
      search.usedMs += ESTIMATED_JOB_MS;
      const { status, report } = await runJob(job, stop);
      const durationMs = performance.now() - startMs;
      search.usedMs += durationMs - ESTIMATED_JOB_MS;
      search[status]++;
      print(`${status.padEnd(7)} ${job.name} (${Math.round(durationMs / 1000)} s)`);
      for (const line of report) print(`        ${line}`);
      // It may have hung.
      if (status === 'stopped') print(`        To finish it: ${job.command}`);
      failures.push(...report);
    }
  };
  await Promise.all(Array.from({ length: workers }, work));

  for (const search of totals) {
    const lines = search.finalFailures?.() ?? [];
    search.failed += lines.length;
    failures.push(...lines);
  }
  print('');
  for (const { name, passed, failed, stopped } of totals)
    print(`${name}: ${passed} passed, ${failed} failed, ${stopped} stopped at the end`);
  for (const line of failures) print(line);
  const count = (status: 'passed' | 'failed'): number => totals.reduce((sum, search) => sum + search[status], 0);
  const hasResult = count('passed') + count('failed') > 0;
  if (!hasResult) print('No job had the time to finish.');
  print(`${count('passed')} passed, ${count('failed')} failed`);
  return hasResult && count('failed') === 0 ? 0 : 1;
}
