/** Goal: long work shows its progress to a person at a terminal and to nobody else. */

import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import type { TerminalFlags } from '../../../src/cli/framework/context.ts';
import { BufferedOutput, statusLine } from '../../../src/cli/framework/process-io.ts';
import { printProgress, startProgress, withProgress } from '../../../src/cli/terminal/progress.ts';
import { type Clock, systemClock } from '../../../src/common/base/clock.ts';
import { TestIo } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';

/** A terminal whose timers fire when the test calls `passTime`. */
class TerminalIo extends TestIo {
  readonly showStatus = (line: string): void => this.stderr.write(`\r\x1b[K${line}`);
  override readonly terminal: { -readonly [name in keyof TerminalFlags]: TerminalFlags[name] };
  override readonly clock: Clock;
  readonly delaysMs: number[] = [];
  passTime: () => void = () => {};

  constructor(flags: Partial<TerminalFlags> = {}) {
    super();
    this.terminal = { stdin: true, stdout: true, stderr: true, ...flags };
    this.clock = {
      ...systemClock,
      schedule: (delayMs, run) => {
        this.delaysMs.push(delayMs);
        this.passTime = run;
        return {
          cancel: () => {
            this.passTime = () => {};
          },
        };
      },
    };
  }
}

const CLEAR_LINE = '\r\x1b[K';

test('quick work shows nothing', async () => {
  const io = new TerminalIo();
  await withProgress(io, { label: 'Deleting' }, async () => {});
  io.passTime();
  expect([io.delaysMs, io.stderr.text, io.stdout.text]).toEqual([[500], '', '']);
});

test('a bar appears on stderr after half a second, moves, and is cleared at the end', async () => {
  const io = new TerminalIo();
  const progress = startProgress(io, { label: 'Reading offsets', unit: 'groups', total: 2000 });
  progress.advanceTo(500);
  io.passTime();
  await until('the bar is drawn', () => io.stderr.text.includes('█'));
  expect(io.stderr.text).toMatch(/Reading offsets █+░+ 25%, 500 of 2,000 groups, /);
  progress.advanceTo(1000);
  await until('the bar moves', () => io.stderr.text.includes('50%, 1,000 of 2,000 groups'));
  progress.stop();
  expect(io.stderr.text.endsWith(CLEAR_LINE)).toBe(true);
  expect(io.stdout.text).toBe('');
});

test('without a known total, the count and the rate are shown', async () => {
  const io = new TerminalIo();
  const progress = startProgress(io, { label: 'Sent', unit: 'records' });
  progress.advanceTo(12_345);
  io.passTime();
  await until('the count is drawn', () => /Sent: 12,345 records, [\d,]+\/s/.test(io.stderr.text));
  progress.advanceTo(1);
  await until('one is no plural', () => io.stderr.text.includes('Sent: 1 record, '));
  progress.stop();
});

test('work that makes no progress has an unknown time left', async () => {
  const io = new TerminalIo();
  const progress = startProgress(io, { label: 'Consuming', unit: 'records', total: 10 });
  io.passTime();
  await until('the bar is drawn', () => io.stderr.text.includes('0 of 10 records'));
  progress.advanceTo(0);
  await until('it has no estimate', () => io.stderr.text.includes('0 of 10 records, ? left'));
  progress.stop();
});

test('work with a growing total shows the elapsed time and the new total', async () => {
  const io = new TerminalIo();
  const progress = startProgress(io, { label: 'Comparing', unit: 'records', total: 0, hasGrowingTotal: true });
  progress.advanceTo(0, 2000);
  io.passTime();
  await until('the bar is drawn', () => io.stderr.text.includes('0%, 0 of 2,000 records, 0s'));
  progress.advanceTo(1000, 4000);
  await until('the bar moves', () => io.stderr.text.includes('25%, 1,000 of 4,000 records'));
  progress.stop();
  expect(io.stderr.text).not.toContain('left');
});

test('the progress of work on the brokers is printed once, on a line that stays', async () => {
  const io = new TerminalIo();
  await printProgress(io, { label: 'Moving 2 replicas', unit: 'MB', total: 2500 }, 1249);
  expect(io.stderr.text).toBe(`Moving 2 replicas ${'█'.repeat(9)}${'░'.repeat(11)} 49%, 1,249 of 2,500 MB\n`);
  const pipe = new TerminalIo({ stdout: false });
  await printProgress(pipe, { label: 'Moving 2 replicas', unit: 'MB', total: 2500 }, 1249);
  expect(pipe.stderr.text).toBe('');
});

test.each([
  ['stderr', 'notice\n'],
  ['stdout', 'notice\n'],
  ['stdout', Buffer.from('notice\n')],
] as const)('any write to %s removes the progress line, which returns below it (%#)', async (name, notice) => {
  let screen = '';
  const tty = Object.assign(new PassThrough(), { isTTY: true }).on('data', (chunk) => {
    screen += chunk;
  });
  const outputs = { stdout: new BufferedOutput(tty, systemClock), stderr: new BufferedOutput(tty, systemClock, true) };
  const io = Object.assign(new TerminalIo(), { showStatus: statusLine(tty, Object.values(outputs)) });
  const rows = () => screen.split('\n').map((row) => row.split(CLEAR_LINE).at(-1));
  const progress = startProgress(io, { label: 'Sent', unit: 'records' });
  io.passTime();
  await until('the progress is drawn', () => screen.includes('Sent: 0'));
  outputs[name].write(notice);
  await outputs[name].drained();
  progress.advanceTo(2);
  await until('the progress returns', () => screen.includes('Sent: 2'));
  expect(rows()).toEqual(['notice', expect.stringMatching(/^Sent: 2 records/)]);
  progress.stop();
});

test('the bar is cleared when the work fails', async () => {
  const io = new TerminalIo();
  const failing = withProgress(io, { label: 'Deleting' }, async () => {
    io.passTime();
    await until('the text is drawn', () => io.stderr.text.includes('Deleting …'));
    throw new Error('no');
  });
  await expect(failing).rejects.toThrow('no');
  expect(io.stderr.text.endsWith(CLEAR_LINE)).toBe(true);
});

test.each<[string, Partial<TerminalFlags>, boolean]>([
  ['a terminal', {}, true],
  ['stdout into a file', { stdout: false, isStdoutFile: true }, true],
  ['stdout through a pipe', { stdout: false }, false],
  ['stderr into a file or a pipe', { stderr: false }, false],
  ['no terminal at all', { stdin: false, stdout: false, stderr: false }, false],
])('progress is shown only where it disturbs no output: %s', (_what, flags, isShown) => {
  const io = new TerminalIo(flags);
  startProgress(io, { label: 'Deleting' }).stop();
  expect(io.delaysMs.length > 0).toBe(isShown);
});

test('a pipe gets no status line', () => {
  const pipe = new PassThrough();
  statusLine(pipe, [])('Waiting');
  expect(pipe.read()).toBeNull();
});

test('an empty write, which only checks for a reader, leaves the status line', async () => {
  const tty = Object.assign(new PassThrough(), { isTTY: true });
  const stdout = new BufferedOutput(new PassThrough(), systemClock);
  statusLine(tty, [stdout])('Waiting');
  stdout.write('');
  await stdout.drained();
  expect(String(tty.read(tty.readableLength))).toBe(`${CLEAR_LINE}Waiting`);
});

test('a status line on a shared terminal fills its row, and leaves an empty one', () => {
  const tty = Object.assign(new PassThrough(), { isTTY: true, columns: 10 });
  const show = statusLine(tty, [], () => true);
  show('Waiting');
  show('');
  expect(String(tty.read(tty.readableLength))).toBe(`${CLEAR_LINE}Waiting   ${CLEAR_LINE}`);
});
