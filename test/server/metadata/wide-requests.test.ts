/**
 * Goal: no request can make the controller write more records than fit in a batch. Each request here needs one record too
 * many and is as small as possible. Kafka rejects them, too.
 */
import { expect, test } from 'vitest';
import { MAX_RECORDS_PER_BATCH } from '../../../src/server/metadata/controller/controller-state.ts';
import { ControllerHarness, TIMEOUT_MS, topic } from './harness.ts';

const TOO_MANY = MAX_RECORDS_PER_BATCH + 1;
const VALIDATION = { validateOnly: false };

function times<T>(count: number, make: (name: string) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(`${i}`));
}

const group = (resourceName: string) => ({
  resourceType: 32,
  resourceName,
  configs: [{ name: 'consumer.session.timeout.ms', configOperation: 0, value: '50000' }],
});
const quota = (entityName: string) => ({
  entity: [{ entityType: 'user', entityName }],
  ops: [{ key: 'producer_byte_rate', value: 5, remove: false }],
});
const credential = (name: string) => ({
  name,
  mechanism: 1,
  iterations: 4096,
  salt: Buffer.from('salt'),
  saltedPassword: Buffer.from('salted password'),
});
const acl = (resourceName: string) => ({
  resourceType: 2,
  resourceName,
  resourcePatternType: 3,
  principal: 'User:a',
  host: '*',
  operation: 3,
  permissionType: 3,
});
const FORWARDED = { isForwarded: true };

type Rejection = readonly [errorName: string, message: string];
const REQUESTS: Readonly<Record<string, (harness: ControllerHarness) => Rejection>> = {
  'configs of many groups': (harness) =>
    harness.error('incrementalAlterConfigs', { resources: times(TOO_MANY, group), ...VALIDATION }, FORWARDED),
  'configs of many groups in a legacy request (before KIP-339)': (harness) =>
    harness.error('legacyAlterConfigs', { resources: times(TOO_MANY, group), ...VALIDATION }, FORWARDED),
  'many configs of a broker': (harness) => {
    const configs = times(TOO_MANY, (name) => ({ name, configOperation: 0, value: 'a' }));
    const resources = [{ resourceType: 4, resourceName: '1', configs }];
    return harness.error('incrementalAlterConfigs', { resources, ...VALIDATION }, FORWARDED);
  },
  'quotas of many users': (harness) =>
    harness.error('alterClientQuotas', { entries: times(TOO_MANY, quota), ...VALIDATION }),
  'credentials of many users': (harness) =>
    harness.error('alterUserScramCredentials', { upsertions: times(TOO_MANY, credential), deletions: [] }),
  'many ACLs': (harness) => harness.error('createAcls', { creations: times(TOO_MANY, acl) }),
  'a topic and its partitions': (harness) => {
    const topics = [topic('wide', { numPartitions: TOO_MANY - 1 })];
    return harness.error('createTopics', { topics, timeoutMs: TIMEOUT_MS, ...VALIDATION }, FORWARDED);
  },
  'the deletion of many topics': (harness) => {
    const topicNames = times(TOO_MANY, (name) => name);
    for (let from = 0; from < TOO_MANY; from += 4000) {
      harness.createTopics(...topicNames.slice(from, from + 4000).map((name) => topic(name)));
    }
    return harness.error('deleteTopics', { topicNames, topics: [], timeoutMs: TIMEOUT_MS }, 5);
  },
  'the same reassignment many times': (harness) => {
    harness.createTopic('t', [[1]]);
    const partitions = times(TOO_MANY, () => ({ partitionIndex: 0, replicas: [2] }));
    const request = { topics: [{ name: 't', partitions }], allowReplicationFactorChange: true, timeoutMs: TIMEOUT_MS };
    return harness.error('alterPartitionReassignments', request);
  },
  'the same election many times': (harness) => {
    harness.createTopic('t', [[1, 2]]);
    harness.heartbeat(1, { wantFence: true });
    harness.heartbeat(1);
    const { leaderEpoch, partitionEpoch } = harness.partition('t', 0);
    const isr = { newIsr: [2, 1], newIsrWithEpochs: [], leaderRecoveryState: 0 };
    const partitions = [{ partitionIndex: 0, leaderEpoch, partitionEpoch, ...isr }];
    const leader = { brokerId: 2, brokerEpoch: harness.image.brokers.get(2)?.epoch ?? -1 };
    harness.response('alterPartition', { ...leader, topics: [{ topicId: harness.topicId('t'), partitions }] }, 2);
    const topicPartitions = [{ topic: 't', partitions: times(TOO_MANY, () => 0) }];
    return harness.error('electLeaders', { electionType: 0, topicPartitions, timeoutMs: TIMEOUT_MS });
  },
};

test.each(Object.entries(REQUESTS))('%s: rejected as a whole', (_, ask) => {
  const harness = ControllerHarness.active();
  harness.startBrokers(1, 2);
  expect(ask(harness)).toEqual(['POLICY_VIOLATION', 'Unable to perform excessively large batch operation.']);
});

test('a request with as many records as fit in a batch is accepted', () => {
  const harness = ControllerHarness.active();
  const entries = times(MAX_RECORDS_PER_BATCH, quota);
  harness.response('alterClientQuotas', { entries, ...VALIDATION });
  expect(harness.batchSizes.at(-1)).toBe(MAX_RECORDS_PER_BATCH);
});
