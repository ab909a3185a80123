/** Schemas of the records of `__cluster_metadata`, ordered by their key. */
import {
  array,
  boolean,
  bytes,
  data,
  float64,
  int8,
  int16,
  int32,
  int64,
  string,
  uint16,
  uuid,
} from '../../common/protocol/schema.ts';

export const registerBrokerRecord = data('RegisterBrokerRecord', 0, '0-4', '0+', () => ({
  brokerId: int32('0+'),
  isMigratingZkBroker: boolean('2+'),
  incarnationId: uuid('0+'),
  brokerEpoch: int64('0+'),
  endPoints: array('0+', {
    name: string('0+'),
    host: string('0+'),
    port: uint16('0+'),
    securityProtocol: int16('0+'),
  }),
  features: array('0+', {
    name: string('0+'),
    minSupportedVersion: int16('0+'),
    maxSupportedVersion: int16('0+'),
  }),
  rack: string('0+', { nullable: '0+' }),
  fenced: boolean('0+', { default: true }),
  inControlledShutdown: boolean('1+'),
  logDirs: array('3+', uuid('0+'), { tag: 0 }),
  cordonedLogDirs: array('4+', uuid('0+'), { nullable: '4+', tag: 1, default: null }),
}));

export const unregisterBrokerRecord = data('UnregisterBrokerRecord', 1, '0', '0+', () => ({
  brokerId: int32('0+'),
  brokerEpoch: int64('0+'),
}));

export const topicRecord = data('TopicRecord', 2, '0', '0+', () => ({
  name: string('0+'),
  topicId: uuid('0+'),
}));

export const partitionRecord = data('PartitionRecord', 3, '0-2', '0+', () => ({
  partitionId: int32('0+', { default: -1 }),
  topicId: uuid('0+'),
  replicas: array('0+', int32('0+')),
  isr: array('0+', int32('0+')),
  removingReplicas: array('0+', int32('0+')),
  addingReplicas: array('0+', int32('0+')),
  leader: int32('0+', { default: -1 }),
  leaderRecoveryState: int8('0+', { tag: 0 }),
  leaderEpoch: int32('0+', { default: -1 }),
  partitionEpoch: int32('0+', { default: -1 }),
  directories: array('1+', uuid('0+')),
  eligibleLeaderReplicas: array('2+', int32('0+'), { nullable: '2+', tag: 1, default: null }),
  lastKnownElr: array('2+', int32('0+'), { nullable: '2+', tag: 2, default: null }),
}));

export const configRecord = data('ConfigRecord', 4, '0', '0+', () => ({
  resourceType: int8('0+'),
  resourceName: string('0+'),
  name: string('0+'),
  value: string('0+', { nullable: '0+' }),
}));

export const partitionChangeRecord = data('PartitionChangeRecord', 5, '0-2', '0+', () => ({
  partitionId: int32('0+', { default: -1 }),
  topicId: uuid('0+'),
  isr: array('0+', int32('0+'), { nullable: '0+', tag: 0, default: null }),
  leader: int32('0+', { tag: 1, default: -2 }),
  replicas: array('0+', int32('0+'), { nullable: '0+', tag: 2, default: null }),
  removingReplicas: array('0+', int32('0+'), { nullable: '0+', tag: 3, default: null }),
  addingReplicas: array('0+', int32('0+'), { nullable: '0+', tag: 4, default: null }),
  leaderRecoveryState: int8('0+', { tag: 5, default: -1 }),
  directories: array('1+', uuid('0+'), { nullable: '1+', tag: 8, default: null }),
  eligibleLeaderReplicas: array('2+', int32('0+'), { nullable: '2+', tag: 6, default: null }),
  lastKnownElr: array('2+', int32('0+'), { nullable: '2+', tag: 7, default: null }),
}));

export const fenceBrokerRecord = data('FenceBrokerRecord', 7, '0', '0+', () => ({
  id: int32('0+'),
  epoch: int64('0+'),
}));

export const unfenceBrokerRecord = data('UnfenceBrokerRecord', 8, '0', '0+', () => ({
  id: int32('0+'),
  epoch: int64('0+'),
}));

export const removeTopicRecord = data('RemoveTopicRecord', 9, '0', '0+', () => ({
  topicId: uuid('0+'),
}));

export const delegationTokenRecord = data('DelegationTokenRecord', 10, '0', '0+', () => ({
  owner: string('0+'),
  requester: string('0+'),
  renewers: array('0+', string('0+')),
  issueTimestamp: int64('0+'),
  maxTimestamp: int64('0+'),
  expirationTimestamp: int64('0+'),
  tokenId: string('0+'),
}));

export const userScramCredentialRecord = data('UserScramCredentialRecord', 11, '0', '0+', () => ({
  name: string('0+'),
  mechanism: int8('0+'),
  salt: bytes('0+'),
  storedKey: bytes('0+'),
  serverKey: bytes('0+'),
  iterations: int32('0+'),
}));

export const featureLevelRecord = data('FeatureLevelRecord', 12, '0', '0+', () => ({
  name: string('0+'),
  featureLevel: int16('0+'),
}));

export const clientQuotaRecord = data('ClientQuotaRecord', 14, '0', '0+', () => ({
  entity: array('0+', {
    entityType: string('0+'),
    entityName: string('0+', { nullable: '0+' }),
  }),
  key: string('0+'),
  value: float64('0+'),
  remove: boolean('0+'),
}));

export const producerIdsRecord = data('ProducerIdsRecord', 15, '0', '0+', () => ({
  brokerId: int32('0+'),
  brokerEpoch: int64('0+', { default: -1 }),
  nextProducerId: int64('0+'),
}));

export const brokerRegistrationChangeRecord = data('BrokerRegistrationChangeRecord', 17, '0-3', '0+', () => ({
  brokerId: int32('0+'),
  brokerEpoch: int64('0+'),
  fenced: int8('0+', { tag: 0 }),
  inControlledShutdown: int8('1+', { tag: 1 }),
  logDirs: array('2+', uuid('0+'), { tag: 2 }),
  cordonedLogDirs: array('3+', uuid('0+'), { nullable: '3+', tag: 3, default: null }),
}));

export const accessControlEntryRecord = data('AccessControlEntryRecord', 18, '0', '0+', () => ({
  id: uuid('0+'),
  resourceType: int8('0+'),
  resourceName: string('0+'),
  patternType: int8('0+'),
  principal: string('0+'),
  host: string('0+'),
  operation: int8('0+'),
  permissionType: int8('0+'),
}));

export const removeAccessControlEntryRecord = data('RemoveAccessControlEntryRecord', 19, '0', '0+', () => ({
  id: uuid('0+'),
}));

export const noOpRecord = data('NoOpRecord', 20, '0', '0+', () => ({}));

export const zkMigrationRecord = data('ZkMigrationStateRecord', 21, '0', '0+', () => ({
  zkMigrationState: int8('0+'),
}));

export const removeUserScramCredentialRecord = data('RemoveUserScramCredentialRecord', 22, '0', '0+', () => ({
  name: string('0+'),
  mechanism: int8('0+'),
}));

export const beginTransactionRecord = data('BeginTransactionRecord', 23, '0', '0+', () => ({
  name: string('0+', { nullable: '0+', tag: 0, default: null }),
}));

export const endTransactionRecord = data('EndTransactionRecord', 24, '0', '0+', () => ({}));

export const abortTransactionRecord = data('AbortTransactionRecord', 25, '0', '0+', () => ({
  reason: string('0+', { nullable: '0+', tag: 0, default: null }),
}));

export const removeDelegationTokenRecord = data('RemoveDelegationTokenRecord', 26, '0', '0+', () => ({
  tokenId: string('0+'),
}));

export const registerControllerRecord = data('RegisterControllerRecord', 27, '0', '0+', () => ({
  controllerId: int32('0+'),
  incarnationId: uuid('0+'),
  zkMigrationReady: boolean('0+'),
  endPoints: array('0+', {
    name: string('0+'),
    host: string('0+'),
    port: uint16('0+'),
    securityProtocol: int16('0+'),
  }),
  features: array('0+', {
    name: string('0+'),
    minSupportedVersion: int16('0+'),
    maxSupportedVersion: int16('0+'),
  }),
}));

export const clearElrRecord = data('ClearElrRecord', 28, '0', '0+', () => ({
  topicName: string('0+'),
}));

export const unregisterControllerRecord = data('UnregisterControllerRecord', 29, '0', '0+', () => ({
  controllerId: int32('0+'),
}));
