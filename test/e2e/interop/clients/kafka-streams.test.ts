/**
 * Goal: a real Kafka Streams application counts words exactly once, in the classic and in the streams group protocol, while
 * each of three brokers is killed in turn and an instance is replaced. Every word must be counted 1, 2, 3, … without a gap
 * and without a repetition.
 */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { getOrInsert } from '../../../../src/common/base/get-or-insert.ts';
import type { FlowEvent } from '../../../../src/services/web-ui/flow/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { TestCluster } from '../../../support/clusters.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  BackgroundProcess,
  createTempDir,
  isMissing,
  ottla,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import { untilInSync, untilMetadataPropagated } from '../../../support/settled.ts';
import { until } from '../../../support/wait.ts';

const program = join(repository, 'test/e2e/interop/clients/kafka-streams');
const jars = join(repository, 'node_modules/.cache/ottla-kafka-streams-4.4.0');
const PROTOCOLS = ['classic', 'streams'];
const ROUNDS = IS_FULL_RUN ? 5 : 1;
const WAIT_MS = 120_000;
const CONFIG = [
  'broker.session.timeout.ms=3000',
  'broker.heartbeat.interval.ms=500',
  'min.insync.replicas=2',
  'offsets.topic.num.partitions=3',
  'transaction.state.log.num.partitions=3',
  'group.streams.min.heartbeat.interval.ms=500',
  'group.streams.heartbeat.interval.ms=500',
  'group.streams.num.standby.replicas=1',
];

describe.skipIf(isMissing('javac', 'mvn'))('Kafka Streams 4.4 with exactly_once_v2', () => {
  const directory = createTempDir();
  let cluster: TestCluster;
  let application: BackgroundProcess;

  async function tool(name: string, args: string): Promise<string> {
    const { stdout, stderr, code } = await ottla(name, ['--bootstrap-server', cluster.bootstrap, ...args.split(' ')]);
    expect(code, `${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** The other words of the lines that begin with `kind`. */
  function printed(kind: string): string[][] {
    if (application.exit !== undefined) throw new Error(`the application ended: ${application.stderr.slice(-6000)}`);
    const lines = application.stdout.split('\n').slice(0, -1);
    return lines.filter((line) => line.startsWith(`${kind} `)).map((line) => line.split(' ').slice(1));
  }

  async function command(name: string): Promise<void> {
    const doneCount = printed('done').length;
    application.child.stdin.write(`${name}\n`);
    await until(`the application has done ${name}`, () => printed('done').length > doneCount, WAIT_MS);
  }

  /** Waits until both applications have counted as many words as were sent up to now, and some more. */
  async function untilCounted(moreWords: number): Promise<void> {
    const count = printed('sent').length + moreWords;
    for (const protocol of PROTOCOLS) {
      await until(`${protocol} has counted ${count} words`, () => printed(protocol).length >= count, WAIT_MS).catch(
        (error) => {
          throw new Error(`${error}\n${application.stderr.slice(-3000)}`);
        },
      );
    }
  }

  beforeAll(async () => {
    const download = ['-q', '-B', 'dependency:copy-dependencies', `-DoutputDirectory=${jars}`];
    const maven = await run('mvn', download, { cwd: program, timeoutMs: 200_000 });
    expect(maven.code, maven.stdout).toBe(0);
    cluster = await TestCluster.start(CONFIG.flatMap((property) => ['--override', property]));
    for (const topic of ['lines', ...PROTOCOLS]) {
      await tool('kafka-topics', `--create --topic ${topic} --partitions 3 --replication-factor 3`);
    }
    await untilMetadataPropagated(cluster.bootstrap);
    const options = [
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      `-Djava.io.tmpdir=${directory}`,
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
    ];
    const main = ['-cp', join(jars, '*'), join(program, 'WordCount.java')];
    application = new BackgroundProcess('java', [...options, ...main, cluster.bootstrap, directory]);
  }, 300_000);

  afterAll(async () => {
    await application?.stop('SIGKILL');
    await cluster?.purge();
    removeTempDir(directory);
  }, 60_000);

  test('in the flow, all clients of an application are one box between its topics', {
    timeout: 2 * WAIT_MS,
  }, async () => {
    await untilCounted(100);
    const stream = await EventReader.open(`http://${cluster.bootstrap.split(',')[0]}/_/flow/live`);
    onTestFinished(() => stream.close());
    const look = async () => {
      const { applications = [], edges = [] } = (await stream.next<FlowEvent | null>('flow')) ?? {};
      return {
        boxCount: applications.length,
        edges: edges.map(({ application, kind, topic }) => `${application} ${kind}s ${topic}`),
      };
    };
    const chains = PROTOCOLS.flatMap((name) => [`group:${name} reads lines`, `group:${name} writes ${name}`]);
    // The third box writes the lines and reads the counts.
    await expect.poll(look, { timeout: WAIT_MS }).toEqual({ boxCount: 3, edges: expect.arrayContaining(chains) });
  });

  test('the counts are exact although brokers are killed', { timeout: ROUNDS * 300_000 }, async () => {
    await untilCounted(100);
    // Each broker is killed, so every coordinator and every leader fails at least once.
    for (let kill = 0; kill < 3 * ROUNDS; kill++) {
      const nodeId = String(1 + (kill % 3));
      await cluster.runSubcommand('kill', nodeId);
      await untilCounted(100);
      await cluster.runSubcommand('restart', nodeId);
      if (kill === 1) await command('replace');
      await untilInSync(cluster, WAIT_MS);
    }
    await command('finish');
    await untilCounted(0);
    const expected = new Map<string, number[]>();
    for (const [word = ''] of printed('sent')) {
      const counts = getOrInsert(expected, word, () => []);
      counts.push(counts.length + 1);
    }
    for (const protocol of PROTOCOLS) {
      // A word that is counted twice could still be on its way, so the applications must have read all their input.
      await untilAllIsRead(protocol);
      const counted = new Map<string, number[]>();
      for (const [word = '', count] of printed(protocol)) getOrInsert(counted, word, () => []).push(Number(count));
      expect(counted, protocol).toEqual(expected);
    }
  });

  /** Waits until the six input partitions of an application have their tasks, and no record follows their committed offsets. */
  async function untilAllIsRead(protocol: string): Promise<void> {
    const name = protocol === 'classic' ? 'kafka-consumer-groups' : 'kafka-streams-groups';
    let table = '';
    const isAllRead = async (): Promise<boolean> => {
      table = await tool(name, `--describe --group ${protocol} --verbose`);
      const [head = [], ...rows] = table
        .split('\n')
        .filter((line) => line.startsWith('GROUP') || line.startsWith(protocol))
        .map((line) => line.split(/\s+/));
      for (const row of rows) {
        const [, topic = '', partition = ''] = row;
        const offset = row[head.indexOf('CURRENT-OFFSET')] ?? '-';
        // Markers can follow the last record, so the lag need not be 0.
        const rest = ['consume', topic, '--partition', partition, '--offset', offset, '--exit', '--output', 'json'];
        const { stdout, stderr, code } = await ottla('ottla', [...rest, '--bootstrap-server', cluster.bootstrap]);
        // An open transaction would hide the records behind it.
        if (code !== 0 || stdout !== '' || stderr.includes('open transaction')) return false;
      }
      return rows.length === 6;
    };
    await until(`${protocol} has read everything`, isAllRead, WAIT_MS).catch((error) => {
      throw new Error(`${error}\n${table}`);
    });
  }

  test('an interactive query finds the active and the standby replica of a count', { timeout: WAIT_MS }, async () => {
    await until(
      'both instances are known',
      async () => {
        await command('query');
        return application.stdout.includes('ports [2, 3]');
      },
      WAIT_MS,
    );
  });

  test('the topology can be seen although the coordinator has moved', { timeout: WAIT_MS }, async () => {
    const args = ['--bootstrap-server', cluster.bootstrap, '--describe', '--group', 'streams', '--topology'];
    const isShown = async () => (await ottla('kafka-streams-groups', args)).stdout.includes('(stores: [counts])');
    await until('a member has sent the description again', isShown, WAIT_MS);
  });

  test('the groups are empty when the instances have left, and can be reset', { timeout: WAIT_MS }, async () => {
    await command('close');
    await until(
      'the streams group is empty',
      async () => /streams\s+Empty/.test(await tool('kafka-streams-groups', '--list --state')),
      WAIT_MS,
    );
    for (const protocol of PROTOCOLS) {
      await tool('kafka-streams-application-reset', `--application-id ${protocol} --input-topics lines --force`);
    }
    await until(
      'the internal topics are gone',
      async () => !(await tool('kafka-topics', '--list')).includes('-counts-'),
    );
  });
});
