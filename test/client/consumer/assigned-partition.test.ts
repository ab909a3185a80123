/** Goal: a new position does not depend on an earlier lookup. */
import { expect, test } from 'vitest';
import { AssignedPartition } from '../../../src/client/consumer/assigned-partition.ts';

test('a reset forgets the log end from before an earlier lookup by time', () => {
  const partition = new AssignedPartition('orders', 0);
  partition.fallbackOffset = 5;
  partition.resetOutOfRange('policy');
  expect(partition.fallbackOffset).toBeUndefined();
});
