/** Goal: a read-only client sends no request that changes something, in any API and version. */
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { describeGroups } from '../../src/admin/inspect/groups.ts';
import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { createTopics } from '../../src/client/admin/topics/topic-changes.ts';
import { describeTransactions } from '../../src/client/admin/transactions.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { READ_ONLY_SETTING, readOnlyGate } from '../../src/client/read-only.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { silentLogger } from '../../src/common/base/logger.ts';
import { Connection } from '../../src/common/network/connection.ts';
import { hasReason, isRetriable } from '../../src/common/network/errors.ts';
import { apis } from '../../src/common/protocol/messages/all.ts';
import { fetchRequest, metadataRequest } from '../../src/common/protocol/messages/index.ts';
import type { MessageSchema } from '../../src/common/protocol/schema.ts';
import { startBroker } from '../../src/index.ts';
import { isReadOnlyApi } from '../support/read-only-apis.ts';

/** True when a request reaches the wire. Both ways of sending must agree. */
function isSent(request: MessageSchema, version: number, body: object): boolean {
  const stream = new PassThrough();
  const connection = new Connection({
    node: { id: 1, host: 'nowhere', port: 1, rack: null },
    clientId: 'test',
    environment: { clock: systemClock, logger: silentLogger },
    open: () => stream,
  });
  connection.gate = readOnlyGate('staging');
  const rejections: unknown[] = [];
  const done = (error: unknown): void => {
    if (hasReason(error, 'read-only') && !isRetriable(error)) rejections.push(error);
  };
  connection.requestRaw(request, version, body as never, 1000, done);
  connection.sendOneWay(request, version, () => body as never, done);
  const hasBytes = stream.readableLength > 0;
  connection.close();
  expect(rejections).toHaveLength(hasBytes ? 0 : 2);
  return hasBytes;
}

test.each([...apis.values()].map(({ request }) => [request.name, request] as const))(
  '%s is sent only if its API is read-only',
  (name, request) => {
    for (let version = request.versions.min; version <= request.versions.max; version++)
      expect(isSent(request, version, isReadOnlyApi(name) ? {} : { validateOnly: true })).toBe(isReadOnlyApi(name));
  },
);

test('an API that is not known is rejected', () => {
  expect(readOnlyGate('staging')('DescribeNews', 0, {})?.message).toContain('"staging" is read-only');
});

test('Metadata is sent only when it cannot create a topic', () => {
  const topics = [{ name: 'orders' }];
  expect(isSent(metadataRequest, 12, { topics, allowAutoTopicCreation: false })).toBe(true);
  expect(isSent(metadataRequest, 12, { topics: null })).toBe(true);
  expect(isSent(metadataRequest, 12, { topics, allowAutoTopicCreation: true })).toBe(false);
  expect(isSent(metadataRequest, 12, { topics })).toBe(false);
  expect(isSent(metadataRequest, 3, { topics, allowAutoTopicCreation: false })).toBe(false);
});

test('the Fetch of a replica is rejected, and that of a debugging tool is sent', () => {
  expect(isSent(fetchRequest, 12, { replicaId: 0 })).toBe(false);
  expect(isSent(fetchRequest, 17, { replicaState: { replicaId: 2 } })).toBe(false);
  expect(isSent(fetchRequest, 12, { replicaId: -2 })).toBe(true);
});

test('questions about a group or a transaction do not make a new cluster create its internal topics', async () => {
  const broker = await startBroker();
  const settings = { 'bootstrap.servers': broker.bootstrapServers, [READ_ONLY_SETTING]: 'staging' };
  const client = await KafkaClient.create('admin', new Map(Object.entries(settings)));
  try {
    await describeGroups(client, ['billing']);
    expect((await describeTransactions(client, ['t'])).get('t')).toMatchObject({
      errorName: 'TRANSACTIONAL_ID_NOT_FOUND',
    });
    await client.fetchMetadata(['orders'], systemClock.nowMs() + 60_000, true);
    await expect(createTopics(client.forController, [{ name: 'orders' }])).rejects.toThrow('is read-only');
    expect(await listTopics(client, { listInternal: true })).toEqual([]);
  } finally {
    client.close();
    await broker.close();
  }
});
