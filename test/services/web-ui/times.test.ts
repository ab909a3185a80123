/** Goal: the web UI does not date a record without a timestamp, as in message format 0, to 1970. */
import { expect, test } from 'vitest';
import { formatAgo, formatExactTime, formatTime } from '../../../src/services/web-ui/app/times.ts';

test('the timestamp -1 has no time and no age', () => {
  expect([formatTime(-1), formatExactTime(-1), formatAgo(-1)]).toEqual(['', '', 'no time']);
});
