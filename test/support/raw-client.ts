/**
 * A small client on top of the codec, for tests that must see the protocol itself. It has no encryption and uses fixed
 * versions.
 */
import { connect, type Socket } from 'node:net';
import { FrameSplitter } from '../../src/common/network/frame-splitter.ts';
import { encodeRequest, readResponseHeader } from '../../src/common/protocol/header.ts';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { Reader } from '../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../src/common/protocol/schema.ts';
import { BatchBuilder } from '../../src/common/records/batch-builder.ts';
import { forEachRecord } from '../../src/common/records/record-cursor.ts';

interface PendingRequest {
  resolve(frame: Buffer): void;
  reject(error: Error): void;
}

export class KafkaConnection {
  readonly socket: Socket;
  clientId = 'raw';
  isClosed = false;
  /** Resolves when the connection is closed. */
  readonly closed: Promise<void>;
  readonly #pending = new Map<number, PendingRequest>();
  #nextCorrelationId = 1;

  constructor(socket: Socket) {
    this.socket = socket;
    const splitter = new FrameSplitter(100_000_000, (frame) => {
      const correlationId = frame.readInt32BE(0);
      this.#pending.get(correlationId)?.resolve(frame);
      this.#pending.delete(correlationId);
    });
    socket.on('data', (chunk: Buffer) => splitter.push(chunk));
    socket.on('error', () => {});
    this.closed = new Promise((resolve) => {
      socket.on('close', () => {
        this.isClosed = true;
        for (const pending of this.#pending.values()) pending.reject(new Error('the connection was closed'));
        this.#pending.clear();
        resolve();
      });
    });
  }

  async send<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    version: number,
    body: InputFields<Q>,
  ): Promise<DecodedFields<P>> {
    if (this.isClosed) throw new Error('the connection was closed');
    const correlationId = this.#nextCorrelationId++;
    const frame = new Promise<Buffer>((resolve, reject) => this.#pending.set(correlationId, { resolve, reject }));
    for (const chunk of encodeRequest(request, version, correlationId, this.clientId, body)) this.socket.write(chunk);
    const reader = new Reader(await frame);
    readResponseHeader(response, version, reader);
    return response.decode(reader, version);
  }

  close(): void {
    this.socket.destroy();
  }
}

export async function connectTo(bootstrap: string): Promise<KafkaConnection> {
  const at = bootstrap.lastIndexOf(':');
  // With IPv4, the broker sees the same client address on every machine.
  const socket = connect({ host: bootstrap.slice(0, at), port: Number(bootstrap.slice(at + 1)), family: 4 });
  socket.setNoDelay(true);
  await new Promise((resolve, reject) => {
    socket.once('connect', resolve);
    socket.once('error', reject);
  });
  return new KafkaConnection(socket);
}

/** Sends one batch of values with acks=all, and returns its base offset. Throws when the broker rejects it. */
export async function produceBatch(
  connection: KafkaConnection,
  topic: string,
  partition: number,
  values: readonly string[],
): Promise<number> {
  const builder = new BatchBuilder();
  for (const value of values) builder.append(Date.now(), null, Buffer.from(value));
  const response = await connection.send(produceRequest, produceResponse, 9, {
    acks: -1,
    timeoutMs: 60_000,
    topicData: [{ name: topic, partitionData: [{ index: partition, records: builder.finish() }] }],
  });
  const result = response.responses[0]?.partitionResponses[0];
  if (result === undefined || result.errorCode !== 0) throw new Error(`produce failed with ${result?.errorCode}`);
  return result.baseOffset;
}

/** Reads all values of a partition, from `fromOffset` to the end. */
export async function readAll(
  connection: KafkaConnection,
  topic: string,
  partition: number,
  fromOffset = 0,
): Promise<string[]> {
  const values: string[] = [];
  let offset = fromOffset;
  for (;;) {
    const response = await connection.send(fetchRequest, fetchResponse, 11, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic, partitions: [{ partition, fetchOffset: offset, partitionMaxBytes: 1 << 20 }] }],
    });
    const result = response.responses[0]?.partitions[0];
    if (result === undefined || result.errorCode !== 0) throw new Error(`fetch failed with ${result?.errorCode}`);
    const records = result.records ?? Buffer.alloc(0);
    if (records.length === 0) return values;
    forEachRecord(records, (cursor) => {
      if (cursor.offset < offset) return;
      values.push(cursor.value()?.toString() ?? '');
      offset = cursor.offset + 1;
    });
  }
}
