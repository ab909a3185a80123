/** Goal: no message set makes the conversion fail unexpectedly, exceed its limits, or hide damage. */

import CRC32 from 'crc-32';
import { expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { validateAndAssign } from '../../../src/common/records/batch-validator.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { crc32 } from '../../../src/common/records/message-sets/crc32.ts';
import { downConvert } from '../../../src/common/records/message-sets/down-conversion.ts';
import { upConvert } from '../../../src/common/records/message-sets/up-conversion.ts';
import { recordCount } from '../../../src/common/records/record-batch.ts';
import { validationRules } from '../../../src/server/log/validation-rules.ts';
import { batchOf, T0, withByte } from '../../support/batches.ts';
import {
  consumedMessages,
  messageOf,
  messageSetOf,
  OLD_CODECS,
  sealed,
  wrapperOf,
} from '../../support/message-sets.ts';
import { seedOf } from '../../support/seeds.ts';

const rules = validationRules({ ...DEFAULT_LOG_CONFIG, messageTimestampAfterMaxMs: Infinity }, 't-0', true);
const error = (errorName: string) => expect.objectContaining({ errorName });

test('the CRC of each length equals that of a library', () => {
  const bytes = seededRandom(seedOf(1)).bytes(700).subarray(5);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let end = 3; end < bytes.length; end++) expect(crc32(view, 3, end)).toBe(CRC32.buf(bytes.subarray(3, end)));
});

test('a mutated set, mostly with valid CRCs, gives a KafkaError or a valid batch', () => {
  const random = seededRandom(seedOf(84));
  const mutated = (message: Buffer): Buffer => {
    if (random.int(2) === 0) return message;
    const changed = withByte(
      message,
      random.int(message.length),
      [0, 0x7f, 0x80, 0xff][random.int(8)] ?? random.int(256),
    );
    const cut = random.int(4) === 0 ? changed.subarray(0, random.int(changed.length)) : changed;
    return random.int(5) === 0 ? cut : sealed(cut);
  };
  const outcomes = new Set<string>();
  for (let i = 0; i < 5000; i++) {
    const [magic, codec = 'none'] = [random.int(2), OLD_CODECS[random.int(4)]];
    const inner = Buffer.concat([0, 1].map(() => mutated(messageOf(magic))));
    const set = codec === 'none' ? inner : mutated(wrapperOf(magic, codec, inner));
    let converted: Buffer | undefined;
    try {
      converted = upConvert(set, rules)?.batch;
    } catch (thrown) {
      expect(thrown, set.toString('hex')).toBeInstanceOf(KafkaError);
      outcomes.add((thrown as KafkaError).errorName);
    }
    if (converted === undefined) continue;
    outcomes.add('converted');
    const { bytes } = validateAndAssign(converted, rules, 0, 0, T0);
    expect(consumedMessages(downConvert(bytes, 1, 0, Infinity).messageSet)).toHaveLength(recordCount(bytes, 0));
  }
  expect([...outcomes]).toEqual(
    expect.arrayContaining(['converted', 'CORRUPT_MESSAGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP']),
  );
});

test.each(OLD_CODECS)('sets of many blocks survive both conversions, which reuse their memory (%s)', (codec) => {
  const random = seededRandom(seedOf(1));
  const sets = [100, 2500, 300].map((count) =>
    Array.from({ length: count }, () => ({ value: random.bytes(500).toString('hex') })),
  );
  const converted = sets.map((messages) => {
    const batch = upConvert(messageSetOf(1, codec, messages), { ...rules, maxMessageBytes: 1e7 })?.batch;
    return downConvert(batch ?? Buffer.alloc(0), 1, 0, Infinity).messageSet;
  });
  expect(converted.map((set) => consumedMessages(set).map(({ value }) => ({ value })))).toEqual(sets);
});

test('a small wrapper of more than 64 MiB is too large', () => {
  const set = wrapperOf(1, 'lz4', Buffer.alloc(65 * 2 ** 20));
  expect(set.length).toBeLessThan(rules.maxMessageBytes);
  expect(() => upConvert(set, rules)).toThrow(error('MESSAGE_TOO_LARGE'));
});

test('a damaged batch does not become messages with valid CRCs', () => {
  const second = batchOf(['second'], { baseOffset: 1 });
  const damaged = withByte(second, second.length - 2, 0);
  expect(downConvert(Buffer.concat([batchOf(['first']), damaged]), 1, 0, Infinity)).toMatchObject({
    recordCount: 1,
    nextOffset: 1,
  });
  expect(() => downConvert(damaged, 1, 1, Infinity)).toThrow(error('CORRUPT_MESSAGE'));
});

test.each(['none', 'gzip'] as const)('a fetch from the compacted end of a batch moves past it (%s)', (codec) => {
  const baseOffset = 2 ** 32 + 2 ** 31;
  const compacted = batchOf(['kept'], { codec, baseOffset, lastOffsetDelta: 4 });
  expect(consumedMessages(downConvert(compacted, 0, baseOffset, Infinity).messageSet)).toMatchObject([
    { offset: baseOffset },
  ]);
  const { messageSet, nextOffset } = downConvert(compacted, 0, baseOffset + 1, Infinity);
  expect([messageSet.length, nextOffset]).toEqual([0, baseOffset + 5]);
});

// Otherwise the diagnostics would take the consumer's next fetch for a rewind.
test.each(['none', 'gzip'] as const)('the next offset follows the last message, not a dropped marker (%s)', (codec) => {
  const marker = buildEndTransactionMarker(T0, {
    producerId: 1,
    producerEpoch: 0,
    isCommit: true,
    coordinatorEpoch: 0,
  });
  marker.writeBigInt64BE(5n);
  const batches = Buffer.concat([batchOf(['kept'], { codec, lastOffsetDelta: 4 }), marker]);
  expect(downConvert(batches, 1, 0, Infinity).nextOffset).toBe(1);
  expect(downConvert(batches, 1, 1, Infinity).nextOffset).toBe(6);
});

test('a set that is too large as a batch leaves no record in the next one', () => {
  const set = Buffer.concat(Array(3).fill(messageOf(1, { value: 'x'.repeat(400) })));
  expect(() => upConvert(set, { ...rules, maxMessageBytes: 1000 })).toThrow(error('MESSAGE_TOO_LARGE'));
  const next = upConvert(messageOf(1), rules);
  expect(next && recordCount(next.batch, 0)).toBe(1);
});

test('uncompressed batches also count towards the limit of a conversion', () => {
  const batches = Buffer.concat([0, 1, 2].map((baseOffset) => batchOf(['x'.repeat(100)], { baseOffset })));
  expect(downConvert(batches, 1, 0, 200).recordCount).toBe(2);
});
