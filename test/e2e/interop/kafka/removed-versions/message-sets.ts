import { keyedBatchOf, T0, withByte } from '../../../../support/batches.ts';
import { type Message, messageOf, messageSetOf, sealed, wrapperOf } from '../../../../support/message-sets.ts';

export const MAX_MESSAGE_BYTES = 2000;
const LOG_APPEND_TIME = 0x08;

/** Message sets that are corrupt, too large, or valid in an unusual way. */
export function unusualMessageSets(magic: number): Record<string, Buffer> {
  const one = (message?: Message) => messageOf(magic, message);
  const join = (...parts: Buffer[]) => Buffer.concat(parts);
  const gzip = (inner: Buffer, wrapper?: Message) => wrapperOf(magic, 'gzip', inner, wrapper);
  const keyLengthAt = magic === 0 ? 18 : 26;
  const wrongCrc = one().fill(0, 12, 16);
  const large = { value: 'x'.repeat(MAX_MESSAGE_BYTES) };
  const outerOrInner = {
    empty: Buffer.alloc(0),
    'only a cut message': one().subarray(0, 20),
    'a cut message at the end': join(one(), one().subarray(0, 20)),
    'a cut header at the end': join(one(), one().subarray(0, 5)),
    'a wrong CRC': wrongCrc,
    'a wrong CRC in the second message': join(one(), wrongCrc),
    'a size below the minimum': join(one(), withByte(one(), 11, 13)),
    'a negative size': withByte(one(), 8, 0x80),
    'an unknown magic': join(one(), messageOf(7)),
    'both formats': join(one(), messageOf(1 - magic)),
    'a key beyond the message': sealed(withByte(one(), keyLengthAt + 3, 100)),
    'a value beyond the message': sealed(one({ value: 'long' }).subarray(0, -1)),
    'a length below -1': sealed(withByte(one({ value: null }), keyLengthAt + 8, 0xf0)),
    'bytes after the value': sealed(join(one(), Buffer.from('rest'))),
    'an unknown codec': one({ attributes: 6 }),
    'unknown attributes': one({ attributes: 0x70 }),
    'arbitrary offsets': join(one({ offset: 2 ** 62 }), one({ offset: -1 }), one({ offset: 0 })),
    'no key': one({ key: null, value: 'x'.repeat(100) }),
    'no timestamp': join(one({ timestamp: -1 }), one()),
    'a negative timestamp': one({ timestamp: -2 }),
    LogAppendTime: one({ attributes: LOG_APPEND_TIME }),
    'LogAppendTime without a timestamp': one({ attributes: LOG_APPEND_TIME, timestamp: -1 }),
    'a large message': one(large),
    'a message that is only too large as a batch': one({ value: 'x'.repeat(MAX_MESSAGE_BYTES - 40) }),
    'a set that is only too large as messages': messageSetOf(magic, 'none', Array(100).fill({})),
    'a large set': messageSetOf(magic, 'none', Array(30).fill({ value: 'x'.repeat(100) })),
    'a wrapper': gzip(one()),
  };
  return {
    ...outerOrInner,
    ...Object.fromEntries(Object.entries(outerOrInner).map(([name, set]) => [`compressed: ${name}`, gzip(set)])),
    'two wrappers': join(gzip(one()), gzip(one())),
    'a wrapper after a message': join(one(), gzip(one())),
    'a wrapper with a wrong CRC': gzip(one()).fill(0, 12, 16),
    'a wrapper without a value': gzip(one(), { value: null }),
    'a wrapper with a key': gzip(one(), { key: 'outer' }),
    'a wrapper with LogAppendTime': gzip(one(), { attributes: LOG_APPEND_TIME, timestamp: T0 + 5 }),
    'a wrapper with offset 0': gzip(one({ offset: 5 })),
    'a wrapper with too low an offset': gzip(one({ offset: 5 }), { offset: 4 }),
    'no gzip': one({ attributes: 1, value: 'this is not compressed' }),
    'no snappy': one({ attributes: 2, value: 'this is not compressed' }),
    'no lz4': one({ attributes: 3, value: 'this is not compressed' }),
    zstd: wrapperOf(magic, 'zstd', one()),
    'a batch': keyedBatchOf(['a']),
    'a batch with zstd': keyedBatchOf(['a'], { codec: 'zstd' }),
    'a batch after a message': join(one(), keyedBatchOf(['a'])),
    'a message after a batch': join(keyedBatchOf(['a']), one()),
  };
}
