/** Command lines and HTTP calls that 0.4.0 added. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { freePort, repository } from '../../../support/processes.ts';
import type { Machine } from '../harness.ts';

const SEED = `{
  // The timestamp is in seconds, so the seed gets a warning.
  "topics": [{ "name": "events", "configs": { "retention.ms": -1 }, "records": [{ "value": "old", "timestamp": 1700000000 }] },],
}`;

export async function commands(machine: Machine): Promise<void> {
  assert.match(await machine.run('ottla help --all'), /^ {2}groups /m);
  await flagsOfGroups(machine);
  await withDaemon(machine, async () => {
    await topics(machine);
    await records(machine);
    await groups(machine);
  });
  await insideExec(machine);
  await composeUp(machine);
  await coordinators(machine);
  await seedsAndStates(machine);
  await machine.run('ottla compose down');
}

/** Notes the flags of each verb. read-package.ts leaves them out, because it takes `ottla groups` for kafka-groups. */
async function flagsOfGroups(machine: Machine): Promise<void> {
  machine.env['NODE_OPTIONS'] = `--require ${JSON.stringify(join(repository, 'test/e2e/releases/list-options.cjs'))}`;
  const { stdout, stderr } = await machine.attempt('ottla groups --help');
  delete machine.env['NODE_OPTIONS'];
  const verbs: [string, string[]][] = JSON.parse(`${stdout}${stderr}`.split('\nOPTIONS ')[1] ?? '');
  for (const [verb, flags] of verbs) machine.seen.add(`flags ottla groups${verb}`, flags);
}

/** Runs `use` with a single broker. In a cluster, the daily commands would leave out the numbers of a broker that answers late. */
async function withDaemon(machine: Machine, use: () => Promise<void>): Promise<void> {
  machine.values['BROKER'] = `localhost:${await freePort()}`;
  const properties = 'node.id=40\nlisteners=PLAINTEXT://$BROKER\nlog.dirs=data\noffsets.topic.num.partitions=1\n';
  machine.write('server.properties', properties);
  machine.env['LOG_DIR'] = join(machine.cwd, 'logs');
  try {
    await machine.run('kafka-server-start -daemon server.properties');
    assert.ok(existsSync(join(machine.cwd, 'logs/kafkaServer.out')));
    await use();
  } finally {
    await machine.attempt('kafka-server-stop --node-id=40');
  }
}

/** Inside `ottla exec`, record counts are exact, and the settings may come from an application's file. 0.5.0 broke both. */
async function insideExec(machine: Machine): Promise<void> {
  if (machine.build.name === '0.5.0') return;
  Object.assign(machine.values, { NODE: process.execPath, BIN: join(machine.build.root, 'bin') });
  machine.write('app.properties', 'application.id=shop\napplication.server=localhost:7070\nserver.port=8080\n');
  machine.write(
    'count.sh',
    `for i in 1 2; do
      "$NODE" "$BIN/kafka-producer-perf-test" --topic paid --num-records 3 --record-size 1 --throughput -1 \\
        --transactional-id pay --transaction-duration-ms 600000 --bootstrap-server "\${KAFKA_BOOTSTRAP_SERVERS}" >&2
    done
    "$NODE" "$BIN/ottla" wait --topic paid --count 6 --timeout 1m >&2
    "$NODE" "$BIN/ottla" topics paid --command-config app.properties --output json`,
  );
  const [{ records, isEstimate }] = JSON.parse(await machine.run('ottla exec --topic paid -- sh -e count.sh'));
  assert.deepEqual([records, isEstimate ?? false], [6, false]);
}

/** Starts two brokers, because a coordinator needs another broker to move to. */
async function composeUp(machine: Machine): Promise<void> {
  const ports = [await freePort(), await freePort()];
  const controllerPort = await freePort();
  const [first, second] = ports.map((port, index) => ({
    image: 'ottla',
    ports: [`${port}:${port}`],
    environment: {
      KAFKA_NODE_ID: index + 1,
      KAFKA_PROCESS_ROLES: index === 0 ? 'broker,controller' : 'broker',
      KAFKA_LISTENERS: `PLAINTEXT://:${port}${index === 0 ? `,CONTROLLER://:${controllerPort}` : ''}`,
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://localhost:${port}`,
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_CONTROLLER_QUORUM_VOTERS: `1@first:${controllerPort}`,
      KAFKA_BROKER_SESSION_TIMEOUT_MS: 60_000,
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: 1,
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 2,
      KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS: 1,
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 2,
    },
  }));
  machine.write('compose.yaml', JSON.stringify({ services: { first, second } }));
  await machine.run('ottla compose up -d --allow-control');
  machine.values['BROKER'] = `localhost:${ports[0]}`;
}

async function topics(machine: Machine): Promise<void> {
  await machine.jsonOfEach(`
    ottla topics create orders spare -b $BROKER -p 1 -r 1 -c retention.ms=1d --if-not-exists
    ottla topics alter spare -b $BROKER -p 2 -c retention.bytes=100MB --delete-config retention.ms
    ottla topic add-partitions spare --num 1 --brokers $BROKER
    ottla topics delete spare missing -b $BROKER --if-exists
  `);
}

async function records(machine: Machine): Promise<void> {
  await machine.run('ottla produce orders -b $BROKER -p 0 -K : -H via=web -X acks=all', { input: 'anna:tea\n' });
  await machine.run('ottla produce -t orders -b $BROKER --input json', { input: '[{"value": "milk"}, /* end */]' });
  const printed = await machine.run("ottla consume orders -b $BROKER -p 0 -o 0 -n 1 -e -f '%t %p:%o %k %s %S %h\\n'");
  assert.equal(printed, 'orders 0:0 anna tea 3 via=web\n');
  const limited = await machine.http<{ records: unknown[] }>(
    'GET /ottla/v1/topics/orders/records?limit=1&maxBytes=100000',
  );
  assert.equal(limited.records.length, 1);
}

async function groups(machine: Machine): Promise<void> {
  await machine.jsonOfEach(`
    ottla groups reset billing -b $BROKER -t orders:0 --to start --create -y
    ottla group seek billing -b $BROKER --shift-by 1 --execute
    ottla groups reset copy -b $BROKER --to-group billing --create --dry-run
    ottla groups list -b $BROKER
    ottla groups describe billing -b $BROKER
    ottla topics list -b $BROKER
    ottla topics describe orders -b $BROKER -c
    ottla doctor -b $BROKER -g billing
    ottla groups delete billing missing -b $BROKER --if-exists
  `);
}

async function coordinators(machine: Machine): Promise<void> {
  const seed = { topics: ['orders'], groups: [{ id: 'billing', offsets: { orders: 'latest' } }] };
  await machine.http('POST /ottla/v1/seed', { body: seed });
  const kafka = new Kafka({
    brokers: [machine.expand('$BROKER')],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 20, retries: 12 },
  });
  const producer = kafka.producer({ transactionalId: 'pay' });
  try {
    await producer.connect();
    await (await producer.transaction()).abort();
  } finally {
    await producer.disconnect();
  }
  await machine.jsonOfEach(`
    ottla requests $AT --api InitProducerId --transactional-id pay --last 1
    ottla fault add $AT --api EndTxn --transactional-id pay --error 16
    ottla force move-coordinator billing $AT
    ottla force move-transaction-coordinator pay 2 $AT
  `);
  await machine.http('POST /ottla/v1/groups/billing/move-coordinator', { body: { node: 1 } });
  await machine.http('POST /ottla/v1/transactions/pay/move-coordinator', { body: {} });
}

async function seedsAndStates(machine: Machine): Promise<void> {
  const remember = async (body: object) =>
    (await machine.http<{ state: string }>('POST /ottla/v1/states', { body })).state;
  const base = await remember({});
  machine.write('seed.json', SEED);
  await machine.json('ottla seed seed.json $AT --output json');
  const since = await remember({});
  await machine.http('PUT /ottla/v1/seed/uploads/prices?position=0', { body: { value: '1' } });
  const text = 'topics: [{ name: prices, recordsFile: prices.jsonl }]';
  await machine.http('POST /ottla/v1/seed', { body: { source: { text, uploads: { 'prices.jsonl': 'prices' } } } });
  machine.values['STATE'] = await remember({ base, since });
  await machine.http('POST /ottla/v1/states/$STATE/restore', { body: { keepMembers: true, timeoutMs: 60_000 } });
  const { topics } = await machine.http<{ topics: string[] }>('GET /ottla/v1/topics');
  assert.deepEqual(topics.toSorted(), ['orders', 'prices']);
}
