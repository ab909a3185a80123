/** Goal: with a read-only profile, every command that would change something ends with one sentence, and all others work. */
import { expect, test } from 'vitest';
import { ottla } from '../support/ottla.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { ToolFixture } from '../support/tool-fixture.ts';
import { InteractiveIo, TestIo, type ToolResult } from '../support/tool-io.ts';
import { until } from '../support/wait.ts';

let bench: ToolFixture;
let readOnly: string;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 2 }], true);
  await bench.produce('orders', 1, 3);
  await run('consume orders -g billing -n 2', new TestIo(), bench.file('plain.properties', ''));
  readOnly = bench.file('read-only.properties', 'ottla.read.only=staging\n');
  const place = { topic: 'orders', partition: 1 };
  bench.file('ends.json', JSON.stringify({ version: 1, partitions: [{ ...place, offset: 1 }] }));
  bench.file('plan.json', JSON.stringify({ version: 1, partitions: [{ ...place, replicas: [1] }] }));
  bench.file('seed.json', JSON.stringify({ topics: [{ name: 'seeded' }] }));
  return () => bench.close();
});

/** `@` stands for the options that name the cluster; without it they come last. */
function run(line: string, io = new TestIo(), file = readOnly): Promise<ToolResult> {
  const cluster = ['--bootstrap-server', bench.broker.bootstrapServers, '--command-config', file];
  const words = (line.includes('@') ? line : `${line} @`).split(' ').flatMap((word) => (word === '@' ? cluster : word));
  const calledAs = words[0]?.startsWith('kafka-') ? words[0] : 'ottla';
  return ottla(words, { io, cwd: bench.directory, calledAs });
}

const CHANGES = [
  'topics create new',
  'topics alter orders -p 3',
  'topics alter orders -c retention.ms=1d',
  'topics empty orders',
  'topics delete orders',
  'groups reset billing --to start -y',
  'groups delete billing',
  'produce orders',
  'produce',
  'consume missing -g billing',
  'consume orders -g billing',
  'seed seed.json',
  'clear',
  'force compact orders',
  'fault remove --all',
  'kafka-topics --create --topic new',
  'kafka-topics --alter --topic orders --partitions 3',
  'kafka-topics --delete --topic orders',
  'kafka-configs --alter --topic orders --add-config retention.ms=1',
  'kafka-configs --alter --user anna --add-config producer_byte_rate=1',
  'kafka-configs --alter --user anna --add-config SCRAM-SHA-256=[password=secret]',
  'kafka-acls --remove --force --allow-principal User:anna --topic orders --operation Read',
  'kafka-client-metrics --alter --name m --interval 1000',
  'kafka-cluster unregister --id 7',
  'kafka-consumer-groups --delete --group billing',
  'kafka-consumer-groups --delete-offsets --group billing --topic orders',
  'kafka-consumer-groups --reset-offsets --group billing --all-topics --to-earliest --execute',
  'kafka-share-groups --reset-offsets --group queue --topic orders --to-earliest --execute',
  'kafka-streams-application-reset --application-id billing --input-topics orders',
  'kafka-delegation-tokens --create --max-life-time-period -1',
  'kafka-delete-records --offset-json-file ends.json',
  'kafka-features @ downgrade --feature group.version=0',
  'kafka-leader-election --election-type preferred --all-topic-partitions',
  'kafka-metadata-quorum @ remove-controller -i 7 -d AAAAAAAAAAAAAAAAAAAAAQ',
  'kafka-reassign-partitions --execute --reassignment-json-file plan.json',
  'kafka-transactions @ abort --topic orders --partition 1 --producer-id 1 --producer-epoch 0 --coordinator-epoch 0',
  'kafka-console-producer --topic orders',
  'kafka-console-consumer --topic orders --group billing',
  'kafka-console-share-consumer --topic orders',
  'kafka-producer-perf-test --topic orders --num-records 1 --record-size 1 --throughput -1',
  'kafka-consumer-perf-test --topic orders --num-records 1',
  'kafka-share-consumer-perf-test --topic orders --num-records 1',
  'kafka-e2e-latency --topic new --num-records 1 --producer-acks 1 --record-size 1',
  'kafka-verifiable-producer --topic orders --max-messages 1',
  'kafka-verifiable-consumer --topic orders --group-id billing',
  'kafka-verifiable-share-consumer --topic orders --group-id queue',
];

const READINGS = [
  'topics',
  'topics describe orders --exact',
  'groups',
  'groups billing',
  'groups reset billing --to start --dry-run',
  'consume orders -e',
  'doctor',
  'ready',
  'fault list',
  'kafka-topics --describe',
  'kafka-configs --describe --topic orders',
  'kafka-consumer-groups --describe --group billing',
  'kafka-consumer-groups --reset-offsets --group billing --all-topics --to-earliest --dry-run',
  'kafka-get-offsets',
  'kafka-log-dirs --describe',
  'kafka-features @ describe',
  'kafka-metadata-quorum @ describe --status',
  'kafka-transactions @ list',
];

const SENTENCE = /^[\w -]+: the profile "staging" is read-only, so ottla does not [\w ]+\.?$/;

/** The state of the topics and groups, with Kafka's own topics. */
async function everything(): Promise<string[]> {
  const lines = ['kafka-topics --describe', 'kafka-get-offsets', 'kafka-consumer-groups --describe --all-groups'];
  return Promise.all(lines.map(async (line) => (await run(line)).stdout));
}

test.each(CHANGES)('%s is rejected', async (line) => {
  const before = await everything();
  // Nobody types at this terminal, so a command that waits for its input would hang.
  for (const io of [new TestIo(), new InteractiveIo()]) {
    const { code, stdout, stderr } = await run(line, io);
    expect(stderr.trimEnd().split('\n').at(-1)).toMatch(SENTENCE);
    expect((stdout + stderr).match(/read-only|Exception/g)).toEqual(['read-only']);
    expect(code).toBe(1);
  }
  expect(await everything()).toEqual(before);
});

test.each(READINGS)('%s works', async (line) => {
  const { code, stdout, stderr } = await run(line);
  expect(stdout + stderr).not.toMatch(/read-only,|Error/);
  expect(code).toBe(0);
});

test('the rejection is the error of the JSON answer', async () => {
  for (const line of ['topics delete orders', 'kafka-topics --delete --topic orders']) {
    const { stdout } = await run(`${line} --output json`);
    const outcome = line.startsWith('topics') && { outcome: 'refused' };
    expect(JSON.parse(stdout)).toMatchObject({
      error: expect.stringContaining('"staging" is read-only'),
      code: 'READ_ONLY',
      ...outcome,
    });
  }
});

test('kafka-console-consumer reads without a group, and creates no topic', async () => {
  const before = await everything();
  for (const source of ['--topic orders', '--include ord.*'])
    expect((await run(`kafka-console-consumer ${source} --from-beginning --max-messages 3`)).stdout).toBe(
      'v0\nv1\nv2\n',
    );
  await run('kafka-console-consumer --topic missing --timeout-ms 50');
  await run('kafka-console-consumer --topic missing --partition 0 --timeout-ms 50');
  expect(await everything()).toEqual(before);
});

test("kafka-console-consumer does not join the group of a profile's settings, and says so", async () => {
  const file = bench.file('with-group.properties', 'ottla.read.only=staging\ngroup.id=billing\n');
  const { stdout, stderr } = await run(
    'kafka-console-consumer --topic orders --from-beginning --max-messages 1',
    new TestIo(),
    file,
  );
  expect([stdout, stderr]).toEqual(['v0\n', expect.stringContaining('group.id has no effect')]);
});

test('kafka-console-consumer waits for a topic', async () => {
  const io = new TestIo();
  const reading = run('kafka-console-consumer --topic later --from-beginning --max-messages 1', io);
  await until('the topic is missed', () => io.stderr.text.includes('UNKNOWN_TOPIC'));
  await bench.produce('later', 0, 1);
  expect((await reading).stdout).toBe('v0\n');
});

test('the server of ottla ui rejects every change, and tells its web UI', async () => {
  const before = await everything();
  const io = new TestIo();
  const serving = run('ui --port 0', io);
  await until('the page is served', () => io.isInterruptible);
  const url = /http:\S+/.exec(io.stdout.text)?.[0];
  const send = (method: string, path: string, body: object = {}) =>
    fetch(url + path, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
  expect(await (await fetch(`${url}/_/hello`)).json()).toMatchObject({ name: 'staging', readOnlyProfile: 'staging' });
  expect(await (await fetch(`${url}/subjects`)).json()).toEqual([]);
  for (const [method, path] of [
    ['POST', '/_/topics'],
    ['PUT', '/_/topics/orders/configs'],
    ['DELETE', '/_/topics/orders'],
    ['POST', '/_/records'],
    ['POST', '/_/groups/billing/offsets'],
    ['DELETE', '/_/groups/billing'],
    ['POST', '/subjects/orders-value/versions'],
    ['POST', '/ottla/v1/clear'],
  ] as const) {
    const response = await send(method, path);
    expect([response.status, await response.text()]).toEqual([403, expect.stringContaining('is read-only')]);
  }
  expect((await send('POST', '/_/records/transactions', { records: [] })).status).toBe(200);
  const page = { query: '', nowMs: 0, offsets: {}, direction: 'newer' };
  expect((await send('POST', '/_/records/page', page)).status).toBe(200);
  expect((await send('POST', '/_/records/rows', { ...page, records: [] })).status).toBe(200);
  io.interrupt('SIGINT');
  await serving;
  expect(await everything()).toEqual(before);
});
