/** Goal: a UUID is converted between text and bytes without loss, and any other text is rejected. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { isUuid, uuidFromBytes, uuidToBytes, writeUuid } from '../../../src/common/base/uuid.ts';
import { seedOf } from '../../support/seeds.ts';

test('bytes are the same after a conversion to text and back', () => {
  const random = seededRandom(seedOf(1));
  for (let i = 0; i < 1000; i++) {
    const bytes = Buffer.from(Array.from({ length: 16 }, () => random.int(256)));
    const text = uuidFromBytes(bytes);
    expect(text).toBe(bytes.toString('base64url'));
    expect(uuidToBytes(text)).toEqual(bytes);
  }
});

test('a UUID is written at the given position and changes no other byte', () => {
  const target = Buffer.alloc(20, 7);
  writeUuid('_____________________w', target, 2);
  expect(target).toEqual(Buffer.from([7, 7, ...Array<number>(16).fill(255), 7, 7]));
});

test.each([
  '',
  'AAAA',
  'A'.repeat(21),
  'A'.repeat(23),
  `${'A'.repeat(21)}B`,
  `+${'A'.repeat(21)}`,
  `é${'A'.repeat(21)}`,
])('"%s" is not a UUID', (text) => {
  expect(isUuid(text)).toBe(false);
  expect(() => uuidToBytes(text)).toThrow('a UUID is 22 characters');
});
