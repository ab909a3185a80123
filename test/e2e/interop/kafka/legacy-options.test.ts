/** Goal: on a broker of Kafka 2.8, the old spellings have the output and the effect of that release's own tools. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LEGACY_CLASSES } from '../../../../src/cli/kafka/legacy-options/table.ts';
import { ottla } from '../../../support/ottla.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { startTools, WITH_ZOOKEEPER } from './shared-cluster/releases.ts';

describe.skipIf(isMissing(apacheKafka))('Kafka 2.8', { timeout: 180_000 }, () => {
  const cleanups: (() => unknown)[] = [];
  let address = '';
  let zooKeeper = '';
  let java: ReturnType<typeof startTools>;
  const wordsOf = (line: string) => line.replace('BROKER', address).replace('ZK', zooKeeper).split(' ');
  const theirs = (line: string) => java(`kafka.${wordsOf(line)[0]}`, wordsOf(line).slice(1));
  /** A real ZooKeeper is no local instance, so ottla also gets the broker's address. */
  const ours = (line: string) =>
    ottla(wordsOf(`kafka-run-class kafka.${line}`), line.includes('ZK') ? { address } : {});

  beforeAll(async () => {
    const directory = createTempDir();
    cleanups.push(() => removeTempDir(directory));
    address = `127.0.0.1:${await freePort()}`;
    const ones = ['offsets.topic', 'transaction.state.log'].flatMap((topic) => [
      `${topic}.num.partitions`,
      `${topic}.replication.factor`,
    ]);
    const properties = {
      ...Object.fromEntries(
        [...ones, 'transaction.state.log.min.isr', 'group.initial.rebalance.delay.ms'].map((name) => [name, '1']),
      ),
      listeners: `PLAINTEXT://${address}`,
      'super.users': 'User:ANONYMOUS',
      'log.cleaner.enable': 'false',
    };
    await WITH_ZOOKEEPER.start(directory, properties, (step) => cleanups.push(step));
    zooKeeper =
      /zookeeper\.connect=(.*)/.exec(readFileSync(join(directory, 'kafka.Kafka.properties'), 'utf8'))?.[1] ?? '';
    java = startTools(WITH_ZOOKEEPER, (step) => cleanups.push(step));
    for (const line of [
      'topics create t ours theirs',
      'kafka-producer-perf-test --topic t --num-records 3 --record-size 5 --throughput -1 --transactional-id tx',
      'kafka-console-consumer --topic t --group g --from-beginning --max-messages 3',
      'kafka-acls --add --allow-principal User:ann --operation Read --topic t',
    ])
      expect(await ottla(line, { address })).toMatchObject({ code: 0 });
  }, 240_000);
  afterAll(async () => {
    for (const step of cleanups.reverse()) await step();
  });

  const TOPICS = { offsets: '__consumer_offsets', groups: '__consumer_offsets', transactions: '__transaction_state' };
  const CONSUME = 'tools.ConsoleConsumer --bootstrap-server BROKER --from-beginning --max-messages 3';
  test.each([
    'tools.GetOffsetShell --broker-list BROKER --topic t --time -1 --offsets 1 --max-wait-ms 500',
    'tools.GetOffsetShell --broker-list BROKER --topic t --time -2 --partitions 0',
    'admin.TopicCommand --zookeeper ZK --list --force --disable-rack-aware',
    'admin.TopicCommand --zookeeper ZK --alter --topic t --delete-config typo',
    `${CONSUME} --whitelist t`,
    ...LEGACY_CLASSES.filter(({ options }) => options.includes('formatter')).map(
      ({ names, legacyOutput }) =>
        `${CONSUME} --partition 0 --topic ${legacyOutput ? TOPICS[legacyOutput] : 't'} --formatter ${names[0]}`,
    ),
  ])('%s prints the same', async (line) => {
    const { code, stdout } = await theirs(line);
    expect(stdout === '').toBe(line.includes('NoOp'));
    expect(await ours(line)).toMatchObject({ code, stdout });
  });

  test('--authorizer-properties lists the same ACLs', async () => {
    const line = 'admin.AclCommand --authorizer-properties zookeeper.connect=ZK --list';
    expect((await ours(line)).stdout.split(/\s+/)).toEqual((await theirs(line)).stdout.split(/\s+/));
  });

  test('kafka-topics --alter has the same effect', async () => {
    for (const change of [
      '--config retention.ms=1000 --config cleanup.policy=compact,delete',
      '--delete-config retention.ms --delete-config flush.ms',
      '--config flush.ms=5 --delete-config flush.ms --partitions 2',
    ]) {
      const states: unknown[] = [];
      for (const [topic, run] of Object.entries({ ours, theirs })) {
        const line = `admin.TopicCommand --zookeeper ZK --topic ${topic}`;
        expect((await run(`${line} --alter ${change}`)).stdout).toContain(`Updated config for topic ${topic}.\n`);
        states.push((await theirs(`${line} --describe`)).stdout.split('\n')[0]?.replace(/.*PartitionCount/, ''));
      }
      expect(states[0]).toBe(states[1]);
    }
  });

  test('zookeeper-shell prints the same', async () => {
    const stdin = [
      'ls /brokers/ids',
      'ls /brokers/topics',
      'ls -R /brokers/topics/t',
      'get /brokers',
      'get /brokers/ids/1',
      'get /brokers/topics/t',
      'get /config/topics/t',
      'get /cluster/id',
      '',
    ].join('\n');
    const shell = new BackgroundProcess(WITH_ZOOKEEPER.script, [
      'run-class',
      'org.apache.zookeeper.ZooKeeperMain',
      '-server',
      zooKeeper,
    ]);
    cleanups.push(() => shell.stop('SIGKILL'));
    await until('the shell is connected', () => /path:null/.test(shell.stdout) && /JLine/.test(shell.stdout), 120_000);
    shell.child.stdin.write(stdin);
    await until('the shell has answered', () => /"id":.*\n/.test(shell.stdout), 120_000);
    // Two threads print the banner.
    const linesOf = (text: string) =>
      text
        .replace(/"timestamp":"\d+"/, '')
        .split('\n')
        .sort();
    expect(linesOf((await ottla(`ottla -b ${address} zookeeper-shell ${zooKeeper}`, { stdin })).stdout)).toEqual(
      linesOf(shell.stdout),
    );
  });
});
