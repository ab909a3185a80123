/** Goal: kafka-share-groups tells a person and a program what is locked, delivered how often, and waiting; a pipe gets Kafka's text. */

import { expect, test } from 'vitest';
import { explainDeliveries, fetchDeliveries } from '../../../../src/admin/doctor/share-deliveries.ts';
import { tool } from '../../../../src/cli/kafka/share-groups/command.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { registerNode } from '../../../../src/instances/running-nodes.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { busyQueue, type ShareQueue } from '../../../support/share-queue.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { isolatedInstancesEnv } from '../../../support/system.ts';
import { type CapturedOptions, runCaptured } from '../../../support/tool-io.ts';

const env = isolatedInstancesEnv(createTempDir());
let broker: Broker;
let queue: ShareQueue;

sharedSetup(async () => {
  broker = await startBroker({ page: true, keepAlive: true });
  const { bootstrapServers, clusterId } = broker;
  registerNode(env, { nodeId: 1, roles: ['broker'], bootstrapServers, clusterId, startedAtMs: 0 });
  queue = await busyQueue(bootstrapServers);
  // The first request loads the page from its sources, which takes longer than the tool waits.
  await (await fetch(`${broker.url}/_/groups/jobs/deliveries`)).json();
  return async () => {
    queue?.close();
    await broker?.close();
    removeTempDir(env.TMPDIR);
  };
});

async function describeJobs(options: CapturedOptions, ...args: string[]): Promise<string> {
  const argv = ['--bootstrap-server', broker.bootstrapServers, '--describe', '--group', 'jobs', ...args];
  return (await runCaptured(tool, argv, options)).stdout;
}

test('a terminal gets the records in flight', async () => {
  const text = await describeJobs({ env, terminal: true });
  expect(text).toContain('98 records locked and 6 waiting.');
  expect(text).toMatch(/jobs-0 .* 1 .* 1 of 5 times .* waiting for another delivery/);
  expect(text).toMatch(/2-99 .* locked by raw, \d+ seconds left/);
});

test('JSON has them as numbers', async () => {
  const ranges = [
    { firstOffset: 1, deliveryCount: 1, lock: null },
    { firstOffset: 2, lock: { memberId: 'a' } },
  ];
  expect(JSON.parse(await describeJobs({ env }, '--output', 'json'))).toMatchObject([
    { deliveries: [{ startOffset: 1, lockedCount: 98, waitingCount: 6, ranges }] },
  ]);
});

test('a pipe, and a broker that does not serve its web UI, show only the lag', async () => {
  expect(await describeJobs({ env })).toMatch(/LAG\njobs +jobs +0 +\d +104\n$/);
  await using plain = await startBroker();
  const other = await busyQueue(plain.bootstrapServers);
  const argv = ['--bootstrap-server', plain.bootstrapServers, '--describe', '--group', 'jobs'];
  const { stdout } = await runCaptured(tool, argv, { terminal: true }).finally(() => other.close());
  expect(stdout).toContain('104 records are not finished');
});

test('a full window names the record that holds it up', async () => {
  const found = await fetchDeliveries([{ address: broker, route: {}, clock: systemClock }], 'jobs');
  expect(
    explainDeliveries(
      found.map((partition) => ({ ...partition, isFull: true })),
      [],
    ).notes,
  ).toEqual([
    'New records of jobs-0 wait until offset 1 is finished, because share.partition.max.record.locks is 2,000.',
  ]);
});
