/** Records of `__consumer_offsets`: committed offsets and classic groups. */
import {
  array,
  bytes,
  type Decoded,
  data,
  type Input,
  int32,
  int64,
  string,
  uuid,
} from '../../../common/protocol/schema.ts';

export const legacyOffsetCommitKey = data('LegacyOffsetCommitKey', 0, '0', 'none', () => ({
  group: string('0'),
  topic: string('0'),
  partition: int32('0'),
}));

export const legacyOffsetCommitValue = data('LegacyOffsetCommitValue', 0, '0', 'none', () => ({
  offset: int64('0'),
  metadata: string('0'),
  commitTimestamp: int64('0'),
}));

export const offsetCommitKey = data('OffsetCommitKey', 1, '0', 'none', () => ({
  group: string('0'),
  topic: string('0'),
  partition: int32('0'),
}));

export const offsetCommitValue = data('OffsetCommitValue', 1, '0-4', '4+', () => ({
  offset: int64('0+'),
  leaderEpoch: int32('3+', { default: -1, ignorable: true }),
  metadata: string('0+'),
  commitTimestamp: int64('0+'),
  expireTimestamp: int64('1', { default: -1, ignorable: true }),
  topicId: uuid('4+', { tag: 0, ignorable: true }),
}));

export const groupMetadataKey = data('GroupMetadataKey', 2, '0', 'none', () => ({
  group: string('0'),
}));

const memberMetadataFields = () => ({
  memberId: string('0+'),
  groupInstanceId: string('3+', { nullable: '3+', default: null, ignorable: true }),
  clientId: string('0+'),
  clientHost: string('0+'),
  rebalanceTimeout: int32('1+', { default: -1, ignorable: true }),
  sessionTimeout: int32('0+'),
  subscription: bytes('0+'),
  assignment: bytes('0+'),
});

export const groupMetadataValue = data('GroupMetadataValue', 2, '0-4', '4+', () => ({
  protocolType: string('0+'),
  generation: int32('0+'),
  protocol: string('0+', { nullable: '0+' }),
  leader: string('0+', { nullable: '0+' }),
  currentStateTimestamp: int64('2+', { default: -1, ignorable: true }),
  members: array('0+', memberMetadataFields()),
}));
export type GroupMetadataValue = Decoded<typeof groupMetadataValue>;
export type GroupMetadataValueInput = Input<typeof groupMetadataValue>;
