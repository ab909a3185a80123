// @ts-check
// `node record.mjs RESULTS` writes the times of the steps that steps.sh has kept into costs.tsv.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { readCosts, writeCosts } from './costs.mjs';

const [results = ''] = process.argv.slice(2);
const isGone = (/** @type {string} */ job) => job.includes('/') && !existsSync(job.replace('strict:', ''));
const costs = new Map([...readCosts()].filter(([job]) => !isGone(job)));

for (const id of readdirSync(results).flatMap((name) => /^(\d+)\.seconds$/.exec(name)?.[1] ?? [])) {
  const read = (/** @type {string} */ ending) => readFileSync(join(results, `${id}.${ending}`), 'utf8');
  const [, name = ''] = read('step').trim().split(/ (.*)/);
  const stepSeconds = Number(read('seconds'));
  if (!existsSync(join(results, `${id}.json`))) {
    if (!name.includes(' ')) costs.set(name, stepSeconds);
    continue;
  }
  /** @type {{ name: string, startTime: number, endTime: number }[]} */
  const files = JSON.parse(read('json')).testResults;
  const times = files.map(({ startTime, endTime }) => (endTime - startTime) / 1000);
  // The report leaves out the time in which a file is loaded and its first hooks run, so the files share the rest of the step.
  const rest = Math.max(0, stepSeconds - times.reduce((sum, seconds) => sum + seconds, 0)) / files.length;
  const disk = name.startsWith('strict:') ? 'strict:' : '';
  for (const [i, file] of files.entries()) costs.set(disk + relative('.', file.name), (times[i] ?? 0) + rest);
}
writeCosts(costs);
