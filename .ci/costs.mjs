// @ts-check
// The seconds that each test file and each other job of CI took when they were last recorded. They decide only the order of the work.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** @typedef {ReadonlyMap<string, number>} Costs */

const COSTS = new URL('costs.tsv', import.meta.url);
const HEAD = '# seconds, job; `OTTLA_RECORD_COSTS=1 .ci/run` writes this file';
/** Jobs that take at most this time are not listed. */
const USUAL_SECONDS = 3;
/** Each start of vitest takes some seconds, so short files share a step of at most this length. */
const BATCH_SECONDS = 90;

/** @returns {Costs} */
export function readCosts() {
  const lines = existsSync(COSTS) ? readFileSync(COSTS, 'utf8').matchAll(/^(\d+)\t(\S+)/gm) : [];
  return new Map(Array.from(lines, ([, seconds, job = '']) => [job, Number(seconds)]));
}

/** @param {Costs} costs */
export function writeCosts(costs) {
  const listed = [...costs].filter(([, seconds]) => seconds > USUAL_SECONDS).sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(COSTS, [HEAD, ...listed.map(([job, seconds]) => `${Math.ceil(seconds)}\t${job}`), ''].join('\n'));
}

/** @type {(costs: Costs, job: string) => number} */
export const secondsOf = (costs, job) => costs.get(job) ?? USUAL_SECONDS;

/**
 * Puts the jobs into steps, and the longest step first. Only the files of one tier, on one disk, share a step.
 * @param {readonly string[]} jobs test files, test files with `strict:` in front, and the names of other jobs
 * @param {Costs} costs
 * @returns {string[][]}
 */
export function stepsOf(jobs, costs) {
  /** @type {{ kind: string, jobs: string[], seconds: number }[]} */
  const steps = [];
  for (const job of jobs.toSorted()) {
    const [kind = job] = /^strict:|^test\/\w+\//.exec(job) ?? [];
    const seconds = secondsOf(costs, job);
    const step = steps.findLast((other) => other.kind === kind && other.seconds + seconds <= BATCH_SECONDS);
    if (step === undefined) steps.push({ kind, jobs: [job], seconds });
    else Object.assign(step, { jobs: [...step.jobs, job], seconds: step.seconds + seconds });
  }
  return steps.sort((a, b) => b.seconds - a.seconds).map((step) => step.jobs);
}
