/**
 * Goal: franz-go's own integration tests pass on one broker and on a cluster with three replicas. They test ordered
 * produce; consume by name, partition and pattern; deleted topics; and a chain of groups whose members join and leave,
 * with every balancer, with KIP-848 and in transactions. Share groups have a chain of their own. The chains run on the
 * cluster and the other tests on one broker; OTTLA_FULL=1 runs all on both.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../../../support/clusters.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { isMissing, repository, run, type ServedBroker, serve } from '../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';

/** The Go module that pins the version of franz-go. */
const module = join(repository, 'test/e2e/interop/clients/franz-go');
const program = join(repository, 'node_modules/.cache/ottla-franz-go/kgo.test');
/** The tests that need a broker. */
const PATTERN = '^Test(AddRemove|Client_|Consume|Direct|Group|HookPoll|Issue|Pause|Ping|Pooling|ShareGroup|Txn)';
/** This one matches the pattern, but connects to an address of its own. */
const WITHOUT_BROKER = '^TestGroupDropsPurgedTopic$';
const CHAINS = 'E[Tt][Ll]$';
/** Tests that must be among those that pass. */
const CHAIN_NAMES = [
  'TestGroupETL/cooperative-sticky',
  'TestGroupETL/range',
  'TestGroupETL/range/848',
  'TestTxnEtl',
  'TestShareGroupETL',
];
const OTHER_NAMES = ['TestShareGroupAckOnClose', 'TestShareGroupOffsetsAdmin', 'TestIssue523', 'TestClient_Produce'];

interface Choice {
  readonly flags: readonly string[];
  readonly names: readonly string[];
}

const ALL: Choice = {
  flags: [`-test.run=${PATTERN}`, `-test.skip=${WITHOUT_BROKER}`],
  names: [...CHAIN_NAMES, ...OTHER_NAMES],
};
const ON_ONE_BROKER: Choice = IS_FULL_RUN
  ? ALL
  : { flags: [`-test.run=${PATTERN}`, `-test.skip=${WITHOUT_BROKER}|${CHAINS}`], names: OTHER_NAMES };
const ON_CLUSTER: Choice = IS_FULL_RUN ? ALL : { flags: [`-test.run=${CHAINS}`], names: CHAIN_NAMES };

describe.skipIf(isMissing('go'))('franz-go', () => {
  beforeAll(async () => {
    const build = ['test', '-c', '-o', program, 'github.com/twmb/franz-go/pkg/kgo'];
    const { stderr, code } = await run('go', build, { cwd: module, timeoutMs: 290_000 });
    expect(code, stderr).toBe(0);
  }, 300_000);

  /** Runs franz-go's tests; fails with the output when one of them failed. */
  async function runTests(bootstrap: string, replicationFactor: number, { flags, names }: Choice): Promise<void> {
    // Some tests do not try again after NOT_COORDINATOR, which a cluster may answer while it creates its topic of offsets.
    for (const address of bootstrap.split(',')) await sendUntilSuccess(address, [10, 3, { key: 'any' }]);
    await untilMetadataPropagated(bootstrap);
    const { stdout, code } = await run(program, ['-test.v', '-test.timeout=400s', ...flags], {
      timeoutMs: 410_000,
      env: {
        KGO_SEEDS: bootstrap,
        KGO_TEST_RF: String(replicationFactor),
        KGO_TEST_RECORDS: '20000',
        KGO_TEST_STABLE_FETCH: '1',
        KGO_LOG_LEVEL: 'none',
      },
    });
    const verdicts = stdout.split('\n').filter((line) => /^\s*--- /.test(line));
    const failed = verdicts.filter((line) => line.includes('--- FAIL'));
    const messages = stdout.split('\n').filter((line) => !/^\s*(===|---) /.test(line));
    expect(failed, messages.join('\n').slice(-5000)).toEqual([]);
    expect(code, stdout.slice(-5000)).toBe(0);
    for (const name of names) {
      expect(verdicts.some((line) => line.includes(`--- PASS: ${name} `))).toBe(true);
    }
  }

  describe('on one broker', () => {
    let broker: ServedBroker;
    beforeAll(async () => {
      broker = await serve();
    });
    afterAll(async () => {
      await broker.stop();
    });

    test('passes its own tests', () => runTests(broker.bootstrap, 1, ON_ONE_BROKER), 450_000);
  });

  describe('on three brokers', () => {
    let cluster: TestCluster;
    beforeAll(async () => {
      // The chain of share groups releases records and kills consumers, and expects every record. Five deliveries are not always enough.
      cluster = await TestCluster.start(['--override', 'group.share.delivery.count.limit=10']);
    });
    afterAll(async () => {
      await cluster.purge();
    });

    test('passes its own tests with three replicas', () => runTests(cluster.bootstrap, 3, ON_CLUSTER), 450_000);
  });
});
