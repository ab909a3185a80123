/** Goal: the page shows who is connected and what they say, without secrets; wrong bytes harm nobody; nothing runs when nobody looks. */

import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { encodeRequest, encodeResponse } from '../../../src/common/protocol/header.ts';
import { fetchRequest, fetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../src/common/protocol/messages/12-heartbeat.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../../src/common/protocol/messages/36-sasl-authenticate.ts';
import { incrementalAlterConfigsRequest } from '../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { alterUserScramCredentialsRequest } from '../../../src/common/protocol/messages/51-alter-user-scram-credentials.ts';
import type { Fields, InputFields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { ANONYMOUS } from '../../../src/common/security/principal.ts';
import type { Broker } from '../../../src/index.ts';
import type { ConnectionInfo } from '../../../src/server/broker/listeners/connection-info.ts';
import type { RequestObserver } from '../../../src/server/broker/listeners/listeners.ts';
import type {
  ClientEvent,
  ClientSummary,
  ClientsEvent,
  RequestsEvent,
  WireRequest,
} from '../../../src/services/web-ui/api.ts';
import { TappedExchange } from '../../../src/services/web-ui/clients/exchange.ts';
import { RequestTap } from '../../../src/services/web-ui/clients/request-tap.ts';
import { brokers } from '../../server/broker/harness.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { messageOf } from '../../support/message-sets.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { EventReader } from './event-reader.ts';

const { start, connect, withTopic } = brokers();
const cleanUp: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of cleanUp.splice(0).reverse()) await step();
});

async function open(broker: Broker, path: string): Promise<EventReader> {
  const stream = await EventReader.open(`${broker.url}/_/clients${path}`);
  cleanUp.push(() => stream.close());
  return stream;
}

/** Waits until the list has a client that fits. */
async function clientWith(list: EventReader, fits: (client: ClientSummary) => boolean): Promise<ClientSummary> {
  for (;;) {
    const found = (await list.next<ClientsEvent>('clients')).clients.find(fits);
    if (found !== undefined) return found;
  }
}

/** Waits until a client sends a request that fits. */
async function requestWith(events: EventReader, fits: (request: WireRequest) => boolean): Promise<WireRequest> {
  for (;;) {
    const found = (await events.next<RequestsEvent>('requests')).requests.find(fits);
    if (found !== undefined) return found;
  }
}

/** The live requests of a connection that was made with `connect`. */
async function watch(broker: Broker, connection: KafkaConnection) {
  await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
  const list = await open(broker, '/live');
  const { connectionId } = await clientWith(list, ({ address }) => address.endsWith(`:${connection.socket.localPort}`));
  const events = await open(broker, `/${encodeURIComponent(connectionId)}/live`);
  await events.next('requests');
  return { events, connectionId };
}

test('the list has the topics, the group and the software of clients, and sets connections of the web UI apart', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  const list = await open(broker, '/live');
  const kafka = createKafka(broker.bootstrapServers, { clientId: 'billing' });
  const consumer = kafka.consumer({ groupId: 'invoices' });
  cleanUp.push(() => consumer.disconnect());
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ eachMessage: async () => {} });
  const writer = await connect(broker);
  await produceBatch(writer, 'orders', 0, ['a record']);

  const reader = await clientWith(list, ({ reads, groups }) => reads.length > 0 && groups.length > 0);
  expect(reader).toMatchObject({ clientId: 'billing', kind: 'client', reads: ['orders'], groups: ['invoices'] });
  expect(await clientWith(list, ({ writes }) => writes.length > 0)).toMatchObject({
    clientId: 'raw',
    writes: ['orders'],
  });
  // The screen Groups makes the page itself a client.
  const groups = await EventReader.open(`${broker.url}/_/groups/live`);
  cleanUp.push(() => groups.close());
  await clientWith(list, ({ kind, software }) => kind === 'page' && software === 'ottla');
});

test('an empty group id is no group', async () => {
  const broker = await start({ page: true });
  const list = await open(broker, '/live');
  await list.next('clients');
  const connection = await connect(broker);
  for (const groupId of ['', 'payments']) await connection.send(heartbeatRequest, heartbeatResponse, 4, { groupId });
  expect((await clientWith(list, ({ groups }) => groups.includes('payments'))).groups).toEqual(['payments']);
});

test('the requests of a client are shown with their answers as they come; records by number and size', async () => {
  const { broker, connection } = await withTopic({ page: true });
  const { events, connectionId } = await watch(broker, connection);
  await produceBatch(connection, 't', 0, ['x'.repeat(5000)]);
  const produce = await requestWith(events, ({ name }) => name === 'Produce');
  expect(produce).toMatchObject({
    version: 9,
    errors: [],
    request: { acks: -1, topicData: [{ name: 't', partitionData: [{ records: '1 record, 5070 bytes' }] }] },
    response: { responses: [{ name: 't', partitionResponses: [{ errorCode: 0, baseOffset: 0 }] }] },
  });
  await readAll(connection, 't', 0);
  const fetched = await requestWith(events, ({ name }) => name === 'Fetch');
  expect(fetched.response).toMatchObject({
    responses: [{ topic: 't', partitions: [{ records: '1 record, 5070 bytes' }] }],
  });

  await expect(produceBatch(connection, 'missing', 0, ['a'])).rejects.toThrow();
  const failed = await requestWith(events, ({ errors }) => errors.length > 0);
  expect(failed.errors).toEqual(['UNKNOWN_TOPIC_OR_PARTITION (missing-0)']);

  const download = await fetch(`${broker.url}/_/clients/${encodeURIComponent(connectionId)}/export`);
  const lines = (await download.text()).trim().split('\n');
  expect(lines.map((line) => (JSON.parse(line) as WireRequest).name)).toEqual(
    expect.arrayContaining(['Produce', 'Fetch']),
  );
});

test('bytes that are no request close only their own connection, and the screen shows why', async () => {
  const { broker, connection } = await withTopic({ page: true });
  const { events } = await watch(broker, connection);
  const other = await connect(broker);
  // A Produce request that ends early.
  connection.socket.write(Buffer.from([0, 0, 0, 12, 0, 0, 0, 9, 0, 0, 0, 1, 0xff, 0xff, 0, 99]));
  const rejected = await requestWith(events, () => true);
  expect(rejected.name).toBe('Produce');
  expect(rejected.request).toMatch(/^cannot be decoded: /);
  expect(rejected.errors[0]).toMatch(/^Connection closed: /);
  while ((await events.next<ClientEvent>('client')) !== null);
  expect(await produceBatch(other, 't', 0, ['still works'])).toBe(0);
});

const noNames = () => undefined;

test('nothing observes the requests when nobody looks', () => {
  let observerCount = 0;
  const observe = () => {
    observerCount++;
    return () => void observerCount--;
  };
  const tap = new RequestTap(systemClock, { observeRequests: observe }, noNames);
  const [stopFirst, stopSecond] = [tap.start(), tap.start()];
  expect(observerCount).toBe(1);
  stopFirst();
  stopFirst();
  expect(observerCount).toBe(1);
  stopSecond();
  expect(observerCount).toBe(0);
});

const connection: ConnectionInfo = {
  id: 'a',
  localAddress: '',
  localPort: 0,
  remoteAddress: '',
  remotePort: 0,
  listener: { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '' },
  clientSoftwareName: '',
  clientSoftwareVersion: '',
  clientId: '',
  requestCount: 0,
  isPastBootstrap: false,
  lastFetchMs: -1,
  fetchedPartitions: [],
  connectedMs: 0,
  principal: ANONYMOUS,
};

/** A request frame without its size. */
function frameOf<F extends Fields>(schema: MessageSchema<F>, body: InputFields<F>): Buffer {
  return Buffer.concat(encodeRequest(schema, schema.versions.max, 1, 'client', body)).subarray(4);
}

test('when requests come too fast, a part of them is only counted, but not the first few', () => {
  // Each look at this clock takes a millisecond.
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs++ };
  let observe: RequestObserver | undefined;
  const tap = new RequestTap(
    clock,
    {
      observeRequests(observer) {
        observe = observer;
        return () => {};
      },
    },
    noNames,
  );
  tap.start();
  for (let i = 0; i < 20; i++) observe?.(frameOf(metadataRequest, {}), connection)(undefined);
  const { decodedCount, skippedCount } = tap.trafficOf(connection);
  expect(decodedCount).toBeGreaterThanOrEqual(5);
  expect(skippedCount).toBe(20 - decodedCount);
  expect(skippedCount).toBeGreaterThan(0);
});

describe('an exchange', () => {
  test('never shows passwords and tokens', () => {
    const secret = Buffer.from('swordfish');
    const frames = [
      frameOf(saslAuthenticateRequest, { authBytes: secret }),
      frameOf(alterUserScramCredentialsRequest, {
        deletions: [],
        upsertions: [{ name: 'u', mechanism: 1, iterations: 4096, salt: secret, saltedPassword: secret }],
      }),
      frameOf(incrementalAlterConfigsRequest, {
        resources: [
          {
            resourceType: 4,
            resourceName: '1',
            configs: [{ name: 'listener.name.x.ssl.keystore.password', configOperation: 0, value: 'swordfish' }],
          },
        ],
        validateOnly: false,
      }),
    ];
    const answer = encodeResponse(saslAuthenticateResponse, 2, 1, { errorMessage: null, authBytes: secret });
    for (const frame of frames) {
      const { request, response } = new TappedExchange(frame, noNames).complete(answer, undefined);
      const text = JSON.stringify([request, frame === frames[0] ? response : null]);
      expect(text).not.toContain('swordfish');
      expect(text).not.toContain('cannot be decoded');
    }
  });

  test('reads a response with records in several places without a copy of them', () => {
    const records = Buffer.alloc(5000);
    records.writeInt32BE(4988, 8);
    records[16] = 2;
    // Compressed with gzip.
    records[22] = 1;
    records.writeInt32BE(7, 57);
    const cut = Buffer.concat([records, records.subarray(0, 100)]);
    const partitions = [cut, Buffer.from('small'), [records, records], null].map((each, partitionIndex) => ({
      partitionIndex,
      highWatermark: 7,
      records: each,
    }));
    const topicId = `${'o'.repeat(21)}A`;
    const failed = { partitionIndex: 4, errorCode: 6, highWatermark: -1, records: null };
    const body = { responses: [{ topicId, partitions: [...partitions, failed] }] };
    const response = encodeResponse(fetchResponse, 17, 1, body);
    const exchange = new TappedExchange(frameOf(fetchRequest, {}), () => 'orders');
    const answer = exchange.complete(response, undefined);
    expect(answer.errors).toEqual(['NOT_LEADER_OR_FOLLOWER (orders-4)']);
    expect(answer.response).toMatchObject({
      responses: [
        {
          topicId: `${topicId} (orders)`,
          partitions: [
            { records: '7 records, gzip, 5100 bytes' },
            { records: '5 bytes' },
            { records: '14 records, gzip, 10000 bytes' },
            { partitionIndex: 3, highWatermark: 7, records: null },
            { errorCode: '6 NOT_LEADER_OR_FOLLOWER' },
          ],
        },
      ],
    });
  });

  test.each([0, 1])('shows a response with a large message set of format %i, and its errors', (magic) => {
    const records = messageOf(magic, { value: 'x'.repeat(300_000) });
    const body = { responses: [{ topic: 't', partitions: [{ records }, { partitionIndex: 1, errorCode: 6 }] }] };
    const frame = Buffer.concat(encodeRequest(fetchRequest, 2 * magic, 1, 'client', {})).subarray(4);
    const response = encodeResponse(fetchResponse, 2 * magic, 1, body);
    expect(new TappedExchange(frame, noNames).complete(response, undefined)).toMatchObject({
      request: { topics: [] },
      errors: ['NOT_LEADER_OR_FOLLOWER (t-1)'],
      response: { responses: [{ partitions: [{ records: `${records.length} bytes` }, {}] }] },
    });
  });

  test('stays short whatever a client sends', () => {
    const topics = Array.from({ length: 5000 }, (_, i) => ({ name: `${i}${'x'.repeat(2000)}` }));
    const { request } = new TappedExchange(
      frameOf(metadataRequest, { topics: topics.slice(0, 100) }),
      noNames,
    ).complete([], undefined);
    expect(JSON.stringify(request).length).toBeLessThan(20_000);
    expect(JSON.stringify(request)).toContain('… 80 more');
    const { request: large } = new TappedExchange(frameOf(metadataRequest, { topics }), noNames).complete(
      [],
      undefined,
    );
    expect(large).toBe('too large to show');
  });
});
