/** Goal: the signal of a dead leader starts one early election, and only in a follower that was connected. */
import { expect, test } from 'vitest';
import { Quorum } from './harness.ts';

function loneFollower() {
  const signalsMs: number[] = [];
  const preVotesMs: number[] = [];
  const quorum: Quorum = new Quorum({
    seed: 1,
    voters: 3,
    config: { fetchTimeoutMs: 60_000 },
    isLeaderDead: () => signalsMs.push(quorum.clock.monotonicMs()) > 0,
    logger: (_, message) => message.includes('no longer responds') && preVotesMs.push(quorum.clock.monotonicMs()),
  });
  quorum.startAll();
  const id = (quorum.awaitLeader().id % 3) + 1;
  quorum.clock.runFor(1000);
  for (const other of quorum.nodes.keys()) if (other !== id) quorum.kill(other);
  return { quorum, id, signalsMs, preVotesMs };
}

test('a restarted follower waits for a leader that may be starting too', () => {
  const { quorum, id, preVotesMs } = loneFollower();
  quorum.kill(id);
  quorum.start(id);
  quorum.clock.runFor(5000);
  expect(preVotesMs).toEqual([]);
});

test('after a lost pre-vote, a follower leaves time for another candidate', () => {
  const { quorum, signalsMs, preVotesMs } = loneFollower();
  expect(quorum.clock.runUntil(() => preVotesMs.length === 2, 30_000)).toBe(true);
  const [firstDelayMs, secondDelayMs] = preVotesMs.map((atMs, i) => atMs - (signalsMs[i] ?? Number.NaN));
  expect(firstDelayMs).toBe(0);
  expect(secondDelayMs).toBeGreaterThanOrEqual(quorum.config.electionTimeoutMs);
});
