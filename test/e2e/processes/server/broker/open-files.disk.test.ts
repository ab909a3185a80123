/** Goal: a broker with more partitions than it may open files stores all their records, and still takes new connections. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  BackgroundProcess,
  createTempDir,
  removeTempDir,
  repository,
  type ServeReady,
} from '../../../../support/processes.ts';
import { connectTo, produceBatch, readAll } from '../../../../support/raw-client.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

const PARTITIONS = Array.from({ length: 270 }, (_, partition) => partition);

// Windows has no such limit to set.
test.skipIf(IS_WINDOWS)('270 partitions and 180 clients fit into a hard limit of 256', async () => {
  const directory = createTempDir();
  const command = [process.execPath, join(repository, 'bin/ottla'), 'serve', '--output', 'json', '--port', '0'];
  const options = ['--data-dir', directory, '--topic', `t:${PARTITIONS.length}`];
  const broker = new BackgroundProcess('sh', ['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...command, ...options]);
  onTestFinished(async () => {
    await broker.stop('SIGKILL');
    removeTempDir(directory);
  });
  const { bootstrapServers } = JSON.parse((await broker.untilPrinted(/\{.*"event":"ready".*\}/))[0]) as ServeReady;
  const producer = await connectTo(bootstrapServers);
  for (const partition of PARTITIONS) {
    await until(`t-${partition} has its log`, () => readAll(producer, 't', partition).catch(() => undefined));
    await produceBatch(producer, 't', partition, [`record ${partition}`]);
  }
  // The clients connect in groups, because macOS resets the connections beyond a backlog of 128.
  const clients: (typeof producer)[] = [];
  while (clients.length < 180) {
    const group = await Promise.all(Array.from({ length: 60 }, () => connectTo(bootstrapServers)));
    // An answer shows that the broker has accepted the connection.
    await Promise.all(group.map((client) => readAll(client, 't', 0)));
    clients.push(...group);
  }
  for (const partition of PARTITIONS) {
    const client = clients[partition % clients.length] ?? producer;
    expect(await readAll(client, 't', partition)).toEqual([`record ${partition}`]);
  }
  for (const client of [producer, ...clients]) client.close();
  expect(await broker.stop()).toMatchObject({ code: 0 });
  expect(broker.stderr.split('\n').filter((line) => line !== '' && !line.startsWith('waiting for'))).toEqual([]);
});
