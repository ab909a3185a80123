/** Goal: an error or warning about a broker or client setting names the file, variable or option that has set it. */
import { describe, expect, test } from 'vitest';
import { twoBrokers } from '../../support/two-brokers.ts';

const { addressOf, envWithBrokers, file, run } = twoBrokers();

/** Runs a shell line with variables in front. FILE holds `content`, and HERE is a broker's address. */
async function script(line: string, content = '', env = envWithBrokers()) {
  const path = file(content.replaceAll(' ', '\n'));
  const words = line.split(' ').map((word) => word.replace(/\bFILE/, path).replace('HERE', addressOf('left')));
  const variables = words.splice(
    0,
    words.findIndex((word) => !word.includes('=')),
  );
  const [program = '', ...argv] = words;
  const all = { ...env, ...Object.fromEntries(variables.map((word) => word.split('='))) };
  const result = await run(argv, { program, env: all, stdin: 'a\n' });
  return { ...result, stderr: result.stderr.replaceAll(path, 'FILE') };
}

describe('a broker setting', () => {
  const SERVE = 'ottla serve --ephemeral --port 0 --config FILE';
  test.each([
    [
      `KAFKA_COMPRESSION_TYPE=none ${SERVE}`,
      'compression.type=lz4',
      '(compression.type comes from the variable KAFKA_COMPRESSION_TYPE)',
    ],
    [`KAFKA_NUM_PARTITIONS=1 ${SERVE} --override num.partitions=x`, '', '(num.partitions comes from --override)'],
    [`KAFKA_DIR=x ${SERVE}`, 'node.id=x', 'has no effect (from the variable KAFKA_DIR)'],
    [
      `KAFKA_BROKER_ID=2 ${SERVE}`,
      'node.id=1',
      '(node.id comes from FILE, broker.id comes from the variable KAFKA_BROKER_ID)',
    ],
    [`KAFKA_BROKER_ID=x ${SERVE}`, '', 'the variable KAFKA_BROKER_ID'],
    [SERVE, 'log.retention.hours=0', '(log.retention.hours comes from FILE)'],
    [SERVE, 'replica.fetch.wait.max.ms=99999', '(replica.fetch.wait.max.ms comes from FILE)'],
    [SERVE, 'group.consumer.session.timeout.ms=1', '(group.consumer.session.timeout.ms comes from FILE)'],
    [SERVE, 'advertised.listeners=OTHER://localhost:1', 'advertised.listeners comes from FILE'],
    [SERVE, 'controller.quorum.voters=x', '(controller.quorum.voters comes from FILE)'],
    [
      SERVE,
      'listeners=SSL://:0 listener.name.ssl.ssl.keystore.location=none',
      '(listener.name.ssl.ssl.keystore.location comes from FILE)',
    ],
    [SERVE, 'listeners=SASL_PLAINTEXT://:0 sasl.enabled.mechanisms=X', '(sasl.enabled.mechanisms comes from FILE)'],
    ['kafka-server-start FILE', 'num.partitions=0', 'Value must be at least 1 (num.partitions comes from FILE)'],
    ['kafka-storage info -c FILE', 'node.id=x', 'FILE'],
  ])('is blamed with its origin: %s with "%s"', async (line, content, origin) => {
    expect(await script(line, content)).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(origin) });
  });
});

describe('a client setting', () => {
  const PRODUCER = 'kafka-console-producer --bootstrap-server HERE --topic orders';
  const TOPICS = 'ottla topics -b HERE';
  test.each([
    [`${PRODUCER} --producer.config FILE`, 'acks=7', 'acks comes from FILE'],
    [`${PRODUCER} --command-config FILE --producer-property acks=7`, 'acks=1', 'acks comes from --producer-property'],
    [
      `${PRODUCER} --command-config FILE --request-required-acks 1`,
      'acks=all enable.idempotence=true',
      'acks comes from --request-required-acks, enable.idempotence comes from FILE',
    ],
    [
      'kafka-topics --bootstrap-server HERE --list --command-config FILE --output json',
      'retries=x',
      'retries comes from FILE',
    ],
    ['ottla produce orders -b HERE -X compression.codec=rar', '', 'compression.codec comes from -X'],
    [
      'ottla consume orders -e -g g -b HERE --command-config FILE',
      'session.timeout.ms=1',
      'session.timeout.ms comes from FILE',
    ],
    [
      `OTTLA_COMMAND_CONFIG=FILE ${TOPICS} --output json`,
      'retries=x',
      'retries comes from FILE (OTTLA_COMMAND_CONFIG)',
    ],
    [`OTTLA_COMMAND_CONFIG=FILE.missing ${TOPICS}`, '', 'the variable OTTLA_COMMAND_CONFIG'],
    [
      `${TOPICS} --command-config FILE`,
      'security.protocol=SSL ssl.truststore.location=none',
      'ssl.truststore.location comes from FILE',
    ],
    [
      `${TOPICS} --command-config FILE`,
      'security.protocol=SASL_PLAINTEXT sasl.jaas.config=x',
      'sasl.jaas.config comes from FILE',
    ],
    ['OTTLA_BOOTSTRAP_SERVERS=localhost ottla topics', '', 'the variable OTTLA_BOOTSTRAP_SERVERS'],
    ['OTTLA_BOOTSTRAP_SERVERS=localhost kafka-topics --list', '', 'the variable OTTLA_BOOTSTRAP_SERVERS'],
  ])('is blamed with its origin: %s with "%s"', async (line, content, origin) => {
    const result = await script(line, content);
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(origin) });
    expect(result.stdout).not.toContain('comes from');
  });

  test('of a profile is blamed with the name of the profile', async () => {
    const env = envWithBrokers();
    await script('ottla profile add dev -b HERE -X retries=x', '', env);
    expect((await script('ottla groups --profile dev', '', env)).stderr).toContain(
      'retries comes from the profile dev',
    );
  });

  test('is not blamed for a topic config of the same name', async () => {
    const line =
      'kafka-topics --bootstrap-server HERE --create --topic t --config compression.type=none --command-config FILE';
    expect(await script(line, 'compression.type=none')).toMatchObject({
      code: 1,
      stderr: expect.not.stringContaining('FILE'),
    });
  });
});
