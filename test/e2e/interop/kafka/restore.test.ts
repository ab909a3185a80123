/**
 * Goal: after random changes through Apache Kafka's own admin client and `restore`, everything that this client can describe is as it was
 * at `remember`. OTTLA_RETURN_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startBroker, startCluster } from '../../../../src/index.ts';
import { WITH_KAFKA_LIBRARIES } from '../../../support/java.ts';
import { apacheKafka, isMissing, run } from '../../../support/processes.ts';
import { seedsOf } from '../../../support/seeds.ts';

const SECURED = { users: { admin: 'secret' }, acls: true };
// A busy machine must not cost a broker its session, because that moves leaders.
const config = {
  'broker.session.timeout.ms': 30_000,
  'offsets.topic.num.partitions': 3,
  'share.coordinator.state.topic.num.partitions': 3,
};

test.skipIf(isMissing(apacheKafka)).each([
  { where: 'one broker', seeds: 20, start: () => startBroker({ ...SECURED, page: true }) },
  {
    where: 'three brokers with a controller of their own',
    seeds: 8,
    start: () => startCluster({ ...SECURED, controllers: 1, config }),
  },
])(
  "restore undoes random changes by Kafka's admin client on $where",
  { timeout: 600_000 },
  async ({ seeds, start }) => {
    const steered = await start();
    onTestFinished(() => steered.close());
    const chosen = seedsOf(1, seeds, 'OTTLA_RETURN_SEEDS');
    const [first, count] = [String(chosen[0]), String(chosen.length)];
    const program = join(import.meta.dirname, 'restore/Changes.java');
    const args = [join(steered.dataDir, 'client.properties'), steered.url, 'admin:secret', first, count];
    expect((await run(apacheKafka, ['install'])).code).toBe(0);
    const { stdout, stderr, code } = await run('java', [...WITH_KAFKA_LIBRARIES, program, ...args], {
      timeoutMs: 3_000_000,
    });
    const lines = stdout.trim().split('\n');
    expect(
      lines.filter((line) => !/^made \w+ [1-9]/.test(line)),
      stderr,
    ).toEqual([]);
    expect(code, stderr).toBe(0);
  },
);
