/** Goal: a stop waits for as long as the node reports progress, shows that, and kills a node that reports none. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import type { CommandContext } from '../../../src/cli/framework/context.ts';
import { showOwnStopProgress, showStopProgress } from '../../../src/cli/instances/stop-progress.ts';
import { STOP_TIMEOUT_MS, stopNode } from '../../../src/local/cluster/processes/termination.ts';
import { temporaryDirectory } from '../../server/log/harness.ts';
import { ManualClock } from '../../support/clock.ts';

const { alive, bar } = vi.hoisted(() => ({ alive: new Set<number>(), bar: { advanceTo: vi.fn(), stop: vi.fn() } }));
vi.mock('../../../src/cli/terminal/progress.ts', () => ({ startProgress: () => bar }));
vi.mock('../../../src/common/base/system/processes/process-identity.ts', async (original) => ({
  ...(await original<object>()),
  findProcess: ({ pid }: { pid: number }) => (alive.has(pid) ? {} : undefined),
}));
vi.mock('../../../src/common/base/system/processes/signals.ts', () => ({
  CAN_PAUSE: false,
  requestStop: () => {},
  killProcess: ({ pid }: { pid: number }) => alive.delete(pid),
}));
beforeEach(() => void vi.clearAllMocks());

/** No system has such process ids. */
const [PID, OTHER_PID] = [2 ** 31 - 1, 2 ** 31 - 3];

function setUp() {
  const clock = new ManualClock();
  const listener = showStopProgress({} as CommandContext);
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await new Promise((done) => setImmediate(done));
  };
  const start = (pid: number) => {
    const dataDir = temporaryDirectory();
    const node = {
      title: 'node',
      identity: { pid, startedAt: '' },
      lockPath: join(dataDir, '.lock'),
      isStillNode: () => alive.has(pid),
    };
    const write = (text: string) => writeFileSync(join(dataDir, '.shutdown-progress'), text);
    alive.add(pid);
    return {
      write,
      report: (steps: number, flushed = 0) => write(`{"steps":${steps},"flushedLogs":${flushed},"totalLogs":10}`),
      stop: () => stopNode(node, clock, listener),
    };
  };
  return { pass, start };
}

test.each(['exits', 'hangs'])('a node makes progress for much longer than the timeout, and then %s', async (end) => {
  const { pass, start } = setUp();
  const node = start(PID);
  node.report(1000);
  const stopped = node.stop();
  for (let steps = 1; steps < 5; steps++) {
    node.report(steps);
    await pass(100);
    await pass(STOP_TIMEOUT_MS - 1000);
  }
  expect(alive.has(PID)).toBe(true);
  if (end === 'exits') alive.delete(PID);
  await pass(1000);
  expect(alive.has(PID)).toBe(false);
  expect(await stopped).toBe(end === 'exits');
  expect(bar.stop).toHaveBeenCalledOnce();
});

test.each(['no', 'an old', 'a malformed'])('a node with %s report is killed after the timeout', async (kind) => {
  const { pass, start } = setUp();
  const node = start(PID);
  if (kind === 'an old') node.report(7);
  const stopped = node.stop();
  if (kind === 'a malformed') node.write('{"steps":1}');
  await pass(STOP_TIMEOUT_MS - 1000);
  expect(alive.has(PID)).toBe(true);
  await pass(1000);
  expect(alive.has(PID)).toBe(false);
  expect(await stopped).toBe(false);
  expect(bar.advanceTo).not.toHaveBeenCalled();
});

test('nodes share one bar, until the last one has stopped', async () => {
  const { pass, start } = setUp();
  const nodes = [PID, OTHER_PID].map(start);
  const stopped = Promise.all(nodes.map((node) => node.stop()));
  for (const node of nodes) node.report(1, 3);
  await pass(100);
  expect(bar.advanceTo).toHaveBeenLastCalledWith(6, 20);
  for (const pid of [PID, OTHER_PID]) {
    expect(bar.stop).not.toHaveBeenCalled();
    alive.delete(pid);
    await pass(100);
  }
  expect(await stopped).toEqual([true, true]);
  expect(bar.stop).toHaveBeenCalledOnce();
});

test('a node in the foreground shows its own progress', async () => {
  const [clock, dataDir] = [new ManualClock(), temporaryDirectory()];
  const stopped = showOwnStopProgress({ clock } as unknown as CommandContext, dataDir, Promise.resolve());
  clock.advance(1000);
  writeFileSync(join(dataDir, '.shutdown-progress'), JSON.stringify({ steps: 1, flushedLogs: 3, totalLogs: 10 }));
  clock.advance(1000);
  expect(bar.advanceTo).toHaveBeenLastCalledWith(3, 10);
  await stopped;
  expect([bar.stop.mock.calls.length, clock.timerCount]).toEqual([1, 0]);
});
