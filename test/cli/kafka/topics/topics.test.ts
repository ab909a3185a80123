/** Goal: kafka-topics rejects what Kafka's rejects, with its texts, streams and exit codes. */
import { describe, expect, test } from 'vitest';
import { checkTopicConfigs } from '../../../../src/cli/kafka/admin/topic-config-check.ts';
import { TopicFilter } from '../../../../src/cli/kafka/admin/topic-filter.ts';
import { tool } from '../../../../src/cli/kafka/topics/command.ts';
import { parseReplicaAssignment, parseTopicConfigs } from '../../../../src/cli/kafka/topics/values.ts';
import { startBroker } from '../../../../src/index.ts';
import { ottla } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const AT = ['--bootstrap-server', 'localhost:1'];

describe('the command line', () => {
  test.each([
    [['--create'], 'Missing required argument "[topic]"'],
    [
      ['--list', '--describe'],
      'Command must include exactly one action: --list, --describe, --create, --alter or --delete',
    ],
    [['--list', '--config', 'a=b'], 'Option "[config]" can\'t be used with option "[list]"'],
    [
      ['--create', '--topic', 'x', '--replica-assignment', '1', '--partitions', '1'],
      'Option "[replica-assignment]" can\'t be used with option "[partitions]"',
    ],
  ])('%j: message and usage on stderr, exit code 1', async (argv, message) => {
    const result = await runCaptured(tool, [...AT, ...argv]);
    expect(result.stderr.split('\n')[0]).toBe(message);
    expect(result.stderr).toContain('\nOption                                   Description');
    expect([result.stdout, result.code]).toEqual(['', 1]);
  });

  test('an unknown option is reported with the first line of a Java trace', async () => {
    expect(await runCaptured(tool, [...AT, '--list', '--top', 'x'])).toEqual({
      stdout: '',
      stderr:
        'top is not a recognized option\n' +
        'joptsimple.UnrecognizedOptionException: top is not a recognized option\n\n',
      code: 1,
    });
  });

  test('help goes to stderr with exit code 1 in a pipe, and shows examples at a terminal', async () => {
    const piped = await runCaptured(tool, ['--help']);
    expect([piped.stdout, piped.code]).toEqual(['', 1]);
    expect(piped.stderr).toMatch(/^This tool helps to create, delete, describe, or change a topic\.\nOption /);
    const shown = await runCaptured(tool, ['--help'], { terminal: true });
    expect([shown.stderr, shown.code]).toEqual(['', 0]);
    expect(shown.stdout).toContain('Examples:\n  # Create a topic\n  kafka-topics ');
    expect(shown.stdout).toContain('--output');
  });

  test('--version prints the Kafka release that ottla follows', async () => {
    expect(await runCaptured(tool, ['--version'])).toEqual({ stdout: '4.4.0\n', stderr: '', code: 0 });
  });
});

describe('values', () => {
  test('replica assignments are parsed and checked', () => {
    expect([...parseReplicaAssignment('1:2, 2 :1')]).toEqual([
      [0, [1, 2]],
      [1, [2, 1]],
    ]);
    expect(() => parseReplicaAssignment('5:5')).toThrow('Partition replica lists may not contain duplicate entries: 5');
    expect(() => parseReplicaAssignment('1,2:1')).toThrow('Partition 1 has different replication factor: [2, 1]');
    expect(() => parseReplicaAssignment('one')).toThrow('For input string: "one"');
  });

  test.each(['retention.ms', 'retention.ms=', 'retention.ms=1=2'])('--config %s has the wrong form', (text) => {
    expect(() => parseTopicConfigs([text])).toThrow('all configs to be added must be in the format "key=val"');
  });

  test.each([
    ['no.such', '1', 'Unknown topic config name: no.such'],
    ['retention.ms', 'soon', 'Invalid value soon for configuration retention.ms: Not a number of type LONG'],
    ['segment.ms', '0', 'Invalid value 0 for configuration segment.ms: Value must be at least 1'],
    [
      'cleanup.policy',
      'burn',
      'Invalid value burn for configuration cleanup.policy: String must be one of: compact, delete',
    ],
    [
      'preallocate',
      'maybe',
      'Invalid value maybe for configuration preallocate: Expected value to be either true or false',
    ],
  ])('%s=%s is rejected before a request is sent', (name, value, message) => {
    expect(() => checkTopicConfigs(new Map([[name, value]]))).toThrow(message);
  });

  test('a pattern matches whole names, and a comma separates alternatives', () => {
    const filter = new TopicFilter('"a.*, b"');
    expect(['a1', 'b', 'b1', 'xa'].filter((topic) => filter.allows(topic, false))).toEqual(['a1', 'b']);
    expect(new TopicFilter('.*').allows('__consumer_offsets', true)).toBe(false);
    expect(() => new TopicFilter('[')).toThrow('[ is an invalid regex.');
  });
});

describe('--describe at a terminal', () => {
  let bench: ToolFixture;
  sharedSetup(async () => {
    bench = await ToolFixture.start([{ name: 'customers.invoices.changed.v1' }]);
    return () => bench.close();
  });

  test.each([50, 80, 120])("has Kafka's labels within %d columns", async (columns) => {
    const { stdout } = await bench.run(tool, ['--describe'], { terminal: true, columns });
    expect(stdout).toMatch(
      /^Topic: customers\S+\s+TopicId: \S{22}\s+PartitionCount: 1\s+ReplicationFactor: 1\s+Configs: /,
    );
    expect(stdout).toContain('  Partition: 0  Leader: 1  Replicas: 1  Isr: 1\n');
    expect(stdout.split('\n').filter((line) => line.length > columns)).toEqual([]);
  });
});

test('--create --if-not-exists ignores an existing topic, and no other error of the broker', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  const create = (options: string) => ottla(`kafka-topics --create ${options}`, { address: broker.bootstrapServers });
  expect(await create('--topic orders --if-not-exists')).toEqual({ code: 0, stdout: '', stderr: '' });
  expect(await create('--topic orders')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('TopicExistsException'),
  });
  expect(await create('--topic new --replication-factor 2 --if-not-exists')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('InvalidReplicationFactorException'),
  });
});
