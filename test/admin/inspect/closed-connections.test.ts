/** Goal: what happens on a connection while it closes gives a healthy group no warning. */
import { expect, test } from 'vitest';
import type { FetchHistoryView } from '../../../src/server/broker/diagnostics/consumption-view.ts';
import { FetchHistory } from '../../../src/server/broker/diagnostics/fetch-history.ts';
import { statusAt } from '../../e2e/scenarios/oracle.ts';
import { type Moment, readRecording } from '../../e2e/scenarios/recording.ts';
import { scenarioNamed } from '../../e2e/scenarios/table.ts';

function kindWith(moment: Moment, change: (history: FetchHistoryView) => FetchHistoryView[]): string {
  const partitions = moment.evidence.partitions.map((partition) => ({
    ...partition,
    fetchHistories: partition.fetchHistories.flatMap(change),
  }));
  return statusAt({ ...moment, evidence: { ...moment.evidence, partitions } }).kind;
}

test.each([
  [0, 'working'],
  [-1, 'stopped'],
])('a periodic job whose last fetch gets records %i ms after it has left is %s', (delayMs, kind) => {
  const moment = readRecording(scenarioNamed('job-comes-and-goes')).find((each) =>
    statusAt(each).sentence.includes('at intervals'),
  ) as Moment;
  const leftMs = moment.evidence.history?.sessions.at(-1)?.end?.timeMs ?? 0;
  const withResponse = (recorded: FetchHistoryView) => {
    const history = new FetchHistory(recorded.offset, recorded.firstMs);
    history.recordResponse(recorded.offset + 5, leftMs + delayMs);
    return [{ ...recorded, ...history }];
  };
  expect(kindWith(moment, withResponse)).toBe(kind);
});

test('a member that has lost only its connection to the coordinator is not dead', () => {
  const [last] = readRecording(scenarioNamed('killed-java')).slice(-1) as [Moment];
  const nowMs = last.evidence.nowMs + 10_000;
  const moment = { ...last, evidence: { ...last.evidence, nowMs } };
  const open = { closedMs: null, lastMs: nowMs };
  expect(kindWith(moment, (own) => [{ ...own, ...open }])).not.toBe('dead');
  // These connections belong to other processes with its client id.
  expect(kindWith(moment, (own) => [own, { ...own, ...open }])).toBe('dead');
  expect(kindWith(moment, (own) => [{ ...own, ...open, firstMs: nowMs }])).toBe('dead');
});
