/** Goal: texts break where Java's line BreakIterator breaks them; the expected values were recorded from Java. */
import { expect, test } from 'vitest';
import { splitAtLineBreaks } from '../../../src/cli/java/line-breaks.ts';

test.each([
  'host1:|port1,|host2:|port2',
  '1.5.6',
  'a--|b',
  '--|allow-|x',
  '(a)|b',
  '30-|day',
  ' |-1 ',
  'a,|-1',
  'x=-|1',
  "'k1=v1'",
  'a |1,2 |b',
  'a/b',
  '[{"topic": |"foo", |"partition": |1}],',
  '1,000.5|x',
])('lines may break only at the bars of %s', (withBars) => {
  expect(splitAtLineBreaks(withBars.replaceAll('|', '')).join('|')).toBe(withBars);
});
