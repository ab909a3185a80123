/** Goal: kafka-configs changes and shows configs of topics, brokers and clients, with the output of Kafka's tool. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { tool } from '../../../../../../src/cli/kafka/configs/command.ts';
import { startCluster } from '../../../../../../src/index.ts';
import { ToolFixture } from '../../../../../support/tool-fixture.ts';
import { runCaptured } from '../../../../../support/tool-io.ts';

let bench: ToolFixture;
beforeAll(async () => {
  bench = await ToolFixture.start([{ name: 'orders' }, { name: 'listed' }]);
});
afterAll(() => bench.close());

const configs = (...argv: string[]) => bench.run(tool, argv);

describe('topics', () => {
  test('a config is set, shown with its source, and deleted again', async () => {
    const add = 'retention.ms=200000,cleanup.policy=[compact,delete]';
    expect(await configs('--alter', '--topic', 'orders', '--add-config', add)).toEqual({
      stdout: 'Completed updating config for topic orders.\n',
      stderr: '',
      code: 0,
    });
    const describeLine = ['--describe', '--entity-type', 'topics', '--entity-name', 'orders'];
    expect((await configs(...describeLine)).stdout).toBe(
      'Dynamic configs for topic orders are:\n' +
        '  cleanup.policy=compact,delete sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete, DEFAULT_CONFIG:log.cleanup.policy=delete}\n' +
        '  retention.ms=200000 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:retention.ms=200000}\n',
    );
    await configs('--alter', '--topic', 'orders', '--delete-config', 'cleanup.policy,retention.ms');
    expect((await configs(...describeLine)).stdout).toBe('Dynamic configs for topic orders are:\n');
  });

  test('--all shows all values in effect, including defaults', async () => {
    const { stdout } = await configs('--describe', '--topic', 'orders', '--all');
    const lines = stdout.trimEnd().split('\n');
    expect(lines[0]).toBe('All configs for topic orders are:');
    expect(lines).toHaveLength(1 + 37);
    expect(lines).toContain(
      '  segment.bytes=1073741824 sensitive=false synonyms={DEFAULT_CONFIG:log.segment.bytes=1073741824}',
    );
  });

  test('configs come from a properties file or from the command line, not from both', async () => {
    const path = bench.file('topic.properties', 'segment.bytes=1048576\nretention.ms = 5000\n');
    const line = ['--alter', '--topic', 'listed', '--add-config-file', path];
    expect(await configs(...line, '--add-config', 'retention.ms=6000')).toMatchObject({
      stderr: 'Only one of --add-config or --add-config-file must be specified\n',
      code: 1,
    });
    expect((await configs(...line)).code).toBe(0);
    const { stdout } = await configs('--describe', '--topic', 'listed');
    expect([...stdout.matchAll(/^ {2}(\S+)/gm)].map((match) => match[1])).toEqual([
      'retention.ms=5000',
      'segment.bytes=1048576',
    ]);
  });

  test.each([
    ['foo=1', 'InvalidConfigurationException: Unknown topic config name: foo'],
    [
      'retention.ms=abc',
      'InvalidConfigurationException: Invalid value abc for configuration retention.ms: Not a number of type LONG',
    ],
  ])('%s is rejected with the arguments and the reason', async (pair, reason) => {
    const { stdout, stderr, code } = await configs('--alter', '--topic', 'orders', '--add-config', pair);
    expect([stdout, code]).toEqual(['', 1]);
    expect(stderr).toBe(
      `Error while executing config command with args '--bootstrap-server ${bench.broker.bootstrapServers} --alter --topic orders --add-config ${pair}'\n` +
        `java.util.concurrent.ExecutionException: org.apache.kafka.common.errors.${reason}\n` +
        `Caused by: org.apache.kafka.common.errors.${reason}\n`,
    );
  });

  test('describe of a missing topic is not an error', async () => {
    expect(await configs('--describe', '--topic', 'nope')).toMatchObject({
      stdout: "The topic 'nope' doesn't exist and doesn't have dynamic config.\n",
      code: 0,
    });
  });
});

describe('brokers', () => {
  test('the configs of one broker and the defaults for all brokers have separate headings', async () => {
    await configs('--alter', '--broker', '1', '--add-config', 'log.cleaner.threads=2');
    const set = await configs('--alter', '--broker-defaults', '--add-config', 'log.cleaner.backoff.ms=15001');
    expect(set.stdout).toBe('Completed updating default config for brokers in the cluster.\n');
    const { stdout } = await configs('--describe', '--entity-type', 'brokers');
    expect(stdout).toContain('Dynamic configs for broker 1 are:\n  log.cleaner.threads=2 sensitive=false synonyms={');
    expect(stdout).toContain(
      'Default configs for brokers in the cluster are:\n' +
        '  log.cleaner.backoff.ms=15001 sensitive=false synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:log.cleaner.backoff.ms=15001}\n',
    );
  });

  test('a config that cannot change at runtime is rejected', async () => {
    const { stderr, code } = await configs('--alter', '--broker', '1', '--add-config', 'num.partitions=3');
    expect(code).toBe(1);
    expect(stderr).toContain('InvalidRequestException: Cannot update these configs dynamically: [num.partitions]\n');
  });
});

describe('quotas', () => {
  test('are set for a user, a client, both, and all users', async () => {
    const alter = async (...entity: string[]) => {
      const quota = 'consumer_byte_rate=2048,producer_byte_rate=1024';
      expect((await configs('--alter', ...entity, '--add-config', quota)).code).toBe(0);
      return (await configs('--describe', ...entity)).stdout;
    };
    const quotas = 'consumer_byte_rate=2048.0, producer_byte_rate=1024.0\n';
    expect(await alter('--user', 'u1')).toBe(`Quota configs for user-principal 'u1' are ${quotas}`);
    expect(await alter('--client', 'c1')).toBe(`Quota configs for client-id 'c1' are ${quotas}`);
    expect(await alter('--user-defaults')).toBe(`Quota configs for the default user-principal are ${quotas}`);
    expect(await alter('--user', 'u1', '--client', 'c1')).toBe(
      `Quota configs for user-principal 'u1', client-id 'c1' are ${quotas}`,
    );
  });

  test('an unknown quota name is rejected before a request is sent', async () => {
    const { stderr, code } = await configs('--alter', '--client', 'c1', '--add-config', 'foo=1');
    expect([stderr, code]).toEqual([
      "Only quota configs can be added for 'clients' using --bootstrap-server. Unexpected config names: foo\n",
      1,
    ]);
  });
});

test('--output json prints one document with the same data', async () => {
  await configs('--alter', '--topic', 'orders', '--add-config', 'min.insync.replicas=1');
  const { stdout } = await configs('--describe', '--topic', 'orders', '--output', 'json');
  expect(JSON.stringify(JSON.parse(stdout))).toContain('"min.insync.replicas"');
});

test('--help lists all configs that can be changed, also those that Kafka documents nowhere else', async () => {
  const { stderr } = await configs('--help');
  for (const name of ['leader.replication.throttled.rate', 'consumer.assignor.offload.enable', 'retention.ms']) {
    expect(stderr).toMatch(new RegExp(`\\t${name.replaceAll('.', '\\.')}\\s`));
  }
});

describe('loggers at a terminal', () => {
  test('a log level that is set as a config of a broker gets a hint', async () => {
    const argv = '--broker 1 --alter --add-config root=DEBUG'.split(' ');
    expect((await bench.run(tool, argv, { terminal: true })).stderr).toContain(
      `kafka-configs --bootstrap-server ${bench.broker.bootstrapServers} --broker-logger 1 --alter --add-config root=DEBUG`,
    );
    expect((await bench.run(tool, argv)).stderr).toBe('');
  });

  test('a broker that is down is not called missing', async () => {
    const cluster = await startCluster({ brokers: 3 });
    onTestFinished(() => cluster.close());
    await cluster.stop(3);
    const [address = ''] = cluster.bootstrapServers.split(',');
    const argv = ['--bootstrap-server', address, '--broker-logger', '3', '--describe'];
    await expect.poll(async () => (await runCaptured(tool, argv)).stdout).toContain("doesn't exist");
    expect((await runCaptured(tool, argv, { terminal: true })).stderr).toContain('broker 3 is down');
  });
});

test('a person hears that the other SCRAM mechanism of a user keeps its password', async () => {
  const change = async (...argv: string[]) =>
    (await bench.run(tool, ['--alter', '--user', 'billing', ...argv], { terminal: true })).stderr;
  expect(await change('--add-config', 'SCRAM-SHA-256=[password=old]')).not.toContain('can still authenticate');
  await expect.poll(async () => (await configs('--describe', '--user', 'billing')).stdout).toContain('SCRAM');
  expect(await change('--add-config', 'SCRAM-SHA-512=[password=new]')).toMatch(
    /billing can still authenticate with SCRAM-SHA-256 .*\n.* --entity-name billing --delete-config SCRAM-SHA-256\n/,
  );
  await expect.poll(async () => (await configs('--describe', '--user', 'billing')).stdout).toContain('SCRAM-SHA-512');
  expect(await change('--delete-config', 'SCRAM-SHA-256')).toContain(
    'billing keeps SCRAM-SHA-512, and authenticates with that from now on',
  );
});
