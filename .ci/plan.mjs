// @ts-check
// `node plan.mjs JOB...` prints the jobs of each step on a line, in the order in which CI starts the steps.
import { readCosts, stepsOf } from './costs.mjs';

for (const jobs of stepsOf(process.argv.slice(2), readCosts())) console.log(jobs.join(' '));
