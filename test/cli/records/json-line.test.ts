/** Goal: the parts that print records from their bytes give the same results as the plain ways through strings. */
import { expect, test } from 'vitest';
import { JsonLineWriter } from '../../../src/cli/records/json-line.ts';
import { OutputBuffer } from '../../../src/cli/records/output-buffer.ts';
import { ByteSearch } from '../../../src/client/consumer/fetched-record.ts';
import { type ConsumerRecordView, recordToJson } from '../../../src/client/record-json.ts';
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import { safeText } from '../../../src/common/base/text/escape.ts';
import { seedOf } from '../../support/seeds.ts';

function written(write: (output: OutputBuffer) => void): string {
  const chunks: Buffer[] = [];
  // Small chunks put their ends at all kinds of places.
  const output = new OutputBuffer((chunk) => chunks.push(chunk), 97);
  write(output);
  output.flush();
  return Buffer.concat(chunks).toString();
}

function contentOf(random: Random): Buffer | null {
  const texts = (last: number) => Array.from({ length: random.int(6) }, () => String.fromCodePoint(random.int(last)));
  const kind = random.int(5);
  if (kind === 0) return null;
  return kind === 1 ? random.bytes(random.int(6)) : Buffer.from(texts([0x80, 0x100, 0x2100][kind - 2] ?? 0).join(''));
}

test('lines of JSON equal those of recordToJson', () => {
  const random = seededRandom(seedOf(1));
  const records = Array.from({ length: 5000 }, (): ConsumerRecordView => {
    const number = (): number => Math.floor(2 ** (random.float() * 53)) - 1;
    return {
      topic: `t${random.int(2)}`,
      partition: random.int(2),
      offset: number(),
      timestampMs: random.int(5) === 0 ? undefined : number(),
      timestampType: random.int(5) === 0 ? 'LogAppendTime' : 'CreateTime',
      headers: Array.from({ length: random.int(3) }, () => ({
        key: String(contentOf(random)),
        ...(random.int(4) === 0 && { keyBytes: Buffer.of(0xff, random.int(256)) }),
        value: contentOf(random),
      })),
      key: contentOf(random),
      value: contentOf(random),
    };
  });
  const writer = new JsonLineWriter();
  const text = written((output) => {
    for (const record of records) {
      writer.begin(record, output);
      writer.end(output);
    }
  });
  expect(text.split('\n')).toEqual([...records.map((record) => safeText(recordToJson(record))), '']);
});

test('integers are written as String writes them', () => {
  const near = Array.from({ length: 16 }, (_, power) => [-1, 0, 1].map((step) => 10 ** power + step)).flat();
  const numbers = [...near, -1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER];
  expect(numbers.map((number) => written((output) => output.writeInteger(number)))).toEqual(numbers.map(String));
});

test('a search in parts of buffers agrees with Buffer.includes', () => {
  const random = seededRandom(seedOf(2));
  const letters = (count: number): Buffer => Buffer.from(random.bytes(count).map((byte) => byte % 3));
  for (let round = 0; round < 200; round++) {
    const wanted = letters(random.int(5));
    const search = new ByteSearch(wanted);
    for (const buffer of [letters(60), letters(60)]) {
      for (let start = 0, step = 0; step < 30; step++) {
        start = random.int(8) === 0 ? random.int(61) : Math.min(60, start + random.int(6));
        const end = Math.min(60, start + random.int(12));
        expect(search.occursBetween(buffer, start, end)).toBe(buffer.subarray(start, end).includes(wanted));
      }
    }
  }
});
