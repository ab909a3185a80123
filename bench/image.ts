/** Measures the size of the image, and the start time and memory of a container. It is built and started as in test/e2e/image. */
import { readFileSync } from 'node:fs';
import { buildImage, cannotRunImage, outputOf } from '../test/e2e/image/build.ts';
import { Engine } from '../test/e2e/image/engine.ts';
import { RUNNING } from '../test/e2e/image/starts.ts';
import { createTempDir, removeTempDir } from '../test/support/processes.ts';
import { median, type Row, residentMiB } from './support.ts';

async function archiveMB(directory: string, filter: 'cat' | 'gzip'): Promise<number> {
  return Number(await outputOf('sh', '-c', `tar -cC "$0" . | ${filter} | wc -c`, directory)) / 1e6;
}

/** The sum for a process and all below it. Pages that they share count for each. */
function treeMiB(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return children.map(Number).reduce((sum, child) => sum + treeMiB(child), residentMiB(pid));
}

export async function imageFigures(runs: number): Promise<Row[]> {
  if (cannotRunImage()) throw new Error('the image needs root, buildah and the other programs of .ci/install');
  const directory = createTempDir();
  try {
    const image = await buildImage(directory);
    const [times, memory]: [number[], number[]] = [[], []];
    const engine = await Engine.start(image, directory);
    try {
      for (let i = 0; i < Math.max(runs, 5); i++) {
        const container = await engine.create();
        const startedMs = performance.now();
        await container.start().untilPrinted(RUNNING);
        times.push(performance.now() - startedMs);
        memory.push(treeMiB(container.pid ?? 0));
        await container.stop();
      }
    } finally {
      await engine.close();
    }
    const rows: Row[] = [];
    for (const [filter, how] of [['cat', 'plain'] as const, ['gzip', 'compressed'] as const]) {
      const [whole, base] = [await archiveMB(image.root, filter), await archiveMB(image.base, filter)];
      rows.push(
        { name: `image on the test's base, ${how}`, unit: 'MB', ottla: whole },
        { name: `what ottla adds to a base, ${how}`, unit: 'MB', ottla: whole - base },
      );
    }
    return [
      ...rows,
      { name: 'a new container, from its command to its ready line', unit: 'ms', ottla: median(times) },
      { name: 'resident memory of all its processes when ready', unit: 'MiB', ottla: median(memory) },
    ];
  } finally {
    removeTempDir(directory);
  }
}
