/** An empty Node program: the least time and memory that any program on Node needs. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundProcess, createTempDir, removeTempDir } from '../test/support/processes.ts';
import { residentMiB } from './support.ts';

/** The program is a file, because `node -e` loads more of Node. */
async function withProgram(source: string, measure: (file: string) => Promise<number>): Promise<number> {
  const directory = createTempDir();
  const file = join(directory, 'empty.cjs');
  writeFileSync(file, source);
  return measure(file).finally(() => removeTempDir(directory));
}

/** The time from spawn to exit. */
export function emptyNodeMs(): Promise<number> {
  return withProgram('', async (file) => {
    const started = performance.now();
    execFileSync(process.execPath, [file], { stdio: 'pipe' });
    return performance.now() - started;
  });
}

/** The resident memory of a program that has only a timer to keep it alive. */
export function emptyNodeMiB(idleMs: number): Promise<number> {
  return withProgram('setTimeout(() => {}, 1e9);', async (file) => {
    const node = new BackgroundProcess(process.execPath, [file]);
    await sleep(idleMs);
    const resident = residentMiB(node.child.pid ?? 0);
    await node.stop();
    return resident;
  });
}
