/**
 * Goal: sessions of the kafka-* tools look the same with ottla's or Kafka's tools and ottla's or Kafka's broker.
 * CI runs all cases with our tools on one ottla broker. The full run has all four pairings.
 */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../../../support/clusters.ts';
import { caseNames, casesForSeveralBrokers, type KitRun, runKit } from '../../../support/conformance.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  repository,
  type ServedBroker,
  serve,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

/**
 * Cases that expect one broker. On three nodes of Apache Kafka 4.4, our tools fail in the same way
 * (topics/alter-partitions at an earlier step; groups/consumer-protocol was not tried, but only the coordinator's id
 * differs).
 */
const ONE_BROKER = {
  'admin/log-dirs': 'lists the directories of every broker',
  'admin/api-versions': 'lists every broker',
  'admin/api-versions-all': 'lists every broker',
  'admin/metadata-quorum': 'names the one voter and its id',
  'admin/cluster': 'lists the endpoints of every broker',
  'admin/reassign-partitions': 'moves replicas to broker 1, where all of them are',
  'admin/reassign-errors': 'expects that broker 2 is not known',
  'groups/consumer-protocol': 'expects broker 1 as the coordinator of the group',
  'configs/broker': 'lists the configs of every broker',
  'configs/broker-all': 'shows the default replication factor, 3 on a cluster',
  'topics-errors/create-bad-counts': 'expects that three replicas are too many',
  'topics/describe-report-filters': 'counts replicas in sync against min.insync.replicas=2',
  'topics/alter-partitions':
    'adds partitions of one replica each, where the topic has as many replicas as there are brokers',
};

/** Cases that do not depend on the number of brokers, and so pass on three as on one. */
const WITHOUT_BROKERS = /^(?:help|storage|dump-log|perf)\//;

/** A few cases of each tool, for Apache Kafka's tools, which start a JVM for every step. OTTLA_CONFORMANCE=whole runs all. */
const CHOICE = [
  'topics/create-partitions',
  'topics/create-configs',
  'produce-consume/hello',
  'produce-consume/keys',
  'groups/two-members',
  'configs/topic',
  'transactions/committed',
  'share-consumers/perf',
  'streams/running',
];

async function expectPasses(kit: Omit<KitRun, 'only'>, names: readonly string[]): Promise<void> {
  const { failed, passed, reports, output } = await runKit({ ...kit, only: names });
  expect(failed, failed.map((name) => reports.get(name)).join('\n')).toEqual([]);
  expect(passed, output).toBeGreaterThanOrEqual(names.length);
}

const HOUR_MS = 3_600_000;
const ourTools = join(repository, 'bin');

describe.skipIf(isMissing('python3'))('the conformance kit', () => {
  const directories: string[] = [];
  const stops: (() => Promise<unknown>)[] = [];
  let names: string[] = [];
  beforeAll(async () => {
    names = await caseNames();
  });
  afterAll(async () => {
    for (const stop of stops) await stop();
    for (const directory of directories) removeTempDir(directory);
  });

  function newDirectory(): string {
    const directory = createTempDir();
    directories.push(directory);
    return directory;
  }

  async function ourBroker(...options: string[]): Promise<{ broker: ServedBroker; dataDir: string }> {
    const dataDir = join(newDirectory(), 'data');
    const broker = await serve(['--host', 'localhost', '--port', String(await freePort()), ...options], { dataDir });
    stops.push(() => broker.stop());
    return { broker, dataDir };
  }

  /** Only `--like-kafka` advertises exactly the versions of Kafka 4.4. */
  async function expectPassesOnOttla(kit: Pick<KitRun, 'tools' | 'slow'>, cases: readonly string[]): Promise<void> {
    for (const isLikeKafka of [false, true]) {
      const chosen = cases.filter((name) => name.startsWith('admin/api-versions') === isLikeKafka);
      if (chosen.length === 0) continue;
      const { broker, dataDir } = await ourBroker(...(isLikeKafka ? ['--like-kafka'] : []));
      await expectPasses({ ...kit, bootstrap: broker.bootstrap, dataDir }, chosen);
    }
  }

  test('passes with our tools on an ottla broker', () => expectPassesOnOttla({ tools: ourTools }, names), HOUR_MS);

  if (!IS_FULL_RUN) return;

  test(
    'passes with our tools on three ottla brokers',
    async () => {
      const port = await freePort();
      const cluster = await TestCluster.start(['--port', String(port)]);
      stops.push(() => cluster.purge());
      const kit = { tools: ourTools, bootstrap: `localhost:${port}`, cases: casesForSeveralBrokers(newDirectory()) };
      const meant = names.filter((name) => !WITHOUT_BROKERS.test(name) && !(name in ONE_BROKER));
      await expectPasses({ ...kit, laggingBrokers: cluster.bootstrap }, meant);
    },
    HOUR_MS,
  );

  test.skipIf(isMissing(apacheKafka, 'java'))(
    "passes with Apache Kafka's tools on an ottla broker",
    () =>
      expectPassesOnOttla(
        { tools: apacheKafka, slow: 2 },
        process.env['OTTLA_CONFORMANCE'] === 'whole' ? names : CHOICE,
      ),
    HOUR_MS,
  );

  test.skipIf(isMissing(apacheKafka, 'java'))(
    'passes with our tools on an Apache Kafka broker',
    async () => {
      const directory = newDirectory();
      const port = await freePort();
      const settings = ['group.initial.rebalance.delay.ms=0'];
      const broker = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...settings]);
      stops.push(() => broker.stop('SIGKILL'));
      await until('Apache Kafka has started', () => broker.stderr.includes('Kafka Server started'), 120_000);
      const kit = { tools: ourTools, bootstrap: `localhost:${port}`, dataDir: join(directory, 'data') };
      await expectPasses({ ...kit, laggingBrokers: kit.bootstrap }, names);
    },
    HOUR_MS,
  );
});
