/** Records of `__consumer_offsets`: streams groups (KIP-1071). */

import {
  array,
  type Decoded,
  data,
  int8,
  int16,
  int32,
  int64,
  string,
  struct,
  uint16,
} from '../../../common/protocol/schema.ts';
import { assignmentEpochValue, groupKey, memberKey } from './common.ts';

export const streamsGroupMetadataKey = groupKey('StreamsGroupMetadataKey', 17);

const keyValueFields = () => ({
  key: string('0+'),
  value: string('0+'),
});

export const streamsGroupMetadataValue = data('StreamsGroupMetadataValue', 17, '0', '0+', () => ({
  epoch: int32('0+'),
  metadataHash: int64('0+'),
  validatedTopologyEpoch: int32('0+', { tag: 0, default: -1 }),
  lastAssignmentConfigs: array('0+', keyValueFields(), { nullable: '0+', tag: 1, tagged: '0+' }),
  storedDescriptionTopologyEpoch: int32('0+', { tag: 2, default: -1 }),
  failedDescriptionTopologyEpoch: int32('0+', { tag: 3, default: -1 }),
}));
export type StreamsGroupMetadataValue = Decoded<typeof streamsGroupMetadataValue>;

export const streamsGroupMemberMetadataKey = memberKey('StreamsGroupMemberMetadataKey', 19);

const endpointFields = () => ({
  host: string('0+'),
  port: uint16('0+'),
});

export const streamsGroupMemberMetadataValue = data('StreamsGroupMemberMetadataValue', 19, '0', '0+', () => ({
  instanceId: string('0+', { nullable: '0+' }),
  rackId: string('0+', { nullable: '0+' }),
  clientId: string('0+'),
  clientHost: string('0+'),
  rebalanceTimeoutMs: int32('0+', { default: -1 }),
  topologyEpoch: int32('0+'),
  processId: string('0+'),
  userEndpoint: struct('0+', endpointFields(), { nullable: '0+', default: null }),
  clientTags: array('0+', keyValueFields()),
}));
export type StreamsGroupMemberMetadataValue = Decoded<typeof streamsGroupMemberMetadataValue>;

export const streamsGroupTargetAssignmentMetadataKey = groupKey('StreamsGroupTargetAssignmentMetadataKey', 20);

export const streamsGroupTargetAssignmentMetadataValue = assignmentEpochValue(
  'StreamsGroupTargetAssignmentMetadataValue',
  20,
);

export const streamsGroupTargetAssignmentMemberKey = memberKey('StreamsGroupTargetAssignmentMemberKey', 21);

const taskIdsFields = () => ({
  subtopologyId: string('0+'),
  partitions: array('0+', int32('0+')),
});

export const streamsGroupTargetAssignmentMemberValue = data(
  'StreamsGroupTargetAssignmentMemberValue',
  21,
  '0',
  '0+',
  () => ({
    activeTasks: array('0+', taskIdsFields()),
    standbyTasks: array('0+', taskIdsFields()),
    warmupTasks: array('0+', taskIdsFields()),
  }),
);

export const streamsGroupCurrentMemberAssignmentKey = memberKey('StreamsGroupCurrentMemberAssignmentKey', 22);

const currentTaskIdsFields = () => ({
  subtopologyId: string('0+'),
  partitions: array('0+', int32('0+')),
  assignmentEpochs: array('0+', int32('0+'), { nullable: '0+', tag: 0 }),
});

export const streamsGroupCurrentMemberAssignmentValue = data(
  'StreamsGroupCurrentMemberAssignmentValue',
  22,
  '0',
  '0+',
  () => ({
    memberEpoch: int32('0+'),
    previousMemberEpoch: int32('0+'),
    state: int8('0+'),
    activeTasks: array('0+', currentTaskIdsFields()),
    standbyTasks: array('0+', currentTaskIdsFields()),
    warmupTasks: array('0+', currentTaskIdsFields()),
    activeTasksPendingRevocation: array('0+', currentTaskIdsFields()),
    standbyTasksPendingRevocation: array('0+', currentTaskIdsFields()),
    warmupTasksPendingRevocation: array('0+', currentTaskIdsFields()),
  }),
);

export const streamsGroupTopologyKey = groupKey('StreamsGroupTopologyKey', 23);

const topicInfoFields = () => ({
  name: string('0+'),
  partitions: int32('0+'),
  replicationFactor: int16('0+'),
  topicConfigs: array('0+', keyValueFields()),
});

export const streamsGroupTopologyValue = data('StreamsGroupTopologyValue', 23, '0', '0+', () => ({
  epoch: int32('0+'),
  subtopologies: array('0+', {
    subtopologyId: string('0+'),
    sourceTopics: array('0+', string('0+')),
    sourceTopicRegex: array('0+', string('0+')),
    stateChangelogTopics: array('0+', topicInfoFields()),
    repartitionSinkTopics: array('0+', string('0+')),
    repartitionSourceTopics: array('0+', topicInfoFields()),
    copartitionGroups: array('0+', {
      sourceTopics: array('0+', int16('0+')),
      sourceTopicRegex: array('0+', int16('0+')),
      repartitionSourceTopics: array('0+', int16('0+')),
    }),
  }),
}));
export type StreamsGroupTopologyValue = Decoded<typeof streamsGroupTopologyValue>;
