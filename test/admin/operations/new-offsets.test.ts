/** Goal: a reset to a time skips no record of that time or later, also while producers write. */
import { expect, test } from 'vitest';
import { resolveResetOffsets } from '../../../src/admin/operations/new-offsets.ts';
import { OffsetSpec } from '../../../src/client/admin/topics/offsets.ts';

test.each([1, 2])('a record that arrives after ListOffsets number %i is not skipped', async (arrival) => {
  const timestamps = [10];
  let count = 0;
  const read = async (_: unknown, time: number) => {
    const offset = time === OffsetSpec.LATEST ? timestamps.length : timestamps.findIndex((it) => it >= time);
    if (++count === arrival) timestamps.push(30);
    return new Map([['t-0', offset]]);
  };
  const offsets = await resolveResetOffsets(read, [{ topic: 't', partition: 0 }], { kind: 'to-time', timeMs: 20 });
  expect(offsets).toMatchObject([{ offset: 1 }]);
});
