/**
 * Goal: franz-go's own integration tests pass on one broker and on a cluster with three replicas. They test ordered
 * produce; consume by name, partition and pattern; deleted topics; and a chain of groups whose members join and leave,
 * with every balancer, with KIP-848 and in transactions. Share groups have a chain of their own.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../support/clusters.ts';
import { isMissing, repository, run, type ServedBroker, serve } from '../support/processes.ts';
import { untilAnswered } from '../support/side-by-side.ts';

/** The Go module that pins the version of franz-go. */
const module = join(repository, 'test/interop/franz-go');
const program = join(repository, 'node_modules/.cache/ottla-franz-go/kgo.test');
/** The tests that need a broker. */
const PATTERN = '^Test(AddRemove|Client_|Consume|Direct|Group|HookPoll|Issue|Pause|Ping|Pooling|ShareGroup|Txn)';

describe.skipIf(isMissing('go'))('franz-go', () => {
  beforeAll(async () => {
    const build = ['test', '-c', '-o', program, 'github.com/twmb/franz-go/pkg/kgo'];
    const { stderr, code } = await run('go', build, { cwd: module, timeoutMs: 290_000 });
    expect(code, stderr).toBe(0);
  }, 300_000);

  /** Runs franz-go's tests; fails with the output when one of them failed. */
  async function runTests(bootstrap: string, replicationFactor: number): Promise<void> {
    // Some tests do not try again after NOT_COORDINATOR, which a cluster may answer while it creates its topic of offsets.
    for (const address of bootstrap.split(',')) await untilAnswered(address, [10, 3, { key: 'any' }]);
    const { stdout, code } = await run(program, ['-test.v', '-test.timeout=170s', `-test.run=${PATTERN}`], {
      timeoutMs: 180_000,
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
    for (const name of [
      'TestGroupETL/cooperative-sticky',
      'TestGroupETL/range',
      'TestGroupETL/range/848',
      'TestTxnEtl',
      'TestShareGroupETL',
      'TestShareGroupAckOnClose',
      'TestShareGroupOffsetsAdmin',
      'TestIssue523',
      'TestClient_Produce',
    ]) {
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

    test('passes its own tests', () => runTests(broker.bootstrap, 1), 200_000);
  });

  describe('on three brokers', () => {
    let cluster: TestCluster;
    beforeAll(async () => {
      cluster = await TestCluster.start();
    });
    afterAll(async () => {
      await cluster.purge();
    });

    test('passes its own tests with three replicas', () => runTests(cluster.bootstrap, 3), 200_000);
  });
});
