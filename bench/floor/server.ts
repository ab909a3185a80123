/**
 * The floor of the benchmarks: a Node.js program that only copies bytes between sockets and files. It checks nothing, and has no
 * index and no limits. It answers just enough of the protocol that the same clients send it the same bytes, in the same pieces
 * and at the same pace, as they send to a broker. It reads into one buffer for each connection, and so creates no garbage.
 *
 *     node scripts/run-ts.mjs bench/floor/server.ts DIRECTORY [KEY-STORE.pem]
 */
import { openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { type AddressInfo, createServer as createPlainServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { getOrInsert } from '../../src/common/base/get-or-insert.ts';
import { encodeResponse, readRequestHeader, skipTags } from '../../src/common/protocol/header.ts';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../src/common/protocol/messages/18-api-versions.ts';
import { Reader } from '../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../src/common/protocol/schema.ts';
import * as batch from '../../src/common/records/record-batch.ts';
import { receiveBuffer } from '../../src/server/broker/listeners/frame-reader.ts';
import { type ByteReader, directSocket } from '../../src/server/broker/listeners/tcp-server.ts';

/** Clients send and fetch about 1 MB at a time. */
const BUFFER_BYTES = 4 * 1024 * 1024;
const FIRST_READ_BYTES = 64 * 1024;
const [directory = '.', keyStoreFile] = process.argv.slice(2);
let port = 0;

/** The batches of a topic, one after another in a file. */
class TopicFile {
  endOffset = 0;
  readonly #descriptor: number;
  /** The position of each batch, and the end of the last one. */
  readonly #positions = [0];
  readonly #indexByOffset = new Map<number, number>();

  constructor(name: string) {
    this.#descriptor = openSync(join(directory, name), 'w+');
  }

  append(bytes: Buffer): number {
    const baseOffset = this.endOffset;
    const position = this.#positions.at(-1) ?? 0;
    this.endOffset += batch.recordCount(bytes, 0);
    batch.setLastOffset(bytes, 0, this.endOffset - 1);
    this.#indexByOffset.set(baseOffset, this.#positions.length - 1);
    this.#positions.push(position + writeSync(this.#descriptor, bytes, 0, bytes.length, position));
    return baseOffset;
  }

  read(offset: number, maxBytes: number, into: Buffer): Buffer {
    let index = this.#indexByOffset.get(offset) ?? this.#positions.length - 1;
    const start = this.#positions[index] ?? 0;
    do index++;
    while ((this.#positions[index + 1] ?? Number.POSITIVE_INFINITY) - start <= maxBytes);
    return into.subarray(0, readSync(this.#descriptor, into, 0, (this.#positions[index] ?? start) - start, start));
  }
}

const files = new Map<string, TopicFile>();
const fileOf = (topic: string): TopicFile => getOrInsert(files, topic, () => new TopicFile(topic));

/** Answers a request. `spare` is a buffer for the records of the response. */
type Answer = (reader: Reader, version: number, correlationId: number, spare: Buffer) => Uint8Array[];

function api<Q extends Fields, P extends Fields>(
  request: MessageSchema<Q>,
  response: MessageSchema<P>,
  [minVersion, maxVersion]: readonly [number, number],
  respond: (body: DecodedFields<Q>, spare: Buffer) => InputFields<P>,
): { apiKey: number; minVersion: number; maxVersion: number; answer: Answer } {
  const answer: Answer = (reader, version, correlationId, spare) => {
    if (request.isFlexible(version)) skipTags(reader);
    return encodeResponse(response, version, correlationId, respond(request.decode(reader, version), spare));
  };
  return { apiKey: request.apiKey, minVersion, maxVersion, answer };
}

const APIS: readonly ReturnType<typeof api>[] = [
  api(produceRequest, produceResponse, [3, 7], ({ topicData }) => ({
    responses: topicData.map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ records }) => ({
        baseOffset: records ? fileOf(name).append(records) : -1,
      })),
    })),
  })),
  api(fetchRequest, fetchResponse, [4, 11], ({ topics }, spare) => ({
    responses: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ fetchOffset, partitionMaxBytes }) => ({
        highWatermark: fileOf(topic).endOffset,
        lastStableOffset: fileOf(topic).endOffset,
        records: fileOf(topic).read(fetchOffset, partitionMaxBytes, spare),
      })),
    })),
  })),
  api(metadataRequest, metadataResponse, [0, 4], ({ topics }) => ({
    brokers: [{ nodeId: 0, host: 'localhost', port }],
    topics: (topics ?? []).map(({ name }) => ({ name, partitions: [{ replicaNodes: [0], isrNodes: [0] }] })),
  })),
  api(apiVersionsRequest, apiVersionsResponse, [0, 4], () => ({ apiKeys: APIS })),
];

/** Reads the requests of a connection, and answers them. A consumer asks again only when it has the whole response. */
function readerOf(socket: Socket): ByteReader {
  const received = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  const spare = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  let filled = 0;
  const frameEnd = (): number => (filled < 4 ? Number.POSITIVE_INFINITY : 4 + received.readInt32BE(0));
  socket.on('error', () => {});
  return {
    // A read ends with its request, so that little of the next one has to be moved.
    nextReadBuffer: () => received.subarray(filled, filled < 4 ? FIRST_READ_BYTES : frameEnd()),
    onBytesRead: (count) => {
      filled += count;
      for (let end = frameEnd(); end <= filled; end = frameEnd()) {
        const reader = new Reader(received.subarray(4, end));
        const { apiKey, apiVersion, correlationId } = readRequestHeader(reader);
        const { answer } = APIS.find((candidate) => candidate.apiKey === apiKey) ?? {};
        // TLS would copy the chunks of one write together.
        if (keyStoreFile === undefined) socket.cork();
        for (const chunk of answer?.(reader, apiVersion, correlationId, spare) ?? []) socket.write(chunk);
        socket.uncork();
        filled = received.copy(received, 0, end, filled);
      }
    },
  };
}

/** Reads as the broker does: plain TCP into its own buffer, and TLS with one copy. */
function serve(accepted: Socket): void {
  const direct = keyStoreFile === undefined ? directSocket(accepted) : undefined;
  const socket = direct ?? accepted;
  const reader = readerOf(socket);
  let isFirst = true;
  direct?.readInto?.({
    nextReadBuffer: reader.nextReadBuffer,
    onBytesRead: (count) => {
      // The socket has chosen the buffer of its first read before it got this reader.
      if (isFirst) receiveBuffer.copy(reader.nextReadBuffer(), 0, 0, count);
      isFirst = false;
      reader.onBytesRead(count);
    },
  });
  socket.on('data', (chunk: Buffer) => {
    for (let at = 0, count = 0; at < chunk.length; at += count) {
      count = chunk.copy(reader.nextReadBuffer(), 0, at);
      reader.onBytesRead(count);
    }
  });
  socket.resume();
}

const pem = keyStoreFile === undefined ? undefined : readFileSync(keyStoreFile);
const server =
  pem === undefined
    ? createPlainServer({ noDelay: true, pauseOnConnect: true }, serve)
    : createTlsServer({ key: pem, cert: pem, ciphers: 'TLS_AES_128_GCM_SHA256', noDelay: true }, serve);
server.listen(0, '127.0.0.1', () => {
  port = (server.address() as AddressInfo).port;
  process.stdout.write(`listening on ${port}\n`);
});
// The script that runs this file removes its bundle on exit.
process.once('SIGTERM', () => process.exit());
