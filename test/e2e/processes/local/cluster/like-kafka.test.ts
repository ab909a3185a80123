/** Goal: `--like-kafka` reaches the brokers of every command that starts some, and a cluster keeps it for its next start. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ErrorCode } from '../../../../../src/common/protocol/error-codes.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import { startCluster } from '../../../../../src/index.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { TestCluster } from '../../../../support/clusters.ts';
import { createTempDir, freePort, removeTempDir, repository } from '../../../../support/processes.ts';
import { sendRawRequest } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

const timeoutMs = 90_000;
const DESCRIBE_BROKER = ['--describe', '--all', '--entity-type', 'brokers', '--entity-name', '1'];

async function rebalanceDelayOf(bootstrap: string): Promise<string | undefined> {
  const { stdout } = await ottla('kafka-configs', ['--bootstrap-server', bootstrap, ...DESCRIBE_BROKER], { timeoutMs });
  return /group\.initial\.rebalance\.delay\.ms=(\d+)/.exec(stdout)?.[1];
}

test('every broker of startCluster answers like Kafka, and the first records are written', async () => {
  const topics = [{ name: 'seeded', records: [{ value: 'a' }] }];
  await using cluster = await startCluster({
    port: await freePort(),
    likeKafka: true,
    topics,
    config: { 'replica.fetch.max.bytes': 135 },
  });
  for (const { id, host, port } of cluster.nodes) {
    const response = (await sendRawRequest(`${host}:${port}`, [
      3,
      12,
      { topics: [{ name: `new-${id}` }] },
    ])) as MetadataResponse;
    expect(response.topics[0]?.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }
  expect(await cluster.waitForRecords('seeded', 1, { timeoutMs })).toMatchObject([{ value: 'a' }]);
  // A follower that was away gets several batches at once, and the last one is cut.
  await cluster.stop(3);
  for (const value of ['b', 'c', 'd']) await cluster.produce('seeded', [value]);
  await cluster.start(3);
  await until('node 3 has caught up', () => cluster.moveLeader('seeded', 0, 3).catch(() => undefined));
  expect((await cluster.records('seeded')).map(({ value }) => value)).toEqual(['a', 'b', 'c', 'd']);
  await expect(startCluster({ likeKafka: 1 as unknown as boolean })).rejects.toThrow('likeKafka must be true or false');
});

test("a cluster has Kafka's times until --no-like-kafka", async () => {
  const cluster = await TestCluster.start(['--brokers', '1', '--like-kafka']);
  onTestFinished(() => cluster.purge());
  const properties = (): string => readFileSync(join(cluster.directory, 'node-1/server.properties'), 'utf8');
  await cluster.runSubcommand('stop');
  await cluster.runSubcommand('start', '--detach');
  expect(await rebalanceDelayOf(cluster.bootstrap)).toBe('3000');
  expect(properties()).not.toContain('broker.session.timeout.ms');
  await expect(cluster.runSubcommand('start', '--detach', '--no-like-kafka')).rejects.toThrow(
    'is running with different settings',
  );
  await cluster.runSubcommand('stop');
  await cluster.runSubcommand('start', '--detach', '--no-like-kafka');
  expect(await rebalanceDelayOf(cluster.bootstrap)).toBe('0');
  expect(properties()).toContain('broker.session.timeout.ms=5000');
});

test('ottla exec passes it on, and --override wins', async () => {
  const options = ['--like-kafka', '--topic', 'orders', '--override', 'broker.session.timeout.ms=7000'];
  const command = [process.execPath, join(repository, 'bin/kafka-configs'), ...DESCRIBE_BROKER];
  const { stdout, stderr } = await ottla('ottla', ['exec', ...options, '--', ...command], { timeoutMs });
  expect(stdout, stderr).toContain(' group.initial.rebalance.delay.ms=3000 ');
  expect(stdout).toContain(' broker.session.timeout.ms=7000 ');
});

test('ottla compose up restarts running brokers for it', async () => {
  const directory = createTempDir();
  const port = await freePort();
  const file = join(directory, 'compose.yaml');
  writeFileSync(file, `services:\n  kafka:\n    image: apache/kafka\n    ports: ["${port}:9092"]\n`);
  const compose = async (...args: string[]): Promise<void> => {
    const all = ['compose', '-f', file, '--data-dir', join(directory, 'data'), ...args];
    const { code, stderr } = await ottla('ottla', all, { timeoutMs });
    expect(code, stderr).toBe(0);
  };
  onTestFinished(() => compose('down', '-v').finally(() => removeTempDir(directory)));
  const sessionTimeout = async (): Promise<string | undefined> => {
    const { stdout } = await ottla('kafka-configs', ['--bootstrap-server', `localhost:${port}`, ...DESCRIBE_BROKER]);
    return / broker\.session\.timeout\.ms=(\d+)/.exec(stdout)?.[1];
  };
  await compose('up', '-d');
  expect(await sessionTimeout()).toBe('5000');
  await compose('up', '-d', '--like-kafka');
  await compose('up', '-d');
  expect(await sessionTimeout()).toBe('9000');
});
