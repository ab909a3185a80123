/** Records of `__consumer_offsets`: consumer groups (KIP-848). */

import {
  array,
  bytes,
  type Decoded,
  data,
  int8,
  int32,
  int64,
  string,
  struct,
  uuid,
} from '../../../common/protocol/schema.ts';
import { assignmentEpochValue, groupKey, memberKey } from './common.ts';

export const consumerGroupMetadataKey = groupKey('ConsumerGroupMetadataKey', 3);

export const consumerGroupMetadataValue = data('ConsumerGroupMetadataValue', 3, '0', '0+', () => ({
  epoch: int32('0+'),
  metadataHash: int64('0+', { tag: 0 }),
}));

export const consumerGroupPartitionMetadataKey = groupKey('ConsumerGroupPartitionMetadataKey', 4);

export const consumerGroupPartitionMetadataValue = data('ConsumerGroupPartitionMetadataValue', 4, '0', '0+', () => ({
  topics: array('0+', {
    topicId: uuid('0+'),
    topicName: string('0+'),
    numPartitions: int32('0+'),
    partitionMetadata: array('0+', {
      partition: int32('0+'),
      racks: array('0+', string('0+')),
    }),
  }),
}));

export const consumerGroupMemberMetadataKey = memberKey('ConsumerGroupMemberMetadataKey', 5);

export const consumerGroupMemberMetadataValue = data('ConsumerGroupMemberMetadataValue', 5, '0', '0+', () => ({
  instanceId: string('0+', { nullable: '0+' }),
  rackId: string('0+', { nullable: '0+' }),
  clientId: string('0+'),
  clientHost: string('0+'),
  subscribedTopicNames: array('0+', string('0+')),
  subscribedTopicRegex: string('0+', { nullable: '0+' }),
  rebalanceTimeoutMs: int32('0+', { default: -1 }),
  serverAssignor: string('0+', { nullable: '0+' }),
  classicMemberMetadata: struct(
    '0+',
    {
      sessionTimeoutMs: int32('0+'),
      supportedProtocols: array('0+', {
        name: string('0+'),
        metadata: bytes('0+'),
      }),
    },
    // As in Kafka, the default is an empty struct, so null is always written.
    { nullable: '0+', tag: 0 },
  ),
}));
export type ConsumerGroupMemberMetadataValue = Decoded<typeof consumerGroupMemberMetadataValue>;

export const consumerGroupTargetAssignmentMetadataKey = groupKey('ConsumerGroupTargetAssignmentMetadataKey', 6);

export const consumerGroupTargetAssignmentMetadataValue = assignmentEpochValue(
  'ConsumerGroupTargetAssignmentMetadataValue',
  6,
);

export const consumerGroupTargetAssignmentMemberKey = memberKey('ConsumerGroupTargetAssignmentMemberKey', 7);

export const consumerGroupTargetAssignmentMemberValue = data(
  'ConsumerGroupTargetAssignmentMemberValue',
  7,
  '0',
  '0+',
  () => ({
    topicPartitions: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', int32('0+')),
    }),
  }),
);

export const consumerGroupCurrentMemberAssignmentKey = memberKey('ConsumerGroupCurrentMemberAssignmentKey', 8);

const topicPartitionsFields = () => ({
  topicId: uuid('0+'),
  partitions: array('0+', int32('0+')),
  assignmentEpochs: array('0+', int32('0+'), { nullable: '0+', tag: 0 }),
});

export const consumerGroupCurrentMemberAssignmentValue = data(
  'ConsumerGroupCurrentMemberAssignmentValue',
  8,
  '0',
  '0+',
  () => ({
    memberEpoch: int32('0+'),
    previousMemberEpoch: int32('0+'),
    state: int8('0+'),
    assignedPartitions: array('0+', topicPartitionsFields()),
    partitionsPendingRevocation: array('0+', topicPartitionsFields()),
  }),
);
export type ConsumerGroupCurrentMemberAssignmentValue = Decoded<typeof consumerGroupCurrentMemberAssignmentValue>;

export const consumerGroupRegularExpressionKey = data('ConsumerGroupRegularExpressionKey', 16, '0', 'none', () => ({
  groupId: string('0'),
  regularExpression: string('0'),
}));

export const consumerGroupRegularExpressionValue = data('ConsumerGroupRegularExpressionValue', 16, '0', '0+', () => ({
  topics: array('0+', string('0+')),
  version: int64('0+'),
  timestamp: int64('0+'),
}));
