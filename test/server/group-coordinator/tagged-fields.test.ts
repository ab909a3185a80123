/**
 * Goal: group records of ottla 0.6.0 and earlier keep their meaning. Those releases read a missing tag as null, and Kafka reads it as
 * empty. The bytes are from 0.6.0.
 */
import { expect, test } from 'vitest';
import { Reader } from '../../../src/common/protocol/reader.ts';
import { newConsumerGroupMember } from '../../../src/server/group-coordinator/consumer/consumer-member.ts';
import * as consumer from '../../../src/server/group-coordinator/consumer/consumer-records.ts';
import { streamsGroupMetadataValue } from '../../../src/server/group-coordinator/records/streams.ts';
import { newStreamsGroupMember } from '../../../src/server/group-coordinator/streams/streams-member.ts';
import * as streams from '../../../src/server/group-coordinator/streams/streams-records.ts';
import { readTasks } from '../../../src/server/group-coordinator/streams/tasks.ts';

test('a member of the consumer protocol has the same bytes, and is not read as a classic member', () => {
  const { key, value } = consumer.newMemberMetadataRecord('g', newConsumerGroupMember('m'));
  expect(value?.toString('hex')).toBe('0000000001010101ffffffff0001000100');
  const reader = new Reader(key);
  const decoded = consumer.decodeConsumerGroupRecord(reader.int16(), reader, value);
  expect(decoded).toMatchObject({ value: { classicMemberMetadata: null } });
});

test('tasks have the same bytes, with assignment epochs only for active tasks', () => {
  const tasks = readTasks({
    activeTasks: [{ subtopologyId: 's', partitions: [0], assignmentEpochs: [3] }],
    standbyTasks: [{ subtopologyId: 's', partitions: [1] }],
    warmupTasks: [{ subtopologyId: 's', partitions: [2] }],
  });
  const member = { ...newStreamsGroupMember('m'), memberEpoch: 7, previousMemberEpoch: 6, tasks };
  const { key, value } = streams.newCurrentAssignmentRecord('g', member);
  expect(value?.toString('hex')).toBe(
    '00000000000700000006010202730200000000010005020000000302027302000000010002027302000000020001010100',
  );
  const reader = new Reader(key);
  expect(streams.decodeStreamsRecord(reader.int16(), reader, value)).toMatchObject({ value: { tasks } });
});

test.each([
  ['null', '00', []],
  ['empty', '01010101', []],
  ['set', '01010602026b027600', [{ key: 'k', value: 'v' }]],
])('assignment configs that were %s are read', (_name, tags, configs) => {
  const reader = new Reader(Buffer.from(`000000020000000000000000${tags}`, 'hex'));
  expect(streamsGroupMetadataValue.decode(reader, 0).lastAssignmentConfigs).toEqual(configs);
});
