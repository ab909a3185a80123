/** What clients of Kafka 3.9 leave in a broker: converted message sets, and the topic configs that Kafka 4 has removed. */
import { expect } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { T0 } from '../../../support/batches.ts';
import { consumedMessages, messageSetOf, OLD_CODECS } from '../../../support/message-sets.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import type { Machine } from '../harness.ts';
import { read } from './contents.ts';
import { dataKind } from './kind.ts';

/** The last version of Produce and Fetch with message format 1. */
const OLD_VERSION = 2;
const REMOVED_CONFIGS = {
  'message.downconversion.enable': 'false',
  'message.format.version': '0.10.2',
  'message.timestamp.difference.max.ms': '60000',
};

async function withConnection<T>(machine: Machine, use: (connection: KafkaConnection) => Promise<T>): Promise<T> {
  const connection = await connectTo(machine.expand('$BROKER'));
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}

/** Returns the error code. */
async function produce(connection: KafkaConnection, name: string, records: Buffer): Promise<number | undefined> {
  const body = { acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  const { responses } = await connection.send(produceRequest, produceResponse, OLD_VERSION, body);
  return responses[0]?.partitionResponses[0]?.errorCode;
}

async function fetchAll(connection: KafkaConnection, topic: string) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }] }];
  const { responses } = await connection.send(fetchRequest, fetchResponse, OLD_VERSION, { topics });
  const { errorCode, records } = responses[0]?.partitions[0] ?? expect.unreachable();
  const messages = consumedMessages(records ?? Buffer.alloc(0));
  return { errorCode, messages: messages.map(({ offset, timestamp, value }) => ({ offset, timestamp, value })) };
}

export const OLD_CLIENT_KINDS = [
  dataKind({
    name: 'old clients',
    title: 'records of message formats 0 and 1 are read by old and new clients, and removed topic configs still apply',
    since: '0.8.0',
    async write(machine) {
      const broker = await machine.serve();
      const configs = Object.entries(REMOVED_CONFIGS).map(([name, value]) => `--config ${name}=${value}`);
      await machine.run(`kafka-topics $AT --create --topic strict ${configs.join(' ')}`);
      await machine.run('ottla produce strict $AT', { input: 'new' });
      await machine.run('kafka-topics $AT --create --topic orders --config retention.ms=-1');
      await machine.run('ottla ready $AT --wait 1m --topic orders');
      const { messages } = await withConnection(machine, async (connection) => {
        for (const magic of [0, 1])
          for (const codec of OLD_CODECS) {
            const records = messageSetOf(magic, codec, [{ value: `${magic} ${codec}` }]);
            expect(await produce(connection, 'orders', records)).toBe(ErrorCode.NONE);
          }
        return fetchAll(connection, 'orders');
      });
      expect(messages.map(({ timestamp }) => timestamp)).toEqual([-1, T0].flatMap((ms) => OLD_CODECS.map(() => ms)));
      await broker.stop();
      return { messages };
    },
    async check(machine, { messages }) {
      await machine.serve();
      expect(await read(machine, 'orders', messages.length)).toMatchObject(
        messages.map(({ offset, value }) => ({ offset, value })),
      );
      expect(await machine.json('kafka-topics $AT --describe --topic strict --output json')).toMatchObject([
        { configs: REMOVED_CONFIGS },
      ]);
      await withConnection(machine, async (connection) => {
        const added = { offset: messages.length, timestamp: T0, value: 'added' };
        const records = messageSetOf(1, 'none', [added]);
        expect(await produce(connection, 'orders', records)).toBe(ErrorCode.NONE);
        expect((await fetchAll(connection, 'orders')).messages).toEqual([...messages, added]);
        expect(await produce(connection, 'strict', records)).toBe(ErrorCode.INVALID_TIMESTAMP);
        expect(await fetchAll(connection, 'strict')).toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
      });
    },
  }),
];
