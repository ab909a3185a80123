/**
 * Goal: every API declares the permissions that it needs, and a user without permissions can neither change nor learn anything
 * with any request. test/e2e/interop/kafka/permissions.test.ts compares the answers with those of Apache Kafka.
 */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  CLUSTER_NAME,
} from '../../../src/common/protocol/acls.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { readResponseHeader } from '../../../src/common/protocol/header.ts';
import { fetchRequest, fetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import { apis } from '../../../src/common/protocol/messages/all.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import { ALL_PERMISSIONS } from '../../../src/common/security/acls/authorizer.ts';
import { ALL_HANDLERS } from '../../../src/server/broker/handlers/all-handlers.ts';
import { Access } from '../../../src/server/broker/requests/permissions.ts';
import { RequestGenerator } from '../../e2e/fuzz/generator.ts';
import { KnownValues, TOPICS } from '../../e2e/fuzz/known-values.ts';
import { Requester } from '../../e2e/fuzz/requester.ts';
import { connectTo, produceBatch } from '../../support/raw-client.ts';
import { seedOf } from '../../support/seeds.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { until } from '../../support/wait.ts';
import { clusters } from './cluster-harness.ts';

const harness = clusters();
const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
/** Nobody names things with this word in a request, so it can only come from the broker. */
const SECRET = 'confidential';

test('only the APIs that Kafka serves to everybody declare no permission', () => {
  const open = ALL_HANDLERS.filter(({ declaredOperations }) => Object.keys(declaredOperations).length === 0);
  // Only its owner and renewers can renew or expire a token, whatever the ACLs say.
  expect(open.map(({ name }) => name).filter((name) => !/^(?:Renew|Expire)DelegationToken$/.test(name))).toEqual([
    'SaslHandshake',
    'ApiVersions',
    'SaslAuthenticate',
    'GetTelemetrySubscriptions',
    'PushTelemetry',
  ]);
});

test('a handler cannot check a permission that it has not declared', () => {
  expect(() => new Access(ALL_PERMISSIONS, {}).authorize('READ', 'TOPIC', 'orders')).toThrow(
    'does not list READ on TOPIC',
  );
});

test('a kind of group that is turned off is rejected as such, also for a user without permissions', async () => {
  const config = { 'authorizer.class.name': AUTHORIZER, 'group.coordinator.rebalance.protocols': 'classic' };
  const { start } = await harness.plan([{ id: 1, roles: 'broker,controller', properties: config }]);
  const { bootstrapServers } = await start(1);
  for (const key of [68, 88]) {
    const response = await sendRawRequest(bootstrapServers, [key, 0, { groupId: 'g', memberId: 'm' }]);
    expect(response).toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
  }
});

/** Starts a broker with topics, a record, a group and a transaction, and then denies everything to everybody. */
async function lockedBroker() {
  const config = { 'authorizer.class.name': AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' };
  const { start } = await harness.plan([{ id: 1, roles: 'broker,controller', properties: config }]);
  const broker = await start(1);
  const address = broker.bootstrapServers;
  const topics = [SECRET, ...TOPICS].map((name) => ({ name, numPartitions: 2, replicationFactor: 1 }));
  await sendRawRequest(address, [19, 7, { topics, timeoutMs: 30_000 }]);
  await sendUntilSuccess(address, [
    2,
    7,
    { replicaId: -1, topics: [{ name: 'orders', partitions: [{ timestamp: -1 }] }] },
  ]);
  await produceBatch(await harness.connect(broker), 'orders', 0, [SECRET]);
  for (const keyType of [0, 1]) await sendUntilSuccess(address, [10, 4, { keyType, coordinatorKeys: [SECRET] }]);
  const offsets = [{ name: SECRET, partitions: [{ committedOffset: 1 }] }];
  await sendUntilSuccess(address, [8, 8, { groupId: SECRET, generationIdOrMemberEpoch: -1, topics: offsets }]);
  await sendUntilSuccess(address, [22, 4, { transactionalId: SECRET, transactionTimeoutMs: 60_000 }]);
  const creations = (['TOPIC', 'GROUP', 'CLUSTER', 'TRANSACTIONAL_ID'] as const).map((type) => ({
    resourceType: AclResource[type],
    resourceName: type === 'CLUSTER' ? CLUSTER_NAME : '*',
    resourcePatternType: AclPattern.LITERAL,
    principal: 'User:*',
    host: '*',
    operation: AclOperation.ALL,
    permissionType: AclPermission.DENY,
  }));
  await sendRawRequest(address, [30, 3, { creations }]);
  await until('the ACLs are in use', () => broker.internals.loader.image.security.acls.size === creations.length);
  return broker;
}

test('a user without permissions changes nothing and learns nothing, with any request on any listener', async () => {
  const broker = await lockedBroker();
  const { loader, logManager, groups } = broker.internals;
  const state = () => ({
    metadata: Buffer.concat(loader.snapshotValues()).toString('base64'),
    logs: [...logManager.logs()].map((log) => `${log.topicPartition} ${log.logStartOffset} ${log.logEndOffset}`),
    groups: groups.runtime.activeStates.flatMap((shard) => [...shard.groups.keys()]),
  });
  const before = state();
  const topicIds = TOPICS.map((name) => loader.image.topic(name)?.id);
  const generator = new RequestGenerator(seededRandom(seedOf(1)), new KnownValues(), [[/topicId$/, topicIds]]);
  const requesters = {
    broker: new Requester(broker.bootstrapServers),
    controller: new Requester(`127.0.0.1:${broker.port('CONTROLLER')}`),
  };
  const leaks = new Set<string>();
  const neverRejected = new Set(ALL_HANDLERS.map(({ name }) => name));
  for (const { apiKey, name, versions, listeners } of ALL_HANDLERS) {
    const api = apis.get(apiKey);
    for (let i = 0; api !== undefined && i < 40; i++) {
      const { frame, version } = generator.make(api.request, versions.max - (i % (versions.max - versions.min + 1)));
      for (const listener of listeners) {
        const response = await requesters[listener].send(frame, 5000);
        if (typeof response === 'string') continue;
        if (response.includes(SECRET)) leaks.add(`${name} on a ${listener}`);
        const reader = new Reader(response);
        readResponseHeader(api.response, version, reader);
        if (/"(?:partitionE|e)rrorCode":(?:29|30|31|53)\b/.test(JSON.stringify(api.response.decode(reader, version))))
          neverRejected.delete(name);
      }
    }
    expect(state(), `after ${name}`).toEqual(before);
  }
  for (const requester of Object.values(requesters)) requester.close();
  expect([...leaks]).toEqual([]);
  // The others are open to everybody, only leave things out, or need a login first.
  expect(
    [...neverRejected].filter(
      (name) => !/^(?:Sasl|ApiVersions|List(?:Groups|Transactions))|Telemetry|Token/.test(name),
    ),
  ).toEqual([]);
});

test('a fetch session that has read everything is rejected when its permission goes', async () => {
  const properties = { 'authorizer.class.name': AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' };
  const { start } = await harness.plan([{ id: 1, roles: 'broker,controller', properties }]);
  const { bootstrapServers, internals } = await start(1);
  await sendRawRequest(bootstrapServers, [
    19,
    5,
    { topics: [{ name: 't', numPartitions: 1, replicationFactor: 1 }], timeoutMs: 60_000 },
  ]);
  await until('the partition is there', () => internals.replicaManager.get('t', 0) !== undefined);
  const connection = await connectTo(bootstrapServers);
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
  const { sessionId } = await connection.send(fetchRequest, fetchResponse, 12, { sessionEpoch: 0, topics });
  let sessionEpoch = 1;
  const errorCodes = async () => {
    const { responses } = await connection.send(fetchRequest, fetchResponse, 12, {
      sessionId,
      sessionEpoch: sessionEpoch++,
    });
    return responses.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
  };
  expect(await errorCodes()).toEqual([]);
  expect(internals.replicaManager.get('t', 0)?.idleConsumerFetches.all).toHaveLength(1);
  const resource = { resourceType: AclResource.TOPIC, resourceName: 't', resourcePatternType: AclPattern.LITERAL };
  const denial = { principal: 'User:*', host: '*', operation: AclOperation.READ, permissionType: AclPermission.DENY };
  await sendRawRequest(bootstrapServers, [30, 2, { creations: [{ ...resource, ...denial }] }]);
  await until('the session hears of it', async () => (await errorCodes()).length > 0);
  expect(await errorCodes()).toEqual([ErrorCode.TOPIC_AUTHORIZATION_FAILED]);
  connection.close();
});

test.each([
  [{ 'authorizer.class.name': 'com.example.Authorizer' }, 'Java classes cannot be loaded'],
  [{ 'authorizer.class.name': AUTHORIZER, 'super.users': 'admin' }, 'super.users must look like User:alice;User:bob'],
])('a broker does not start with %j', async (properties, message) => {
  const { start } = await harness.plan([{ id: 1, roles: 'broker,controller', properties }]);
  await expect(start(1)).rejects.toThrow(message);
});
