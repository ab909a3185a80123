import { describe, expect, test } from 'vitest';
import { Chaos, type ChaosOptions } from '../../../../server/raft/chaos.ts';
import { hasChosenSeeds, seedsOf } from '../../../../support/seeds.ts';

/** Replay one run with `OTTLA_RAFT_SEED=<seed> npx vitest run test/e2e/processes/server/raft/chaos.test.ts`; its log is printed. */
const IS_REPLAY = hasChosenSeeds('OTTLA_RAFT_SEED');
/** The number of runs; set `OTTLA_RAFT_RUNS=5000` for a long search. */
const RUNS = Number(process.env['OTTLA_RAFT_RUNS'] ?? 100);

async function run(options: Omit<ChaosOptions, 'seed' | 'durationMs'>, first: number, count: number) {
  const total = { committedCount: 0, epochs: 0, snapshotLoads: 0 };
  for (const seed of seedsOf(first, count, 'OTTLA_RAFT_SEED')) {
    // Gives the worker time to talk to the test runner.
    await new Promise((resolve) => setImmediate(resolve));
    const lines: string[] = [];
    let nowMs = () => 0;
    const chaos = new Chaos({
      ...options,
      seed,
      durationMs: 12_000,
      ...(IS_REPLAY && {
        logger: (id: number, message: string) => lines.push(`${nowMs().toFixed(1)} node ${id}: ${message}`),
      }),
    });
    nowMs = () => chaos.quorum.clock.monotonicMs();
    try {
      const result = chaos.run();
      total.committedCount += result.committedCount;
      total.epochs += result.epochs;
      total.snapshotLoads += result.snapshotLoads;
    } catch (error) {
      if (lines.length > 0) process.stdout.write(`${lines.join('\n')}\n`);
      throw new Error(`seed ${seed} (OTTLA_RAFT_SEED=${seed}): ${error instanceof Error ? error.message : error}`, {
        cause: error,
      });
    }
  }
  return total;
}

// Goal: an epoch never has two leaders, no committed record is lost or changed, and no high watermark moves back. This
// holds with lost, repeated and reordered messages, with restarts, and with crashes that lose unsynced writes.
describe('a quorum stays consistent under random faults', () => {
  test('with three voters', { timeout: 300_000 }, async () => {
    const total = await run({ voters: 3 }, 1, RUNS);
    expect(total.committedCount).toBeGreaterThan(0);
    expect(total.epochs).toBeGreaterThan(RUNS / 2);
    expect(total.snapshotLoads).toBeGreaterThan(0);
  });

  test('with five voters', { timeout: 300_000 }, async () => {
    expect((await run({ voters: 5 }, 10_001, RUNS / 2)).committedCount).toBeGreaterThan(0);
  });

  test('with static voters', { timeout: 300_000 }, async () => {
    expect((await run({ voters: 3, kraftVersion: 0 }, 20_001, RUNS / 4)).committedCount).toBeGreaterThan(0);
  });

  test('while voters are added and removed', { timeout: 300_000 }, async () => {
    expect((await run({ voters: 3, hasMembershipChanges: true }, 30_001, RUNS / 2)).committedCount).toBeGreaterThan(0);
  });
});
