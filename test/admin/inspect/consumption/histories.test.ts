/**
 * Goal: in generated histories of a group, ottla's counts agree with a model of what the application received. Only the offsets that
 * a documented cause covers may be unknown. OTTLA_ACCOUNT_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { hasChosenSeeds, hasFreshSeeds, seedsOf } from '../../../support/seeds.ts';
import { skipTime } from '../../../support/skip-time.ts';
import { NEVER_MS } from '../../../support/wait.ts';
import { PROFILES, profileOf, type Stage } from './history.ts';
import { CLASSES } from './ledger.ts';
import { CONFIG, checkHistory } from './oracle.ts';
import { DEFAULT_SEED_COUNT, REGRESSION_SEEDS } from './pinned-seeds.ts';

/** The last test always plays the seeds 0 to 2, one of each profile. */
function chooseSeeds(): number[] {
  const seeds = seedsOf(0, DEFAULT_SEED_COUNT, 'OTTLA_ACCOUNT_SEEDS');
  if (hasFreshSeeds() || hasChosenSeeds('OTTLA_ACCOUNT_SEEDS')) return seeds;
  return [...(IS_FULL_RUN ? seeds.slice(PROFILES.length) : []), ...REGRESSION_SEEDS];
}

async function play(seed: number, hooks: Pick<Stage, 'onAnswer' | 'beforeCheck'> = {}): Promise<void> {
  const config = { ...CONFIG, 'broker.session.timeout.ms': NEVER_MS };
  // Only a wild history restarts its broker. The others need no syncs.
  const dataDir = profileOf(seed) === 'wild' ? createTempDir() : undefined;
  // A history opens hundreds of connections, and a host name would be resolved for each.
  const options = { host: '127.0.0.1', page: true, config, ...(dataDir && { dataDir }) };
  const stage = {
    kafka: await startBroker(options),
    isCluster: false,
    ...hooks,
    async forget() {
      await stage.kafka.close();
      stage.kafka = await startBroker(options);
    },
  };
  onTestFinished(async () => {
    await stage.kafka.close();
    if (dataDir !== undefined) removeTempDir(dataDir);
  });
  await checkHistory(stage, seed);
}

test.each(chooseSeeds())('the oracle accepts each answer in history %i', (seed) => play(seed));

test('a healthy consumer with assign() that reconnects twice gets no wrong answer', () => play(614200053));

test('a restored member that seeks beside an application with its client id gets no wrong answer', () =>
  play(820100024));

test.each([
  ["a twin's fetches after a restart prove nothing about a first commit", 930100115],
  ['records that a restored member has processed do not count as deleted', 930100142],
  ["a producer's commit does not hide a consumer with assign()", 930100195],
  ['after a restart, an uncommitted start of a consumer with assign() is lag', 820300166],
  ['a restored member keeps its client id when a producer commits for it', 941000243],
  ['an uncommitted start with assign() may be that of a twin that reads other partitions', 586630640],
  ["a twin's start at the end does not turn deleted records into skipped ones", 749444027],
  ['records that a member processed without a commit before a restart do not count as deleted', 600000464],
  ['a start in a partition that a consumer with assign() gave up may be that of a twin', 600000191],
  ["after a restart, a twin's start beyond the commit proves no skip", 600000356],
  ['after a restart, an uncommitted start with assign() in a new partition is lag', 600030005],
  ['the uncommitted start of a consumer with assign() that has ended is lag', 630060170],
  ['a compacted offset in a deleted fetch counts like the records around it', 660030166],
  ["after a restart, a twin that resumes at the commit does not turn a member's seek into read records", 186627842],
  ['after a restart, a twin that begins at the log start is not taken for a consumer with assign()', 550000034],
  ['records that a restored member handed over without a commit are not skipped', 71000303],
])('%s', (_, seed) => play(seed));

/** In these healthy histories, a member reconnects after the last rebalance. */
const LATE_RECONNECT_SEEDS = [614200002, 614200062, 614200074];

test.each(LATE_RECONNECT_SEEDS)('history %i also passes with 11 s before each check', (seed) =>
  play(seed, { beforeCheck: () => skipTime(11_000) }),
);

test.each(PROFILES)(
  'in a %s history, the oracle rejects an implementation that always answers unknown',
  async (profile) => {
    const rejections: boolean[] = [];
    await play(PROFILES.indexOf(profile), {
      onAnswer(ledger, records) {
        const unknown = CLASSES.reduce((sum, name) => sum + records[name], 0);
        const answer = { read: 0, waiting: 0, skipped: 0, deleted: 0, unknown };
        if (unknown > records.unknown) rejections.push(ledger.objectionsTo(answer).length > 0);
      },
    });
    expect(rejections.filter(Boolean).length).toBeGreaterThan(rejections.length / 2);
    if (profile === 'healthy') expect(rejections).not.toContain(false);
  },
);
