/**
 * Goal: options from the time of ZooKeeper still work when a broker runs at the usual address. Elsewhere, and so in
 * scripts written for Kafka, they are refused as in Kafka.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { tool as consumerGroups } from '../../../src/tools/kafka/consumer-groups/command.ts';
import { tool as topics } from '../../../src/tools/kafka/topics/command.ts';
import { ToolBench } from '../../support/tool-bench.ts';
import { runCaptured } from '../../support/tool-io.ts';

const local = vi.hoisted(() => ({ address: 'localhost:9092', isThere: false }));

vi.mock('../../../src/tools/instances/local-broker.ts', async (original) => ({
  ...(await original<object>()),
  get LOCAL_BROKER() {
    return local.address;
  },
  hasLocalBroker: async () => local.isThere,
}));

let bench: ToolBench;
beforeAll(async () => {
  bench = await ToolBench.start([{ name: 'orders', partitions: 1 }]);
  local.address = bench.broker.bootstrapServers;
});
afterAll(() => bench.close());
beforeEach(() => {
  local.isThere = true;
});

describe('--zookeeper', () => {
  test.each([[['--zookeeper', 'z:2181']], [['--zookeeper=z:2181']]])('%s means the local broker', async (old) => {
    const result = await runCaptured(topics, [...old, '--list']);
    expect([result.code, result.stdout]).toEqual([0, 'orders\n']);
    expect(result.stderr).toBe(
      'WARNING: --zookeeper is not an option any more: Kafka runs without ZooKeeper since 4.0; using the local broker ' +
        `${local.address} instead. Give the address of a broker with --bootstrap-server.\n`,
    );
  });

  test.each(['zk.example.com:2181', '192.0.2.7/kafka', '127.0.0.2:2181/staging', 'localhost:2181,zk.example.com:2181'])(
    'stops a deletion that is meant for %s',
    async (remote) => {
      const result = await runCaptured(topics, ['--zookeeper', remote, '--delete', '--topic', 'orders']);
      expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('Nothing was changed') });
      expect((await runCaptured(topics, ['--zookeeper', remote, '--list'])).stdout).toBe('orders\n');
    },
  );

  test.each(['zookeeper:2181', 'localhost:2181/kafka', '127.0.0.1'])('deletes locally with %s', async (near) => {
    await bench.run(topics, ['--create', '--topic', 'doomed']);
    expect((await runCaptured(topics, ['--zookeeper', near, '--delete', '--topic', 'doomed'])).code).toBe(0);
    expect((await bench.run(topics, ['--list'])).stdout).toBe('orders\n');
  });

  test('is ignored when --bootstrap-server is given', async () => {
    const result = await bench.run(topics, ['--zookeeper', 'z:2181', '--list']);
    expect([result.code, result.stdout]).toEqual([0, 'orders\n']);
    expect(result.stderr).toContain('it is ignored');
  });

  test('without a local broker, each tool refuses it with its own error', async () => {
    local.isThere = false;
    const refused = 'joptsimple.UnrecognizedOptionException: zookeeper is not a recognized option';
    const cause = `\\[.*\\] WARN .*no broker runs at ${local.address}.*\n$`;
    expect(await runCaptured(topics, ['--zookeeper', 'z:2181', '--list'])).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(`^zookeeper is not a recognized option\n${refused}\n\n${cause}`),
    });
    expect((await runCaptured(consumerGroups, ['--zookeeper', 'z', '--list'])).stderr).toMatch(
      new RegExp(`^Exception in thread "main" ${refused}\n${cause}`),
    );
  });

  test('with a single dash it is read as a group of short options, as in Kafka', async () => {
    expect((await runCaptured(topics, ['-zookeeper', 'x'])).stderr).toMatch(/^z is not a recognized option\n/);
  });

  test('at a terminal without a local broker, the error names the option to use', async () => {
    local.isThere = false;
    const { stderr } = await runCaptured(topics, ['--zookeeper', 'z:2181', '--list'], { terminal: true });
    expect(stderr).toContain(`no broker runs at ${local.address}`);
    expect(stderr).toContain("Kafka has removed --zookeeper. Use --bootstrap-server with a broker's address.");
  });
});
