/**
 * Goal: an id that was answered keeps its schema, whatever compaction removes and whoever names the topic first. The simulation
 * (test/e2e/simulation/registry) checks the same under faults.
 */

import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  AlterConfigOpType,
  ConfigResourceType,
  describeConfigs,
  incrementalAlterConfigs,
} from '../../src/client/admin/configs.ts';
import { describeTopics } from '../../src/client/admin/topics/describe-topics.ts';
import { deleteRecords } from '../../src/client/admin/topics/offsets.ts';
import { createTopics } from '../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { silentLogger } from '../../src/common/base/logger.ts';
import { SchemasTopic } from '../../src/schema-registry/store/schemas-topic.ts';
import { SchemaState } from '../../src/schema-registry/store/state.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { until } from '../support/wait.ts';
import { ask, avroRecord, registryAt } from './harness.ts';

const toClose: { close(): unknown }[] = [];
afterEach(async () => {
  for (const item of toClose.splice(0).reverse()) await item.close();
});

function closedLater<T extends { close(): unknown }>(item: T): T {
  toClose.push(item);
  return item;
}

type Broker = Awaited<ReturnType<typeof startBroker>>;
type Stored = { key: string; value: string | null };

const TOPIC = '_schemas';
const RESOURCE = { type: ConfigResourceType.TOPIC, name: TOPIC };
const [ORDER, PAYMENT] = [avroRecord('Order'), avroRecord('Payment')];

const brokerWith = async (records: Stored[]) => closedLater(await startBroker({ topics: [{ name: TOPIC, records }] }));
const adminOf = async ({ bootstrapServers }: Broker) =>
  closedLater(await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]])));
const policyOf = async (admin: KafkaClient) =>
  (await describeConfigs(admin, [RESOURCE], { names: ['cleanup.policy'] }))[0]?.entries[0]?.value;

function stored(subject: string, id: number, schema: string, deleted = false): Stored {
  const key = JSON.stringify({ keytype: 'SCHEMA', subject, version: 1, magic: 1 });
  return { key, value: JSON.stringify({ subject, version: 1, id, schema, deleted }) };
}

async function recordsOf(broker: Broker): Promise<Stored[]> {
  return (await broker.records(TOPIC)).map(({ key, value }) => ({ key: String(key), value: value as string | null }));
}

/** The state of a reader after the first `count` records were compacted, for each count. */
function statesAfterCompaction(records: readonly Stored[], keepsTombstones: boolean): SchemaState[] {
  return Array.from({ length: records.length + 1 }, (_, count) => {
    const isReplaced = ({ key }: Stored, at: number) => records.slice(at + 1, count).some((later) => later.key === key);
    const state = new SchemaState();
    for (const [at, record] of records.entries()) {
      if (at >= count || !(isReplaced(record, at) || (record.value === null && !keepsTombstones))) state.apply(record);
    }
    return state;
  });
}

describe('ids', () => {
  test('a write is rejected when the topic has a record that its writer has not read', async () => {
    const broker = await brokerWith([stored('orders', 1, ORDER)]);
    const properties = new Map([['bootstrap.servers', broker.bootstrapServers]]);
    const topic = closedLater(new SchemasTopic({ properties, environment: {} }));
    await topic.catchUp();
    expect(await topic.append([stored('payments', 1, PAYMENT)], 0)).toBe('rejected');
    expect(await topic.append([stored('payments', 2, PAYMENT)], 2)).toBe('rejected');
    expect(await topic.append([stored('payments', 2, PAYMENT)], 1)).toBe('written');
    expect(await recordsOf(broker)).toEqual([stored('orders', 1, ORDER), stored('payments', 2, PAYMENT)]);
  });

  test.each([
    ['a subject', 'orders', ['DELETE /subjects/orders', 'DELETE /subjects/orders?permanent=true']],
    [
      'a version',
      'orders',
      ['DELETE /subjects/orders/versions/latest', 'DELETE /subjects/orders/versions/1?permanent=true'],
    ],
    [
      'a subject of a context',
      ':.c:orders',
      ['DELETE /subjects/:.c:orders', 'DELETE /subjects/:.c:orders?permanent=true'],
    ],
    ['a subject that is cleared for an import', 'orders', ['DELETE /subjects/orders', 'PUT /mode/orders']],
  ])('the id of %s is not given again after compaction', async (_, subject, lines) => {
    const broker = closedLater(await startBroker());
    const registry = closedLater(registryAt(broker.bootstrapServers));
    await ask(registry, `POST /subjects/${subject}/versions`, { schema: ORDER });
    for (const line of lines) expect(await ask(registry, line, { mode: 'IMPORT' })).toMatchObject({ status: 200 });
    const states = statesAfterCompaction(await recordsOf(broker), false);
    expect(states.map((state) => state.nextId(subject === 'orders' ? '.' : '.c'))).toEqual(states.map(() => 2));
  });

  test('the next change keeps the highest id of a deletion that an earlier release wrote', async () => {
    const order = stored('orders', 7, ORDER);
    const broker = await brokerWith([order, { ...order, value: null }]);
    await ask(closedLater(registryAt(broker.bootstrapServers)), 'PUT /config', { compatibility: 'FULL' });
    expect(
      statesAfterCompaction(await recordsOf(broker), false)
        .at(-1)
        ?.nextId('.'),
    ).toBe(8);
  });

  test.each([false, true])(
    'of two records with one id the first keeps it, also after compaction (deleted: %s)',
    async (isDeleted) => {
      const broker = await brokerWith([
        stored('orders', 2, ORDER),
        stored('payments', 2, PAYMENT),
        stored('orders', 2, ORDER, isDeleted),
      ]);
      const warn = vi.fn();
      const registry = closedLater(registryAt(broker.bootstrapServers, { logger: { ...silentLogger, warn } }));
      expect(await ask(registry, 'GET /schemas/ids/2')).toMatchObject({ body: { schema: ORDER } });
      expect(await ask(registry, 'POST /subjects/payments/versions', { schema: PAYMENT })).toMatchObject({
        body: { id: 3 },
      });
      expect(warn.mock.calls).toEqual([[expect.stringContaining('version 1 of payments')]]);
      for (const state of statesAfterCompaction(await recordsOf(broker), true)) {
        expect(state.findById(2)).toMatchObject([{ text: ORDER, isDeleted }]);
        expect(state.findById(3)).toMatchObject([{ text: PAYMENT }]);
      }
    },
  );

  test('a deleted subject stays deleted when compaction keeps only its last deletion', async () => {
    const broker = closedLater(await startBroker());
    const registry = closedLater(registryAt(broker.bootstrapServers));
    await ask(registry, 'PUT /mode', { mode: 'IMPORT' });
    for (const [version, schema] of [
      [5, ORDER],
      [2, PAYMENT],
    ]) {
      await ask(registry, 'POST /subjects/s/versions', { schema, version, id: version });
      expect(await ask(registry, 'DELETE /subjects/s')).toMatchObject({ body: [version] });
    }
    expect(statesAfterCompaction(await recordsOf(broker), true).flatMap((state) => state.schemas(false))).toEqual([]);
  });

  test('an import cannot give an id that is in use to a schema with other metadata', async () => {
    const registry = closedLater(registryAt((await brokerWith([stored('orders', 1, ORDER)])).bootstrapServers));
    await ask(registry, 'PUT /mode/other', { mode: 'IMPORT' });
    const body = { schema: ORDER, id: 1, metadata: { properties: { a: 'b' } } };
    expect(await ask(registry, 'POST /subjects/other/versions', body)).toMatchObject({ body: { error_code: 42205 } });
  });

  test('new ids are higher than those that retention may have deleted', () => {
    expect(new SchemaState(40).nextId('.')).toBe(41);
  });
});

describe('the topic is compacted', () => {
  const config = { 'num.partitions': 4, 'auto.create.topics.enable': true };

  test.each<[string, (admin: KafkaClient) => Promise<unknown>]>([
    ['a request for metadata', (admin) => admin.fetchMetadata([TOPIC], Date.now() + 30_000, true)],
    ['a request without configs', (admin) => createTopics(admin, [{ name: TOPIC }])],
  ])('when %s creates it', async (_, create) => {
    const admin = await adminOf(closedLater(await startBroker({ config })));
    await create(admin);
    await until('the topic exists', async () => (await policyOf(admin)) !== undefined);
    expect(await policyOf(admin)).toBe('compact');
    expect((await describeTopics(admin, [TOPIC])).get(TOPIC)).toMatchObject({ partitions: [{ partition: 0 }] });
  });

  test('and another policy is rejected with the reason, as is the deletion of records', async () => {
    const admin = await adminOf(closedLater(await startBroker()));
    const rejection = { errorName: 'INVALID_CONFIG', message: expect.stringContaining('the schema registry keeps') };
    const created = await createTopics(admin, [{ name: TOPIC, configs: new Map([['cleanup.policy', 'delete']]) }]);
    expect(created.get(TOPIC)).toMatchObject(rejection);
    await createTopics(admin, [{ name: TOPIC }]);
    const { SET, DELETE, APPEND, SUBTRACT } = AlterConfigOpType;
    for (const [op, value] of [
      [SET, 'delete'],
      [DELETE, null],
      [APPEND, 'delete'],
      [SUBTRACT, 'compact'],
    ] as const) {
      const ops = [{ name: 'cleanup.policy', op, value }];
      expect(await incrementalAlterConfigs(admin, [{ resource: RESOURCE, ops }])).toMatchObject([rejection]);
    }
    const deleted = await deleteRecords(admin, [{ topic: TOPIC, partition: 0, beforeOffset: -1 }]);
    expect([...deleted.values()]).toMatchObject([{ errorName: 'POLICY_VIOLATION' }]);
  });
});
