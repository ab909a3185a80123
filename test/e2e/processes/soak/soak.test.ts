/** Goal: the soak loses no failure, names the command that repeats it, stops when told to, and ends only its own processes. */
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isKnownVariable } from '../../../runner/variables.ts';
import { BackgroundProcess, createTempDir, freePort, run } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { JOB_ID_VARIABLE, type Job, runJob } from '../../soak/job.ts';
import { generatedTestFiles, type Search, searchesMatching } from '../../soak/searches.ts';
import { soak } from '../../soak/soak.ts';

const FOREVER = 'setInterval(() => {}, 1000)';
const NO_STOP = new AbortController().signal;
const OUTPUT = expect.stringMatching(/^Output: /);

const jobOf = (code: string): Job => ({ name: 'sample', args: ['--eval', code], command: 'whole job' });

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => socket.end(() => resolve(true)));
    socket.on('error', () => resolve(false));
  });
}

/** Runs the code as a job that never ends, and stops it afterwards. */
async function stopAfter(code: string, isReady: () => Promise<boolean> = async () => true) {
  const [stop, marker] = [new AbortController(), join(createTempDir(), 'ran')];
  const result = runJob(jobOf(`${code}; fs.writeFileSync(${JSON.stringify(marker)}, ''); ${FOREVER}`), stop.signal);
  await until('the job has run', () => existsSync(marker) && isReady()).finally(() => stop.abort());
  return result;
}

describe('a job', () => {
  test('that fails keeps its output, and is repeated as a whole', async () => {
    const result = await runJob(jobOf("console.error('cause'); process.exit(3)"), NO_STOP);
    const report = ['FAILED: sample ended with exit code 3', 'To repeat it: whole job', OUTPUT];
    expect(result).toEqual({ status: 'failed', report });
    expect(readFileSync(result.report[2]?.slice('Output: '.length) ?? '', 'utf8')).toBe('cause\n');
  });

  test('is repeated as a whole when a later failure names no command', async () => {
    const lines = ['FAILED: one case', 'To repeat it: one file', 'FAILED: a worker died'];
    const { report } = await runJob(jobOf(`console.log('${lines.join('\\n')}'); process.exit(1)`), NO_STOP);
    expect(report).toEqual([...lines, 'To repeat it: whole job', OUTPUT]);
  });

  test('that hangs fails', async () => {
    const report = ['FAILED: sample timed out', 'To repeat it: whole job', OUTPUT];
    expect(await runJob(jobOf(FOREVER), NO_STOP, 1)).toEqual({ status: 'failed', report });
  });

  test('that is stopped after a failure still reports it', async () => {
    const result = await stopAfter("console.log('FAILED: one case\\nTo repeat it: one file')");
    expect(result).toEqual({ status: 'failed', report: ['FAILED: one case', 'To repeat it: one file', OUTPUT] });
  });

  test('that is stopped after a failure without a command is repeated as a whole', async () => {
    const report = expect.arrayContaining(['FAILED: a worker died', 'To repeat it: whole job']);
    expect(await stopAfter("console.log('FAILED: a worker died')")).toEqual({ status: 'failed', report });
  });

  test('gets its seed', async () => {
    const job = jobOf("assert.equal(process.env.SAMPLE_SEED, '7')");
    expect(await runJob({ ...job, env: { SAMPLE_SEED: '7' } }, NO_STOP)).toEqual({ status: 'passed', report: [] });
  });

  test("takes its detached daemon with it, but not another job's", async () => {
    const serverAt = (port: number): string =>
      `net.createServer((it) => it.on('error', () => {})).listen(${port}, '127.0.0.1')`;
    const [own, other] = [await freePort(), await freePort()];
    const neighbor = new BackgroundProcess(process.execPath, ['--eval', serverAt(other)], {
      env: { [JOB_ID_VARIABLE]: 'other' },
    });
    onTestFinished(async () => void (await neighbor.stop('SIGKILL')));
    await until('the neighbor listens', () => isListening(other));
    const detach = `child_process.spawn(process.execPath, ['--eval', "${serverAt(own)}"], { detached: true })`;
    expect(await stopAfter(detach, () => isListening(own))).toEqual({ status: 'stopped', report: [] });
    await expect.poll(() => isListening(own)).toBe(false);
    expect(await isListening(other)).toBe(true);
  });

  test('passes its id through vitest to the daemons that tests start', () => {
    expect(isKnownVariable(JOB_ID_VARIABLE)).toBe(true);
  });
});

test.each([
  [[0, 0], 0, '2 passed, 0 failed'],
  [[3, 0], 1, '1 passed, 1 failed'],
  [[], 1, '0 passed, 0 failed'],
])('after jobs with the exit codes %j, the soak ends with %i', async (codes, expected, lastLine) => {
  const [stop, lines] = [new AbortController(), [] as string[]];
  const searchOf = (name: string, nextJob: () => Job): Search => ({ name, weight: 1, nextJob });
  const stopping = searchOf('last', () => {
    setImmediate(() => stop.abort());
    return jobOf(FOREVER);
  });
  const searches = [...codes.map((code) => searchOf('exits', () => jobOf(`process.exit(${code})`))), stopping];
  const code = await soak({ searches, workers: 1, stop: stop.signal, print: (line) => lines.push(line) });
  expect([code, lines.at(-1)]).toEqual([expected, lastLine]);
  expect(lines.includes('To repeat it: whole job')).toBe(codes.some((it) => it !== 0));
});

test('the soak finds generated tests, also those whose cases are in a directory', () => {
  const files = generatedTestFiles();
  expect(files).toEqual(
    expect.arrayContaining(['test/server/raft/hostile.test.ts', 'test/e2e/interop/kafka/responses.test.ts']),
  );
  expect(files).not.toContain('test/server/raft/voter-changes.test.ts');
});

test('a search runs each file once before the next round, with a new seed that its command repeats', () => {
  const files = generatedTestFiles().filter((path) => path.startsWith('test/e2e/processes/'));
  const { nextJob } = searchesMatching('test/e2e/processes/')[0] ?? expect.unreachable();
  const jobs = files.map(nextJob);
  expect(jobs.map(({ args }) => args.at(-1)).sort()).toEqual(files);
  expect(new Set(jobs.map(({ env }) => JSON.stringify(env))).size).toBeGreaterThan(1);
  for (const { command, args, env = {} } of jobs)
    expect(command).toBe(`OTTLA_FRESH_SEED=${Object.values(env)} npx vitest run ${args.at(-1)}`);
});

test.each([
  ['--minutes 0.001', 'No job had the time to finish.'],
  ['--minutes ten', 'It must be a number above 0'],
  ['--workers 0', 'It must be an integer'],
  ['--match nothing-like-it', 'no generated test matches'],
])('npm run soak -- %s fails', async (options, message) => {
  const args = ['scripts/run-ts.mjs', 'test/e2e/soak/main.ts', ...options.split(' ')];
  const { code, stdout, stderr } = await run(process.execPath, args);
  expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(message)]);
});
