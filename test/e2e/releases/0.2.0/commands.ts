/** Command lines and HTTP calls that 0.2.0 added. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import { freePort } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import type { Machine } from '../harness.ts';

export async function commands(machine: Machine): Promise<void> {
  const broker = await machine.serve('--ephemeral --verbose --topic orders --topic jobs --topic paid');
  await clients(machine);
  await machine.http('GET /_/doctor');
  await tools(machine);
  await registry(machine);
  await page(machine);
  await broker.stop();
  await security(machine);
  await compose(machine);
}

async function tools(machine: Machine): Promise<void> {
  await machine.run('ottla ready $AT --wait 30s --topic orders');
  await machine.run('ottla produce $AT orders --key-separator : --header h=1', { input: 'a:1\nb:2\n' });
  await machine.run('ottla produce $AT jobs --input json', { input: '{"key":"k","value":"v"}\n' });
  await machine.run(
    'kafka-producer-perf-test $AT --topic paid --num-records 1 --record-size 5 --throughput -1 --transactional-id pay',
  );
  await until('the transaction is complete', async () =>
    (await machine.run('kafka-transactions $AT list')).includes('CompleteCommit'),
  );
  machine.env['OTTLA_BOOTSTRAP_SERVERS'] = machine.expand('$BROKER');
  assert.equal(
    JSON.parse(await machine.run('ottla consume orders --exit --key b --since 1d --output json')).value,
    '2',
  );
  delete machine.env['OTTLA_BOOTSTRAP_SERVERS'];
  await machine.jsonOfEach(`
    ottla consume $AT orders --group billing --max 2
    ottla topics $AT orders
    kafka-transactions $AT list
    kafka-transactions $AT describe --transactional-id pay
    kafka-share-groups $AT --reset-offsets --group workers --topic jobs --to-earliest --execute
    kafka-share-groups $AT --describe --group workers
    kafka-share-groups $AT --describe --group workers --state
    kafka-share-groups $AT --list
    kafka-streams-groups $AT --list
    ottla topics empty $AT jobs
  `);
  await machine.json('ottla doctor $AT --group none --output json', { code: 1 });
}

async function registry(machine: Machine): Promise<void> {
  const body = {
    schema: '{"type":"record","name":"A","fields":[{"name":"n","type":"int"}]}',
    metadata: { properties: { owner: 'shop' } },
  };
  const { guid } = await machine.http<{ guid: string }>('POST /subjects/a/versions', { body });
  machine.values['GUID'] = guid;
  for (const path of ['/subjects/a', '/compatibility/subjects/a/versions', '/compatibility/subjects/a/versions/1'])
    await machine.http(`POST ${path}`, { body });
  for (const subject of ['', '/a']) {
    await machine.http(`PUT /config${subject}`, { body: { compatibility: 'FULL' } });
    await machine.http(`PUT /mode${subject}`, { body: { mode: 'READWRITE' } });
  }
  const reads = `/subjects /subjects/a/metadata?key=owner&value=shop /subjects/a/versions /subjects/a/versions/1
    /subjects/a/versions/1/schema /subjects/a/versions/1/referencedby /schemas /schemas/types /schemas/ids/1 /schemas/ids/1/schema
    /schemas/ids/1/subjects /schemas/ids/1/versions /schemas/guids/$GUID /schemas/guids/$GUID/ids /config /config/a /mode /mode/a
    /contexts /associations/resources/n/a /associations/resources/1 /associations/subjects/a /v1/metadata/id /v1/metadata/version`;
  for (const path of reads.split(/\s+/)) await machine.http(`GET ${path}`);
  for (const path of ['/config/a', '/config', '/mode/a', '/subjects/a/versions/1', '/subjects/a?permanent=true'])
    await machine.http(`DELETE ${path}`);
}

async function page(machine: Machine): Promise<void> {
  const metrics = await machine.http<string>('GET /metrics');
  machine.seen.add('metrics', metrics.match(/(?<=^# TYPE )\S+/gm) ?? []);
  const reads = `/ /healthz /readyz /_/hello /_/topics /_/records/orders/0/0 /_/records/orders/0/0/readers
    /_/records/paid/0/0/transaction /_/records/export?q=topic:orders /_/groups/workers/deliveries /_/cluster/at?offset=20
    /_/doctor/groups/none`;
  for (const path of reads.split(/\s+/)) await machine.http(`GET ${path}`);
  const streams = {
    '/_/topics/live': 'topics',
    '/_/topics/orders/live': 'topic',
    '/_/groups/live': 'groups',
    '/_/groups/billing/live': 'group',
    '/_/cluster/live': 'cluster',
    '/_/records/live?q=topic:orders': 'history',
    '/_/records/search?q=topic:orders': 'records',
  };
  for (const [path, event] of Object.entries(streams)) await machine.http(`GET ${path}`, { event });
  const reset = { topic: null, partition: null, to: { kind: 'earliest' } };
  const changes = {
    'POST /_/topics': { name: 'new', partitionCount: 1, replicationFactor: null, configs: {} },
    'PUT /_/topics/new/configs': { 'retention.ms': '60000' },
    'POST /_/topics/new/partitions': { count: 2 },
    'POST /_/records': { topic: 'new', partition: 0, key: null, value: { text: 'v' }, headers: [], original: null },
    'POST /_/records/transactions': { records: [{ topic: 'paid', partition: 0, offset: 0, producerId: 0 }] },
    'POST /_/topics/new/empty': {},
    'DELETE /_/topics/new': undefined,
    'POST /_/groups/billing/offsets/preview': reset,
    'POST /_/groups/billing/offsets': reset,
    'DELETE /_/groups/billing': undefined,
  };
  for (const [route, body] of Object.entries(changes)) await machine.http(route, { body });
}

async function clients(machine: Machine): Promise<void> {
  const admin = new Kafka({
    clientId: 'shop',
    brokers: [machine.expand('$BROKER')],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
  }).admin();
  await admin.connect();
  try {
    await admin.listTopics();
    // The list leaves out a broker that answers late.
    const own = await until('the client is listed', async () => {
      const list = await machine.http<{ clients: { clientId: string; connectionId: string }[] }>(
        'GET /_/clients/live',
        { event: 'clients' },
      );
      return list.clients.find(({ clientId }) => clientId === 'shop');
    });
    machine.values['CONNECTION'] = encodeURIComponent(own.connectionId);
    await machine.http('GET /_/clients/$CONNECTION/live', { event: 'client' });
    await machine.http('GET /_/clients/$CONNECTION/export');
  } finally {
    await admin.disconnect();
  }
}

async function security(machine: Machine): Promise<void> {
  machine.env['OTTLA_USERS'] = 'admin:secret,shop:secret2';
  machine.values['NODE'] = process.execPath;
  const printed = await machine.run('ottla exec --tls --topic orders:2 -- $NODE -p Object.keys(process.env).join()');
  const added = printed
    .trim()
    .split(',')
    .filter((name) => !({ ...process.env, ...machine.env }[name] !== undefined || name.startsWith('OTTLA_EXEC')));
  machine.seen.add('variables of ottla exec', added);
  const broker = await machine.serve('--data-dir secured --tls --acls --override delegation.token.secret.key=key');
  delete machine.env['OTTLA_USERS'];
  machine.env['OTTLA_COMMAND_CONFIG'] = machine.expand('$DATA/client.properties');
  await machine.jsonOfEach(`
    kafka-acls $AT --add --allow-principal User:shop --operation Read --topic orders
    kafka-acls $AT --list
    kafka-acls $AT --remove --force --topic orders
    kafka-delegation-tokens $AT --command-config secured/client.properties --create --max-life-time-period -1
    kafka-delegation-tokens $AT --command-config secured/client.properties --describe
  `);
  delete machine.env['OTTLA_COMMAND_CONFIG'];
  await broker.stop();
}

async function compose(machine: Machine): Promise<void> {
  machine.values['PORT'] = await freePort();
  machine.write('compose.yml', 'services: { kafka: { image: apache/kafka, ports: ["$PORT:9092"], profiles: [all] } }');
  Object.assign(machine.env, { COMPOSE_PROFILES: 'all', COMPOSE_PROJECT_NAME: 'store' });
  for (const verb of ['config', 'up -d --wait --build', 'ps -a', 'ls', 'pause', 'unpause'])
    await machine.json(`ottla compose --output json ${verb}`);
  await machine.json('ottla compose ps --format json');
  await machine.json('ottla cluster list --output json');
  machine.values['BROKER'] = machine.expand('localhost:$PORT');
  await machine.http('POST /_/cluster/nodes/1', { body: { action: 'heal' } });
  assert.equal(await machine.run('ottla compose -p store port kafka 9092'), machine.expand('localhost:$PORT\n'));
  const create = 'kafka-topics --bootstrap-server kafka:9092 --create --topic a --output json';
  await machine.json(`ottla compose exec -T kafka ${create}`);
  assert.match(await machine.run('ottla compose logs --tail 100 kafka'), /ready/);
  for (const verb of ['kill', 'start', 'stop', 'rm -f']) await machine.json(`ottla compose --output json ${verb}`);
}
