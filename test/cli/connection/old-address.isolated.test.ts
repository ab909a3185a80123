/** Goal: options from the time of ZooKeeper still work when a broker runs at the usual address. */

import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { tool as topics } from '../../../src/cli/kafka/topics/command.ts';
import { ottla } from '../../support/ottla.ts';
import { freePort } from '../../support/processes.ts';
import { answerPrompts } from '../../support/prompts.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { runCaptured } from '../../support/tool-io.ts';

const local = vi.hoisted(() => ({ address: 'localhost:9092', isThere: false }));

vi.mock('../../../src/cli/targeting/local-broker.ts', async (original) => ({
  ...(await original<object>()),
  get LOCAL_BROKER() {
    return local.address;
  },
  hasLocalBroker: async () => local.isThere,
}));

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 1 }]);
  local.address = bench.broker.bootstrapServers;
  return () => bench.close();
});
beforeEach(() => {
  local.isThere = true;
});

test.each([
  [true, /^Using localhost:\d+ \(default\)\n/],
  [false, /^ottla topics: no broker at localhost:\d+\./],
])('the default address is named once (a broker is there: %s)', async (isThere, expected) => {
  onTestFinished(() => void Object.assign(local, { address: bench.broker.bootstrapServers }));
  if (!isThere) Object.assign(local, { isThere, address: `localhost:${await freePort()}` });
  else local.address = local.address.replace(/.*:/, 'localhost:');
  expect((await ottla('topics', { terminal: true })).stderr).toMatch(expected);
});

describe('--zookeeper', () => {
  test.each([[['--zookeeper', 'z:2181']], [['--zookeeper=z:2181']], [['-zookeeper', 'z']]])(
    '%s means the local broker',
    async (old) => {
      const result = await runCaptured(topics, [...old, '--list']);
      expect([result.code, result.stdout]).toEqual([0, 'orders\n']);
      expect(result.stderr).toBe(
        `WARNING: Kafka 4 has removed --zookeeper (using --bootstrap-server ${local.address}).\n`,
      );
    },
  );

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

  test('does not mean the default target', async () => {
    const { stderr } = await ottla('kafka-topics --zookeeper z:1 --list', {
      defaultAddress: 'localhost:1',
      terminal: true,
    });
    expect(stderr).toContain(`(using --bootstrap-server ${local.address})`);
  });

  answerPrompts(({ choices }: { choices: string[] }) => choices.find((choice) => choice.startsWith('delete')));
  test('stops a deletion for another machine that is chosen at a prompt', async () => {
    const result = await ottla('kafka-topics --zookeeper zk.example.com --topic orders', { terminal: true });
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('Nothing was changed') });
  });

  test('is ignored when --bootstrap-server is given', async () => {
    const result = await bench.run(topics, ['--zookeeper', 'z:2181', '--list']);
    expect([result.code, result.stdout]).toEqual([0, 'orders\n']);
    expect(result.stderr).toContain('--zookeeper (ignored)');
  });

  test.each(['--config retention.ms=1', '--delete-config retention.ms'])(
    'stops --alter %s for another machine',
    async (change) => {
      const result = await ottla(`kafka-topics --zookeeper zk.example.com --alter --topic orders ${change}`);
      expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('Nothing was changed') });
    },
  );

  test.each([
    'kafka-streams-application-reset --zookeeper zk.example.com --application-id app',
    'kafka-acls --authorizer-properties zookeeper.connect=zk.example.com --authorizer-properties a=b --remove --topic orders --force',
  ])('stops %s', async (line) => {
    expect(await ottla(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('Nothing was changed') });
  });

  test.each([
    'kafka-topics --zookeeper z:2181 --list',
    'kafka-consumer-groups --zookeeper z --list',
    'kafka-preferred-replica-election --zookeeper z',
    'kafka-acls --authorizer-properties zookeeper.connect=z:2181 --list',
    'zookeeper-shell z:2181 ls /',
  ])('without a local broker, %s says so', async (line) => {
    local.isThere = false;
    for (const terminal of [false, true]) {
      const { code, stderr } = await ottla(line, { terminal });
      expect([code, stderr]).toEqual([1, expect.stringContaining(`no broker runs at ${local.address}`)]);
      expect(stderr).not.toContain('recognized');
    }
  });
});
