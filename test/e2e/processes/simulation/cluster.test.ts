/**
 * Goal: whole clusters keep their promises under faults: no acknowledged record is lost, doubled or out of order, and all
 * nodes agree. Time, network and disks are simulated, and each run follows from one seed.
 * `npm run simulate -- --seeds 10000` runs more seeds.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import type { Coverage } from '../../simulation/coverage.ts';
import { runScenario } from '../../simulation/scenario.ts';

/** Each seed has a limit of processor time. This one must be enough for a quarter of a slow processor. */
const LIMIT_MS = 1_800_000;
const SEEDS = IS_FULL_RUN ? 300 : 30;
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

const HARD_SEEDS: [seed: number, fault: string][] = [
  [4554, 'a power failure after a truncation and a roll'],
  [5716, 'a deposed leader beside a new one with a flipped bit'],
  [4826, 'a power failure after a repair that rewrote a segment'],
  [9487, 'a repair while the cleaner waits for the disk'],
  [18324, 'damage below a log start that a restart has lost'],
  [18886, 'a kill after a repair that left a gap at the end of a segment'],
  [7071, 'a kill while compacted segments replace others'],
  [7869, 'a compaction after a restart, before a marker is replicated'],
  [8037, 'a new leader whose flipped bit is not found yet'],
  [5240257, 'a repair in the compacted part of a log'],
  [9002206, 'a torn index of aborted transactions beside an empty segment'],
  [1679, 'a deposed leader whose log ends where the committed records end'],
  [2614, 'records that a power failure tore below the stored high watermark'],
  [2669, 'a new log start on a full disk'],
  [113709076, 'a coordinator that meets damage while it loads'],
  [153169757, 'an I/O error on the file of rejected writes'],
  [836707944, 'a compaction after a power failure has emptied the leader epochs'],
  [902677856, 'a power failure before the markers of a commit, after the clock was set back'],
];

/** Runs the simulation in a process of its own. There the tests' own code is bundled, too, which makes it faster. */
function simulate(...options: string[]): Promise<{ code: number | null; output: string }> {
  const command = ['scripts/run-ts.mjs', 'test/e2e/simulation/main.ts', '--workers', '1', '--json', ...options];
  const child = spawn(process.execPath, command, { cwd: ROOT });
  let output = '';
  const collect = (chunk: Buffer): void => {
    output += chunk.toString();
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, output }));
  });
}

function resultOf(output: string): { seeds: number; failedSeeds: number[]; coverage: Coverage } {
  return JSON.parse(output.split('\n').find((line) => line.startsWith('{')) ?? '');
}

describe('faults of network, disks, clocks and processes', () => {
  test('clusters keep all acknowledged records, and all nodes agree', { timeout: LIMIT_MS }, async () => {
    const { code, output } = await simulate('--seeds', String(SEEDS));
    expect(code, output).toBe(0);
    const { seeds, coverage } = resultOf(output);
    expect(seeds).toBe(SEEDS);
    expect(coverage.ackedRecords).toBeGreaterThan(30 * seeds);
    expect(coverage.faults).toBeGreaterThan(8 * seeds);
    expect(coverage.leaderEpochs).toBeGreaterThan(3 * seeds);
    // Each kind of event must have happened.
    for (const [name, sum] of Object.entries(coverage)) expect(sum, name).toBeGreaterThan(0);
  });

  // One process runs them all: the first seed of a process takes ten times as long as a later one.
  let hardSeeds: ReturnType<typeof simulate> | undefined;
  test.each(HARD_SEEDS)('seed %d, which has found a fault: %s', { timeout: LIMIT_MS }, async (seed) => {
    hardSeeds ??= simulate('--only', HARD_SEEDS.map(([each]) => each).join());
    const { code, output } = await hardSeeds;
    expect(output).toMatch(/^\{/m);
    const { seeds, failedSeeds } = resultOf(output);
    expect(failedSeeds, output).not.toContain(seed);
    expect([code, seeds], output).toEqual([failedSeeds.length === 0 ? 0 : 1, HARD_SEEDS.length]);
  });

  test('two runs from the same seed are equal', { timeout: LIMIT_MS }, async () => {
    const runs: string[][] = [];
    for (let i = 0; i < 2; i++) {
      const lines: string[] = [];
      await runScenario({ seed: 7, trace: (line) => lines.push(line) });
      runs.push(lines);
    }
    expect(runs[0]?.length).toBeGreaterThan(20);
    expect(runs[1]).toEqual(runs[0]);
  });
});
