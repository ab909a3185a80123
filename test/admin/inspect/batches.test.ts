/** Goal: batches go one after the other, and one that hangs does not hold back the rest. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { callInBatches } from '../../../src/admin/inspect/batches.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { ManualClock } from '../../support/clock.ts';

test('a batch starts when the one before has ended or is late, and the results keep their order', async () => {
  const clock = new ManualClock();
  const items = [...Array(250).keys()];
  const responders: (() => void)[] = [];
  const call = (batch: number[]) => new Promise<number[]>((resolve) => responders.push(() => resolve(batch)));
  const results = callInBatches({ environment: { clock } } as unknown as KafkaClient, items, call);
  await nextTurn();
  expect(responders).toHaveLength(1);
  clock.advance(250);
  await nextTurn();
  expect(responders).toHaveLength(2);
  responders[1]?.();
  await nextTurn();
  for (const respond of responders.toReversed()) respond();
  expect(await results).toEqual(items);
});
