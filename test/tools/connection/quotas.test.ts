/** Goal: commands finish under a quota, name it when time runs out, and keep the `client.id` by which quotas and routes are chosen. */
import { expect, onTestFinished, test } from 'vitest';
import { clusters } from '../../broker/cluster-harness.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { COMMAND_LINES, prepare, withOptions } from './command-lines.ts';

const clock = fastForwardClock();
const { startAll } = clusters(clock);
const run = ottlaWith({ clock, stdin: 'x\n' });

/** Two brokers whose responses all have this throttle time. */
async function throttled(throttleTimeMs: number): Promise<DelayingProxy> {
  const properties = {
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '2',
    'group.initial.rebalance.delay.ms': '0',
    'broker.heartbeat.interval.ms': '1000',
    'broker.session.timeout.ms': '600000',
    'controller.quorum.fetch.timeout.ms': '600000',
    'controlled.shutdown.enable': 'false',
  };
  const nodes = await startAll(['broker,controller', 'broker'].map((roles, i) => ({ id: i + 1, roles, properties })));
  const addresses = [...nodes.values()].map((node) => node.bootstrapServers).join();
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
  const lines = ['groups describe billing', 'topics describe orders', 'consume orders -e', 'produce orders'];
  const check = async (line: string): Promise<void> => {
    const { stderr } = await run(`${line} -X client.id=mine`, { address: bootstrap });
    expect.soft(stderr, line).toMatch(/throttles the client "mine" .* quota \(request_percentage\)/);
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
