/** Goal: a spike does not flatten a chart, and many marks become one band. */
import { expect, test } from 'vitest';
import { groupMarkers, timeAxisMinutes, yAxisMax } from '../../../src/services/web-ui/app/charts/chart-layout.ts';

const steady = Array<number>(20).fill(20);

test.each([
  ['a spike is cut', [steady, [16, 2791, 2791, 16, 358, ...steady]], 20],
  ['a moderate peak stays', [[60, ...steady]], 60],
  ['the present value stays', [[...steady, 2791]], 2791],
  ['the only burst of a quiet topic stays', [[null, 0, 1, 500, 0, 0, 0, 0]], 500],
  ['a long high stays', [[...steady.map(() => 2791), ...steady]], 2791],
  ['nothing is known', [[null], []], 0],
])('%s', (_, lines, highest) => expect(yAxisMax(lines)).toBe(highest));

test('close marks are joined, but a failover does not vanish among rebalances', () => {
  const marks = [0, 5, 7, 10, 40].map((timeMs) => {
    return { timeMs, kind: timeMs === 7 ? ('failover' as const) : ('rebalance' as const), text: '' };
  });
  expect(groupMarkers(marks, 5)).toEqual([
    { kind: 'failover', fromMs: 7, toMs: 7, count: 1 },
    { kind: 'rebalance', fromMs: 0, toMs: 10, count: 3 },
    { kind: 'rebalance', fromMs: 40, toMs: 40, count: 1 },
  ]);
});

test('the time axis has whole minutes, which cover the history', () => {
  expect([0, 120_000, 125_000, 905_000].map(timeAxisMinutes)).toEqual([2, 2, 3, 15]);
});
