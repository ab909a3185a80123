/** Goal: every entry of the table of old spellings works with one warning, and every command that is suggested instead runs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { COMMANDS } from '../../../src/cli/commands.ts';
import {
  LEGACY_CLASSES,
  LEGACY_OPTIONS,
  LEGACY_SCRIPTS,
  MAIN_CLASSES,
  REMOVED_TOOLS,
} from '../../../src/cli/kafka/legacy-options/table.ts';
import { startBroker } from '../../../src/index.ts';
import { type OttlaOptions, ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { sharedSetup } from '../../support/shared-setup.ts';

const cwd = createTempDir();
let broker: Awaited<ReturnType<typeof startBroker>>;
const attempt = (line: string, options: OttlaOptions = {}) =>
  ottla(line.replace(' AT', ' --bootstrap-server BROKER').replace(/BROKER|localhost:9092/g, broker.bootstrapServers), {
    cwd,
    stdin: '',
    calledAs: line.replace(/ .*/, ''),
    ...options,
  });

async function run(line: string, options: OttlaOptions = {}) {
  const result = await attempt(line, options);
  expect(result.code, `${line}: ${result.stdout}${result.stderr}`).toBe(0);
  return result;
}

/** Runs a line that must print one warning, and returns its stdout. */
async function runOld(line: string, options: OttlaOptions = {}): Promise<string> {
  const { stdout, stderr } = await run(line, options);
  expect(stderr.match(/^WARNING.*/gm), line).toEqual([expect.stringContaining('Kafka 4 has removed')]);
  return stdout;
}

const suggestionIn = (stderr: string): string => /^ {2}(kafka-.*)/m.exec(stderr)?.[1]?.replace(/['"]/g, '') ?? stderr;
const CONSUME = 'kafka-console-consumer AT --from-beginning --max-messages 1';

sharedSetup(async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
  };
  broker = await startBroker({ topics: ['t', 'scratch', 'purged'], dataDir: join(cwd, 'data'), config });
  await run('kafka-console-producer AT --topic t', { stdin: 'greeting\n' });
  await run(`${CONSUME} --topic t --group g`);
  await run(
    'kafka-producer-perf-test AT --topic scratch --num-records 1000 --record-size 1 --throughput -1 --transactional-id tx',
  );
  return async () => {
    await broker.close();
    removeTempDir(cwd);
  };
});

describe('options', () => {
  const LINES: Record<string, string> = {
    acls: '--list',
    configs: '--describe --topic t',
    'console-consumer': '--topic t --partition 0 --offset 0 --max-messages 1',
    'console-producer': '--topic scratch',
    'consumer-groups': '--list',
    'consumer-perf-test': '--topic t --num-records 1 --command-property enable.auto.commit=false',
    'get-offsets': '--topic t',
    'streams-application-reset': '--application-id app',
    topics: '--list',
  };
  const ignored = LEGACY_OPTIONS.filter(({ replacement, subcommand }) => (replacement ?? subcommand) === undefined);

  test.each([...new Set(ignored.flatMap(({ tools }) => tools))])(
    'kafka-%s takes all its ignored options at once',
    async (tool) => {
      const old = ignored
        .filter(({ tools }) => tools.includes(tool))
        .map(({ name, isFlag }) => `--${name}${isFlag ? '' : ' 1'}`);
      for (const terminal of [false, { stdout: true, stderr: true }])
        await runOld(`kafka-${tool} ${old.join(' ')} --broker-list BROKER ${LINES[tool]}`, { terminal });
    },
  );

  test.each([
    ['kafka-features --describe AT', 'kafka-features AT describe'],
    ['kafka-get-offsets AT --topic t --partition 0', 'kafka-get-offsets AT --topic t --partitions 0'],
    [
      'kafka-preferred-replica-election AT',
      `${LEGACY_SCRIPTS['kafka-preferred-replica-election']} AT --all-topic-partitions`,
    ],
  ])('%s prints what its successor prints', async (old, today) => {
    const withoutEpoch = (text: string) => text.replace(/Epoch: \d+/g, '');
    expect(withoutEpoch(await runOld(old))).toBe(withoutEpoch((await run(today)).stdout));
  });

  test('an old option is ignored beside its successor', async () => {
    expect(await runOld('kafka-get-offsets AT --topic t --partitions 0 --partition 1')).toBe('t:0:1\n');
  });

  test.each(['--typo', '--version'])('a line with %s gets no warning', async (option) => {
    expect((await attempt(`kafka-topics AT --force ${option}`)).stderr).not.toContain('has removed');
  });

  test('kafka-preferred-replica-election reads its files', async () => {
    writeFileSync(join(cwd, 'election.json'), '{"partitions":[{"topic":"t","partition":0}]}');
    writeFileSync(join(cwd, 'admin.properties'), 'client.id=old');
    const line = 'kafka-preferred-replica-election AT --path-to-json-file election.json --admin.config';
    expect(await runOld(`${line} admin.properties`)).toBe('Valid replica already elected for partitions t-0\n');
    expect((await attempt(`${line} missing.properties`)).code).toBe(1);
  });

  test('kafka-acls --authorizer-properties removes only what a pipe confirms', async () => {
    const acls = 'kafka-acls AT --authorizer-properties zookeeper.connect=z';
    const acl = '--allow-principal User:bob --operation All --cluster kafka-cluster';
    expect((await run(`${acls} --add ${acl}`, { terminal: true })).stderr).not.toContain('belongs to no option');
    for (const stdin of ['', 'n\n', 'y\n']) {
      expect((await attempt(`${acls} --remove ${acl}`, { stdin })).code).toBe(stdin === '' ? 1 : 0);
      expect((await runOld(`${acls} --list`)).includes('User:bob')).toBe(stdin !== 'y\n');
    }
  });

  test('kafka-configs --zookeeper sets both mechanisms and a quota, or nothing', async () => {
    const alter =
      'kafka-configs AT --alter --user ann --add-config producer_byte_rate=9,SCRAM-SHA-256=[password=a],SCRAM-SHA-512=';
    const described = async () => (await run('kafka-configs AT --describe --entity-type users')).stdout;
    for (const wrong of ['[password=a]', '[typo=a] --zookeeper z']) expect((await attempt(alter + wrong)).code).toBe(1);
    expect(await described()).toBe('');
    await runOld(`${alter}[password=a] --zookeeper z`);
    expect(await described()).toMatch(/producer_byte_rate=9.*SCRAM-SHA-256.*SCRAM-SHA-512/s);
  });
});

describe('kafka-topics --alter with configs', () => {
  const described = async (topic = 'purged') => (await run(`kafka-topics AT --describe --topic ${topic}`)).stdout;

  test.each([false, true])('sets and deletes them with --zookeeper (terminal: %s)', async (terminal) => {
    const alter = 'kafka-topics --zookeeper z AT --alter --topic purged';
    expect(await runOld(`${alter} --config retention.ms=1000 --config flush.ms=5`, { terminal })).toBe(
      'Updated config for topic purged.\n',
    );
    expect(await described()).toContain('retention.ms=1000');
    expect(await described('t')).not.toContain('retention.ms');
    await runOld(`${alter} ${terminal ? '--delete-config' : '--deleteConfig'} retention.ms`, { terminal });
    expect(await described()).toMatch(/PartitionCount: 1\t(?!.*retention).*flush.ms=5/);
  });

  test('suggests a kafka-configs line without --zookeeper', async () => {
    for (const change of ['--config cleanup.policy=compact,delete', '--delete-config cleanup.policy']) {
      await run(
        suggestionIn((await attempt(`kafka-topics AT --alter --topic purged ${change}`, { terminal: true })).stderr),
      );
      expect((await described()).includes('compact,delete')).toBe(change.includes('='));
    }
  });

  test.each([
    ['--zookeeper z --config flush.ms=7', 2],
    ['--delete-config flush.ms', 3],
  ])('%s also adds partitions, and changes configs only with --zookeeper', async (change, count) => {
    await run(`kafka-topics AT --alter --topic purged ${change} --partitions ${count}`, { terminal: { stderr: true } });
    expect(await described()).toMatch(new RegExp(`PartitionCount: ${count}.*flush.ms=7`));
  });

  test.each(['--zookeeper z --delete-config', '--deleteConfig'])('keeps the topic for --delete %s', async (old) => {
    expect((await attempt(`kafka-topics AT --delete --topic purged ${old} flush.ms`)).code).toBe(1);
    expect(await described()).toContain('purged');
  });
});

describe('classes in options', () => {
  const LINES: Record<string, string> = {
    formatter: `${CONSUME} --topic t`,
    'line-reader': 'kafka-console-producer AT --topic scratch',
  };
  const DUMP = `kafka-dump-log --print-data-log --files data/t-0/${'0'.repeat(20)}.log`;
  const OLD_OUTPUT = {
    offsets:
      /^\[g,t,0\]::OffsetAndMetadata\(offset=1, leaderEpoch=Optional\S+, metadata=, commitTimestamp=\d+, expireTimestamp=None\)\n/,
    groups:
      /^g::GroupMetadata\(groupId=g, generation=1, protocolType=Some\(consumer\), currentState=Stable, members=HashMap\(\S+ -> Member/m,
    transactions:
      /^tx::TransactionMetadata\(.* state=Ongoing, pendingState=None, topicPartitions=HashSet\(scratch-0\), /m,
  };

  test.each(LEGACY_CLASSES)('$today has its old names', async ({ options, names, replacement, legacyOutput }) => {
    const topic = legacyOutput === 'transactions' ? '__transaction_state' : '__consumer_offsets';
    const internal = `kafka-console-consumer AT --topic ${topic} --partition 0 --offset 0 --max-messages 3`;
    for (const option of options) {
      const line = `${legacyOutput ? internal : (LINES[option] ?? DUMP)} --${option}`;
      const { stdout } = await run(`${line} ${replacement}`);
      for (const name of names)
        expect(await runOld(`${line} ${name}`)).toEqual(
          legacyOutput ? expect.stringMatching(OLD_OUTPUT[legacyOutput]) : stdout,
        );
    }
  });
});

describe('kafka-run-class', () => {
  test('has the class of every tool that has one', () => {
    const tools = [...COMMANDS.keys()].filter((name) =>
      /^(?:kafka|zookeeper)-(?!run-class|server-stop|.+-console-)/.test(name),
    );
    expect(new Set(Object.values(MAIN_CLASSES))).toEqual(new Set(tools));
  });

  test.each([
    ['kafka.tools.GetOffsetShell --broker-list BROKER --topic t --time -1 --offsets 1', /^t:0:1\n$/],
    ['-name x -loggc -Dlog4j.debug=true kafka.admin.TopicCommand AT --list', /^scratch$/m],
    [
      'kafka.consumer.ConsoleConsumer AT --new-consumer --whitelist t --from-beginning --max-messages 1',
      /^greeting\n$/,
    ],
    [`kafka.tools.DumpLogSegments --deep-iteration --files data/t-0/${'0'.repeat(20)}.log`, /baseOffset: 0/],
    [
      'org.apache.kafka.clients.tools.ProducerPerformance scratch 5 10 -1 acks=1 bootstrap.servers=BROKER',
      /^5 records sent/m,
    ],
  ])('runs %s', async (line, stdout) => {
    expect(await runOld(`kafka-run-class ${line}`)).toMatch(stdout);
  });

  test("does not warn for today's class", async () => {
    expect(await run('kafka-run-class org.apache.kafka.tools.GetOffsetShell AT --topic t')).toMatchObject({
      stdout: 't:0:1\n',
      stderr: '',
    });
  });

  test('rejects -daemon for a tool', async () => {
    const { code, stderr } = await attempt('kafka-run-class -daemon kafka.admin.TopicCommand AT --list');
    expect([code, stderr]).toEqual([1, expect.stringContaining('only with the class of a server')]);
  });

  test('rejects a foreign class', async () => {
    const { code, stderr } = await attempt('kafka-run-class com.example.GetOffsetShell');
    expect([code, stderr]).toEqual([1, expect.stringContaining('ottla help --all')]);
    expect((await run('ottla help --all')).stdout).toContain('get-offsets');
  });

  test.each(REMOVED_TOOLS)('suggests a command that works for $className', async ({ className }) => {
    writeFileSync(join(cwd, 'FILE'), 't,0,1\n');
    const { code, stderr } = await attempt(
      `kafka-run-class kafka.tools.${className} --zookeeper z --group=g --topic scratch`,
    );
    expect(code).toBe(1);
    const { stdout } = await run(suggestionIn(stderr).replace('console-consumer', '$& --max-messages 1'));
    expect(stdout).not.toContain('Error');
  });
});

test.each([
  'kafka-topics --zookeeper z --list',
  'kafka-run-class kafka.admin.TopicCommand --zookeeper z --list',
  'kafka-run-class org.apache.zookeeper.ZooKeeperMain -server z/kafka ls /brokers/topics',
])('a target before %s replaces the ZooKeeper address', async (line) => {
  expect((await run(`ottla AT ${line}`)).stdout).toContain('purged');
});

test('zookeeper-shell ls -R lists all descendants', async () => {
  expect((await run('ottla AT zookeeper-shell z ls -R /brokers/topics/t')).stdout).toContain(
    '\n/brokers/topics/t/partitions/0/state\n',
  );
});
