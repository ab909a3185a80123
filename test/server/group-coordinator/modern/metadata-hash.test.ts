/** Goal: topics have the same hashes as in Kafka, and a changed topic has another hash. */
import { expect, test } from 'vitest';
import { TopicHashes } from '../../../../src/server/group-coordinator/modern/metadata-hash.ts';
import type { GroupMetadataView } from '../../../../src/server/group-coordinator/types.ts';

interface Topic {
  readonly id: string;
  readonly partitions: number;
  readonly racks?: readonly string[];
}

function viewOf(topics: ReadonlyMap<string, Topic>): GroupMetadataView & { topicChangeCount: number } {
  return {
    topicId: (name) => topics.get(name)?.id,
    topicName: () => undefined,
    partitionCount: (name) => topics.get(name)?.partitions ?? 0,
    topicNames: () => topics.keys(),
    partitionRacks: (name) => topics.get(name)?.racks ?? [],
    groupConfigs: () => new Map(),
    version: 0,
    lastVersionWithNewTopics: 0,
    topicChangeCount: 0,
  };
}

test('two topics without racks have the hash from a group of Apache Kafka 4.4', () => {
  const topics = new Map([
    ['orders', { id: 's9KDOH0fRoCQy7PefOXx9A', partitions: 4 }],
    ['payments', { id: 'GOKOYWEZQs6PxMzRP0bBGw', partitions: 20 }],
  ]);
  const hash = new TopicHashes(viewOf(topics)).groupHash(['payments', 'orders', 'nowhere']);
  expect(BigInt(`0x${hash}`)).toBe(5_894_806_730_100_624_038n);
});

test('without existing topics the hash is zero', () => {
  expect(new TopicHashes(viewOf(new Map())).groupHash(['nowhere'])).toBe('0000000000000000');
});

test('other partitions or racks change the hash, but only after a reported topic change', () => {
  const topics = new Map<string, Topic>([['orders', { id: 's9KDOH0fRoCQy7PefOXx9A', partitions: 4 }]]);
  const view = viewOf(topics);
  const hashes = new TopicHashes(view);
  const first = hashes.groupHash(['orders']);
  topics.set('orders', { id: 's9KDOH0fRoCQy7PefOXx9A', partitions: 5 });
  expect(hashes.groupHash(['orders'])).toBe(first);
  view.topicChangeCount++;
  const second = hashes.groupHash(['orders']);
  expect(second).not.toBe(first);
  topics.set('orders', { id: 's9KDOH0fRoCQy7PefOXx9A', partitions: 5, racks: ['b', 'a'] });
  view.topicChangeCount++;
  const third = hashes.groupHash(['orders']);
  expect([first, second]).not.toContain(third);
  topics.set('orders', { id: 's9KDOH0fRoCQy7PefOXx9A', partitions: 5, racks: ['a', 'b'] });
  view.topicChangeCount++;
  expect(hashes.groupHash(['orders'])).toBe(third);
});
