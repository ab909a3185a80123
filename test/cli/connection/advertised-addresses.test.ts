/** Goal: a command warns when no advertised address can be reached, even if the bootstrap connection serves it. Slow DNS is no such case. */
import { isIP, Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sleep, systemClock } from '../../../src/common/base/clock.ts';
import { startBroker } from '../../../src/testing/start-broker.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { ottla as runOttla } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import type { ToolResult } from '../../support/tool-io.ts';

const ADVERTISED = 'broker.test:9092';
/** The bootstrap connection can serve each of these. */
const COMMANDS = [
  'acls list',
  'users list',
  'brokers',
  'topics',
  'groups',
  'configs get --topic orders',
  'topics create orders --if-not-exists',
  'kafka-topics --list',
  'kafka-topics --describe',
  'kafka-acls --list',
  'kafka-configs --describe --entity-type users',
  'kafka-cluster cluster-id',
  'kafka-features describe',
  'kafka-metadata-quorum describe --status',
  'kafka-leader-election --election-type preferred --all-topic-partitions',
  'kafka-reassign-partitions --list',
];

let broker: Awaited<ReturnType<typeof startBroker>>;
sharedSetup(async () => {
  const config = { 'advertised.listeners': `PLAINTEXT://${ADVERTISED}` };
  broker = await startBroker({ topics: ['orders'], config, page: false });
  return () => broker.close();
});

/** @param lookups the time that the lookup of each name takes, in ms; other names are unknown */
function ottla(line: string, lookups: Readonly<Record<string, number>> = {}): Promise<ToolResult> {
  const resolveHost = async (host: string): Promise<string[]> => {
    const delayMs = isIP(host) === 0 ? lookups[host] : 0;
    if (delayMs === undefined) throw Object.assign(new Error(host), { code: 'ENOTFOUND' });
    await sleep(systemClock, delayMs);
    return ['127.0.0.1'];
  };
  const args = line.includes(' -b ') ? [] : ['-b', `127.0.0.1:${broker.port}`];
  return runOttla(line, { args, stdin: 'a\n', resolveHost });
}

const tunnel = (port: number): string => `--connect-to ${ADVERTISED}=127.0.0.1:${port}`;

/**
 * A port to which connections stay pending, as behind a firewall that drops them. A full backlog does that only on some systems, so
 * each socket waits for a lookup that never ends.
 */
function silentPort(): number {
  const port = 2;
  const { connect } = Socket.prototype;
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
    // net.connect() passes its arguments as one array.
    const [normalized] = args;
    if (Array.isArray(normalized) && normalized[0].port === port)
      normalized[0] = { port, host: 'silent.test', lookup: () => {} };
    return Reflect.apply(connect, this, args);
  });
  return port;
}

test.each(COMMANDS)('%s warns once about an unknown host or a refused connection', async (command) => {
  const healthy = await ottla(`${command} ${tunnel(broker.port)}`);
  expect(healthy.stderr).not.toContain('advertises');
  const [unknown, refused] = await Promise.all([ottla(command), ottla(`${command} ${tunnel(1)}`)]);
  const suggestion = `${ADVERTISED} (unknown host). Fix advertised.listeners, or for a tunnel`;
  expect(unknown.stderr.split(suggestion), unknown.stderr).toHaveLength(2);
  expect(unknown.stderr).toContain(`add: ${tunnel(broker.port)}\n`);
  expect(refused.stderr).toContain(`${ADVERTISED} (connection refused at 127.0.0.1:1)`);
});

test('the warning changes neither stdout nor the exit code', async () => {
  expect(await ottla('kafka-topics --list')).toMatchObject({ code: 0, stdout: 'orders\n' });
  expect(await ottla('users list --json')).toMatchObject({ code: 0, stdout: '[]\n' });
});

test('an address that drops connections is reported, and slow DNS is not', async () => {
  const silent = tunnel(silentPort());
  const slow = `-b bootstrap.test:${broker.port} --connect-to ${ADVERTISED}=slow.test:${broker.port}`;
  const [dropped, delayed] = await Promise.all([
    Promise.all(['users list', 'kafka-topics --list', 'brokers'].map((command) => ottla(`${command} ${silent}`))),
    Promise.all([
      ...['topics', 'kafka-topics --list', 'ready'].map((command) =>
        ottla(`${command} ${slow}`, { 'bootstrap.test': 1200, 'slow.test': 1200 }),
      ),
      // This lookup takes longer than an address may be silent.
      ottla(`produce orders ${slow}`, { 'bootstrap.test': 0, 'slow.test': 3500 }),
    ]),
  ]);
  for (const { code, stderr } of dropped)
    expect([code, stderr]).toEqual([0, expect.stringContaining(`${ADVERTISED} (no answer at`)]);
  for (const { code, stderr } of delayed)
    expect([code, stderr], stderr).toEqual([0, expect.not.stringMatching(/advertises|no broker/)]);
});

test('a distant cluster gets no connection for the check, but an unknown host is reported', async () => {
  const proxy = await DelayingProxy.start(`127.0.0.1:${broker.port}`);
  onTestFinished(() => proxy.close());
  const port = proxy.bootstrap.split(':')[1];
  const line = `kafka-topics --list -b bootstrap.test:${port} --connect-to ${ADVERTISED}=far.test:${port}`;
  expect(await ottla(line, { 'bootstrap.test': 0, 'far.test': 0 })).toMatchObject({ code: 0, stderr: '' });
  expect(proxy.takeTraffic().connections).toBe(1);
  expect((await ottla(line, { 'bootstrap.test': 0 })).stderr).toContain('(unknown host at far.test');
});
