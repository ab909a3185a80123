import { expect, test } from 'vitest';
import { MetadataDelta } from '../../../src/server/metadata/metadata-delta.ts';
import { MetadataImage } from '../../../src/server/metadata/metadata-image.ts';
import { MetadataLoader } from '../../../src/server/metadata/metadata-loader.ts';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
  metadataRecord,
} from '../../../src/server/metadata/metadata-record.ts';
import { uuid } from './harness.ts';

const TOPIC_ID = uuid(1);

function broker(brokerId: number, brokerEpoch: number): MetadataRecord {
  return metadataRecord(
    'RegisterBrokerRecord',
    {
      brokerId,
      brokerEpoch,
      incarnationId: uuid(100 + brokerId),
      endPoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
      features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 }],
      rack: 'r1',
      logDirs: [uuid(brokerId)],
    },
    4,
  );
}

function partition(partitionId: number): MetadataRecord {
  const body = { replicas: [1, 2], isr: [1, 2], leader: 1, leaderEpoch: 0, partitionEpoch: 0 };
  const directories = [uuid(1), uuid(2)];
  return metadataRecord('PartitionRecord', { partitionId, topicId: TOPIC_ID, ...body, directories }, 2);
}

/** Records of every type that is still visible in a snapshot. */
const ALL: readonly MetadataRecord[] = [
  metadataRecord('FeatureLevelRecord', { name: 'eligible.leader.replicas.version', featureLevel: 1 }),
  metadataRecord('FeatureLevelRecord', { name: 'metadata.version', featureLevel: 33 }),
  broker(1, 5),
  broker(2, 6),
  metadataRecord('BrokerRegistrationChangeRecord', { brokerId: 1, brokerEpoch: 5, fenced: -1 }),
  metadataRecord('BrokerRegistrationChangeRecord', { brokerId: 1, brokerEpoch: 5, cordonedLogDirs: [uuid(1)] }, 3),
  metadataRecord('BrokerRegistrationChangeRecord', { brokerId: 2, brokerEpoch: 6, inControlledShutdown: 1 }, 1),
  metadataRecord('RegisterControllerRecord', {
    controllerId: 3,
    incarnationId: uuid(7),
    endPoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9093, securityProtocol: 0 }],
    features: [{ name: 'kraft.version', minSupportedVersion: 0, maxSupportedVersion: 1 }],
  }),
  metadataRecord('TopicRecord', { name: 't', topicId: TOPIC_ID }),
  partition(0),
  partition(1),
  metadataRecord(
    'PartitionChangeRecord',
    { partitionId: 1, topicId: TOPIC_ID, isr: [2], leader: 2, eligibleLeaderReplicas: [1] },
    2,
  ),
  metadataRecord('ConfigRecord', { resourceType: 2, resourceName: 't', name: 'segment.ms', value: '5' }),
  metadataRecord('ConfigRecord', { resourceType: 4, resourceName: '', name: 'min.insync.replicas', value: '2' }),
  metadataRecord('ClientQuotaRecord', {
    entity: [{ entityType: 'user', entityName: null }],
    key: 'producer_byte_rate',
    value: 5,
  }),
  metadataRecord('ProducerIdsRecord', { brokerId: 1, brokerEpoch: 5, nextProducerId: 3000 }),
  metadataRecord('AccessControlEntryRecord', {
    id: uuid(9),
    resourceType: 2,
    resourceName: 't',
    patternType: 3,
    principal: 'User:a',
    host: '*',
    operation: 3,
    permissionType: 3,
  }),
  metadataRecord('UserScramCredentialRecord', {
    name: 'alice',
    mechanism: 1,
    salt: Buffer.from('salt'),
    storedKey: Buffer.from('stored'),
    serverKey: Buffer.from('server'),
    iterations: 4096,
  }),
  metadataRecord('DelegationTokenRecord', { owner: 'User:a', requester: 'User:a', renewers: ['User:b'], tokenId: 'x' }),
];

function imageOf(records: readonly MetadataRecord[]): MetadataImage {
  const image = new MetadataImage();
  for (const record of records) image.apply(decodeMetadataRecord(encodeMetadataRecord(record)));
  return image;
}

test('a snapshot restores the same image, and starts with metadata.version', () => {
  const image = imageOf(ALL);
  const records = image.toRecords();
  expect(records[0]).toMatchObject({ body: { name: 'metadata.version', featureLevel: 33 } });
  const again = imageOf(records);
  expect(again.toRecords()).toEqual(records);
  expect(again.partition(TOPIC_ID, 1)).toEqual(image.partition(TOPIC_ID, 1));
  expect([...again.brokers]).toEqual([...image.brokers]);
  expect([...again.controllers]).toEqual([...image.controllers]);
});

test('the partition epoch rises with every change, the leader epoch with every change that names a leader', () => {
  const image = imageOf(ALL);
  expect(image.partition(TOPIC_ID, 1)).toMatchObject({
    leader: 2,
    leaderEpoch: 1,
    partitionEpoch: 1,
    isr: [2],
    elr: [1],
  });
  image.apply(metadataRecord('PartitionChangeRecord', { partitionId: 1, topicId: TOPIC_ID, isr: [1, 2] }, 2));
  expect(image.partition(TOPIC_ID, 1)).toMatchObject({ leader: 2, leaderEpoch: 1, partitionEpoch: 2 });
  image.apply(metadataRecord('ClearElrRecord', { topicName: '' }));
  expect(image.partition(TOPIC_ID, 1)).toMatchObject({ elr: [], partitionEpoch: 3 });
  expect(image.partition(TOPIC_ID, 0)).toMatchObject({ partitionEpoch: 0 });
});

test('the partitions and configs of a removed topic are removed, and its name can be used again', () => {
  const image = imageOf(ALL);
  expect([image.topicCount, image.partitionCount]).toEqual([1, 2]);
  image.apply(metadataRecord('RemoveTopicRecord', { topicId: TOPIC_ID }));
  expect([image.topicCount, image.partitionCount, image.configs(2, 't').size]).toEqual([0, 0, 0]);
  image.apply(metadataRecord('TopicRecord', { name: 't', topicId: uuid(2) }));
  expect(image.topic('t')?.id).toBe(uuid(2));
});

test('removals of quotas, credentials, ACLs, tokens, configs, features and nodes leave nothing', () => {
  const image = imageOf(ALL);
  const removals: MetadataRecord[] = [
    metadataRecord('RemoveTopicRecord', { topicId: TOPIC_ID }),
    metadataRecord('ClientQuotaRecord', {
      entity: [{ entityType: 'user', entityName: null }],
      key: 'producer_byte_rate',
      remove: true,
    }),
    metadataRecord('RemoveUserScramCredentialRecord', { name: 'alice', mechanism: 1 }),
    metadataRecord('RemoveAccessControlEntryRecord', { id: uuid(9) }),
    metadataRecord('RemoveDelegationTokenRecord', { tokenId: 'x' }),
    metadataRecord('ConfigRecord', { resourceType: 4, resourceName: '', name: 'min.insync.replicas', value: null }),
    metadataRecord('FeatureLevelRecord', { name: 'eligible.leader.replicas.version', featureLevel: 0 }),
    metadataRecord('UnregisterBrokerRecord', { brokerId: 1, brokerEpoch: 5 }),
    metadataRecord('UnregisterBrokerRecord', { brokerId: 2, brokerEpoch: 6 }),
    metadataRecord('UnregisterControllerRecord', { controllerId: 3 }),
  ];
  for (const record of removals) image.apply(record);
  expect(image.toRecords().map(({ type }) => type)).toEqual(['FeatureLevelRecord', 'ProducerIdsRecord']);
});

test('changes to a copy do not change the original', () => {
  const image = imageOf(ALL);
  const copy = image.clone();
  const before = image.toRecords();
  expect(copy.toRecords()).toEqual(before);
  copy.apply(metadataRecord('PartitionChangeRecord', { partitionId: 0, topicId: TOPIC_ID, leader: 2 }, 2));
  copy.apply(metadataRecord('ConfigRecord', { resourceType: 2, resourceName: 't', name: 'segment.ms', value: '6' }));
  copy.apply(metadataRecord('UnregisterBrokerRecord', { brokerId: 1, brokerEpoch: 5 }));
  expect(image.toRecords()).toEqual(before);
});

test('changes list what was changed, with the state before', () => {
  const image = imageOf(ALL);
  const changes = new MetadataDelta();
  const before = image.partition(TOPIC_ID, 0);
  const other = uuid(2);
  const records: MetadataRecord[] = [
    metadataRecord('PartitionChangeRecord', { partitionId: 0, topicId: TOPIC_ID, leader: 2 }, 2),
    metadataRecord('PartitionChangeRecord', { partitionId: 0, topicId: TOPIC_ID, leader: 1 }, 2),
    metadataRecord('TopicRecord', { name: 'short', topicId: other }),
    metadataRecord('RemoveTopicRecord', { topicId: other }),
    metadataRecord('ConfigRecord', { resourceType: 4, resourceName: '2', name: 'num.io.threads', value: '4' }),
    metadataRecord('BrokerRegistrationChangeRecord', { brokerId: 1, brokerEpoch: 5, fenced: 1 }),
  ];
  for (const record of records) image.apply(record, changes);
  expect(changes.partitions.get(TOPIC_ID)?.get(0)).toBe(before);
  expect([changes.createdTopics.size, changes.deletedTopics.size]).toEqual([0, 0]);
  expect([...(changes.configs.get(4) ?? [])]).toEqual(['2']);
  expect([...changes.brokers]).toEqual([1]);
  image.apply(metadataRecord('RemoveTopicRecord', { topicId: TOPIC_ID }), changes);
  expect(changes.partitions.size).toBe(0);
  expect(changes.deletedTopics.get(TOPIC_ID)?.partitions.length).toBe(2);
});

test('a record that does not fit the image stops the replay', () => {
  const image = imageOf(ALL);
  const records: MetadataRecord[] = [
    metadataRecord('PartitionChangeRecord', { partitionId: 9, topicId: TOPIC_ID, leader: 2 }, 2),
    metadataRecord('PartitionRecord', { partitionId: 0, topicId: uuid(8) }, 2),
    metadataRecord('RemoveTopicRecord', { topicId: uuid(8) }),
    metadataRecord('TopicRecord', { name: 't', topicId: uuid(8) }),
    metadataRecord('BrokerRegistrationChangeRecord', { brokerId: 1, brokerEpoch: 4, fenced: 1 }),
    metadataRecord('ClearElrRecord', { topicName: 'nope' }),
  ];
  for (const record of records) expect(() => image.apply(record), record.type).toThrow();
});

test('a record of an unknown type, version or frame is an error', () => {
  for (const bytes of [[1, 200, 1, 0, 0], [1, 20, 9, 0], [2, 20, 0, 0], [1, 20, 0, 0, 7], [1], []]) {
    expect(() => decodeMetadataRecord(Buffer.from(bytes)), bytes.join()).toThrow();
  }
});

function commit(loader: MetadataLoader, baseOffset: number, records: readonly MetadataRecord[]): void {
  loader.handleCommit([{ baseOffset, epoch: 1, values: records.map(encodeMetadataRecord) }]);
}

test('records of a transaction are applied together at its end, or not at all', () => {
  const loader = new MetadataLoader();
  const begin = metadataRecord('BeginTransactionRecord', { name: 'x' });
  const feature = metadataRecord('FeatureLevelRecord', { name: 'metadata.version', featureLevel: 33 });
  commit(loader, 0, [begin, feature]);
  expect([loader.image.features.size, loader.isInTransaction]).toEqual([0, true]);
  expect(() => loader.snapshotValues()).toThrow();
  commit(loader, 2, [metadataRecord('EndTransactionRecord', {})]);
  expect([loader.image.metadataVersion, loader.isInTransaction, loader.lastAppliedOffset]).toEqual([33, false, 2]);
  commit(loader, 3, [begin, broker(1, 5), metadataRecord('AbortTransactionRecord', { reason: null })]);
  expect(loader.image.brokers.size).toBe(0);
  expect(() => commit(loader, 6, [metadataRecord('EndTransactionRecord', {})])).toThrow();
});

test('a loaded snapshot replaces the image, and publishers get the difference', () => {
  const loader = new MetadataLoader();
  commit(loader, 0, ALL);
  const published: MetadataDelta[] = [];
  loader.addPublisher((_, changes) => published.push(changes));
  const image = loader.image;
  const later = imageOf(ALL);
  later.apply(metadataRecord('RemoveTopicRecord', { topicId: TOPIC_ID }));
  later.apply(metadataRecord('TopicRecord', { name: 'new', topicId: uuid(2) }));
  later.apply(
    metadataRecord('PartitionRecord', { partitionId: 0, topicId: uuid(2), replicas: [1], isr: [1], leader: 1 }, 2),
  );
  loader.handleLoadSnapshot(later.toRecords().map(encodeMetadataRecord), 500, 4);
  expect(loader.image).toBe(image);
  expect([loader.lastAppliedOffset, loader.lastAppliedEpoch]).toEqual([499, 4]);
  expect(image.toRecords()).toEqual(later.toRecords());
  expect([...(published[0]?.createdTopics ?? [])]).toEqual([uuid(2)]);
  expect([...(published[0]?.deletedTopics.keys() ?? [])]).toEqual([TOPIC_ID]);
  expect([...(published[0]?.configs.get(2) ?? [])]).toEqual(['t']);
});

test('100,000 partitions share equal lists of replicas', () => {
  const values: Buffer[] = [];
  for (let t = 0; t < 100; t++) {
    const topicId = uuid(1000 + t);
    values.push(encodeMetadataRecord(metadataRecord('TopicRecord', { name: `topic-${t}`, topicId })));
    for (let partitionId = 0; partitionId < 1000; partitionId++) {
      const replicas = [1, 2, 3].map((id) => ((id + partitionId) % 3) + 1);
      const directories = replicas.map((id) => uuid(id));
      const body = {
        partitionId,
        topicId,
        replicas,
        isr: replicas,
        leader: replicas[0] ?? 1,
        leaderEpoch: 0,
        partitionEpoch: 0,
      };
      values.push(encodeMetadataRecord(metadataRecord('PartitionRecord', { ...body, directories }, 2)));
    }
  }
  const loader = new MetadataLoader();
  loader.handleCommit([{ baseOffset: 0, epoch: 1, values }]);
  expect(loader.image.partitionCount).toBe(100_000);
  const first = loader.image.topic('topic-0')?.partitions[0];
  // Equal lists are one object.
  expect(loader.image.topic('topic-99')?.partitions[0]?.replicas).toBe(first?.replicas);
  expect(first?.isr).toBe(first?.replicas);
});
