/** Goal: messages of the formats 0 and 1, which old brokers serve, are read with their offsets, times, keys and values. */
import { expect, test } from 'vitest';
import { codecId, compress } from '../../../src/common/records/compression.ts';
import {
  hasLegacyMessages,
  upConvertLegacyMessages,
} from '../../../src/common/records/message-sets/fetched-messages.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import { batchOf } from '../../support/batches.ts';
import { messageOf } from '../../support/message-sets.ts';

function message(
  magic: number,
  offset: number,
  value: Buffer | string | null,
  attributes = 0,
  timestamp = 1000 + offset,
): Buffer {
  return messageOf(magic, { offset, value, attributes, timestamp });
}

function read(...parts: Buffer[]): string[] {
  const records: string[] = [];
  forEachRecord(upConvertLegacyMessages('t-0', Buffer.concat(parts), true), (cursor) => {
    records.push(`${cursor.offset} ${cursor.timestamp} ${cursor.key()} ${cursor.value()}`);
  });
  return records;
}

test('plain messages of both formats are read, except a truncated last one', () => {
  const cut = message(1, 9, 'cut').subarray(0, 30);
  expect(read(message(0, 5, 'a'), message(1, 7, null), cut)).toEqual(['5 -1 k a', '7 1007 k null']);
});

test.each(['gzip', 'snappy', 'lz4'] as const)(
  'messages that are compressed with %s keep their offsets and timestamps',
  (codec) => {
    const wrapped = (magic: number, offset: number, inner: number[], flags = 0): Buffer => {
      const messages = Buffer.concat(inner.map((at) => message(magic, at, `v${at}`)));
      return message(magic, offset, compress(codec, messages), codecId(codec) | flags, 77);
    };
    const logAppendTime = 0x08;
    expect(read(wrapped(0, 12, [10, 12]), wrapped(1, 22, [0, 2]), wrapped(1, 30, [0], logAppendTime))).toEqual([
      ...['10 -1 k v10', '12 -1 k v12'],
      ...['20 1000 k v0', '22 1002 k v2'],
      '30 77 k v0',
    ]);
  },
);

test('batches of the present format are left alone, also between old messages', () => {
  const batch = batchOf(['new']);
  expect([hasLegacyMessages(batch), hasLegacyMessages(Buffer.concat([batch, message(0, 1, 'a')]))]).toEqual([
    false,
    true,
  ]);
  expect(read(batch, message(0, 1, 'a'))).toEqual([expect.stringMatching(/^0 .* new$/), '1 -1 k a']);
});

test('a damaged message is named', () => {
  const damaged = message(1, 3, 'abc').fill('x', 35);
  expect(read(message(1, 2, 'a'), damaged, message(1, 4, 'b'))).toEqual(['2 1002 k a']);
  expect(() => read(damaged)).toThrow('Record for partition t-0 at offset 3 is invalid, cause: its CRC is wrong');
});
