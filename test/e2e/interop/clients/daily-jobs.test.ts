/** Goal: in the manual's table of daily jobs, the lines of kcat and of Kafka's tools do the same jobs as those of ottla. */
import { describe, test } from 'vitest';
import { commandLinesOf, inProcessRunner, type Runner, runAndCheckJob } from '../../../support/daily-jobs.ts';
import { isMissing, run } from '../../../support/processes.ts';

const withKcat: Runner = ([program = '', ...words], input, address, cwd) =>
  run(program, ['-b', address, ...words], { input, cwd });

describe.skipIf(isMissing('kcat'))('kcat', () => {
  test.each(commandLinesOf('kcat'))('the job "%s" is done by %s', (job, line) => runAndCheckJob(job, line, withKcat));
});

describe("ottla's kafka-* tools", () => {
  test.each(commandLinesOf("Kafka's tools"))('the job "%s" is done by %s', (job, line) =>
    runAndCheckJob(job, line, inProcessRunner),
  );
});
