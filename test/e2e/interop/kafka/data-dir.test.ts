/**
 * Goal: the data directory has Kafka's format. Apache Kafka starts on a directory written by ottla and serves all of it,
 * ottla starts on a directory written by Apache Kafka, and kafka-dump-log finds no error in any file. Both continue the
 * states in the directory `states` on copies of one directory, and give the same responses.
 */

import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { seedFile } from '../../../services/test-api/seeds/harness.ts';
import { ottla } from '../../../support/built-ottla.ts';
import type { DataDirState, WrittenState } from '../../../support/data-dir-state.ts';
import { messageSetOf, OLD_CODECS } from '../../../support/message-sets.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  run,
  type ServedBroker,
  serve,
} from '../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { expectSameRecording, sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import { shareGroupState } from './coordinator-state/share-groups.ts';
import { streamsState } from './coordinator-state/streams.ts';
import { transactionState } from './coordinator-state/transactions.ts';

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
/** kcat learns of the end from an empty response, for which it would wait half a second. */
const TO_THE_END = ['-e', '-q', '-X', 'fetch.wait.max.ms=10'];
const STATES: readonly DataDirState[] = [shareGroupState, streamsState, transactionState];
const REMOVED_CONFIGS = {
  'message.downconversion.enable': 'false',
  'message.format.version': '0.10.2',
  'message.timestamp.difference.max.ms': '86400000',
};
const CONFIG = [
  'share.coordinator.snapshot.update.records.per.snapshot=1',
  'group.initial.rebalance.delay.ms=0',
  'transaction.state.log.num.partitions=3',
  'share.coordinator.state.topic.num.partitions=3',
];

describe.skipIf(isMissing(apacheKafka, 'java', 'kcat'))('the data directory', () => {
  const directories: string[] = [];
  const processes: BackgroundProcess[] = [];
  beforeAll(() => run(apacheKafka, ['install'], { timeoutMs: 110_000 }));
  afterEach(async () => {
    await Promise.all(processes.splice(0).map((process) => process.stop('SIGKILL')));
    for (const directory of directories.splice(0)) removeTempDir(directory);
  });

  function newDirectory(): string {
    const made = createTempDir();
    directories.push(made);
    return made;
  }

  async function startApacheKafka(directory: string): Promise<{ bootstrap: string; process: BackgroundProcess }> {
    const port = await freePort();
    const process = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...CONFIG]);
    processes.push(process);
    const bootstrap = `localhost:${port}`;
    await until(
      'Apache Kafka has started',
      async () => {
        if (process.exit !== undefined)
          throw new Error(`Apache Kafka ended: ${process.stdout.slice(-3000)} ${process.stderr.slice(-3000)}`);
        return process.stderr.includes('Kafka Server started');
      },
      150_000,
    );
    await untilMetadataPropagated(bootstrap);
    return { bootstrap, process };
  }

  async function startOttla(dataDir: string, ...options: string[]): Promise<ServedBroker> {
    const broker = await serve([...options, ...CONFIG.flatMap((line) => ['--override', line])], { dataDir });
    processes.push(broker.process);
    return broker;
  }

  function writeStates(bootstrap: string): Promise<WrittenState[]> {
    return Promise.all(STATES.map((write) => write(bootstrap)));
  }

  /** Starts Apache Kafka on the directory of a stopped broker, and ottla on a copy of it. */
  async function startBoth(directory: string, states: readonly WrittenState[]) {
    const copy = join(newDirectory(), 'data');
    for (const state of states) state.whileStopped?.(join(directory, 'data'));
    cpSync(join(directory, 'data'), copy, { recursive: true, preserveTimestamps: true });
    const theirs = await startApacheKafka(directory);
    const ours = await startOttla(copy);
    const pair = { ours: ours.bootstrap, theirs: theirs.bootstrap };
    const goOn = () => Promise.all(states.map((state) => expectSameRecording(pair, state.resume, state.ignoredFields)));
    return { ours, theirs, goOn };
  }

  /** Fills a broker with topics, records in all codecs, configs and a group's offsets; returns the contents. */
  async function fill(bootstrap: string): Promise<{ contents: string; topics: string }> {
    const tool = (name: string, args: string[]) => ottla(name, ['--bootstrap-server', bootstrap, ...args]);
    for (const codec of CODECS) {
      const config = ['--config', 'segment.bytes=1048576', '--config', 'retention.ms=86400000'];
      expect(
        (await tool('kafka-topics', ['--create', '--topic', `kept-${codec}`, '--partitions', '2', ...config])).stderr,
      ).toBe('');
      await untilMetadataPropagated(bootstrap);
      const input = Array.from({ length: 5000 }, (_, i) => `${i}:${codec} ${'y'.repeat(i % 500)}`).join('\n');
      expect(
        (
          await run(
            'kcat',
            ['-b', bootstrap, '-P', '-t', `kept-${codec}`, '-K', ':', '-z', codec, '-X', 'enable.idempotence=true'],
            { input },
          )
        ).code,
      ).toBe(0);
    }
    const consume = ['--topic', 'kept-none', '--group', 'kept-group', '--from-beginning', '--max-messages', '5000'];
    expect((await tool('kafka-console-consumer', consume)).code).toBe(0);
    return { contents: await contentsOf(bootstrap), topics: await describeTopics(bootstrap) };
  }

  async function contentsOf(bootstrap: string): Promise<string> {
    const parts: string[] = [];
    for (const codec of CODECS) {
      for (const partition of ['0', '1']) {
        const read = ['-C', '-t', `kept-${codec}`, '-p', partition, ...TO_THE_END, '-f', '%t %p %o %k %s %T\n'];
        parts.push((await run('kcat', ['-b', bootstrap, ...read])).stdout);
      }
    }
    return parts.join('');
  }

  /** Topic ids, partitions, configs and leaders, without leader epochs and hosts, which change at a restart. */
  async function describeTopics(bootstrap: string): Promise<string> {
    const { stdout } = await ottla('kafka-topics', [
      '--bootstrap-server',
      bootstrap,
      '--describe',
      '--exclude-internal',
    ]);
    // Kafka lists a topic's configs in the order of a hash table.
    const sortConfigs = (line: string) =>
      line.replace(/(?<=Configs: ).*/, (configs) => configs.split(',').sort().join());
    return stdout.split('\n').map(sortConfigs).sort().join('\n');
  }

  async function committed(bootstrap: string): Promise<string> {
    const { stdout } = await ottla('kafka-consumer-groups', [
      '--bootstrap-server',
      bootstrap,
      '--describe',
      '--group',
      'kept-group',
      '--offsets',
    ]);
    return stdout
      .replaceAll(/ +/g, ' ')
      .split('\n')
      .filter((line) => line.includes('kept-none'))
      .sort()
      .join('\n');
  }

  /** Writes what only the clients of Kafka 3 can. Returns a check that a broker serves it. */
  async function fillAsOldClient(bootstrap: string): Promise<(bootstrap: string) => Promise<void>> {
    const [name, groupId, timestamp] = ['kept-old', 'old-group', Date.now()];
    const configs = Object.entries(REMOVED_CONFIGS).map(([name, value]) => ({ name, value }));
    const topic = { name, numPartitions: 1, replicationFactor: 1, configs };
    await sendUntilSuccess(bootstrap, [19, 0, { topics: [topic], timeoutMs: 60_000 }]);
    const lines: string[] = [];
    for (const magic of [0, 1]) {
      for (const codec of OLD_CODECS) {
        const messages = ['a', 'b'].map((key) => ({ key, value: codec, timestamp }));
        const partitionData = [{ index: 0, records: messageSetOf(magic, codec, messages) }];
        await sendUntilSuccess(bootstrap, [0, 2 * magic, { acks: 1, topicData: [{ name, partitionData }] }]);
        for (const { key } of messages) lines.push(`${lines.length} ${key} ${codec} ${magic === 0 ? -1 : timestamp}\n`);
      }
    }
    const partitions = [{ committedOffset: 3, commitTimestamp: timestamp }];
    await sendUntilSuccess(bootstrap, [8, 1, { groupId, topics: [{ name, partitions }] }]);
    return async (address) => {
      const { stdout } = await run('kcat', ['-b', address, '-C', '-t', name, ...TO_THE_END, '-f', '%o %k %s %T\n']);
      expect(stdout).toBe(lines.join(''));
      const offsetFetch = [9, 5, { groupId, topics: null }] as const;
      await sendUntilSuccess(address, offsetFetch);
      expect(await sendRawRequest(address, offsetFetch)).toMatchObject({
        topics: [{ name, partitions: [{ committedOffset: 3 }] }],
      });
    };
  }

  /** Each run of the tool starts a JVM, so it gets many files at once. */
  async function dumpEveryFile(dataDir: string): Promise<void> {
    const paths = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
    for (const [decoder, directories] of [
      ['--deep-iteration', /^(?:kept-.*-\d+\/|__consumer_offsets-0\/.*\.log$)/],
      ['--cluster-metadata-decoder', /^__cluster_metadata-0\//],
    ] as const) {
      const files = paths.filter(
        (path) => directories.test(path) && /\.(log|index|timeindex|snapshot|checkpoint)$/.test(path),
      );
      const args = ['kafka-dump-log', decoder, '--files', files.map((path) => join(dataDir, path)).join(',')];
      const { stdout, stderr } = await run(apacheKafka, args, { timeoutMs: 110_000 });
      expect(stdout.match(/^Dumping /gm), stderr).toHaveLength(files.length);
      const complaints = `${stdout}\n${stderr}`
        .split('\n')
        .filter(
          (line) =>
            /isvalid: false|Exception|Mismatch|mismatch|corrupt|not found|Non-monotonic|Found timestamp/i.test(line) &&
            !line.startsWith('|'),
        );
      expect(complaints, decoder).toEqual([]);
    }
  }

  test('Apache Kafka takes over partitions that have no directory yet', async () => {
    const directory = newDirectory();
    const dataDir = join(directory, 'data');
    const write = async (bootstrap: string, partition: number) => {
      const args = ['-b', bootstrap, '-P', '-t', 'wide', '-p', String(partition)];
      expect((await run('kcat', args, { input: 'kept\n' })).code).toBe(0);
    };
    const ours = await startOttla(dataDir, '--topic', 'wide:1003');
    await write(ours.bootstrap, 1001);
    expect((await ours.stop()).code).toBe(0);
    expect([1000, 1001, 1002].filter((partition) => existsSync(join(dataDir, `wide-${partition}`)))).toEqual([1001]);

    const { bootstrap, process } = await startApacheKafka(directory);
    await write(bootstrap, 1002);
    const { stdout } = await run('kcat', ['-b', bootstrap, '-C', '-t', 'wide', '-e', '-q', '-f', '%p %o %s\n']);
    expect(stdout.trim().split('\n').sort()).toEqual(['1001 0 kept', '1002 0 kept']);
    expect(`${process.stdout}${process.stderr}`).not.toMatch(/ERROR.*wide-/);
  }, 300_000);

  test('Apache Kafka serves every record, offset, topic id and config of a directory that ottla wrote', async () => {
    const directory = newDirectory();
    const dataDir = join(directory, 'data');
    // A seed leaves a file of ottla's own in the directory.
    const ours = await startOttla(dataDir, '--seed', seedFile('topics: [seeded]'));
    expect(existsSync(join(dataDir, 'ottla-seeds.json'))).toBe(true);
    const states = await writeStates(ours.bootstrap);
    const expectOldData = await fillAsOldClient(ours.bootstrap);
    const { contents, topics } = await fill(ours.bootstrap);
    const offsets = await committed(ours.bootstrap);
    expect(contents.split('\n')).toHaveLength(5 * 5000 + 1);
    expect((await ours.stop()).code).toBe(0);
    await dumpEveryFile(dataDir);

    const { theirs, goOn } = await startBoth(directory, states);
    const { bootstrap, process } = theirs;
    expect(await contentsOf(bootstrap)).toBe(contents);
    // Kafka 4 ignores the configs that it has removed.
    const removed = Object.entries(REMOVED_CONFIGS)
      .map((entry) => entry.join('='))
      .join();
    expect(topics).toContain(removed);
    expect(await describeTopics(bootstrap)).toBe(topics.replace(new RegExp(`${removed},?`), ''));
    await expectOldData(bootstrap);
    expect(await committed(bootstrap)).toBe(offsets);
    const complaints = process.stdout
      .split('\n')
      .filter((line) => / ERROR |Exception|Found invalid|Corruption/.test(line));
    expect(complaints).toEqual([]);
    await goOn();
    await process.stop('SIGTERM');

    const back = await serve([], { dataDir });
    expect(await contentsOf(back.bootstrap)).toBe(contents);
    await expectOldData(back.bootstrap);
    await back.stop();
  }, 300_000);

  test('ottla serves every record, offset, topic id and config of a directory that Apache Kafka wrote', async () => {
    const directory = newDirectory();
    const { bootstrap, process } = await startApacheKafka(directory);
    const states = await writeStates(bootstrap);
    const { contents, topics } = await fill(bootstrap);
    const offsets = await committed(bootstrap);
    await process.stop('SIGTERM');
    const { ours, goOn } = await startBoth(directory, states);
    expect(await contentsOf(ours.bootstrap)).toBe(contents);
    expect(await describeTopics(ours.bootstrap)).toBe(topics);
    expect(await committed(ours.bootstrap)).toBe(offsets);
    await goOn();
    expect((await ours.stop()).code).toBe(0);
  }, 300_000);

  test('ottla and Apache Kafka reject a directory that the other one is using', async () => {
    const directory = newDirectory();
    const dataDir = join(directory, 'data');
    const apache = await startApacheKafka(directory);
    const rejected = await ottla('ottla', ['serve', '--port', '0', '--data-dir', dataDir]);
    expect(rejected.stderr).toContain('Failed to acquire lock on file .lock');
    expect(rejected.code).toBe(1);
    await apache.process.stop('SIGKILL');

    const ours = await serve([], { dataDir });
    processes.push(ours.process);
    // Apache Kafka opens the metadata log before it looks at the lock. If that log changes meanwhile, it fails in other ways.
    // A frozen ottla keeps its lock and writes nothing.
    ours.process.child.kill('SIGSTOP');
    const second = new BackgroundProcess(apacheKafka, ['broker', directory, String(await freePort())]);
    processes.push(second);
    const exit = await until('Apache Kafka gives up', () => second.exit, 120_000).catch(String);
    const reason = (second.stdout + second.stderr).replaceAll(/^(WARNING|\s+at) .*\n/gm, '');
    expect(exit, reason).toMatchObject({ code: 1 });
    expect(reason).toContain('Failed to acquire lock on file .lock');
    ours.process.child.kill('SIGCONT');
    // Apache Kafka wrote to the metadata log before it gave up; ottla then replaces the log with a snapshot.
    await ottla('kafka-topics', ['--bootstrap-server', ours.bootstrap, '--create', '--topic', 'after']);
    const log = join(dataDir, '__cluster_metadata-0/00000000000000000000.log');
    await until('the metadata log starts anew', () => !existsSync(log));
    await ours.stop('SIGKILL');
    const again = await serve([], { dataDir });
    expect((await ottla('kafka-topics', ['--bootstrap-server', again.bootstrap, '--list'])).stdout).toBe('after\n');
    await again.stop();
  }, 300_000);
});
