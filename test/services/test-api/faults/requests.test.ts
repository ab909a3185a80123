/** Goal: `requests` lists what clients have sent, and fails rather than give a count that is too low. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from '../../../../src/common/protocol/messages/08-offset-commit.ts';
import { startBroker } from '../../../../src/index.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import { beat, sharedBroker, write } from './harness.ts';

const shared = sharedBroker({ topics: [{ name: 'orders', partitions: 2 }] });

function commit(connection: KafkaConnection, groupId: string, committedOffset: number) {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 1, committedOffset }] }];
  return connection.send(offsetCommitRequest, offsetCommitResponse, 8, { groupId, topics });
}

test('requests are listed without a prior call, with their offsets and faults, until clear', async () => {
  const { broker } = shared;
  const connection = await shared.connect('billing');
  await write(connection, ['orders-0']);
  await commit(connection, 'other', 3);
  const { id } = await broker.fault({ api: 'OffsetCommit' });
  await commit(connection, 'g', 5);
  expect(await broker.requests({ group: 'g' })).toEqual([
    {
      ...{ timestamp: expect.any(Number), node: 1, api: 'OffsetCommit', version: 8, clientId: 'billing' },
      ...{ user: 'ANONYMOUS', group: 'g', groups: ['g'], topics: ['orders'], faults: [id] },
      partitions: [{ topic: 'orders', partition: 1, committedOffset: 5 }],
    },
  ]);
  const apis = async (filter = {}) => (await broker.requests(filter)).map(({ api }) => api);
  expect(await apis()).toEqual(['Produce', 'OffsetCommit', 'OffsetCommit']);
  expect(await apis({ topic: 'orders', partition: 0 })).toEqual(['Produce']);
  expect(await apis({ last: 1 })).toEqual(['OffsetCommit']);
  await expect(apis({ api: 'Commit' })).rejects.toThrow('Kafka has no API "Commit"');
  await broker.clear();
  expect([await apis(), await broker.faults()]).toEqual([[], []]);
});

test('heartbeats beyond the bound push no commit out, and are not counted too low', async () => {
  const { broker } = shared;
  const connection = await shared.connect();
  await commit(connection, 'g', 1);
  await Promise.all(Array.from({ length: 600 }, () => beat(connection, 'g'.repeat(30_000))));
  expect(await broker.requests({ api: 'OffsetCommit' })).toHaveLength(1);
  expect(await broker.requests({ topic: 'orders' })).toHaveLength(1);
  await expect(broker.requests()).rejects.toThrow('could not retain all Heartbeat requests');
  expect(await broker.requests({ last: 2 })).toHaveLength(2);
});

test('a broker that keeps its data records nothing, and its faults work', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-faults-'));
  const broker = await startBroker({ dataDir });
  try {
    await expect(broker.requests()).rejects.toThrow(
      'not recorded on a broker with persistent data; start it with --allow-control',
    );
    await broker.fault({ error: 'FENCED_INSTANCE_ID' });
    expect(await beat(await connectTo(broker.bootstrapServers))).toBe('FENCED_INSTANCE_ID');
  } finally {
    await broker.close();
    rmSync(dataDir, { recursive: true });
  }
});
