/**
 * Goal: in generated histories of a group, ottla's counts agree with a model of what the application received. Only the offsets that
 * a documented cause covers may be unknown. OTTLA_ACCOUNT_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { hasChosenSeeds, hasFreshSeeds, seedsOf } from '../../../support/seeds.ts';
import { PROFILES, type Stage } from './history.ts';
import { CLASSES } from './ledger.ts';
import { CONFIG, checkHistory } from './oracle.ts';

/** These seeds have found bugs. Most have a twin: a program of another group with the same client id. */
const REGRESSION_SEEDS = [
  30, 46, 53, 167, 182, 191, 194, 236, 284, 398, 502, 560, 593, 611, 719, 857, 770135, 777007, 777010, 5000108, 5000123,
  5000125, 5000137, 5000158, 5000170, 8000254, 8000384, 8000678, 9000012, 190726259, 305588988, 313755031, 418230002,
  695706401, 937165416,
];

/** The last test always plays the seeds 0 to 2, one of each profile. */
function chooseSeeds(): number[] {
  const seeds = seedsOf(0, 24, 'OTTLA_ACCOUNT_SEEDS');
  if (hasFreshSeeds() || hasChosenSeeds('OTTLA_ACCOUNT_SEEDS')) return seeds;
  return [...(IS_FULL_RUN ? seeds.slice(PROFILES.length) : []), ...REGRESSION_SEEDS];
}

async function play(seed: number, onAnswer?: Stage['onAnswer']): Promise<void> {
  const options = { page: true, config: CONFIG, dataDir: createTempDir() };
  const stage = {
    kafka: await startBroker(options),
    isCluster: false,
    ...(onAnswer && { onAnswer }),
    async forget() {
      await stage.kafka.close();
      stage.kafka = await startBroker(options);
    },
  };
  onTestFinished(async () => {
    await stage.kafka.close();
    removeTempDir(options.dataDir);
  });
  await checkHistory(stage, seed);
}

test.each(chooseSeeds())('history %i', (seed) => play(seed));

test.each(PROFILES)(
  'in a %s history, the oracle rejects an implementation that always answers unknown',
  async (profile) => {
    const rejections: boolean[] = [];
    await play(PROFILES.indexOf(profile), (ledger, records) => {
      const unknown = CLASSES.reduce((sum, name) => sum + records[name], 0);
      const answer = { read: 0, waiting: 0, skipped: 0, deleted: 0, unknown };
      if (unknown > records.unknown) rejections.push(ledger.objectionsTo(answer).length > 0);
    });
    expect(rejections.filter(Boolean).length).toBeGreaterThan(rejections.length / 2);
    if (profile === 'healthy') expect(rejections).not.toContain(false);
  },
);
