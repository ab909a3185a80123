/**
 * Goal: in generated histories of a group, ottla's account agrees with a ledger of what the application got, or says that it does not
 * know. OTTLA_ACCOUNT_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { onTestFinished, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { removeFolder, temporaryFolder } from '../../support/processes.ts';
import { CONFIG, judge, seedsOf } from './judge.ts';

test.each(seedsOf(30))('history %i', async (seed) => {
  const options = { page: true, config: CONFIG, dataDir: temporaryFolder() };
  const stage = {
    kafka: await startBroker(options),
    isCluster: false,
    async forget() {
      await stage.kafka.close();
      stage.kafka = await startBroker(options);
    },
  };
  onTestFinished(async () => {
    await stage.kafka.close();
    removeFolder(options.dataDir);
  });
  await judge(stage, seed);
});
