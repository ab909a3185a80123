/** Goal: in every version, Produce accepts and rejects the same requests as Kafka, with the same errors. */

import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../src/common/protocol/messages/22-init-producer-id.ts';
import * as recordBatch from '../../../src/common/records/record-batch.ts';
import { batchOf, withByte } from '../../support/batches.ts';
import { type KafkaConnection, readAll } from '../../support/raw-client.ts';
import { brokers } from './harness.ts';

const { withTopic } = brokers();

async function send(
  connection: KafkaConnection,
  records: Buffer | null,
  { version = 9, acks = -1, name = 't', topicId = undefined as string | undefined, index = 0 } = {},
) {
  const response = await connection.send(produceRequest, produceResponse, version, {
    acks,
    timeoutMs: 1000,
    topicData: [{ name, topicId, partitionData: [{ index, records }] }],
  });
  const answer = response.responses[0]?.partitionResponses[0];
  if (answer === undefined) throw new Error('no answer');
  return answer;
}

async function topicIdOf(connection: KafkaConnection, name: string): Promise<string> {
  const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: [{ name }] });
  return topics[0]?.topicId ?? '';
}

describe('Produce', () => {
  test.each([3, 5, 7, 8, 9, 10, 11, 12])('v%i appends records and returns their offset', async (version) => {
    const { connection } = await withTopic();
    expect(await send(connection, batchOf(['a', 'b']), { version })).toMatchObject({ errorCode: 0, baseOffset: 0 });
    const second = await send(connection, batchOf(['c']), { version, acks: 1 });
    expect(second).toMatchObject({ errorCode: 0, baseOffset: 2, logAppendTimeMs: -1 });
    expect(await readAll(connection, 't', 0)).toEqual(['a', 'b', 'c']);
  });

  test('v13 names the topic by its id, and an unknown id is UNKNOWN_TOPIC_ID', async () => {
    const { connection } = await withTopic();
    const topicId = await topicIdOf(connection, 't');
    expect(await send(connection, batchOf(['a']), { version: 13, topicId })).toMatchObject({ errorCode: 0 });
    const unknown = await send(connection, batchOf(['a']), { version: 13, topicId: 'kEkOrYngTSyEGigPJ1IRkg' });
    expect(unknown.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_ID);
  });

  test('with several batches for one partition appends the first and rejects the others', async () => {
    const { connection } = await withTopic();
    const partitionData = ['a', 'b', 'c'].map((value) => ({ index: 0, records: batchOf([value]) }));
    const body = { acks: 1, timeoutMs: 1000, topicData: [{ name: 't', partitionData }] };
    const { responses } = await connection.send(produceRequest, produceResponse, 9, body);
    const codes = responses[0]?.partitionResponses.map(({ errorCode }) => errorCode);
    expect(codes).toEqual([0, ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST]);
    expect(await readAll(connection, 't', 0)).toEqual(['a']);
  });

  test('acks=0 is not answered; the next request is', async () => {
    const { connection } = await withTopic();
    const unanswered = send(connection, batchOf(['quiet']), { acks: 0 });
    unanswered.catch(() => {});
    expect(await send(connection, batchOf(['loud']))).toMatchObject({ errorCode: 0, baseOffset: 1 });
  });

  test('a failed request with acks=0 closes the connection', async () => {
    const { connection } = await withTopic();
    await expect(send(connection, batchOf(['x']), { acks: 0, name: 'none' })).rejects.toThrow('closed');
  });

  test.each([
    ['an unknown topic', { name: 'none' }, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['an unknown partition', { index: 7 }, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['acks=2', { acks: 2 }, 'INVALID_REQUIRED_ACKS'],
  ] as const)('to %s is rejected', async (_what, options, error) => {
    const { connection } = await withTopic();
    const answer = await send(connection, batchOf(['a']), options);
    expect(answer).toMatchObject({ errorCode: ErrorCode[error], baseOffset: -1, logStartOffset: -1 });
  });

  test.each([
    ['nothing', () => Buffer.alloc(0), 'INVALID_RECORD'],
    ['two batches', () => Buffer.concat([batchOf(['a']), batchOf(['b'])]), 'INVALID_RECORD'],
    ['a batch that is cut off', () => batchOf(['a']).subarray(0, 40), 'INVALID_RECORD'],
    ['an old magic', () => withByte(batchOf(['a']), recordBatch.MAGIC_AT, 1), 'INVALID_RECORD'],
    ['a wrong CRC', () => withByte(batchOf(['abc']), 70, 0xee), 'CORRUPT_MESSAGE'],
  ] as const)('of %s is rejected', async (_what, make, error) => {
    const { connection } = await withTopic();
    expect(await send(connection, make())).toMatchObject({ errorCode: ErrorCode[error], baseOffset: -1 });
    expect(await readAll(connection, 't', 0)).toEqual([]);
  });

  test('over max.message.bytes is MESSAGE_TOO_LARGE', async () => {
    const { connection } = await withTopic({ topics: [{ name: 't', configs: { 'max.message.bytes': '200' } }] });
    const answer = await send(connection, batchOf(['x'.repeat(300)]));
    expect(answer.errorCode).toBe(ErrorCode.MESSAGE_TOO_LARGE);
  });

  test('to an internal topic is rejected', async () => {
    const { connection } = await withTopic({ topics: ['t', '__consumer_offsets'] });
    const answer = await send(connection, batchOf(['x']), { name: '__consumer_offsets' });
    expect(answer.errorCode).toBe(ErrorCode.INVALID_TOPIC_EXCEPTION);
  });

  test('to a compacted topic rejects records without a key, and lists them', async () => {
    const { connection } = await withTopic({ topics: [{ name: 't', configs: { 'cleanup.policy': 'compact' } }] });
    const answer = await send(connection, batchOf(['a', 'b']));
    expect(answer.errorCode).toBe(ErrorCode.INVALID_RECORD);
    expect(answer.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([0, 1]);
    expect(answer.errorMessage).toBeTruthy();
  });

  test('stamps records with the time of the broker when the topic has LogAppendTime', async () => {
    const configs = { 'message.timestamp.type': 'LogAppendTime' };
    const { connection } = await withTopic({ topics: [{ name: 't', configs }] });
    const answer = await send(connection, batchOf(['a']));
    expect(Math.abs(answer.logAppendTimeMs - Date.now())).toBeLessThan(60_000);
  });

  test('a transactional batch without a transactional id is rejected as a whole', async () => {
    const { connection } = await withTopic();
    const batch = batchOf(['a'], { producerId: 5, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    expect((await send(connection, batch)).errorCode).toBe(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  });
});

describe('an idempotent producer', () => {
  test('gets an id, can send a batch twice, but must not skip one', async () => {
    const { connection } = await withTopic();
    const { producerId, producerEpoch, errorCode } = await connection.send(
      initProducerIdRequest,
      initProducerIdResponse,
      5,
      { transactionalId: null, transactionTimeoutMs: 1000, producerId: -1, producerEpoch: -1 },
    );
    expect({ errorCode, producerEpoch }).toEqual({ errorCode: 0, producerEpoch: 0 });
    const batch = (baseSequence: number, value: string) =>
      batchOf([value], { producerId, producerEpoch, baseSequence });
    expect(await send(connection, batch(0, 'a'))).toMatchObject({ errorCode: 0, baseOffset: 0 });
    expect(await send(connection, batch(1, 'b'))).toMatchObject({ errorCode: 0, baseOffset: 1 });
    expect(await send(connection, batch(1, 'b'))).toMatchObject({ errorCode: 0, baseOffset: 1 });
    expect((await send(connection, batch(5, 'f'))).errorCode).toBe(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    expect(await readAll(connection, 't', 0)).toEqual(['a', 'b']);
  });

  test('two producers get different ids', async () => {
    const { connection } = await withTopic();
    const ask = () =>
      connection.send(initProducerIdRequest, initProducerIdResponse, 4, {
        transactionalId: null,
        producerId: -1,
        producerEpoch: -1,
      });
    const [a, b] = [await ask(), await ask()];
    expect(a.producerId).not.toBe(b.producerId);
  });
});
