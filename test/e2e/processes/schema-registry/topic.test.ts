/**
 * Goal: the state is in the topic `_schemas`: it survives a restart, Confluent's registry can hand it over, and several nodes that
 * write at once never give an id twice.
 */

import { afterEach, describe, expect, test } from 'vitest';
import { ConfigResourceType, describeConfigs } from '../../../../src/client/admin/configs.ts';
import { describeTopics } from '../../../../src/client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { deleteTopics } from '../../../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import type { RegistryRequest, SchemaRegistry } from '../../../../src/schema-registry/index.ts';
import { startBroker } from '../../../../src/testing/start-broker.ts';
import { type RunningCluster, startCluster } from '../../../../src/testing/start-cluster.ts';
import { ask, avroRecord, registryAt, requestOf } from '../../../schema-registry/harness.ts';
import { until } from '../../../support/wait.ts';

const toClose: { close(): unknown }[] = [];
afterEach(async () => {
  for (const item of toClose.splice(0).reverse()) await item.close();
});

function closedLater<T extends { close(): unknown }>(item: T): T {
  toClose.push(item);
  return item;
}

const registerLine = (subject: string): string => `POST /subjects/${subject}/versions`;

test('another registry has the same schemas, and continues with the ids', async () => {
  const broker = closedLater(await startBroker());
  const first = closedLater(registryAt(broker.bootstrapServers));
  await ask(first, registerLine('a'), { schema: avroRecord('A') });
  await ask(first, registerLine('b'), { schema: avroRecord('B') });
  await ask(first, 'DELETE /subjects/b');
  await ask(first, 'PUT /config/a', { compatibility: 'NONE' });
  const second = closedLater(registryAt(broker.bootstrapServers));
  for (const line of ['GET /subjects', 'GET /schemas?deleted=true', 'GET /config/a', 'GET /schemas/ids/2']) {
    expect(await ask(second, line)).toEqual(await ask(first, line));
  }
  expect(await ask(second, registerLine('a'), { schema: avroRecord('C') })).toMatchObject({
    body: { id: 3, version: 2 },
  });
  expect(await ask(first, 'GET /subjects/a/versions')).toEqual({ status: 200, body: [1, 2] });
});

test('takes over the topic of Confluent or Karapace, with fields and records that it does not know', async () => {
  const references = [{ name: 'Money', subject: 'money', version: 1 }];
  const money = avroRecord('Money', { name: 'cents', type: 'long' });
  const order = avroRecord('Order', { name: 'price', type: 'Money' });
  const schemaKey = (subject: string, version: number) => {
    return JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 });
  };
  const md5 = '0f6e7ea1-4c0a-4a4c-8d2e-5a1f8f0f7e01';
  const records = [
    { key: '{"keytype":"NOOP","magic":0}', value: null },
    { key: '{"keytype":"CONFIG","magic":0}', value: '{"compatibilityLevel":"FULL"}' },
    {
      key: schemaKey('money', 1),
      value: JSON.stringify({ subject: 'money', version: 1, id: 1, md5, schema: money, deleted: false }),
    },
    {
      key: schemaKey('order', 1),
      value: JSON.stringify({ subject: 'order', version: 1, id: 7, references, schema: order, deleted: false }),
    },
    {
      key: schemaKey('old', 1),
      value: JSON.stringify({ subject: 'old', version: 1, id: 3, schema: '"int"', deleted: true }),
    },
    { key: schemaKey('gone', 1), value: JSON.stringify({ subject: 'gone', version: 1, id: 2, schema: '"int"' }) },
    { key: schemaKey('gone', 1), value: '' },
    { key: '{"keytype":"ASSOC","tenant":"default","magic":0}', value: '{"x":1}' },
    { key: 'not JSON', value: 'not JSON' },
  ];
  const topic = { name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' }, records };
  const broker = closedLater(await startBroker({ topics: [topic] }));
  const registry = closedLater(registryAt(broker.bootstrapServers));
  expect(await ask(registry, 'GET /subjects')).toEqual({ status: 200, body: ['money', 'order'] });
  expect(await ask(registry, 'GET /config')).toEqual({ status: 200, body: { compatibilityLevel: 'FULL' } });
  expect(await ask(registry, 'GET /subjects/money/versions/1/referencedby')).toEqual({ status: 200, body: [7] });
  expect(await ask(registry, 'GET /schemas/ids/3')).toMatchObject({ status: 200, body: { schema: '"int"' } });
  expect(await ask(registry, registerLine('new'), { schema: order, references })).toMatchObject({ body: { id: 7 } });
  expect(await ask(registry, registerLine('new2'), { schema: '"long"' })).toMatchObject({ body: { id: 8 } });
});

test('reading creates no topic, and the first change does', async () => {
  const broker = closedLater(await startBroker());
  const registry = closedLater(registryAt(broker.bootstrapServers));
  const client = closedLater(
    await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]])),
  );
  const topicNames = async () => (await listTopics(client, { listInternal: true })).map(({ name }) => name);
  expect(await ask(registry, 'GET /subjects')).toEqual({ status: 200, body: [] });
  expect(await ask(registry, 'GET /config')).toMatchObject({ status: 200 });
  expect(await ask(registry, 'GET /schemas/ids/1')).toMatchObject({ status: 404 });
  expect(await registry.decoder.decode('t', 'value', Buffer.from([0, 0, 0, 0, 1, 2]))).toBeUndefined();
  expect(await topicNames()).toEqual([]);
  expect(await ask(registry, registerLine('a'), { schema: avroRecord('A') })).toMatchObject({ body: { id: 1 } });
  expect(await topicNames()).toEqual(['_schemas']);
});

test('the topic has one partition and is compacted', async () => {
  const broker = closedLater(await startBroker({ config: { 'num.partitions': 4 } }));
  const registry = closedLater(registryAt(broker.bootstrapServers));
  await ask(registry, registerLine('a'), { schema: avroRecord('A') });
  const client = closedLater(
    await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]])),
  );
  expect((await describeTopics(client, ['_schemas'])).get('_schemas')).toMatchObject({
    partitions: [{ partition: 0 }],
  });
  const resource = { type: ConfigResourceType.TOPIC, name: '_schemas' };
  const configs = JSON.stringify([...(await describeConfigs(client, [resource])).values()]);
  expect(configs).toContain('"name":"cleanup.policy","value":"compact"');
});

test('schemas stay when a test suite clears its topics', async () => {
  const broker = closedLater(await startBroker());
  const registry = closedLater(registryAt(broker.bootstrapServers));
  await ask(registry, registerLine('a'), { schema: avroRecord('A') });
  await broker.clear();
  const reader = closedLater(registryAt(broker.bootstrapServers));
  expect(await ask(reader, 'GET /subjects')).toEqual({ status: 200, body: ['a'] });
});

test('the topic can be deleted while the registry runs', async () => {
  const broker = closedLater(await startBroker());
  const registries = [registryAt(broker.bootstrapServers), registryAt(broker.bootstrapServers)].map(closedLater);
  const [first = registryAt(''), second = registryAt('')] = registries;
  for (const name of ['a', 'b']) await ask(first, registerLine(name), { schema: avroRecord(name) });
  expect(await ask(second, 'GET /subjects')).toMatchObject({ body: ['a', 'b'] });
  const client = closedLater(
    await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]])),
  );
  await deleteTopics(client, ['_schemas']);
  expect(await ask(first, 'GET /subjects')).toEqual({ status: 200, body: [] });
  for (const name of ['c', 'd', 'e']) {
    expect(await ask(first, registerLine(name), { schema: avroRecord(name) })).toMatchObject({ status: 200 });
  }
  expect(await ask(first, 'GET /subjects')).toMatchObject({ body: ['c', 'd', 'e'] });
  await until('the other registry has read the new topic', async () => {
    return JSON.stringify((await ask(second, 'GET /subjects')).body) === '["c","d","e"]';
  });
});

test('many requests at once get different ids and versions', async () => {
  const broker = closedLater(await startBroker());
  const registry = closedLater(registryAt(broker.bootstrapServers));
  await ask(registry, 'PUT /config', { compatibility: 'NONE' });
  const answers = await Promise.all(
    Array.from({ length: 60 }, (_, i) => ask(registry, registerLine('same'), { schema: avroRecord(`R${i % 30}`) })),
  );
  const ids = answers.map(({ body }) => (body as { id: number }).id);
  expect(new Set(ids).size).toBe(30);
  expect(ids.slice(0, 30)).toEqual(ids.slice(30));
  const versions = Array.from({ length: 30 }, (_, i) => i + 1);
  expect(await ask(registry, 'GET /subjects/same/versions')).toEqual({ status: 200, body: versions });
});

test('two registries that do not know one another do not give one id to two schemas', async () => {
  const broker = closedLater(await startBroker());
  const registries = [registryAt(broker.bootstrapServers), registryAt(broker.bootstrapServers)].map(closedLater);
  const answers = await Promise.all(
    Array.from({ length: 40 }, async (_, i) => {
      const registry = registries[i % 2] ?? closedLater(registryAt(''));
      const schema = avroRecord(`R${i}`);
      return { schema, answer: await ask(registry, registerLine(`s${i}`), { schema }) };
    }),
  );
  const reader = closedLater(registryAt(broker.bootstrapServers));
  for (const { schema, answer } of answers) {
    const { id } = answer.body as { id: number };
    expect(await ask(reader, `GET /schemas/ids/${id}`)).toMatchObject({ status: 200, body: { schema } });
  }
});

describe('in a cluster', () => {
  /** A registry for each broker, as if it ran within it. Requests between them arrive unless the broker was killed. */
  function registriesOf(cluster: RunningCluster) {
    const passed: string[] = [];
    const registries = new Map<number, SchemaRegistry>();
    const forwardRequest = (nodeId: number, request: RegistryRequest) => {
      const isRunning = cluster.nodes.find(({ id }) => id === nodeId)?.state === 'running';
      const registry = registries.get(nodeId);
      if (registry === undefined || !isRunning) return Promise.reject(new Error(`node ${nodeId} is not running`));
      passed.push(`${request.method} to ${nodeId}`);
      return registry.handle(request);
    };
    for (const { id } of cluster.nodes) {
      registries.set(id, closedLater(registryAt(cluster.bootstrapServers, { nodeId: id, forwardRequest })));
    }
    return { registries, passed };
  }

  test('every node answers, one writes, and another one continues when it is killed', async () => {
    const cluster = closedLater(await startCluster({ brokers: 3, ephemeral: true }));
    const { registries, passed } = registriesOf(cluster);
    const all = [...registries];
    const answers = await Promise.all(
      Array.from({ length: 30 }, (_, i) => {
        const [, registry] = all[i % all.length] ?? [];
        return ask(registry ?? registryAt(''), registerLine(`s${i}`), { schema: avroRecord(`R${i}`) });
      }),
    );
    expect(answers.map(({ body }) => (body as { id: number }).id).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 30 }, (_, i) => i + 1),
    );
    expect(new Set(passed).size).toBe(1);
    // The first requests may be passed on again, because the leader learns of the new topic late. Later ones go once.
    passed.length = 0;
    for (const [id, registry] of all)
      expect((await ask(registry, registerLine(`again${id}`), { schema: avroRecord('R0') })).status).toBe(200);
    expect(passed).toHaveLength(2);

    const leaderId = Number(passed[0]?.split(' ').at(-1));
    await cluster.kill(leaderId);
    const survivors = all.filter(([id]) => id !== leaderId);
    for (const [i, [, registry]] of survivors.entries()) {
      const answer = await ask(registry, registerLine(`after${i}`), { schema: avroRecord(`After${i}`) });
      expect(answer).toMatchObject({ status: 200, body: { id: 31 + i } });
      // The other node sees what was acknowledged a moment ago.
      const [, other] = survivors[1 - i] ?? [];
      expect(await ask(other ?? registry, `GET /subjects/after${i}/versions`)).toEqual({ status: 200, body: [1] });
    }
  });

  test('a request is not passed on twice', async () => {
    const broker = closedLater(await startBroker());
    const forwardRequest = () => Promise.reject(new Error('this must not be called'));
    const registry = closedLater(registryAt(broker.bootstrapServers, { nodeId: 99, forwardRequest }));
    const request = { ...requestOf(registerLine('a'), { schema: avroRecord('A') }), isForwarded: true };
    const { status, body } = await registry.handle(request);
    expect([status, JSON.parse(body)]).toEqual([500, { error_code: 50004, message: 'Leader not known.' }]);
  });
});
