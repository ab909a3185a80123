/** Goal: the broker advertises its requests and versions as Kafka 4.4 does, and rejects all others in the same way. */

import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { lenienciesOf } from '../../../src/common/configs/leniencies.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { ALL_HANDLERS } from '../../../src/server/broker/handlers/all-handlers.ts';
import { DispatchTable } from '../../../src/server/broker/requests/dispatch.ts';
import { untilTrue } from '../../support/wait.ts';
import { brokers } from './harness.ts';

const { start, connect: connectTo } = brokers();

/** Sends bytes as one frame. Returns the response when the connection has closed or `enough` bytes have arrived. */
async function exchange(port: number, body: Buffer, enough = Number.POSITIVE_INFINITY) {
  const socket = connect(port, '127.0.0.1');
  let received = Buffer.alloc(0);
  let isClosed = false;
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
  });
  socket.on('close', () => {
    isClosed = true;
  });
  socket.on('error', () => {});
  const size = Buffer.alloc(4);
  size.writeInt32BE(body.length);
  socket.write(Buffer.concat([size, body]));
  await untilTrue(() => isClosed || received.length >= enough);
  socket.destroy();
  return { received, isClosed };
}

function header(apiKey: number, apiVersion: number, isFlexible = false): Buffer {
  const writer = new Writer();
  writer.int16(apiKey);
  writer.int16(apiVersion);
  writer.int32(7);
  writer.nullableString('test');
  if (isFlexible) writer.uvarint(0);
  return writer.toBuffer();
}

describe('ApiVersions', () => {
  test('lists exactly the requests that have a handler, in ascending order, and Produce from version 0', async () => {
    const connection = await connectTo(await start({ config: { 'metric.reporters': 'ottla' } }));
    for (const version of [0, 1, 2, 3, 4, 5]) {
      const response = await connection.send(apiVersionsRequest, apiVersionsResponse, version, {
        clientSoftwareName: 'x',
        clientSoftwareVersion: '1',
      });
      expect(response.errorCode).toBe(0);
      const expected = new DispatchTable(ALL_HANDLERS, lenienciesOf()).advertised('broker');
      expect(response.apiKeys.map(({ apiKey }) => apiKey)).toEqual(expected.map(({ apiKey }) => apiKey));
      expect(response.apiKeys[0]).toMatchObject({ apiKey: 0, minVersion: 0, maxVersion: 13 });
      const names = response.supportedFeatures.map(({ name }) => name);
      if (version < 3) expect(names).toEqual([]);
      else if (version === 3) expect(names).toEqual(['metadata.version']);
      else expect(names).toContain('kraft.version');
    }
  });

  test('in an unknown version is answered in the layout of version 0', async () => {
    const { port } = await start();
    const { received } = await exchange(port, header(18, 6, true), 20);
    const writer = new Writer();
    writer.int32(16);
    writer.int32(7);
    writer.int16(ErrorCode.UNSUPPORTED_VERSION);
    writer.int32(1);
    for (const value of [18, 0, 5]) writer.int16(value);
    expect(received.toString('hex')).toBe(writer.toBuffer().toString('hex'));
  });

  test.each([
    ['another cluster', { clusterId: 'other', nodeId: 1 }, 'REBOOTSTRAP_REQUIRED'],
    ['another node', { clusterId: 'c1', nodeId: 2 }, 'REBOOTSTRAP_REQUIRED'],
    ['a cluster without node', { clusterId: 'c1' }, 'INVALID_REQUEST'],
    ['a node without cluster', { nodeId: 1 }, 'INVALID_REQUEST'],
    ['no software name', { clientSoftwareName: '' }, 'INVALID_REQUEST'],
  ] as const)('v5 for %s is rejected without keys and tags', async (_what, wanted, error) => {
    const connection = await connectTo(await start({ clusterId: 'c1' }));
    const response = await connection.send(apiVersionsRequest, apiVersionsResponse, 5, {
      clientSoftwareName: 'x',
      clientSoftwareVersion: '1',
      ...wanted,
    });
    expect(response).toMatchObject({ errorCode: ErrorCode[error], apiKeys: [], supportedFeatures: [] });
  });

  test('v5 for the right cluster and node is answered', async () => {
    const connection = await connectTo(await start({ clusterId: 'c1' }));
    const wanted = { clientSoftwareName: 'x', clientSoftwareVersion: '1', clusterId: 'c1', nodeId: 1 };
    const response = await connection.send(apiVersionsRequest, apiVersionsResponse, 5, wanted);
    expect(response.errorCode).toBe(0);
  });
});

describe('a request that is not served closes the connection without an answer', () => {
  test.each([
    ['an unknown api key', header(999, 0)],
    ['a removed api key', header(4, 0)],
    ['Produce v2', header(0, 2)],
    ['Metadata v99', header(3, 99)],
    ['a request that only controllers serve', header(52, 0, true)],
    ['an empty frame', Buffer.alloc(0)],
    ['an incomplete header', header(18, 0).subarray(0, 9)],
    ['a body that ends too early', Buffer.concat([header(3, 1), Buffer.from([0, 0, 0, 5])])],
    ['an array of two billion elements', Buffer.concat([header(3, 1), Buffer.from([0x7f, 0xff, 0xff, 0xff])])],
  ])('%s', async (_what, body) => {
    const broker = await start();
    const { received, isClosed } = await exchange(broker.port, body);
    expect({ received: received.length, isClosed }).toEqual({ received: 0, isClosed: true });
    const connection = await connectTo(broker);
    const response = await connection.send(apiVersionsRequest, apiVersionsResponse, 0, {});
    expect(response.errorCode).toBe(0);
  });
});
