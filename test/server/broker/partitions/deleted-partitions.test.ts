/** Goal: the partitions of deleted topics are removed a part at a time, each once, and at once when their name is needed. */
import { expect, test } from 'vitest';
import { DeletedPartitions } from '../../../../src/server/broker/partitions/deleted-partitions.ts';
import type { Partition } from '../../../../src/server/broker/partitions/partition.ts';
import { SimulatedClock } from '../../../e2e/simulation/simulated-clock.ts';

const NAMES = Array.from({ length: 2500 }, (_, i) => `t-${i}`);

function setUp() {
  const clock = new SimulatedClock();
  const removed: string[] = [];
  const deleted = new DeletedPartitions(clock, ({ log }) => removed.push(log.topicPartition));
  for (const topicPartition of NAMES) deleted.add({ log: { topicPartition } } as Partition);
  deleted.removeBatch();
  return { clock, removed, deleted };
}

test('later turns remove the rest, except a partition that had to go before', () => {
  const { clock, removed, deleted } = setUp();
  deleted.removeNow('t-2499');
  expect(removed).toEqual([...NAMES.slice(0, 1000), 't-2499']);
  clock.runFor(100);
  expect(removed.sort()).toEqual([...NAMES].sort());
});

test('a stop removes all that wait', () => {
  const { removed, deleted } = setUp();
  deleted.removeAll();
  expect(removed).toEqual(NAMES);
});
