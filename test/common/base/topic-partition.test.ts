/** Goal: partitions are sorted by topic, and then by number, not as text. */
import { expect, test } from 'vitest';
import { comparePartitions, nameOfPartition } from '../../../src/common/base/topic-partition.ts';

test('partition 2 comes before partition 10', () => {
  const partitions = ['b', 'a'].flatMap((topic) => [10, 2].map((partition) => ({ topic, partition })));
  expect(partitions.sort(comparePartitions).map(nameOfPartition)).toEqual(['a-2', 'a-10', 'b-2', 'b-10']);
});
