/** Goal: `--watch` repeats a command and shows its output in place until Ctrl-C, then restores the terminal. */

import { expect, test } from 'vitest';
import { watch } from '../../../src/cli/runner/watch.ts';
import { ManualClock } from '../../support/clock.ts';
import { ottla } from '../../support/ottla.ts';
import { TestIo } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';

const ESCAPE = '\u001b[';

test('the output is redrawn every second; Ctrl-C ends it, and the last output stays', async () => {
  const io = Object.assign(new TestIo(), { terminal: { stdin: true, stdout: true, stderr: true } });
  let runs = 0;
  const watching = watch(io, async (inner) => {
    runs++;
    inner.stdout.write(`run ${runs}\n${'line\n'.repeat(runs === 2 ? 100 : 1)}`);
    return 0;
  });
  await until('it was drawn twice', () => io.stdout.text.includes('run 2'));
  io.interrupt('SIGINT');
  expect(await watching).toBe(0);
  expect(io.stdout.text).toContain(`${ESCAPE}H${ESCAPE}Krun 1\n${ESCAPE}Kline\n${ESCAPE}K${ESCAPE}J`);
  expect(io.stdout.text).toMatch(/\.\.\. and \d+ more lines/);
  expect(io.stdout.text.split(`${ESCAPE}?1049l`)[1]).toBe(`run 2\n${'line\n'.repeat(100)}`);
});

test('Ctrl-C ends it even while the command is waiting', async () => {
  const io = Object.assign(new TestIo(), { terminal: { stdin: true, stdout: true, stderr: true } });
  const watching = watch(io, () => new Promise(() => {}));
  io.interrupt('SIGINT');
  expect(await watching).toBe(0);
});

test('an old output is marked while the command gets no answer', async () => {
  const clock = new ManualClock();
  const io = Object.assign(new TestIo(), { clock, terminal: { stdin: true, stdout: true, stderr: true } });
  const answers: (() => void)[] = [];
  const watching = watch(io, async (inner) => {
    await new Promise<void>((resolve) => answers.push(resolve));
    inner.stdout.write(`table ${answers.length}\n`);
    return 0;
  });
  const screen = () => io.stdout.text.split(`${ESCAPE}H`).at(-1) ?? '';
  answers[0]?.();
  await until('the old table is marked', () => {
    clock.advance(1000);
    return /No answer for \d+ s.*table 1/s.test(screen());
  });
  answers[1]?.();
  await until('the new table is shown', () => screen().includes('table 2'));
  expect(screen()).not.toContain('No answer');
  io.interrupt('SIGINT');
  await watching;
});

test('without a terminal, --watch is rejected with an explanation', async () => {
  const { code, stderr } = await ottla('topics --watch');
  expect(code).toBe(1);
  expect(stderr).toBe('ottla topics: --watch needs a terminal as its output. Leave it out.\n');
});

test('--watch is left to the commands that have their own use for their words', async () => {
  const { code, stdout } = await ottla('exec --help -- vitest --watch');
  expect(code).toBe(0);
  expect(stdout).toContain('ottla exec');
});
