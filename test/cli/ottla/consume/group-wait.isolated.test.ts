/** Goal: only a rebalance that is stuck gets an explanation. */
import { expect, test, vi } from 'vitest';
import { createAssignmentNotifier } from '../../../../src/cli/ottla/consume/group/group-wait.ts';
import type { KafkaClient } from '../../../../src/client/index.ts';
import { ManualClock } from '../../../support/clock.ts';
import { InteractiveIo } from '../../../support/tool-io.ts';

// Each group is named after its state.
vi.mock('../../../../src/client/admin/groups/describe-groups.ts', () => ({
  describeConsumerGroups: async (_: unknown, [state]: string[]) => new Map([[state, { state, members: [{}, {}] }]]),
}));

test.each([
  ['PreparingRebalance', 6000, false],
  ['PreparingRebalance', 9000, true],
  ['Reconciling', 9000, true],
  ['Stable', 9000, false],
])('a group that is %s after %d ms gets an explanation: %s', async (state, elapsedMs, isExplained) => {
  const clock = new ManualClock();
  const io = Object.assign(new InteractiveIo(), { clock });
  createAssignmentNotifier(state, {} as KafkaClient, io)(true);
  clock.advance(elapsedMs);
  await new Promise(setImmediate);
  expect(io.stderr.text.includes('waiting for another member')).toBe(isExplained);
});
