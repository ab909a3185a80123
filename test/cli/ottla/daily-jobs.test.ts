/** Goal: each of ottla's lines in the manual's table of daily jobs does its job. test/e2e/interop/clients runs the lines of the other tools. */
import { expect, test } from 'vitest';
import { commandLinesOf, inProcessRunner, JOBS, runAndCheckJob } from '../../support/daily-jobs.ts';

test('the table has a line of ottla for each of 25 jobs', () => {
  expect(commandLinesOf('ottla').map(([job]) => job)).toEqual(JOBS);
  expect(JOBS).toHaveLength(25);
});

test.each(commandLinesOf('ottla'))('the job "%s" is done by %s', (job, line) =>
  runAndCheckJob(job, line, inProcessRunner),
);
