/** The APIs of topics, records and configs. */

import { batchOf } from '../../../../support/batches.ts';
import type { Body } from '../../../../support/side-by-side.ts';
import type { ApiCase, Sender } from './api-case.ts';
import {
  DOOMED_TOPICS,
  GROUP_RESOURCE,
  groupsNamed,
  partitionsOf,
  produceBody,
  TOPICS,
  TOPICS_AND_MISSING,
  TOPICS_BY_ID,
  topicsNamed,
} from './resources.ts';

const ALL = [...TOPICS_AND_MISSING, '__consumer_offsets'];
const timeoutMs = 60_000;

function produceBodies({ side, version }: Sender): Body[] {
  const transactional = batchOf(['x'], {
    ...side.producers.get('NONE-transaction'),
    baseSequence: 1,
    isTransactional: true,
  });
  return [
    produceBody(version < 13 ? ALL : TOPICS_BY_ID, batchOf(['x'])),
    // The permission is checked before the batch is.
    produceBody(TOPICS, Buffer.concat([batchOf(['x']), batchOf(['y'])])),
    produceBody(['WRITE-topic', 'NONE-topic'], transactional, 'NONE-transaction'),
    produceBody(['WRITE-topic'], transactional, 'DESCRIBE-transaction'),
    produceBody(['WRITE-topic'], transactional, null),
    produceBody(['NONE-topic', 'READ-topic'], transactional, 'WRITE-transaction'),
    produceBody(['WRITE-topic'], batchOf(['x'], { isTransactional: true }), 'NONE-transaction'),
    // Only transactional records need a permission on the id.
    produceBody(['WRITE-topic'], batchOf(['x']), 'NONE-transaction'),
  ];
}

function fetchBodies({ listener, isPowerless }: Sender): Body[] {
  const from = (replicaId: number, names: string[]): Body => ({
    ...{ replicaId, replicaState: { replicaId }, sessionEpoch: -1 },
    topics: partitionsOf(names, { fetchOffset: 0, partitionMaxBytes: 10_000 }),
  });
  if (listener === 'broker')
    return [from(-1, ALL), from(-2, TOPICS), from(-5, TOPICS), from(7, ['READ-topic', 'NONE-missing'])];
  return [{ ...from(7, ['__cluster_metadata']), clusterId: isPowerless ? null : 'another' }];
}

function metadataBodies({ version }: Sender): Body[] {
  const operations = { includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true };
  const topics = [...ALL, 'NONE-bad name', 'DESCRIBE-bad name'].map((name) => ({ name }));
  return [
    { topics: version === 0 ? [] : null, ...operations },
    { topics, allowAutoTopicCreation: false, ...operations },
    { topics, allowAutoTopicCreation: true },
    ...(version < 12 ? [] : [{ topics: ALL.map((topicId) => ({ name: null, topicId })), ...operations }]),
  ];
}

function createBodies({ version, listener }: Sender): Body[] {
  const topicsOf = (names: string[]) => names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  const odd = ['NONE-twice', 'NONE-twice', '__cluster_metadata', 'NONE-bad name', 'CREATE-bad name'];
  return [
    { topics: topicsOf([...topicsNamed('new'), 'ALL-new', ...TOPICS, ...odd]), timeoutMs, validateOnly: true },
    ...(version < 7
      ? []
      : [{ topics: topicsOf(['NONE', 'CREATE', 'ALL'].map((grant) => `${grant}-${listener}`)), timeoutMs }]),
  ];
}

function deleteBodies({ version, listener }: Sender): Body[] {
  const names = [...DOOMED_TOPICS, ...topicsNamed('missing'), 'NONE-twice', 'NONE-twice'];
  const byName = { topicNames: names, topics: names.map((name) => ({ name })), timeoutMs };
  if (version < 6) return [byName];
  const byId = { topics: [...DOOMED_TOPICS, 'NONE-missing'].map((topicId) => ({ name: null, topicId })), timeoutMs };
  return listener === 'broker' ? [byId, byName] : [byName, byId];
}

/** Resources of every type, each with a config that it has. */
function configResources(): Body[] {
  const resource = (resourceType: number, resourceName: string, name: string, value: string) => ({
    ...{ resourceType, resourceName, configurationKeys: [name] },
    configs: [{ name, value, configOperation: 0 }],
  });
  return [
    ...TOPICS_AND_MISSING.map((name) => resource(2, name, 'retention.bytes', '1000000')),
    resource(4, '1', 'log.cleaner.backoff.ms', '20000'),
    resource(4, '', 'log.cleaner.backoff.ms', '20000'),
    resource(4, '7', 'log.cleaner.backoff.ms', '20000'),
    resource(8, '1', 'no.such.logger', 'INFO'),
    resource(16, 'metrics', 'interval.ms', '60000'),
    ...groupsNamed('offsets').map((name) => resource(GROUP_RESOURCE, name, 'consumer.heartbeat.interval.ms', '6000')),
  ];
}

// No resource appears twice: a broker of Kafka 4.4 never answers such an AlterConfigs request.
function alterConfigsBodies({ listener }: Sender): Body[] {
  const bad = [
    // Only for brokers: a controller of Kafka stores this value unchecked, and one of ottla rejects it.
    { resourceType: 4, resourceName: '1', configs: [{ name: 'log.cleaner.threads', value: 'many' }] },
    { resourceType: 2, resourceName: 'NONE-topic', configs: [{ name: 'retention.ms', value: 'long' }] },
    { resourceType: 2, resourceName: 'READ-topic', configs: [{ name: 'retention.ms', value: null }] },
    { resourceType: 64, resourceName: 'what', configs: [] },
  ];
  return [{ resources: configResources() }, { resources: bad.slice(listener === 'broker' ? 0 : 1) }];
}

export const TOPIC_CASES: readonly ApiCase[] = [
  { apiKey: 0, bodies: produceBodies, unordered: ['responses'] },
  { apiKey: 1, bodies: fetchBodies },
  {
    apiKey: 2,
    bodies: () =>
      [-1, 7].map((replicaId) => ({ replicaId, topics: partitionsOf(ALL.slice(0, -1), { timestamp: -2 }) })),
    unordered: ['topics'],
  },
  { apiKey: 3, bodies: metadataBodies, unordered: ['topics'], oldClusterVersion: 10 },
  {
    apiKey: 75,
    bodies: () => [
      { topics: [] },
      { topics: partitionsOf(ALL) },
      { topics: [], responsePartitionLimit: 2 },
      { topics: partitionsOf(ALL), responsePartitionLimit: 1 },
      { topics: partitionsOf(ALL), cursor: { topicName: 'NONE-topic', partitionIndex: 0 } },
    ],
    unordered: ['topics'],
  },
  { apiKey: 23, bodies: () => [{ replicaId: -1, topics: partitionsOf(TOPICS_AND_MISSING, { leaderEpoch: 0 }) }] },
  {
    apiKey: 61,
    bodies: () => [{ topics: partitionsOf([...TOPICS_AND_MISSING, 'NONE-bad name']) }],
    unordered: ['activeProducers'],
    own: ['producerId'],
  },
  {
    apiKey: 21,
    bodies: () => [{ topics: partitionsOf(TOPICS_AND_MISSING, { offset: 1 }), timeoutMs }],
    unordered: ['topics'],
  },
  { apiKey: 19, bodies: createBodies, unordered: ['topics'] },
  { apiKey: 20, bodies: deleteBodies, prepare: (side) => side.createTopics(DOOMED_TOPICS), unordered: ['responses'] },
  {
    apiKey: 37,
    bodies: ({ isPowerless }) => [
      {
        topics: [...TOPICS_AND_MISSING, 'NONE-twice', 'NONE-twice'].map((name) => ({
          name,
          count: 2,
          assignments: null,
        })),
        timeoutMs,
        validateOnly: !isPowerless,
      },
    ],
    unordered: ['results'],
  },
  {
    apiKey: 32,
    bodies: () => [
      { resources: configResources() },
      { resources: [...configResources().slice(0, 1), { resourceType: 64 }] },
    ],
  },
  { apiKey: 33, bodies: alterConfigsBodies, unordered: ['responses'] },
  { apiKey: 44, bodies: alterConfigsBodies, unordered: ['responses'] },
  { apiKey: 74, bodies: () => [{}, { resourceTypes: [64] }], unordered: ['configResources'] },
];
