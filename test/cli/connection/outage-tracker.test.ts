/** Goal: each failure of a broker that serves a consumer gives two notices, and other events give none. */
import { expect, test } from 'vitest';
import { OutageTracker } from '../../../src/cli/connection/outage-tracker.ts';

/** The partition's leader, the brokers that are down, and how long that lasts. */
type Phase = [leaderId: number | undefined, downIds: number[], seconds: number];
const FAILED_OVER = ['broker 1 is down; reading t-0 from broker 2', 'broker 1 is back'];
const WAITING = 'broker 1 is down; waiting for t-0';

// biome-ignore format: one case per line
test.each<[string, Phase[], string[]]>([
  ['a failed follower gives no notice', [[1, [2], 9]], []],
  ['a leader change gives no notice', [[undefined, [], 1], [2, [], 9]], []],
  ['a failed former leader gives no notice', [[2, [], 9], [2, [1], 9]], []],
  ['a quick failover names the new leader', [[1, [1], 1], [2, [1], 9]], FAILED_OVER],
  ['a controlled shutdown names the new leader', [[2, [], 1], [2, [1], 9]], FAILED_OVER],
  ['a second failure is reported again', [[2, [1], 9], [1, [], 1], [2, [1], 9]], [...FAILED_OVER, ...FAILED_OVER]],
  ['a slow failover ends with the new leader', [[1, [1], 9], [2, [1], 9]], [WAITING, 'recovered; reading t-0 from broker 2']],
  ['a broker is back only when it leads again', [[1, [1, 2], 9], [undefined, [2], 9]], [WAITING, 'broker 1 is back']],
  ['a live broker is not called down', [[undefined, [], 9]], ['waiting for a leader of t-0', 'broker 1 is back']],
])('%s', (_, phases, expected) => {
  const tracker = new OutageTracker();
  tracker.hasSeveralBrokers = true;
  const healthy: Phase = [1, [], 9];
  const texts: string[] = [];
  let nowMs = 0;
  for (const [brokerId, downIds, seconds] of [healthy, ...phases, healthy]) {
    const partitions = [{ name: 't-0', brokerId, replicaIds: [1, 2] }];
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 250)
      texts.push(...tracker.update(partitions, (id) => downIds.includes(id), nowMs).map(({ text }) => text));
  }
  expect(texts).toEqual(expected);
  expect(tracker.needsMetadata).toBe(false);
});

test('metadata is needed after a leader change, which may be the start of a shutdown', () => {
  const tracker = new OutageTracker();
  for (const brokerId of [1, 2]) tracker.update([{ name: 't-0', brokerId, replicaIds: [1, 2] }], () => false, brokerId);
  expect(tracker.needsMetadata).toBe(true);
});
