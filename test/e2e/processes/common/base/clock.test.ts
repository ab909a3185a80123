/** Goal: background work for the next turn runs although nothing else wakes the process, and does not keep it alive. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { repository } from '../../../../support/processes.ts';

/** Runs a program in a process of its own, because the test runner's messages and timers would wake this one. */
async function outputOf(program: string): Promise<string> {
  const stdin = {
    contents: `import { systemClock } from './clock.ts';${program}`,
    resolveDir: join(repository, 'src/common/base'),
  };
  const { outputFiles } = await build({ stdin, bundle: true, platform: 'node', write: false });
  return (await promisify(execFile)(process.execPath, ['-e', outputFiles[0]?.text ?? ''])).stdout;
}

test('a chain of background jobs runs in a process that waits for nothing else', async () => {
  const output = await outputOf(`
    const alive = setTimeout(() => { console.log('stuck'); process.exit(); }, 30000);
    const step = (left) => {
      if (left > 0) {
        systemClock.schedule(0, () => step(left - 1), true);
        // Every other job goes on until a timer of a millisecond is due.
        for (const endMs = performance.now() + (left % 2) * 3; performance.now() < endMs; );
        return;
      }
      console.log('done');
      clearTimeout(alive);
    };
    step(10);`);
  expect(output).toBe('done\n');
}, 60_000);

test('an endless chain of background jobs lets the process end', async () => {
  const output = await outputOf(`
    const step = () => systemClock.schedule(0, step, true);
    step();
    process.on('exit', () => console.log('ended'));`);
  expect(output).toBe('ended\n');
}, 60_000);
