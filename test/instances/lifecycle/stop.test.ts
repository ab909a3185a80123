/** Goal: a node counts as stopped only when its data directory is unlocked, which on Windows is after its process has ended. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Clock, systemClock } from '../../../src/common/base/clock.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { verifiedNode } from '../../../src/instances/lifecycle/stop.ts';
import { killNode, stopNode } from '../../../src/local/cluster/processes/termination.ts';
import { DataHome, write } from '../data-home.ts';

/** No system has such a process, so no signal is sent. */
const ENDED = { pid: 2 ** 40, startedAt: '' };

test.each([
  ['a stop', stopNode],
  ['a kill', killNode],
])('%s waits for the lock of a process that has ended', async (_, terminate) => {
  const { directory, node } = new DataHome().addBroker('shop');
  const lock = nodeFileSystem.lockExisting(write(join(directory, '.lock'), JSON.stringify(ENDED)));
  let pauseCount = 0;
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => 0,
    schedule(_delayMs, run) {
      if (++pauseCount === 3) lock.release();
      return systemClock.schedule(0, run);
    },
  };
  await terminate(verifiedNode({ ...node, ...ENDED }), clock);
  expect(pauseCount).toBe(3);
});
