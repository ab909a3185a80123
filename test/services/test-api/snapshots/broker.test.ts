/** Goal: `restore` gives back the records, seeds, faults, users and groups of a broker. restore.test.ts judges the rest. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { alterUserScramCredentials } from '../../../../src/client/admin/security/scram.ts';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import { BROKER_HANDLE } from '../../../../src/services/test-api/remote.ts';
import { SnapshotContext } from '../../../../src/services/test-api/snapshots/context.ts';
import type { BrokerHandle } from '../../../../src/services/test-api/test-cluster.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { scramAuthenticate } from '../../../support/raw-sasl.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { clientOf } from '../../../support/secured-http.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { committed, valuesOf, withAdmin } from '../seeds/harness.ts';
import { brokerWith, kafkaOf, producerOf } from './harness.ts';

const prices = (value: string) => ({ topics: [{ name: 'prices', records: [value] }] });

test('states nest, and a seed ends with its scope', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const ofRun = await broker.remember();
  for (const price of ['cheap', 'dear', 'cheap']) {
    await broker.seed(prices(price));
    const ofClass = await broker.remember();
    for (const topic of ['prices', 'orders', 'new']) {
      await broker.produce(topic, ['of a test']);
      expect(await broker.restore(ofClass)).toEqual({ notes: [] });
      expect(await broker.topics()).toEqual(['orders', 'prices']);
      expect([await valuesOf(broker, 'orders'), await valuesOf(broker, 'prices')]).toEqual([[], [price]]);
    }
    await broker.restore(ofRun);
    expect(await broker.topics()).toEqual(['orders']);
    await expect(broker.clear({ reseed: true })).rejects.toThrow('there is no seed');
    expect(await broker.remember()).toBe(ofRun);
  }
});

test('a return after a test that has changed nothing writes nothing', async () => {
  const broker = await brokerWith({
    seed: { ...prices('cheap'), groups: [{ id: 'billing', offsets: { prices: 1 } }] },
  });
  await broker.restore(await broker.remember());
  const records = await broker.records('prices');
  for (let round = 0; round < 2; round++) await broker.restore(await broker.remember());
  expect(await broker.records('prices')).toEqual(records);
  // A commit alone is a change, too.
  const state = await broker.remember();
  await withAdmin(broker, (client) =>
    alterConsumerGroupOffsets(client, 'billing', [{ topic: 'prices', partition: 0, offset: 0 }]),
  );
  await broker.restore(state);
  expect(await committed(broker, 'billing')).toEqual({
    'prices-0': ((await broker.records('prices'))[0]?.offset ?? 0) + 1,
  });
});

test('records of the wider scope are gone for the first test, as for all others', async () => {
  const broker = await brokerWith({ topics: ['audit:2:1:cleanup.policy=compact'], seed: prices('cheap') });
  await broker.restore(await broker.remember());
  await broker.produce('prices', ['not a seed']);
  await broker.produce('audit', [{ key: 'k', value: 'v' }]);
  await broker.restore(await broker.remember());
  expect([await valuesOf(broker, 'audit'), await valuesOf(broker, 'prices')]).toEqual([[], ['cheap']]);
});

test('a seeded topic that was deleted or has grown gets its seed again', async () => {
  const broker = await brokerWith({ seed: prices('cheap') });
  const state = await broker.remember();
  const grow = () => withAdmin(broker, (client) => createPartitions(client, new Map([['prices', { totalCount: 4 }]])));
  for (const keepRecords of [false, true]) {
    for (const change of [() => broker.deleteTopic('prices'), grow]) {
      await change();
      await broker.restore(state, { keepRecords });
      expect(await valuesOf(broker, 'prices')).toEqual(['cheap']);
      await broker.createTopic('prices:1');
    }
  }
});

test('keepRecords empties only the topics of later seeds', async () => {
  const broker = await brokerWith({ topics: ['orders'], seed: prices('cheap') });
  const state = await broker.remember();
  await broker.produce('orders', ['kept']);
  await broker.seed(prices('dear'));
  await broker.restore(state, { keepRecords: true });
  expect([await valuesOf(broker, 'orders'), await valuesOf(broker, 'prices')]).toEqual([['kept'], ['cheap']]);
});

test('a state can take over the changes of a scope that has begun later', async () => {
  const broker = await brokerWith();
  const base = await broker.remember();
  await broker.createTopic('of-class');
  const since = await broker.remember();
  await broker.seed(prices('of the session'));
  const until = await broker.remember();
  const merged = await broker.remember({ base, since });
  await broker.createTopic('later');
  expect(await broker.remember({ base, since, until })).toBe(merged);
  await broker.restore(merged);
  expect(await broker.topics()).toEqual(['prices']);
  expect(await valuesOf(broker, 'prices')).toEqual(['of the session']);
});

test('fault rules come back with their ids and their remaining hits', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const producer = await producerOf(kafkaOf(broker));
  const send = () => producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
  const wider = await broker.fault({ api: 'Produce', skip: 1, times: 1 });
  await send();
  const state = await broker.remember();
  for (let round = 0; round < 2; round++) {
    expect(await broker.faults()).toMatchObject([{ id: wider.id, hits: 0 }]);
    await send();
    expect(await wider.hits()).toBe(1);
    expect((await broker.fault({ api: 'Produce', error: 'INVALID_RECORD' })).id).toBe(wider.id + 1 + round);
    await wider.remove();
    await broker.restore(state);
    expect(await broker.requests()).toEqual([]);
  }
});

test.each([0, 100])(
  'a write that a fault has held does not reach the next test (client start: %i ms)',
  async (startMs) => {
    const broker = await brokerWith({ topics: ['orders'] });
    const producer = await producerOf(kafkaOf(broker));
    const state = await broker.remember();
    const fault = await broker.fault({ api: 'Produce', delayMs: 3_600_000 });
    const sent = producer.send({ topic: 'orders', messages: [{ value: 'late' }] });
    await fault.waitForHits(1, LONG_TIMEOUT);
    // On a busy machine, the client of `restore` needs longer to start than `restore` waits for late writes.
    const { client } = SnapshotContext.prototype;
    vi.spyOn(SnapshotContext.prototype, 'client').mockImplementation(async function (this: SnapshotContext) {
      if (startMs > 0) await delay(startMs);
      return client.call(this);
    });
    await broker.restore(state);
    await sent;
    expect(await valuesOf(broker, 'orders')).toEqual([]);
  },
);

test('a user authenticates with the remembered password', async () => {
  const broker = await brokerWith({ users: { admin: 'secret', anna: 'first', ben: 'second' } });
  const state = await broker.remember();
  const client = await clientOf(broker.bootstrapServers, broker.clientOptions().properties);
  const changed = ['anna', 'carl'].map((user) => ({ user, mechanism: 2, iterations: 4096, password: 'other' }));
  await alterUserScramCredentials(client, changed, [{ user: 'ben', mechanism: 2 }]).finally(() => client.close());
  const logins = () =>
    Promise.all(
      Object.entries({ anna: 'first', ben: 'second', carl: 'other' }).map(async ([user, password]) => {
        const connection = await connectTo(broker.bootstrapServers);
        const { errorCode } = await scramAuthenticate(connection, 'SCRAM-SHA-512', user, password).finally(() =>
          connection.close(),
        );
        return errorCode === 0;
      }),
    );
  expect(await logins()).toEqual([false, false, true]);
  await broker.restore(state);
  expect(await logins()).toEqual([true, true, false]);
});

test('an open transaction is aborted and named', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const state = await broker.remember();
  await (await RawProducer.start(broker.bootstrapServers, 'left-open')).untilWritten('orders', 'open');
  expect((await broker.restore(state)).notes).toEqual([
    expect.stringContaining('the transaction left-open was still open'),
  ]);
  await broker.produce('orders', ['next']);
  expect(await valuesOf(broker, 'orders')).toEqual(['next']);
});

test('returns and reseeds at the same time write each seed once', async () => {
  const broker = await brokerWith({ seed: prices('cheap') });
  const state = await broker.remember();
  await Promise.all([broker.restore(state), broker.clear({ reseed: true }), broker.clear({ reseed: true })]);
  expect(await valuesOf(broker, 'prices')).toEqual(['cheap']);
});

test('wrong arguments are rejected, and change nothing', async () => {
  const broker = await brokerWith({ topics: [{ name: 'orders', records: ['tea'] }] });
  const state = await broker.remember();
  const files = readdirSync(broker.dataDir);
  for (const wrong of ['0'.repeat(20), '../meta', 'seeded'])
    await expect(broker.restore(wrong)).rejects.toMatchObject({ errorName: 'RESOURCE_NOT_FOUND' });
  await expect(broker.restore(undefined as never)).rejects.toThrow('state must be a string');
  await expect(broker.restore(state, { keepMember: true } as never)).rejects.toThrow('did you mean keepMembers?');
  await expect(broker.remember({ base: state })).rejects.toThrow('base and since only together');
  expect(readdirSync(broker.dataDir)).toEqual(files);
  expect(await broker.records('orders')).toMatchObject([{ offset: 0 }]);
});

test('the view of a broker is the same in its own process and in another one', async () => {
  const acls = [{ principal: 'User:anna', operation: 'Read', topic: 'orders' }] as const;
  const seed = { ...prices('cheap'), groups: [{ id: 'billing', offsets: { prices: 1 } }] };
  const broker = await brokerWith({ users: { admin: 'secret', anna: 'first' }, acls, seed });
  await broker.fault({ api: 'Produce' });
  const view = await (Reflect.get(broker, BROKER_HANDLE) as BrokerHandle).operations.viewState();
  expect(view.acls).toHaveLength(1);
  expect(view).toStrictEqual(JSON.parse(JSON.stringify(view)));
});

test('restores leave no deleted records on the disk, also of topics that they delete', async () => {
  const broker = await brokerWith({ seed: prices('cheap') });
  const state = await broker.remember();
  const recordBytes = (): number =>
    readdirSync(broker.dataDir, { recursive: true, encoding: 'utf8' })
      .filter((path) => /^(prices|new)-.*\.log/.test(path))
      .reduce((sum, path) => sum + statSync(join(broker.dataDir, path)).size, 0);
  const sizes: number[] = [];
  for (let round = 0; round < 3; round++) {
    for (const topic of ['prices', 'new']) await broker.produce(topic, ['of a test']);
    await broker.restore(state);
    sizes.push(recordBytes());
  }
  expect(sizes[0]).toBeGreaterThan(0);
  expect(new Set(sizes).size).toBe(1);
});
