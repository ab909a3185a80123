/**
 * Goal: `ottla consume` and `kafka-console-consumer` print every record once and in order, commit what they have written, and report
 * what they could not do, with any reader, end, rebalance and broker outage.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../../support/full-run.ts';
import { repository } from '../../../../support/processes.ts';
import { hasChosenSeeds, hasFreshSeeds, seedsOf } from '../../../../support/seeds.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { buildRelease, RELEASES } from '../../../releases/builds.ts';
import { LedgerCluster } from './ledger-cluster.ts';
import { type Scenario, scenarioOf } from './scenario.ts';
import { runScenarios } from './scenario-run.ts';

const BUILD = process.env['OTTLA_CONSUMER_BUILD'] ?? repository;
const CONCURRENT_SCENARIOS = 14;

const BUGS_OF_0_5_0 = [
  { seed: 39, bug: '--timeout-ms counts the wait for the reader', violation: /^timeout: partition/m },
  { seed: 42, bug: '--exit ends during a rebalance', violation: /^exit: .* during a rebalance/m },
  {
    seed: 166,
    bug: 'a leaderless partition blocks ottla consume',
    violation: /^availability: .* without the healthy/m,
  },
  {
    seed: 30,
    bug: 'a leaderless partition blocks the console consumer',
    violation: /^availability: .* without the healthy/m,
  },
  { seed: 153, bug: 'a signal leaves written records uncommitted', violation: /^duplicates: \d+ records/m },
  { seed: 115, bug: 'head does not end the consumer', violation: /^pipe:/m },
];
/** Together with those above, these cover each end, reader, group protocol and kind of outage. */
const OTHER_SEEDS = [3, 10, 11, 12, 22, 44, 46, 47, 49, 67, 75, 88, 92, 102, 113, 121, 135, 143];

function seeds(): number[] {
  const fixed = [...BUGS_OF_0_5_0.map(({ seed }) => seed), ...OTHER_SEEDS];
  const isSearch = hasFreshSeeds() || hasChosenSeeds('OTTLA_CONSUMER_SEEDS');
  return isSearch ? seedsOf(1, CONCURRENT_SCENARIOS, 'OTTLA_CONSUMER_SEEDS') : fixed;
}

function* batchesOf(scenarios: readonly Scenario[]): Generator<Scenario[]> {
  for (const hasOutage of [false, true]) {
    const alike = scenarios.filter(({ outage }) => (outage !== undefined) === hasOutage);
    while (alike.length > 0) yield alike.splice(0, CONCURRENT_SCENARIOS);
  }
}

/** @param build the version of a release, or the directory of a built package */
async function rootOf(build: string): Promise<string> {
  return RELEASES.includes(build) ? (await buildRelease(build, { hasTypes: false })).root : build;
}

describe.skipIf(IS_WINDOWS)('consumers in a pipe', { timeout: 600_000 }, () => {
  let cluster: LedgerCluster;
  beforeAll(async () => {
    cluster = await LedgerCluster.start();
    await cluster.createOffsetsTopic();
  });
  afterAll(() => cluster?.close());

  for (const batch of batchesOf(seeds().map(scenarioOf))) {
    test(`keep the invariants with seeds ${batch.map(({ seed }) => seed).join(', ')}`, async () => {
      const reports = await runScenarios(cluster, await rootOf(BUILD), batch);
      expect([...reports.values()].join('\n\n')).toBe('');
    });
  }

  for (const { seed, bug, violation } of IS_FULL_RUN ? BUGS_OF_0_5_0 : []) {
    test(`seed ${seed} finds that in 0.5.0 ${bug}`, async () => {
      const reports = await runScenarios(cluster, await rootOf('0.5.0'), [scenarioOf(seed)]);
      expect(reports.get(seed) ?? 'no violation').toMatch(violation);
    });
  }
});
