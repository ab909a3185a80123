/** Goal: a flipped bit tells the oracle exactly which offsets a correct broker can no longer read. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { Broker, COMPACT } from '../../server/log/simulated-broker.ts';
import { flipBitOf } from './flipped-bit.ts';

test.each([1, 2, 3])('the damage includes the gap after its batch, with a high watermark of %i', (highWatermark) => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 key=1 key=2 key=3 b=1');
  broker.compact();
  const { directory, logEndOffset } = broker.log;
  broker.manager.close(1);
  const log = { directory, logStartOffset: 0, highWatermark, logEndOffset };
  const damage = flipBitOf(log, broker.disk, seededRandom(1));
  expect(damage).toMatchObject({ firstOffset: 0, nextOffset: 3 });
  broker.start();
  expect(() => broker.log.read(2, 1000, logEndOffset, true)).toThrow('is damaged');
  expect(broker.log.read(3, 1000, logEndOffset, true).nextOffset).toBe(logEndOffset);
});
