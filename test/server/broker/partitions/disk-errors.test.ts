/** Goal: a full disk is logged once in a while, not for every partition and every second. */

import { expect, test } from 'vitest';
import { DiskErrorLog } from '../../../../src/server/broker/partitions/disk-errors.ts';
import { ManualClock } from '../../../support/clock.ts';

test('one message is logged per half minute', () => {
  const clock = new ManualClock();
  const said: string[] = [];
  const logger = { info: () => {}, warn: () => {}, error: (message: string) => void said.push(message) };
  const errors = new DiskErrorLog(clock, logger);
  errors.report('records for a-0 are rejected', new Error('ENOSPC'));
  errors.report('records for a-1 are rejected', new Error('ENOSPC'));
  clock.advance(29_999);
  errors.report('records for a-2 are rejected', new Error('ENOSPC'));
  expect(said).toEqual(['records for a-0 are rejected']);
  clock.advance(1);
  errors.report('records for a-3 are rejected', new Error('ENOSPC'));
  expect(said).toHaveLength(2);
});
