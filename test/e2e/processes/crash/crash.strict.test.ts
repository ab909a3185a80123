/**
 * Goal: a broker comes back with all acknowledged data, even if it dies in the middle of any change of a file, or its disk
 * fails. This is a short run of `npm run crash`, which can go on for hours.
 */
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { runCrashes } from '../../crash/run.ts';

const RUN_MS = 25_000;
/** A slow machine needs longer for as many records as the test is worth. */
const MAX_RUN_MS = 80_000;
const MIN_RECORDS = 100;

const directory = createTempDir();
let isDone = false;
// After a failure, the directory is needed to find the cause.
afterAll(() => isDone && removeTempDir(directory));

test('acknowledged data survives crashes during file changes, and disk errors', async () => {
  const startMs = performance.now();
  const { totals, failed } = await runCrashes({
    seed: 1,
    directory,
    goesOn: ({ acknowledgedRecords }) =>
      performance.now() < startMs + (acknowledgedRecords > MIN_RECORDS ? RUN_MS : MAX_RUN_MS),
  });
  expect(failed, directory).toBeUndefined();
  expect(totals.checks).toBeGreaterThan(3);
  expect(totals.acknowledgedRecords).toBeGreaterThan(MIN_RECORDS);
  // The faulty disk was really loaded: it hit several kinds of calls.
  expect(totals.hits.size).toBeGreaterThan(2);
  isDone = true;
});

test('a broker that restarts on a full disk creates the missing logs once there is space', async () => {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const match = '^mkdirSync [a-z].*-\\d+$';
  const fault = { kind: 'error', code: 'ENOSPC', at: 1, from: 'start', match, changes: 1e9, forMs: 1e9 } as const;
  const { totals, failed } = await runCrashes({
    seed: 1,
    directory,
    plan: { kind: 'enospc', fault, speed: 1, lifeMs: 1000 },
    // Only a check that meets a topic without a log ends the fault. Until then, no record can be written.
    goesOn: ({ acknowledgedRecords, rounds }) => acknowledgedRecords === 0 && rounds < 5,
  });
  expect(failed).toBeUndefined();
  expect(totals.acknowledgedRecords).toBeGreaterThan(0);
});
