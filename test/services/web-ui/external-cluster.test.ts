/** Goal: `ottla ui` tells soon that its Kafka is gone, goes on when it is back, and never changes schemas of another registry. */
import { expect, test } from 'vitest';
import type { ServerInfoJson } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
const servePage = pageServers();

test('open pages learn that the Kafka is gone and back, and new ones get the reason', async () => {
  const kafka = await start({ topics: ['orders'] });
  const port = Number(kafka.bootstrapServers.split(':').at(-1));
  const url = await servePage(kafka.bootstrapServers);
  const names = ['cluster', 'topics', 'groups', 'records'];
  const streams = await Promise.all(names.map((name) => EventReader.open(`${url}/_/${name}/live`)));
  await Promise.all(streams.map((stream, i) => stream.next(names[i] === 'records' ? 'history' : (names[i] ?? ''))));
  await kafka.close();
  const [hello] = await Promise.all([fetch(`${url}/_/hello`), ...streams.map((stream) => stream.next('lost'))]);
  expect([hello.status, await hello.json()]).toEqual([503, { error: 'The broker does not respond.' }]);

  await start({ port, topics: ['orders'] });
  await Promise.all(streams.map((stream) => stream.next('back', 'status')));
  for (const stream of streams) await stream.close();
});

test('schemas are shown when there is a topic for them, and cannot be changed', async () => {
  const kafka = await start({ schemaRegistry: true });
  const url = await servePage(kafka.bootstrapServers);
  const hasSchemas = async () => ((await (await fetch(`${url}/_/hello`)).json()) as ServerInfoJson).hasSchemas;
  const register = (server: string) =>
    fetch(`${server}/subjects/orders-value/versions`, { method: 'POST', body: '{"schema":"\\"string\\""}' });
  expect(await hasSchemas()).toBe(false);
  expect((await register(url)).status).toBe(403);
  expect(await hasSchemas()).toBe(false);

  expect((await register(kafka.url)).status).toBe(200);
  expect(await hasSchemas()).toBe(true);
  expect(await (await fetch(`${url}/subjects`)).json()).toEqual(['orders-value']);
  for (const [method, path] of [
    ['POST', '/subjects/orders-value/versions?normalize=true'],
    ['DELETE', '/subjects/orders-value'],
    ['PUT', '/config/orders-value'],
    ['PUT', '/mode'],
  ] as const) {
    const answer = await fetch(url + path, { method, body: '{"schema":"\\"long\\"","compatibility":"NONE"}' });
    expect([method, path, answer.status]).toEqual([method, path, 403]);
  }
  const same = await fetch(`${url}/subjects/orders-value`, { method: 'POST', body: '{"schema":"\\"string\\""}' });
  expect(await same.json()).toMatchObject({ version: 1 });
});

test.each<Record<string, string>>([
  { 'request.timeout.ms': '30000', 'transactional.id': 'application' },
  { 'default.api.timeout.ms': '3500', 'delivery.timeout.ms': '7000', 'max.in.flight.requests.per.connection': '10' },
])("a record can be sent with the user's settings %o", async (settings) => {
  const kafka = await start({ topics: ['orders'] });
  const url = await servePage(kafka.bootstrapServers, settings);
  const body = JSON.stringify({ topic: 'orders', value: { text: 'tea' } });
  const answer = await fetch(`${url}/_/records`, { method: 'POST', body });
  expect(await answer.json()).toEqual({ topic: 'orders', partition: 0, offset: 0 });
});
