/** Goal: the page knows its broker, whatever addresses the broker advertises. */

import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import type { ServerInfoJson } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

const { start } = brokers();

test('the first answer names the broker and the commands that write the first records', async () => {
  const broker = await start({ page: true });
  const hello = (await (await fetch(`${broker.url}/_/hello`)).json()) as ServerInfoJson;
  expect(hello).toMatchObject({ clusterId: broker.clusterId, nodeId: 1, isInside: true, hasSchemas: true });
  expect(hello.firstCommands[0]).toContain(`--bootstrap-server ${broker.bootstrapServers}`);
});

test.each([true, false])(
  'the web UI knows beforehand whether a broker that keeps its data allows control: %s',
  async (allowControl) => {
    const dataDir = createTempDir();
    onTestFinished(() => removeTempDir(dataDir));
    await using broker = await startBroker({ page: true, dataDir, allowControl });
    expect(await (await fetch(`${broker.url}/_/hello`)).json()).toMatchObject({ allowsControl: allowControl });
  },
);

test('a broker whose advertised name only its clients know shows its topics and schemas', async () => {
  const config = { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' };
  const broker = await start({ page: true, config });
  const url = `http://127.0.0.1:${broker.port}`;
  const topic = { name: 'orders', partitionCount: 1, replicationFactor: null, configs: {} };
  const created = await fetch(`${url}/_/topics`, { method: 'POST', body: JSON.stringify(topic) });
  expect(created.status).toBe(200);
  const schema = JSON.stringify({ schema: '{"type":"string"}' });
  const registered = await fetch(`${url}/subjects/orders-value/versions`, { method: 'POST', body: schema });
  expect(await registered.json()).toMatchObject({ id: 1 });
});
