/** Command lines and HTTP calls that 0.3.0 added. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import type { Machine } from '../harness.ts';

const SEED = `
schemas:
  - { subject: items-value, file: item.avsc, compatibility: FULL }
topics:
  - { name: items, schema: true, records: [{ key: anna, value: { n: 1 }, headers: { h: x }, timestamp: -2h }] }
  - { name: prices, configs: { cleanup.policy: compact }, recordsFile: prices.jsonl }
  - orders
groups:
  - { id: audit, offsets: { items: latest } }
`;

export async function commands(machine: Machine): Promise<void> {
  machine.write('kafka.yaml', SEED);
  machine.write('item.avsc', '{"type":"record","name":"Item","fields":[{"name":"n","type":"int"}]}');
  machine.write('prices.jsonl', '{"key":"tea","value":"1"}\n{"key":"tea","value":"2"}\n');
  const broker = await machine.serve(
    `--data-dir data --allow-control --like-kafka --seed kafka.yaml --fault '{"api":"Produce","topic":"orders"}'`,
  );
  machine.env['OTTLA_URL'] = machine.expand('http://$BROKER');
  await records(machine);
  await faults(machine);
  await forcedActions(machine);
  await registry(machine);
  await machine.jsonOfEach(`
    ottla clear --schemas --reseed
    ottla seed kafka.yaml
  `);
  await machine.http('POST /ottla/v1/clear', { body: { schemas: true } });
  await machine.http('POST /ottla/v1/seed', { body: { topics: [{ name: 'more', records: ['first'] }] } });
  delete machine.env['OTTLA_URL'];
  await realKafka(machine);
  await broker.stop();
  await cluster(machine);
}

async function records(machine: Machine): Promise<void> {
  await machine.http('POST /ottla/v1/topics', {
    body: { name: 'new', partitions: 2, configs: { 'retention.ms': -1 } },
  });
  const record = { key: 'k', valueBytes: 'dg==', headers: { h: 'x' }, partition: 0 };
  await machine.http('POST /ottla/v1/topics/new/records', { body: { records: [record] } });
  await machine.run('ottla produce $AT orders --input json', { input: '[\n  {"key": "k", "value": "v"}\n]\n' });
  await machine.run('ottla produce $AT orders --encoding binary', { input: 'raw\r\n' });
  await machine.json('ottla wait --topic orders --count 2 --timeout 1m30s --output json');
  const reads = `/topics /topics/new/records /topics/new/records?count=1&timeoutMs=60000 /groups/audit?lag=0&timeoutMs=60000
    /client-options /refusals`;
  for (const path of ['', ...reads.split(/\s+/)]) await machine.http(`GET /ottla/v1${path}`);
  await machine.http('DELETE /ottla/v1/topics/new');
  // The description has the name of every field of every call, but its texts and its layout may change.
  const description = await fetch(machine.expand('http://$BROKER/ottla/v1/openapi.json'));
  const { paths } = (await description.json()) as { paths: Record<string, object> };
  for (const [path, methods] of Object.entries(paths)) machine.seen.add(`call ${path}`, Object.keys(methods));
}

async function faults(machine: Machine): Promise<void> {
  await machine.jsonOfEach(`
    ottla wait --fault 1 --hits 1
    ottla fault add --api Fetch --topic orders --partition 0 --client-id none --delay 2s --when after --skip 1 --chance 25% --seed 7
    ottla fault list
    ottla fault remove 2
    ottla requests --api Produce --topic orders --last 1
  `);
  const body = { api: 'OffsetCommit', group: 'none', error: 'REBALANCE_IN_PROGRESS', times: 2 };
  await machine.http('POST /ottla/v1/faults', { body });
  for (const path of ['/faults', '/faults/1?hits=1', '/requests?api=Produce&last=1', '/doctor'])
    await machine.http(`GET /ottla/v1${path}`);
  for (const path of ['/faults/3', '/faults']) await machine.http(`DELETE /ottla/v1${path}`);
}

async function forcedActions(machine: Machine): Promise<void> {
  const kafka = new Kafka({
    clientId: 'worker',
    brokers: [machine.expand('$BROKER')],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 20, retries: 12 },
  });
  const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 100, maxWaitTimeInMs: 100 });
  const producer = kafka.producer({ transactionalId: 'pay', transactionTimeout: 600_000 });
  try {
    await consumer.subscribe({ topic: 'orders' });
    await consumer.run({ eachMessage: async () => {} });
    await machine.json('ottla wait --group billing --members 1 --output json');
    await machine.http('POST /ottla/v1/groups/billing/rebalance', { body: {} });
    await machine.http('GET /ottla/v1/groups/billing?members=1&timeoutMs=60000');
    await machine.json('ottla force expire-member billing --client-id worker --output json');
    await producer.connect();
    await (await producer.transaction()).send({ topic: 'orders', messages: [{ value: 'open' }] });
    await machine.json('ottla force expire-transaction pay --output json');
  } finally {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
  }
  await machine.jsonOfEach(`
    ottla force compact prices --after 1d
    ottla force retention orders --after 2w
    ottla force move-leader orders 0 1
  `);
  await machine.http('POST /ottla/v1/topics/prices/compact', { body: { afterMs: 1000 } });
  await machine.http('POST /ottla/v1/topics/orders/apply-retention', { body: { after: '8d' } });
  await machine.http('POST /ottla/v1/topics/orders/partitions/0/move-leader', { body: { node: 1 } });
}

async function registry(machine: Machine): Promise<void> {
  await machine.http('POST /contexts/.shop/subjects/a/versions', { body: { schema: '"string"' } });
  await machine.http('PUT /config/other-name', { body: { alias: 'items-value' } });
  await machine.http('PUT /config/:.__GLOBAL:', { body: { compatibilityGroup: 'major' } });
  for (const path of [
    '/subjects/:.shop:a/versions/-1',
    '/subjects/other-name/versions/1',
    '/schemas/ids/1?fetchMaxId=true',
  ])
    await machine.http(`GET ${path}`);
}

async function realKafka(machine: Machine): Promise<void> {
  machine.env['OTTLA_USE'] = machine.expand('$BROKER');
  machine.values['NODE'] = process.execPath;
  const printed = await machine.run('ottla exec --topic own -- $NODE -p process.env.KAFKA_BOOTSTRAP_SERVERS');
  assert.equal(printed, machine.expand('$BROKER\n'));
  delete machine.env['OTTLA_USE'];
}

async function cluster(machine: Machine): Promise<void> {
  const { bootstrapServers } = await machine.json<{ bootstrapServers: string }>(
    'ottla cluster start --brokers 1 --port 0 --containers --allow-control --like-kafka --seed kafka.yaml --detach --output json',
  );
  machine.values['BROKER'] = bootstrapServers;
  await machine.http('GET /ottla/v1/nodes');
  await machine.http('POST /ottla/v1/nodes/heal', { body: {} });
}
