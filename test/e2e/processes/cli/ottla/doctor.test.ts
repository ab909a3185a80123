/** Goal: `ottla doctor` says what is wrong in words, with a command to paste, and tells scripts the result by its exit code. */

import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ConfigResourceType, describeConfigs } from '../../../../../src/client/admin/configs.ts';
import { alterConsumerGroupOffsets } from '../../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../../src/client/index.ts';
import { SERVES_HTTP_CONFIG } from '../../../../../src/common/base/client-ids.ts';
import { type Broker, startBroker } from '../../../../../src/index.ts';
import { registerNode } from '../../../../../src/instances/running-nodes.ts';
import { OPERATIONS_PATH } from '../../../../../src/services/test-api/remote.ts';
import type { Diagnosis } from '../../../../../src/services/web-ui/api.ts';
import { ottla as spawnOttla } from '../../../../support/built-ottla.ts';
import { fastForwardClock } from '../../../../support/fast-forward-clock.ts';
import { createKafka } from '../../../../support/kafkajs.ts';
import { type OttlaOptions, ottla } from '../../../../support/ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';
import { isolatedInstancesEnv } from '../../../../support/system.ts';

let directory: string;
let env: Record<string, string>;
beforeAll(() => {
  directory = createTempDir();
  env = isolatedInstancesEnv(directory);
});
afterAll(() => removeTempDir(directory));

const run = (address: string, argv: readonly string[] = [], options: OttlaOptions = {}) =>
  ottla(['doctor', ...argv], { address, env, columns: 100, ...options });

describe('a broker that answers', () => {
  let broker: Broker;
  beforeAll(async () => {
    broker = await startBroker({
      page: true,
      keepAlive: true,
      topics: [{ name: 'orders', records: ['a', 'b'] }, 'payments'],
    });
    // The first request loads the page, which takes seconds while tests compile it.
    await fetch(`${broker.url}/_/hello`);
    await fetch(`${broker.url}${OPERATIONS_PATH}account`, { method: 'POST', body: '{}' });
  });
  afterAll(() => broker.close());

  test('all is well: exit code 0, and one line', async () => {
    const { code, stdout, stderr } = await run(broker.bootstrapServers);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^All is well\. \d+ checks passed; --output json lists them\.\n$/);
  });

  test('a group that waits for its application is a warning, which is no failure', async () => {
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
    client.close();
    const { code, stdout } = await run(broker.bootstrapServers, ['--group', 'invoices']);
    expect(code).toBe(0);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(
      /^Warning Group invoices has no active members\. Lag: 2.*\. in orders-0 To see the record at offset 0: ottla consume .* --offset 0 --max 1 $/,
    );
    const told = await run(broker.bootstrapServers, ['--output', 'json']);
    expect(JSON.parse(told.stdout).verdicts).toMatchObject([
      { group: 'invoices', kind: 'stopped', lag: 2, sentence: expect.stringContaining('has no active members') },
    ]);
    expect((await run(broker.bootstrapServers, ['--topic', 'payments'])).stdout).toMatch(
      /^All is well.*\nWithout --group and --topic, the doctor shows 1 more problem or warning\.\n$/,
    );
    expect((await run(broker.bootstrapServers, ['--topic', 'orders'])).stdout).toContain('invoices');
  });

  test('a broker without its web UI does not invite HTTP, and the summary says less', async () => {
    const plain = await startBroker({ page: false, topics: [{ name: 'orders', records: ['a', 'b'] }] });
    onTestFinished(() => plain.close());
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', plain.bootstrapServers]]));
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
    const [configs] = await describeConfigs(client, [{ type: ConfigResourceType.BROKER, name: '' }], {
      names: [SERVES_HTTP_CONFIG],
    });
    client.close();
    expect(configs).toMatchObject({ error: undefined, entries: [] });
    const { stdout } = await run(plain.bootstrapServers);
    expect(stdout.replace(/\s+/g, ' ')).toContain('Its application is stopped, or it uses assign() and commits later.');
  });

  test.each([
    ['--group', 'invoces', 'There is no group invoces; did you mean invoices?'],
    ['--topic', 'ordrs', 'There is no topic ordrs; did you mean orders?'],
    ['--group', 'shipping', 'There is no group shipping.'],
  ])('%s %s does not exist: exit code 1', async (option, name, sentence) => {
    const { code, stdout } = await run(broker.bootstrapServers, [option, name]);
    expect(code).toBe(1);
    expect(stdout).toContain(`Problem\n  ${sentence}\n`);
    expect(stdout).not.toContain('All is well');
  });

  test('kafka-consumer-groups adds the sentence for a person at a terminal, and nothing in a pipe', async () => {
    const argv = [
      'kafka-consumer-groups',
      '--bootstrap-server',
      broker.bootstrapServers,
      '--describe',
      '--group',
      'invoices',
    ];
    const sentence = 'Group invoices has no active members. Lag: 2';
    expect((await ottla(argv, { terminal: true })).stdout).toContain(`  ${sentence}`);
    const { stdout } = await ottla(argv);
    expect(stdout).toContain('orders');
    expect(stdout).not.toContain(sentence);
  });

  test('kafka-consumer-groups does not wait long for a frozen broker after its table', async () => {
    const frozen = createServer();
    await new Promise<void>((resolve) => frozen.listen(0, '127.0.0.1', resolve));
    const bootstrapServers = `127.0.0.1:${(frozen.address() as AddressInfo).port}`;
    const { clusterId } = broker;
    const forget = registerNode(env, { nodeId: 2, clusterId, bootstrapServers, roles: ['broker'], startedAtMs: 0 });
    const argv = [
      'kafka-consumer-groups',
      '--bootstrap-server',
      broker.bootstrapServers,
      '--describe',
      '--group',
      'invoices',
    ];
    const { stdout } = await ottla(argv, { env, terminal: true });
    forget();
    frozen.close();
    expect(stdout).toContain('Group invoices has no active members');
  });

  test('a mistake that only the broker saw is a problem: exit code 1, also as JSON', async () => {
    const { nodeId, clusterId, bootstrapServers, port } = broker;
    const forget = registerNode(env, { nodeId, clusterId, bootstrapServers, roles: ['broker'], startedAtMs: 0 });
    const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false });
    await new Promise((resolve) => socket.on('error', resolve));
    const { code, stdout } = await run(bootstrapServers, ['--output', 'json']);
    forget();
    expect(code).toBe(1);
    const { findings, checked } = JSON.parse(stdout) as Diagnosis;
    expect(findings[0]).toMatchObject({ rule: 'tls-client', severity: 'problem' });
    expect(checked).toContain('no client is too old for Kafka 4');
    expect(checked).not.toContain('clients and listeners agree on TLS');
  });
});

describe('no broker answers: exit code 2, and the reason', () => {
  const clock = fastForwardClock();
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });
  const listen = async (server: Server): Promise<string> => {
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };

  test('nothing listens', async () => {
    const port = await freePort();
    const { code, stdout } = await run(`localhost:${port}`);
    expect(code).toBe(2);
    expect(stdout).toBe(
      `Problem\n  Nothing listens at localhost:${port}: the broker does not run.\n\n  To start a broker:\n  ottla start --port ${port}\n\n`,
    );
  });

  test('a port that says nothing is not said to need authentication, but one that hangs up is', async () => {
    const silent = await listen(createServer((socket) => socket.on('error', () => {})));
    const closing = await listen(createServer((socket) => socket.on('error', () => {}).on('data', () => socket.end())));
    const [frozen, rejecting] = await Promise.all([run(silent, [], { clock }), run(closing, [], { clock })]);
    expect(frozen.code).toBe(2);
    expect(frozen.stdout).toContain(`${silent} accepts connections and then says nothing.`);
    expect(frozen.stdout).not.toContain('authentication');
    expect(rejecting.stdout).toContain('authentication');
  });

  test('an HTTP server, and a host that does not exist', async () => {
    const http = await listen(createHttpServer((_request, response) => response.end('hello')));
    const { code, stdout } = await run(http);
    expect({ code, stdout }).toEqual({
      code: 2,
      stdout: `Problem\n  ${http} is an HTTP server, and not a Kafka broker.\n\n`,
    });
    expect((await run('no-such-host.invalid:9092')).stdout).toContain('There is no host named no-such-host.invalid.');
  });
});

test.each([
  ['nobody.invalid:9092', 'does not resolve here'],
  ['127.0.0.1:1', 'is unreachable from here'],
])('a broker that advertises %s is not called silent', async (address, why) => {
  await using broker = await startBroker({ config: { 'advertised.listeners': `PLAINTEXT://${address}` } });
  const { code, stdout } = await run(`127.0.0.1:${broker.port}`, ['--output', 'json']);
  expect(code).toBe(1);
  expect(JSON.parse(stdout).findings).toMatchObject([
    { sentence: expect.stringContaining(`Broker 1 advertises ${address}, which ${why}.`) },
    { rule: 'not-examined', severity: 'note' },
    { rule: 'clients-not-examined', severity: 'note' },
  ]);
});

test('a broker that advertises the address of another cluster is reported', async () => {
  await using other = await startBroker();
  await using broker = await startBroker({
    config: { 'advertised.listeners': `PLAINTEXT://${other.bootstrapServers}` },
  });
  const { code, stdout } = await run(`127.0.0.1:${broker.port}`, ['--output', 'json']);
  expect(code).toBe(1);
  expect(JSON.parse(stdout).findings).toMatchObject([{ rule: 'other-cluster' }]);
});

test('a pipe gets no status line while the doctor watches a group', async () => {
  const broker = await startBroker({ keepAlive: true, topics: [{ name: 'orders', records: ['a'] }] });
  const kafka = createKafka(broker.bootstrapServers);
  const consumer = kafka.consumer({ groupId: 'slow' });
  onTestFinished(() => consumer.disconnect().finally(() => broker.close()));
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '0' }]);
  const { stderr } = await spawnOttla('ottla', ['doctor', '--bootstrap-server', broker.bootstrapServers]);
  expect(stderr).toBe('');
}, 120_000);
