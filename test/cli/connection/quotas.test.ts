/** Goal: commands finish under a quota, name it when time runs out, and keep the `client.id` by which quotas and routes are chosen. */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { clusters } from '../../server/broker/cluster-harness.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { until } from '../../support/wait.ts';
import { COMMAND_LINES, prepare, withOptions } from './command-lines.ts';

const clock = fastForwardClock();
const { startAll } = clusters(clock);
const run = ottlaWith({ clock, stdin: 'x\n' });

async function startNodes(...roleLists: string[]): Promise<string> {
  const properties = {
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': String(roleLists.length),
    'group.initial.rebalance.delay.ms': '0',
    'broker.heartbeat.interval.ms': '1000',
    'broker.session.timeout.ms': '600000',
    'controller.quorum.fetch.timeout.ms': '600000',
    'controlled.shutdown.enable': 'false',
  };
  const nodes = await startAll(roleLists.map((roles, i) => ({ id: i + 1, roles, properties })));
  return [...nodes.values()].map((node) => node.bootstrapServers).join();
}

/** Two brokers whose responses all have this throttle time. */
async function throttled(throttleTimeMs: number): Promise<DelayingProxy> {
  const addresses = await startNodes('broker,controller', 'broker');
  await prepare(run, addresses);
  const proxy = await DelayingProxy.start(addresses, { override: () => ({ throttleTimeMs }) });
  onTestFinished(() => proxy.close());
  return proxy;
}

test.each([1000, 6000])('every command finishes with a throttle time of %i ms', async (throttleTimeMs) => {
  const proxy = await throttled(throttleTimeMs);
  const options = ['--bootstrap-server', proxy.bootstrap, '-X', 'client.id=mine'];
  // A consumer would miss its heartbeats.
  const lines = COMMAND_LINES.filter(([line]) => throttleTimeMs === 1000 || !/-g |console-consumer/.test(line));
  const check = async ([line, stdout]: (typeof lines)[number]): Promise<void> => {
    const result = await run(withOptions(line, ...options));
    expect.soft(result.code, `${line}: ${result.stderr}${result.stdout}`).toBe(0);
    expect.soft(result.stdout, line).toMatch(stdout);
    expect.soft(result.stdout + result.stderr, line).not.toMatch(/not (?:answer|respond)|unreachable|WARNING/);
  };
  await Promise.all(lines.map(check));
  expect([...proxy.clientIds]).toEqual(['mine']);
});

test('a command whose time runs out names the quota', async () => {
  const { bootstrap } = await throttled(3_600_000);
  const lines = ['groups describe billing', 'topics describe orders', 'consume orders -e'];
  // A producer waits for the two minutes of delivery.timeout.ms.
  if (IS_FULL_RUN) lines.push('produce orders');
  const check = async (line: string): Promise<void> => {
    const { stderr } = await run(`${line} -X client.id=mine`, { address: bootstrap });
    expect.soft(stderr, line).toMatch(/throttles the client "mine" .* quota \(request_percentage\)/);
    expect.soft(stderr, line).not.toContain('has not answered');
  };
  await Promise.all([...lines, 'doctor', 'kafka-consumer-groups --describe --group billing'].map(check));
});

test("a pause does not extend the user's own timeout", async () => {
  const { bootstrap } = await throttled(6000);
  const { code, stderr } = await run('groups describe billing -X default.api.timeout.ms=3000', { address: bootstrap });
  expect([code, stderr]).toEqual([1, expect.stringContaining('request_percentage')]);
});

test('a throttled command does not search for the age of a lag, and says so', async () => {
  const proxy = await throttled(1000);
  expect((await run('groups describe billing', { address: proxy.bootstrap })).stderr).toContain('quota of this client');
  expect(proxy.takeTraffic().requests.ListOffsets).toBeLessThan(5);
});

/** Runs commands as a client for which the broker enforces these quotas. */
async function withQuotas(quotas: string) {
  const address = await startNodes('broker,controller');
  for (const line of ['topics create orders -p 1', `kafka-configs --alter --client mine --add-config ${quotas}`])
    expect(await run(line, { address })).toMatchObject({ code: 0 });
  return ottlaWith({ clock, address, args: ['-X', 'client.id=mine'] });
}

test('a producer and a consumer finish under byte-rate quotas', async () => {
  const limited = await withQuotas('producer_byte_rate=1000,consumer_byte_rate=2600');
  // The first record earns a pause of 15 s.
  const stdin = `${'a'.repeat(25_000)}\nb\n`;
  const oneByOne = '-X batch.size=1 -X max.in.flight.requests.per.connection=1';
  expect(await limited(`produce orders ${oneByOne}`, { stdin })).toMatchObject({ code: 0 });
  // The first consumer uses up the quota.
  for (let i = 0; i < 2; i++) expect(await limited('consume orders -e')).toMatchObject({ code: 0, stdout: stdin });
});

test('throttled producers end after delivery.timeout.ms, and report the records in flight as unknown', async () => {
  const limited = await withQuotas('producer_byte_rate=1');
  const stdin = `${'a'.repeat(20_000)}\n`.repeat(8);
  const settings = '-X batch.size=1 -X delivery.timeout.ms=6000 -X request.timeout.ms=5000';
  const check = async (line: string): Promise<void> => {
    const { code, stderr } = await limited(`${line} orders ${settings}`, { stdin });
    expect(code).toBe(1);
    // A lookup may be one of the five requests in flight.
    const [, unsent, unknown] =
      /(\d) of 8 records were not delivered, and it is unknown whether ([45]) of 8/.exec(stderr) ?? [];
    expect(Number(unsent) + Number(unknown), stderr).toBe(7);
    expect(stderr).toContain('allow more time with delivery.timeout.ms');
    expect(stderr).not.toContain('default.api.timeout.ms');
  };
  await Promise.all(['produce', 'kafka-console-producer --topic'].map(check));
});

test('topics create outlasts its usual timeout under controller_mutation_rate', async () => {
  const limited = await withQuotas('controller_mutation_rate=0.1');
  // This overdraws the quota for 19 s.
  expect(await limited('kafka-topics --create --topic a --partitions 3')).toMatchObject({ code: 0 });
  const { code, stdout, stderr } = await limited('topics create b -p 1');
  expect([code, stdout], stderr).toEqual([0, 'Created topic b with 1 partition.\n']);
  expect(stderr).toMatch(/waiting, because .*controller_mutation_rate/);
});

test('topics create names controller_mutation_rate when its time runs out', async () => {
  const limited = await withQuotas('controller_mutation_rate=0.001');
  const { code, stdout, stderr } = await limited('topics create a b -p 3 --json -X default.api.timeout.ms=3000');
  expect([code, JSON.parse(stdout)]).toMatchObject([1, Array(2).fill({ outcome: 'refused' })]);
  expect(stderr).toContain('controller_mutation_rate');
});

test.each(['mine', 'ottla-ci'])('the web UI and the readers of schemas keep the client.id %s', async (clientId) => {
  await using broker = await startBroker({ topics: [{ name: 'orders', partitions: 1 }], page: true });
  const direct = ottlaWith({ address: broker.bootstrapServers });
  expect(await direct('schemas create orders-value -', { stdin: '"int"' })).toMatchObject({ code: 0 });
  const proxy = await DelayingProxy.start(broker.bootstrapServers);
  onTestFinished(() => proxy.close());
  const named = ottlaWith({ address: proxy.bootstrap, args: ['-X', `client.id=${clientId}`], stdin: '4711' });
  for (const line of ['produce orders --schema orders-value', 'schemas list', 'wait --topic orders --count 1'])
    expect(await named(line), line).toMatchObject({ code: 0 });
  const ui = named('ui --port 0');
  await until('the web UI is served', () => ui.io.isInterruptible);
  const record = await (await fetch(`${/http:\S+/.exec(ui.io.stdout.text)}/_/records/orders/0/0`)).text();
  ui.io.interrupt('SIGINT');
  await ui;
  expect(record).toContain('4711');
  expect((await named('consume orders -e --json')).stdout).toContain('4711');
  expect([...proxy.clientIds]).toEqual([clientId]);
});
