/** Goal: topic ids and partitions have the order of Java's hash tables, as in records of Apache Kafka 4.4. */
import { expect, test } from 'vitest';
import {
  compareTopicIds,
  hashMapCopyCapacity,
  partitionsInHashOrder,
  topicIdsInHashOrder,
} from '../../../../src/server/group-coordinator/modern/hash-order.ts';

const ORDERS = 's9KDOH0fRoCQy7PefOXx9A';
const PAYMENTS = 'GOKOYWEZQs6PxMzRP0bBGw';
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);

test('partitions are ordered by bucket: in a table of 16 buckets, partition 16 comes before 8', () => {
  expect(partitionsInHashOrder(range(8, 19))).toEqual([16, 17, 18, 19, ...range(8, 15)]);
  expect(partitionsInHashOrder(range(0, 19))).toEqual(range(0, 19));
  expect(partitionsInHashOrder([65_536, 0])).toEqual([0, 65_536]);
});

test('a copy keeps the capacity of the original after entries are removed', () => {
  expect(partitionsInHashOrder(range(8, 19), hashMapCopyCapacity(20))).toEqual(range(8, 19));
  expect(partitionsInHashOrder([16, 17, 18, 19, 8, 9, 10, 11], hashMapCopyCapacity(12))).toEqual([
    16, 17, 18, 19, 8, 9, 10, 11,
  ]);
});

test('a copy of few entries is small, and grows when needed', () => {
  expect(partitionsInHashOrder([8, 9, 18, 19, 17, 7], hashMapCopyCapacity(4))).toEqual([8, 9, 17, 18, 19, 7]);
  expect([0, 1, 2, 12, 13, 24, 25].map(hashMapCopyCapacity)).toEqual([16, 2, 4, 16, 32, 32, 64]);
});

test('topic ids are ordered by hash, and the order depends on the size of the table', () => {
  expect(topicIdsInHashOrder([PAYMENTS, ORDERS])).toEqual([ORDERS, PAYMENTS]);
  expect(topicIdsInHashOrder([ORDERS, PAYMENTS], 1)).toEqual([PAYMENTS, ORDERS]);
});

test('topic ids compare as signed numbers', () => {
  // The first byte of ORDERS is 0xb3, which is negative in Java.
  expect(compareTopicIds(ORDERS, PAYMENTS)).toBe(-1);
  expect(compareTopicIds(PAYMENTS, ORDERS)).toBe(1);
  expect(compareTopicIds(ORDERS, ORDERS)).toBe(0);
});
