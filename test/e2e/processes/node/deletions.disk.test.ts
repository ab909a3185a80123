/** Goal: brokers and clusters may use a directory that has other files, too. When they are removed, those files stay. */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { startBroker, startCluster } from '../../../../src/index.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

let parent: string;
let project: string;
beforeEach(() => {
  parent = createTempDir();
  project = join(parent, 'proj');
  mkdirSync(join(project, 'src'), { recursive: true });
  writeFileSync(join(project, 'src/index.js'), 'code');
});
afterEach(() => removeTempDir(parent));

const inProject = (...args: string[]) => ottla('ottla', args, { cwd: project, timeoutMs: 90_000 });
const expectSource = () => expect(readFileSync(join(project, 'src/index.js'), 'utf8')).toBe('code');

describe('ottla cluster in the directory of a project', () => {
  test('purge keeps the files of the project, and prints their names', async () => {
    const start = ['cluster', 'start', '--brokers', '1', '--detach', '--port', '0', '--data-dir', '.'];
    expect((await inProject(...start)).stderr).toBe('');
    const purged = await inProject('cluster', 'purge', '--yes', '--data-dir', '.');
    expect([purged.code, purged.stderr]).toEqual([0, '']);
    expect(purged.stdout).toBe(`removed the cluster; ${project} was kept because it also has other files: src\n`);
    expect(readdirSync(project)).toEqual(['src']);
    expectSource();
  });

  test('the cluster.json of another program is rejected', async () => {
    writeFileSync(join(project, 'cluster.json'), '{ "name": "mine" }');
    for (const verb of [['purge', '--yes'], ['start'], ['status']]) {
      const rejected = await inProject('cluster', ...verb, '--data-dir', '.');
      expect([rejected.code, rejected.stderr]).toEqual([
        1,
        `ottla cluster: ${join(project, 'cluster.json')} is not ottla's; use another --data-dir\n`,
      ]);
    }
    expect(readdirSync(project)).toEqual(['cluster.json', 'src']);
  });

  test('purge of a copied directory does not stop the nodes of the original', async () => {
    const start = ['cluster', 'start', '--brokers', '1', '--detach', '--port', '0', '--data-dir', '.'];
    expect((await inProject(...start)).code).toBe(0);
    const copy = join(parent, 'copy');
    cpSync(project, copy, { recursive: true });
    expect((await inProject('cluster', 'purge', '--yes', '--data-dir', copy)).code).toBe(0);
    expect(readdirSync(copy)).toEqual(['src']);
    const status = await inProject('cluster', 'status', '--output', 'json', '--data-dir', '.');
    expect(status.stdout).toContain('"running"');
    expect((await inProject('cluster', 'purge', '--yes', '--data-dir', '.')).code).toBe(0);
  });

  test('purge keeps data that a process outside the cluster uses', async () => {
    const start = ['cluster', 'start', '--brokers', '1', '--detach', '--port', '0', '--data-dir', '.'];
    expect((await inProject(...start)).code).toBe(0);
    expect((await inProject('cluster', 'stop', '--data-dir', '.')).code).toBe(0);
    const dataDir = join(project, 'node-1/data');
    const broker = await startBroker({ dataDir });
    const rejected = await inProject('cluster', 'purge', '--yes', '--data-dir', '.');
    expect(rejected.stderr).toMatch(
      /^ottla cluster: the data of node 1 cannot be removed: .* is in use by process \d+\n$/,
    );
    expect(existsSync(join(dataDir, 'meta.properties'))).toBe(true);
    await broker.close();
    expect((await inProject('cluster', 'purge', '--yes', '--data-dir', '.')).code).toBe(0);
    expect(readdirSync(project)).toEqual(['src']);
  });
});

describe('ottla compose with the project directory as its data directory', () => {
  const compose = (...args: string[]) => inProject('compose', '--data-dir', '..', ...args);
  const writeCompose = async () => {
    const service = `{ image: apache/kafka:4.0.0, ports: ["${await freePort()}:9092"] }`;
    writeFileSync(join(project, 'compose.yaml'), `services: { kafka: ${service} }`);
  };

  test('down removes the data, but not the files of the project', async () => {
    await writeCompose();
    expect((await compose('up', '-d')).code).toBe(0);
    const down = await compose('down');
    expect([down.code, down.stderr]).toEqual([0, '']);
    expect(down.stdout).toBe('stopped, data removed\n');
    expect(readdirSync(project)).toEqual(['compose.yaml', 'src']);
    expectSource();
  });

  test('a compose.json of the user is not changed', async () => {
    await writeCompose();
    const path = join(project, 'compose.json');
    writeFileSync(path, '{ "services": {} }');
    expect((await compose('-f', 'compose.yaml', 'up', '-d')).code).toBe(0);
    expect((await compose('-f', 'compose.yaml', 'down')).code).toBe(0);
    expect(readFileSync(path, 'utf8')).toBe('{ "services": {} }');
    expect(readdirSync(project)).toEqual(['compose.json', 'compose.yaml', 'src']);
  });
});

describe('startBroker({ dataDir, ephemeral: true })', () => {
  test('removes the broker’s data from a project directory, and lists the files that stay', async () => {
    const warnings: string[] = [];
    const logger = { info: () => {}, warn: (message: string) => warnings.push(message), error: () => {} };
    const broker = await startBroker({ dataDir: project, ephemeral: true, topics: ['orders'], logger });
    await broker.close();
    expect(readdirSync(project)).toEqual(['src']);
    expectSource();
    expect(warnings).toEqual([`${project} was kept because it also has other files: src`]);
  });

  test('does not remove the data of a broker that still runs', async () => {
    const dataDir = join(project, 'data');
    const broker = await startBroker({ dataDir });
    await expect(startBroker({ dataDir, ephemeral: true })).rejects.toThrowError(/Failed to acquire lock/);
    expect(existsSync(join(dataDir, 'meta.properties'))).toBe(true);
    await broker.close();
  });

  test('removes all files of the broker: segments, deleted topics, snapshots, and the directory', async () => {
    const dataDir = join(project, 'data');
    const config = { 'log.segment.bytes': 1_048_576, 'metadata.log.max.record.bytes.between.snapshots': 1 };
    const broker = await startBroker({ dataDir, ephemeral: true, config, topics: ['kept', 'deleted'] });
    const at = ['--bootstrap-server', broker.bootstrapServers];
    const perf = ['--num-records', '3000', '--record-size', '1000', '--throughput', '-1'];
    const produced = await ottla('kafka-producer-perf-test', [...at, '--topic', 'kept', ...perf]);
    expect(produced.code, produced.stderr).toBe(0);
    expect((await ottla('kafka-topics', [...at, '--delete', '--topic', 'deleted'])).code).toBe(0);
    await until('a deleted topic and a snapshot are there', () => {
      const names = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
      const isThere = (pattern: RegExp) => names.some((name) => pattern.test(name));
      return isThere(/^deleted-0\..*-delete$/) && isThere(/0[1-9]\d*-\d{10}\.checkpoint$/);
    });
    await broker.close();
    expect(readdirSync(project)).toEqual(['src']);
  });
});

test('startCluster({ dataDir, ephemeral: true }) keeps other files, and a cluster with another number of brokers', async () => {
  const cluster = await startCluster({ brokers: 1, dataDir: project });
  await cluster.close();
  const other = startCluster({ brokers: 2, dataDir: project, ephemeral: true });
  await expect(other).rejects.toThrowError('has brokers 1, asked for 2');
  expect(existsSync(join(project, 'node-1/data/meta.properties'))).toBe(true);
  const again = await startCluster({ brokers: 1, dataDir: project, ephemeral: true });
  await again.close();
  expect(readdirSync(project)).toEqual(['src']);
  expectSource();
});
