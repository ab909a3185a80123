/** Goal: the deserializers print what the classes of Kafka 4.4 print for the same bytes. */
import { expect, test } from 'vitest';
import { deserializerOf } from '../../../../src/cli/kafka/formatters/formatter.ts';

const COMMON = 'org.apache.kafka.common.serialization.';
const STREAMS = 'org.apache.kafka.streams.kstream.';
const STRINGS = `${COMMON}Serdes$StringSerde`;

function print(className: string, settings: Record<string, string>, hex: string): unknown {
  const properties = new Map(Object.entries(settings).map(([name, value]) => [`key.deserializer.${name}`, value]));
  let problem: string | undefined;
  const deserializer = deserializerOf(properties.set('key.deserializer', className), 'key', (...report) => {
    problem = report[2];
  });
  return problem ?? deserializer?.(Buffer.from(hex, 'hex'));
}

test.each<[string, Record<string, string>, string, string]>([
  [`${COMMON}BytesDeserializer`, {}, '6100ff5c7e7f2022', 'a\\x00\\xFF\\x5C~\\x7F "'],
  [`${COMMON}ByteBufferDeserializer`, {}, '6100ff', 'java.nio.HeapByteBuffer[pos=0 lim=3 cap=3]'],
  [
    `${COMMON}ListDeserializer`,
    { 'default.list.key.serde.inner': STRINGS },
    '01000000030000000161ffffffff00000000',
    '[a, null, ]',
  ],
  [
    `${COMMON}ListDeserializer`,
    { 'default.list.key.serde.inner': `${COMMON}Serdes$IntegerSerde` },
    '000000000100000001000000030000000100000003',
    '[1, null, 3]',
  ],
  [
    `${STREAMS}TimeWindowedDeserializer`,
    { 'windowed.inner.deserializer.class': STRINGS, 'window.size.ms': '500' },
    '6100000000000003e8',
    '[a@1000/1500]',
  ],
  [
    `${STREAMS}SessionWindowedDeserializer`,
    { 'windowed.inner.class.serde': STRINGS },
    '6100000000000007d000000000000003e8',
    '[a@1000/2000]',
  ],
  [
    `${STREAMS}TimeWindowedDeserializer`,
    { 'windowed.inner.class.serde': STRINGS },
    '',
    'java.lang.IllegalArgumentException: key.deserializer.window.size.ms must be a number',
  ],
])('%s with %j prints %s as %j', (className, settings, hex, printed) => {
  expect(print(className, settings, hex)).toBe(printed);
});
