/**
 * Runs fresh seeds until each mutation is found or has had its time. The longer mutations have been missed, the more of them
 * share a seed, and each is charged the whole seed. A mutation counts as found only if a seed fails with it alone, and passes without it.
 */
import { overlap, type Switch } from './mutation-switches.ts';
import type { SeedReport } from './pool.ts';

/** After a time T without a failure, a seed fails with a chance of about `SEED_MS / T`. A group's chances add up to this. */
const FAILURE_CHANCE = 0.5;
const SEED_MS = 1000;
/** Some mutations fail only together. A larger group would seldom be free of such a pair. */
const MAX_GROUP_SIZE = 24;

export interface Candidate {
  /** The index of its switch in the bundle. */
  readonly index: number;
  readonly switch: Switch;
  cpuMs: number;
  seedCount: number;
  failure?: string;
}

export type RunSeed = (seed: number, mutations: readonly number[]) => Promise<SeedReport>;

export interface SearchOptions {
  readonly candidates: readonly Candidate[];
  readonly workers: readonly RunSeed[];
  readonly firstSeed: number;
  readonly limitMs: number;
  /** Called once for each candidate. */
  onDone(candidate: Candidate): void;
  onFailureWithoutMutation(failure: string): void;
}

export async function searchMutations(options: SearchOptions): Promise<void> {
  const waiting = new Set(options.candidates);
  let nextSeed = options.firstSeed;

  const takeGroup = (): Candidate[] => {
    const group: Candidate[] = [];
    let chance = 0;
    for (const candidate of [...waiting].sort((a, b) => a.cpuMs - b.cpuMs)) {
      if (chance >= FAILURE_CHANCE || group.length === MAX_GROUP_SIZE) break;
      if (group.some((other) => overlap(other.switch, candidate.switch))) continue;
      chance += SEED_MS / (SEED_MS + candidate.cpuMs);
      group.push(candidate);
      waiting.delete(candidate);
    }
    return group;
  };

  const work = async (runSeed: RunSeed): Promise<void> => {
    for (let group = takeGroup(); group.length > 0; group = takeGroup()) {
      const seed = nextSeed++;
      const run = (some: readonly Candidate[]): Promise<SeedReport> =>
        runSeed(
          seed,
          some.map(({ index }) => index),
        );
      const report = await run(group);
      const culprit = report.failures.length === 0 ? undefined : await bisect(group, report, run);
      if (culprit !== undefined) {
        const [unmutated] = (await run([])).failures;
        if (unmutated === undefined) culprit.candidate.failure = culprit.report.failures[0] ?? '';
        else options.onFailureWithoutMutation(unmutated);
      }
      for (const candidate of group) {
        // Another mutation may have ended the shared seed sooner.
        candidate.cpuMs += (candidate === culprit?.candidate ? culprit.report : report).cpuMs;
        candidate.seedCount++;
        if (candidate.failure === undefined && candidate.cpuMs < options.limitMs) waiting.add(candidate);
        else options.onDone(candidate);
      }
    }
  };
  await Promise.all(options.workers.map(work));
}

/** Undefined when the failure needs several mutations. */
async function bisect(
  group: readonly Candidate[],
  report: SeedReport,
  run: (some: readonly Candidate[]) => Promise<SeedReport>,
): Promise<{ candidate: Candidate; report: SeedReport } | undefined> {
  const [candidate, another] = group;
  if (another === undefined) return candidate && { candidate, report };
  for (const half of [group.slice(0, group.length >> 1), group.slice(group.length >> 1)]) {
    const again = await run(half);
    if (again.failures.length > 0) return bisect(half, again, run);
  }
  return undefined;
}
