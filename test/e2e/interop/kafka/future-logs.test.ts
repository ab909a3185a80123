/** Goal: Apache Kafka and ottla each finish a move between data dirs that the other has begun. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { DescribeLogDirsResponse } from '../../../../src/common/protocol/messages/35-describe-log-dirs.ts';
import { startBroker } from '../../../../src/index.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { connectTo, produceBatch, readAll } from '../../../support/raw-client.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const RECORDS = Array.from({ length: 12 }, () => randomBytes(200_000).toString('hex'));

function throttle(bootstrap: string, bytesPerSecond: number): Promise<void> {
  const configs = [{ name: 'replica.alter.log.dirs.io.max.bytes.per.second', value: String(bytesPerSecond) }];
  return sendUntilSuccess(bootstrap, [44, 1, { resources: [{ resourceType: 4, resourceName: '1', configs }] }]);
}

/** Starts a move, and waits until it has copied more than the first segment. */
async function begin(bootstrap: string, path: string): Promise<void> {
  await throttle(bootstrap, 500_000);
  await sendUntilSuccess(bootstrap, [34, 2, { dirs: [{ path, topics: [{ name: 't', partitions: [0] }] }] }]);
  await until('a part is copied', async () => {
    const { results } = (await sendRawRequest(bootstrap, [35, 5, { topics: null }])) as DescribeLogDirsResponse;
    const [future] = results.find(({ logDir }) => logDir === path)?.topics[0]?.partitions ?? [];
    return future?.isFutureKey === true && future.partitionSize > 900_000 && future.offsetLag > 0;
  });
  await throttle(bootstrap, 1000);
}

async function expectFinish(bootstrap: string, path: string): Promise<void> {
  await throttle(bootstrap, 100_000_000);
  await until('the move has ended', () => existsSync(join(path, 't-0')), 60_000);
  await sendUntilSuccess(bootstrap, [
    2,
    7,
    { replicaId: -1, topics: [{ name: 't', partitions: [{ timestamp: -1 }] }] },
  ]);
  const connection = await connectTo(bootstrap);
  const values = await readAll(connection, 't', 0).finally(() => connection.close());
  expect(values.map((value) => RECORDS.indexOf(value))).toEqual([...RECORDS.keys()]);
}

test.skipIf(isMissing(apacheKafka))('each broker finishes the move of the other', { timeout: 240_000 }, async () => {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const [first, second] = [join(directory, 'data'), join(directory, 'second')];
  const config = {
    'log.dirs': `${first},${second}`,
    'log.segment.bytes': 1_048_576,
    'alter.log.dirs.replication.quota.window.num': 2,
  };
  const ours = await startBroker({ dataDir: first, config, topics: ['t'] });
  onTestFinished(() => ours.close());
  const connection = await connectTo(ours.bootstrapServers);
  for (const record of RECORDS) await produceBatch(connection, 't', 0, [record]);
  await begin(ours.bootstrapServers, second);
  await ours.close();

  const port = await freePort();
  const properties = Object.entries(config).map(([name, value]) => `${name}=${value}`);
  const kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...properties]);
  onTestFinished(async () => void (await kafka.stop('SIGKILL')));
  await expectFinish(`localhost:${port}`, second);
  await begin(`localhost:${port}`, first);
  await kafka.stop('SIGKILL');

  const again = await startBroker({ dataDir: first, config });
  onTestFinished(() => again.close());
  await expectFinish(again.bootstrapServers, first);
});
