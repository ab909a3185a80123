/** Goal: a wrong advertised address is found by the page and at the start, and a client that only looks around is not blamed. */
import dns from 'node:dns/promises';
import { createServer } from 'node:net';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { AddressCheck } from '../../../src/admin/doctor/addresses.ts';
import type { Diagnosis } from '../../../src/admin/doctor/types.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import type { Broker } from '../../../src/index.ts';
import type { BrokerView, ConnectionView } from '../../../src/server/broker/broker-view.ts';
import { checkAdvertisedAddress } from '../../../src/server/broker/diagnostics/address-problems.ts';
import { ClientProblems } from '../../../src/server/broker/diagnostics/problem-tracker.ts';
import type { RequestContext } from '../../../src/server/broker/requests/request-context.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ottla } from '../../support/ottla.ts';
import { freePort } from '../../support/processes.ts';
import { connectTo } from '../../support/raw-client.ts';
import { untilTrue } from '../../support/wait.ts';

const { start } = brokers();
afterEach(() => vi.restoreAllMocks());

/** No name is looked up: `kafka.test` is this machine, and `wrong.test` does not resolve. */
function mockNames(): void {
  const lookUp = async (host: string) => {
    if (host === 'wrong.test') throw Object.assign(new Error('not found'), { code: 'ENOTFOUND' });
    return [{ address: '127.0.0.1', family: 4 }];
  };
  vi.spyOn(dns, 'lookup').mockImplementation(lookUp as unknown as typeof dns.lookup);
}

function startWith(advertised: string | undefined): Promise<Broker> {
  mockNames();
  const config = advertised === undefined ? {} : { 'advertised.listeners': `PLAINTEXT://${advertised}` };
  return start({ page: true, host: '127.0.0.1', topics: ['orders'], config });
}

const diagnose = async ({ port }: Broker): Promise<Diagnosis> =>
  (await (await fetch(`http://127.0.0.1:${port}/_/doctor?now`)).json()) as Diagnosis;

async function lookAround({ port }: Broker): Promise<void> {
  for (let i = 0; i < 4; i++) {
    const connection = await connectTo(`127.0.0.1:${port}`);
    for (let j = 0; j < 3; j++) {
      await connection.send(metadataRequest, metadataResponse, 9, { topics: [{ name: 'orders' }] });
      await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g', keyType: 0 });
    }
    connection.close();
  }
}

test.each([
  ['wrong.test', 'does not resolve here'],
  ['127.0.0.1', 'is unreachable from here'],
])('the web UI finds a wrong address at %s, and the client that was told it', async (host, why) => {
  const address = `${host}:${await freePort()}`;
  const broker = await startWith(address);
  const { findings, checked } = await diagnose(broker);
  expect(findings).toMatchObject([{ sentence: expect.stringContaining(`advertises ${address}, which ${why}.`) }]);
  expect(checked).not.toContain('clients can reach the advertised addresses');
  await lookAround(broker);
  expect((await diagnose(broker)).findings.map(({ rule }) => rule)).toEqual([
    'advertised-address-unreachable',
    'unreachable-address',
  ]);
});

test('the web UI finds the address of another cluster', async () => {
  const other = await startWith(undefined);
  const broker = await startWith(`127.0.0.1:${other.port}`);
  expect((await diagnose(broker)).findings).toMatchObject([{ rule: 'other-cluster' }]);
});

test('serve warns of a wrong address, and suggests no commands with it', async () => {
  mockNames();
  const override = 'advertised.listeners=PLAINTEXT://wrong.test:0';
  const served = ottla(['serve', '--port', '0', '--ephemeral', '--override', override]);
  const { io } = served;
  await untilTrue(() => io.stderr.text.includes('Ctrl-C'));
  io.interrupt('SIGINT');
  const { stderr } = await served;
  expect(stderr).toMatch(/advertises wrong\.test:\d+, which does not resolve here/);
  expect(stderr).not.toContain('--bootstrap-server');
});

test('serve warns of the address of another machine, and does not connect to it', async () => {
  // No interface has this spelling of 127.0.0.1. So it stands for another machine, and a connection would still stay on this one.
  vi.spyOn(dns, 'lookup').mockResolvedValue([{ address: '::ffff:7f00:1', family: 6 }] as never);
  let connections = 0;
  const other = createServer((socket) => socket.destroy()).on('connection', () => connections++);
  const port = await freePort();
  await new Promise<void>((resolve) => other.listen(port, '127.0.0.1', resolve));
  onTestFinished(() => void other.close());
  const override = `advertised.listeners=PLAINTEXT://localhost:${port}`;
  const served = ottla(['serve', '--port', '0', '--ephemeral', '--override', override]);
  const { io } = served;
  await untilTrue(() => io.stderr.text.includes('Ctrl-C'));
  io.interrupt('SIGINT');
  expect((await served).stderr).toContain(`advertises localhost:${port}, which is another machine.`);
  expect(connections).toBe(0);
});

test.each(['the address at which they came', 'a proxy'])(
  'clients that only fetch metadata and are told %s are no finding',
  async (told) => {
    const proxy = createServer((socket) => socket.destroy());
    const port = await freePort();
    await new Promise<void>((resolve) => proxy.listen(port, '127.0.0.1', resolve));
    onTestFinished(() => void proxy.close());
    const broker = await startWith(told === 'a proxy' ? `127.0.0.1:${port}` : undefined);
    await lookAround(broker);
    expect((await diagnose(broker)).findings).toEqual([]);
  },
);

test.each([
  ['localhost', 'leaves', true, true],
  ['kafka.test', 'leaves', true, false],
  ['kafka.test', 'stays', true, true],
  ['kafka.test', 'stays', false, false],
  ['192.0.2.1', 'stays', true, false],
])(
  'a remote client that is told %s and %s (needs this broker: %s) counts as stuck: %s',
  (host, end, mustConnect, isLost) => {
    const problems = new ClientProblems(systemClock);
    const place = { localAddress: '192.0.2.1', localPort: 9092, remoteAddress: '192.0.2.2', listener: {} };
    const connection = { ...place, clientSoftwareName: 'unknown', connectedMs: 0 } as ConnectionView;
    const context = { connection, clientId: 'billing' } as RequestContext;
    for (let i = 0; i < 9; i++) checkAdvertisedAddress(problems, context, { host, port: 9092 }, mustConnect);
    const check = new AddressCheck({} as BrokerView, systemClock);
    expect(
      problems.all().some((problem) => check.isStuckAfterBootstrap(problem, end === 'stays' ? [connection] : [])),
    ).toBe(isLost);
  },
);
