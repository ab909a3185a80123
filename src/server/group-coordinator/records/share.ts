/** Records of `__consumer_offsets`: share groups (KIP-932). */

import { array, data, int8, int32, int64, string, uuid } from '../../../common/protocol/schema.ts';
import { assignmentEpochValue, groupKey, memberKey } from './common.ts';

export const shareGroupMemberMetadataKey = memberKey('ShareGroupMemberMetadataKey', 10);

export const shareGroupMemberMetadataValue = data('ShareGroupMemberMetadataValue', 10, '0', '0+', () => ({
  rackId: string('0+', { nullable: '0+' }),
  clientId: string('0+'),
  clientHost: string('0+'),
  subscribedTopicNames: array('0+', string('0+')),
}));

export const shareGroupMetadataKey = groupKey('ShareGroupMetadataKey', 11);

export const shareGroupMetadataValue = data('ShareGroupMetadataValue', 11, '0', '0+', () => ({
  epoch: int32('0+'),
  metadataHash: int64('0+'),
}));

export const shareGroupTargetAssignmentMetadataKey = groupKey('ShareGroupTargetAssignmentMetadataKey', 12);

export const shareGroupTargetAssignmentMetadataValue = assignmentEpochValue(
  'ShareGroupTargetAssignmentMetadataValue',
  12,
);

export const shareGroupTargetAssignmentMemberKey = memberKey('ShareGroupTargetAssignmentMemberKey', 13);

export const shareGroupTargetAssignmentMemberValue = data(
  'ShareGroupTargetAssignmentMemberValue',
  13,
  '0',
  '0+',
  () => ({
    topicPartitions: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', int32('0+')),
    }),
  }),
);

export const shareGroupCurrentMemberAssignmentKey = memberKey('ShareGroupCurrentMemberAssignmentKey', 14);

const topicPartitionsFields = () => ({
  topicId: uuid('0+'),
  partitions: array('0+', int32('0+')),
});

export const shareGroupCurrentMemberAssignmentValue = data(
  'ShareGroupCurrentMemberAssignmentValue',
  14,
  '0',
  '0+',
  () => ({
    memberEpoch: int32('0+'),
    previousMemberEpoch: int32('0+'),
    state: int8('0+'),
    assignedPartitions: array('0+', topicPartitionsFields()),
  }),
);

export const shareGroupStatePartitionMetadataKey = groupKey('ShareGroupStatePartitionMetadataKey', 15);

const topicPartitionsInfoFields = () => ({
  topicId: uuid('0+'),
  topicName: string('0+'),
  partitions: array('0+', int32('0+')),
});

const topicInfoFields = () => ({
  topicId: uuid('0+'),
  topicName: string('0+'),
});

export const shareGroupStatePartitionMetadataValue = data(
  'ShareGroupStatePartitionMetadataValue',
  15,
  '0',
  '0+',
  () => ({
    initializingTopics: array('0+', topicPartitionsInfoFields()),
    initializedTopics: array('0+', topicPartitionsInfoFields()),
    deletingTopics: array('0+', topicInfoFields()),
  }),
);
