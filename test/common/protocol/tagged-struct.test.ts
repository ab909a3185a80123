/** Goal: a nullable struct in a tagged field has the same bytes as in records that Kafka wrote. */
import { expect, test } from 'vitest';
import { Reader } from '../../../src/common/protocol/reader.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { consumerGroupMemberMetadataValue } from '../../../src/server/group-coordinator/records/consumer.ts';

const MEMBER = {
  clientId: 'console-consumer',
  clientHost: '/127.0.0.1',
  subscribedTopicNames: ['comp'],
  subscribedTopicRegex: '',
  rebalanceTimeoutMs: 300_000,
  instanceId: null,
  rackId: null,
  serverAssignor: null,
};
// The value of a __consumer_offsets record that Apache Kafka 4.4 wrote, without the version in front.
const KAFKA_BYTES = Buffer.from(
  '000011636f6e736f6c652d636f6e73756d65720b2f3132372e302e302e310205636f6d7001000493e00001000100',
  'hex',
);

test('a null struct in a tagged field is written and read as in Kafka', () => {
  const writer = new Writer();
  consumerGroupMemberMetadataValue.encode(writer, 0, { ...MEMBER, classicMemberMetadata: null });
  expect(writer.toBuffer().toString('hex')).toBe(KAFKA_BYTES.toString('hex'));
  expect(consumerGroupMemberMetadataValue.decode(new Reader(KAFKA_BYTES), 0)).toMatchObject({
    ...MEMBER,
    classicMemberMetadata: null,
  });
});

test('a struct in a tagged field that is not null is read as it was written', () => {
  const classicMemberMetadata = {
    sessionTimeoutMs: 45_000,
    supportedProtocols: [{ name: 'range', metadata: Buffer.from([1, 2]) }],
  };
  const writer = new Writer();
  consumerGroupMemberMetadataValue.encode(writer, 0, { ...MEMBER, classicMemberMetadata });
  const decoded = consumerGroupMemberMetadataValue.decode(new Reader(writer.toBuffer()), 0);
  expect(decoded).toMatchObject({ ...MEMBER, classicMemberMetadata });
});

test('a struct with only defaults has no tag, and a missing tag is read as that struct, as in Kafka', () => {
  const classicMemberMetadata = { sessionTimeoutMs: 0, supportedProtocols: [] };
  const withoutTags = Buffer.concat([KAFKA_BYTES.subarray(0, -4), Buffer.of(0)]);
  const writer = new Writer();
  consumerGroupMemberMetadataValue.encode(writer, 0, { ...MEMBER, classicMemberMetadata });
  expect(writer.toBuffer()).toEqual(withoutTags);
  expect(consumerGroupMemberMetadataValue.decode(new Reader(withoutTags), 0)).toMatchObject({ classicMemberMetadata });
});
