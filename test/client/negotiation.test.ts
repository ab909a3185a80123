/** Goal: a client gets along with brokers that mishandle a new ApiVersions request, pays for that once, and replaces idle connections. */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { CONNECT_TO_SETTING } from '../../src/common/network/tunnels.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import { startBroker } from '../../src/testing/start-broker.ts';
import { sharedSetup } from '../support/shared-setup.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
sharedSetup(async () => {
  broker = await startBroker({ users: { alice: 'secret' }, topics: ['t'] });
  return () => broker.close();
});

type Mishandling = (socket: Socket, correlationId: Buffer) => void;

/** A client behind a proxy that mishandles ApiVersions above a version. `versions` are those that the proxy has seen. */
async function behindProxy(newest: number, mishandle: Mishandling, more = {}, clock = systemClock) {
  const versions: number[] = [];
  const server = createServer((socket) => {
    const upstream = connect(broker.port, '127.0.0.1').on('error', () => {});
    upstream.pipe(socket.on('error', () => {}).on('close', () => upstream.destroy()));
    socket.on('data', (request) => {
      const version = request.readInt16BE(4) === ApiKey.ApiVersions ? request.readInt16BE(6) : -1;
      if (version >= 0) versions.push(version);
      if (version > newest) mishandle(socket, request.subarray(8, 12));
      else upstream.write(request);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const tunnel = `${broker.bootstrapServers}=127.0.0.1:${(server.address() as AddressInfo).port}`;
  const settings = { ...broker.clientOptions('alice').properties, [CONNECT_TO_SETTING]: tunnel, ...more };
  const client = await KafkaClient.create('admin', new Map(Object.entries(settings)), { clock });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  return { client, versions };
}

const answer =
  (hex: string): Mishandling =>
  (socket, correlationId) => {
    const body = Buffer.from(hex.replaceAll(' ', ''), 'hex');
    socket.write(Buffer.concat([Buffer.from([0, 0, 0, 4 + body.length]), correlationId, body]));
  };

test.each<[string, number, Mishandling]>([
  ['resets the connection', 3, (socket) => socket.resetAndDestroy()],
  ['closes the connection', 0, (socket) => socket.end()],
  ['rejects it with surplus bytes', 0, answer('0023 00000000 00000000')],
  ['rejects it with the error code alone', 0, answer('0023')],
  ['rejects it with a truncated list', 0, answer('0023 00000005 0012')],
  ['answers with rubbish', 0, answer('0000 ff')],
  ['says nothing before SASL', 0, () => {}],
])('a broker that %s is asked in an older version from then on', async (_what, newest, mishandle) => {
  const { client, versions } = await behindProxy(newest, mishandle);
  expect(await listTopics(client)).toMatchObject([{ name: 't' }]);
  expect(versions.splice(0).at(0)).toBeGreaterThan(newest);
  await listTopics(client.auxiliary);
  expect(versions.length).toBe(1);
  expect(versions[0]).toBeLessThanOrEqual(newest);
});

test.each([
  ['600000', 1],
  ['1800000', 0],
  ['-1', 0],
])('with connections.max.idle.ms=%s, 15 idle minutes cost %i new connections', async (maxIdleMs, count) => {
  let skippedMs = 0;
  const clock = {
    nowMs: () => systemClock.nowMs(),
    monotonicMs: () => systemClock.monotonicMs() + skippedMs,
    schedule: systemClock.schedule.bind(systemClock),
  };
  const { client, versions } = await behindProxy(99, () => {}, { 'connections.max.idle.ms': maxIdleMs }, clock);
  await listTopics(client);
  versions.length = 0;
  skippedMs = 900_000;
  await listTopics(client);
  expect(versions.length).toBe(count);
});
