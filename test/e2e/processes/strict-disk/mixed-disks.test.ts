/**
 * Goal: when topics that differ only in letter case reach a disk that ignores it, because the controller has another disk or the
 * data was copied, one partition fails with a clear message and no record is lost.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  createTempDir,
  ottla,
  removeTempDir,
  repository,
  type ServedBroker,
  serve,
} from '../../../support/processes.ts';
import { connectTo, produceBatch, readAll } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';

const LAYER = join(repository, 'test/e2e/strict-disk/strict-disk.cjs');

/** A data directory in which `orders` and `Orders` have a record each, and a way to serve it on a strict disk. */
async function bothTopics() {
  const home = realpathSync(createTempDir());
  const dataDir = join(home, 'disk', 'data');
  mkdirSync(join(home, 'disk'));
  const brokers: ServedBroker[] = [];
  onTestFinished(async () => {
    for (const broker of brokers) await broker.stop('SIGKILL');
    const names = readdirSync(home);
    removeTempDir(home);
    expect(names).not.toContain('violations');
  });
  const start = async (NODE_OPTIONS: string, args: string[] = []) => {
    const broker = await serve(args, { dataDir, env: { NODE_OPTIONS, OTTLA_STRICT_DISK: home } });
    brokers.push(broker);
    const connection = await connectTo(broker.bootstrap);
    onTestFinished(() => connection.close());
    return { broker, connection };
  };
  const { broker, connection } = await start('', ['--topic', 'orders', '--topic', 'Orders']);
  for (const topic of ['orders', 'Orders']) await produceBatch(connection, topic, 0, [`record of ${topic}`]);
  await broker.stop();
  // This process may be on a strict disk itself, and then cannot tell the two directories apart.
  const shell = (command: string) => execFileSync('sh', ['-c', command], { cwd: dataDir });
  return { dataDir, shell, startStrictly: () => start(`--require "${LAYER}"`) };
}

test('the topic that has the directory keeps it, and the other gets one when that topic is deleted', async () => {
  const { shell, startStrictly } = await bothTopics();
  shell('rm -r Orders-0');
  const { broker, connection } = await startStrictly();
  const message =
    /Orders-0 cannot be stored: the file system of .* is case-insensitive, and the directory orders-0 belongs to another/;
  await until('the broker names the cause', () => message.test(broker.process.stderr));
  await expect(produceBatch(connection, 'Orders', 0, ['x'])).rejects.toThrowError('produce failed');
  await produceBatch(connection, 'orders', 0, ['more']);
  expect(await readAll(connection, 'orders', 0)).toEqual(['record of orders', 'more']);
  await ottla('kafka-topics', ['--bootstrap-server', broker.bootstrap, '--delete', '--topic', 'orders']);
  expect(await until('Orders has a log', () => readAll(connection, 'Orders', 0).catch(() => undefined))).toEqual([]);
});

test('a directory into which a copy has merged both topics is served for neither, and stays where it is', async () => {
  const { dataDir, shell, startStrictly } = await bothTopics();
  shell('cp orders-0/* Orders-0 && rm -r orders-0');
  const { broker, connection } = await startStrictly();
  const message = 'Orders-0 has the id of the topic orders and is left as it is';
  await until('the broker names the cause', () => broker.process.stderr.includes(message));
  for (const topic of ['orders', 'Orders'])
    await expect(readAll(connection, topic, 0)).rejects.toThrowError('fetch failed');
  await broker.stop();
  expect(readdirSync(dataDir).filter((name) => /^orders/i.test(name))).toEqual(['Orders-0']);
  expect(readFileSync(join(dataDir, 'Orders-0/00000000000000000000.log'), 'latin1')).toContain('record of orders');
});
