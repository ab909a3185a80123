/** Goal: lines typed at a terminal can be edited, recalled from the history and pasted. */
import { Interface } from 'node:readline';
import { expect, onTestFinished, test, vi } from 'vitest';
import { InteractiveLineReader } from '../../../src/cli/records/interactive-lines.ts';
import { ManualClock } from '../../support/clock.ts';
import { InteractiveIo } from '../../support/tool-io.ts';

const [LEFT, UP, HOME, END] = ['\x1b[D', '\x1b[A', '\x1b[H', '\x1b[F'];

/** Types the pieces as a terminal would send them; resolves to all lines. */
async function typed(pieces: readonly string[], interrupt = () => {}, io = new InteractiveIo()): Promise<string[]> {
  const lines: string[] = [];
  const reading = (async () => {
    for await (const some of new InteractiveLineReader(io, '> ', interrupt).read()) lines.push(...some);
  })();
  for (const piece of pieces) {
    io.stdin.write(piece);
    await new Promise((resolve) => setImmediate(resolve));
  }
  io.stdin.end();
  await reading;
  return lines;
}

test('arrow keys move the cursor and are not part of the line, even when they arrive in one piece', async () => {
  expect(await typed(['a', 'b', 'c', LEFT, LEFT, 'X', '\r'])).toEqual(['aXbc']);
  expect(await typed([`abc${LEFT}${LEFT}X\r`])).toEqual(['aXbc']);
});

test('the up key brings the last line back', async () => {
  expect(await typed(['first\r', UP, HOME, '>', END, '<', '\r'])).toEqual(['first', '>first<']);
});

test('pasted text keeps its tabs, empty lines and multi-byte letters', async () => {
  expect(await typed(['é\tx\r\r', 'last', '\r'])).toEqual(['é\tx', '', 'last']);
});

// Readline goes through the whole line for each key and each insertion, which takes minutes for a long line.
test('100 KB that are pasted into one line reach readline in one piece', async () => {
  const text = 'x'.repeat(100_000);
  const write = vi.spyOn(Interface.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  const io = Object.assign(new InteractiveIo(), { clock: new ManualClock() });
  const [line] = await typed([...(text.match(/.{1,1024}/g) ?? []), '\r'], () => {}, io);
  expect(line === text).toBe(true);
  expect(write.mock.calls.map(([piece]) => piece?.length)).toEqual([100_000]);
});

test('Ctrl-C interrupts once, like a signal', async () => {
  let interrupts = 0;
  await typed(['half a line', '\x03'], () => interrupts++);
  expect(interrupts).toBe(1);
});
