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
import { BranchTally, MIN_SEEDS } from '../../simulation/rare-branches.ts';
import { runScenario } from '../../simulation/scenario.ts';

const SEEDS = IS_FULL_RUN ? MIN_SEEDS : 26;
/** Each seed has a limit of CPU time. This one must be enough for a quarter of a slow processor. */
const LIMIT_MS = IS_FULL_RUN ? 7_200_000 : 1_800_000;
const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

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

function resultOf(output: string): { seeds: number; coverage: Coverage } {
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
    const tally = new BranchTally();
    tally.add(output);
    expect(tally.failures()).toEqual([]);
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
