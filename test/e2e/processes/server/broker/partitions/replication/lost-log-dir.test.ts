/**
 * Goal: a broker that has lost the records of a partition does not lead it while another replica has them, whichever replica the
 * controller would elect. It says so in its log and to the doctor. The simulation adds real kills and every order of events.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { silentLogger } from '../../../../../../../src/common/base/logger.ts';
import { LOST_DIRECTORY } from '../../../../../../../src/common/base/uuid.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../../../../../src/common/protocol/messages/21-delete-records.ts';
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from '../../../../../../../src/common/protocol/messages/64-unregister-broker.ts';
import type { BrokerServer } from '../../../../../../../src/server/broker/broker-server.ts';
import { clusters } from '../../../../../../server/broker/cluster-harness.ts';
import { produceBatch, readAll } from '../../../../../../support/raw-client.ts';
import { until } from '../../../../../../support/wait.ts';

const { plan, connect } = clusters();
const CONTROLLER = 9;
const ALL = [1, 2, 3];

/** A controller, and three brokers with the topic `t`. Each partition has the given replicas; the first has two records. */
async function clusterWith(
  replicas: number[],
  { minIsr = 1, partitionCount = 1, maxEagerLogs = 1000, properties = {}, onError = () => {} } = {},
) {
  const errors: string[] = [];
  const error = (line: string): void => {
    errors.push(line);
    onError();
  };
  const environment = { maxEagerLogs, logger: { ...silentLogger, error } };
  const planned = await plan([
    { id: CONTROLLER, roles: 'controller' },
    ...ALL.map((id) => ({ id, roles: 'broker', environment, properties })),
  ]);
  const running = new Map<number, BrokerServer>();
  const start = (...ids: number[]) => Promise.all(ids.map(async (id) => running.set(id, await planned.start(id))));
  const node = (id: number): BrokerServer => running.get(id) ?? expect.unreachable(`node ${id} does not run`);
  const stop = async (...ids: number[]): Promise<void> => {
    for (const id of ids) {
      await node(id).close();
      running.delete(id);
    }
  };
  const leader = (index = 0) =>
    until('a broker leads', () => [...running.values()].find(({ view }) => view.replica('t', index)?.leadership));
  const produce = async (...values: string[]) => produceBatch(await connect(await leader()), 't', 0, values);
  const untilInSync = (ids: number[], endOffset: number) =>
    until('the replicas are in sync', () =>
      ids.every((id) => {
        const { isr = [], log } = node(id).view.replica('t', 0) ?? {};
        return isr.length === ids.length && log?.highWatermark === endOffset;
      }),
    );
  await start(CONTROLLER, ...ALL);
  const createTopic = async (name: string, brokerIds: number[]) => {
    const assignments = Array.from({ length: partitionCount }, (_, i) => ({ partitionIndex: i, brokerIds }));
    const configs = [{ name: 'min.insync.replicas', value: String(minIsr) }];
    await (await connect(node(1))).send(createTopicsRequest, createTopicsResponse, 7, {
      topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }],
      timeoutMs: 60_000,
    });
  };
  await createTopic('t', replicas);
  await produce('a', 'b');
  await untilInSync(replicas, 2);
  const path = (id: number, ...names: string[]): string => join(planned.directory, String(id), ...names);
  const untilLoss = (id: number, state: string) =>
    until(`the loss is ${state}`, () => node(id).view.lostReplicas()[0]?.state === state);
  const values = async () => readAll(await connect(await leader()), 't', 0);
  const deleteRecords = async (offset: number) => {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }];
    const connection = await connect(await leader());
    await connection.send(deleteRecordsRequest, deleteRecordsResponse, 2, { topics, timeoutMs: 60_000 });
  };
  return {
    start,
    stop,
    node,
    leader,
    createTopic,
    produce,
    deleteRecords,
    untilInSync,
    untilLoss,
    path,
    values,
    errors,
  };
}

function remove(directory: string, isRemoved: (name: string) => boolean = () => true): void {
  for (const name of readdirSync(directory).filter(isRemoved)) rmSync(join(directory, name), { recursive: true });
}

const isDirectory = (name: string): boolean => name === 't-0';
const isMark = (name: string): boolean => name === '.kafka_cleanshutdown';

test.each<[string, number, (dataDir: string) => void]>([
  ['its directory, as the last of the ISR', 1, (dir) => remove(dir, isDirectory)],
  ['its directory, in the ELR', 2, (dir) => remove(dir, isDirectory)],
  ['its directory after a kill', 2, (dir) => remove(dir, (name) => isDirectory(name) || isMark(name))],
  ['all files of its directory', 1, (dir) => remove(join(dir, 't-0'))],
  ['its segments', 1, (dir) => remove(join(dir, 't-0'), (name) => name.endsWith('.log'))],
  ['its whole data directory', 1, (dir) => remove(dir)],
])('a broker that has lost %s waits for the others, and gets the records back', async (_, minIsr, lose) => {
  const cluster = await clusterWith(ALL, { minIsr });
  await cluster.stop(3, 2, 1);
  lose(cluster.path(1));
  await cluster.start(1);
  await cluster.untilLoss(1, 'waiting');
  expect(cluster.errors).toEqual([expect.stringMatching(/t-0 .*only another replica can bring/)]);
  await until('nobody leads', () => cluster.node(1).view.replica('t', 0)?.registration.leader === -1);
  await cluster.start(2, 3);
  await cluster.untilInSync(ALL, 2);
  await cluster.untilLoss(1, 'restored');
  expect(await cluster.values()).toEqual(['a', 'b']);
  await until('the loss is forgotten', () => !existsSync(cluster.path(1, 'lost-offset-checkpoint')));
});

test('the replica with the newest records leads, also after a second restart, and though another is longer', async () => {
  const cluster = await clusterWith(ALL);
  // Broker 2 gets records that are never committed: it keeps its directory from before they were given up.
  await cluster.stop(3, 1);
  cpSync(cluster.path(2, 't-0'), cluster.path(CONTROLLER, 'short'), { recursive: true });
  await cluster.produce('x', 'y', 'z');
  await cluster.stop(2);
  cpSync(cluster.path(2), cluster.path(CONTROLLER, 'long'), { recursive: true });
  remove(cluster.path(2), (name) => isDirectory(name) || isMark(name) || name.endsWith('-offset-checkpoint'));
  cpSync(cluster.path(CONTROLLER, 'short'), cluster.path(2, 't-0'), { recursive: true });
  await cluster.start(2, 1, 3);
  await cluster.untilInSync(ALL, 2);
  await cluster.stop(2);
  remove(cluster.path(2));
  cpSync(cluster.path(CONTROLLER, 'long'), cluster.path(2), { recursive: true });
  await cluster.produce('c');
  await cluster.stop(3, 1);
  remove(cluster.path(1), isDirectory);

  await cluster.start(1, 2);
  await until('broker 3 is awaited', () => cluster.node(1).view.lostReplicas()[0]?.awaited.join() === '3');
  await cluster.stop(1);
  // The checkpoints show this loss, so the broker keeps its epoch, and with it its place in the ELR of other partitions.
  expect(readFileSync(cluster.path(1, '.kafka_cleanshutdown'), 'utf8')).toMatch(/"brokerEpoch":\d+\}/);
  await cluster.start(1, 3);
  await cluster.untilInSync(ALL, 3);
  expect(await cluster.values()).toEqual(['a', 'b', 'c']);
});

test('after a kill before the first checkpoint, the other replicas show the loss', async () => {
  const cluster = await clusterWith(ALL);
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), (name) => isDirectory(name) || isMark(name) || name.endsWith('-offset-checkpoint'));
  await cluster.start(2, 3);
  await cluster.start(1);
  await cluster.untilInSync(ALL, 2);
  await cluster.untilLoss(1, 'restored');
  expect(cluster.errors).toEqual([expect.stringMatching(/^t-0 was found empty here, though broker \d has records/)]);
});

/** A broker waits this long for the other replicas. */
const LONG_SESSION = { 'broker.session.timeout.ms': '600000' };

test('clean stops before the other replicas have responded do not hide the loss', async () => {
  const cluster = await clusterWith(ALL, { properties: LONG_SESSION });
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), (name) => isDirectory(name) || isMark(name) || name.endsWith('-offset-checkpoint'));
  for (let stops = 0; stops < 2; stops++) {
    await cluster.start(1);
    await cluster.stop(1);
  }
  await cluster.start(2, 3);
  await cluster.start(1);
  expect(await cluster.values()).toEqual(['a', 'b']);
});

test('a clean stop before the controller knows of the loss does not hide it', async () => {
  let onError = (): void => {};
  const cluster = await clusterWith(ALL, { properties: LONG_SESSION, onError: () => onError() });
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), (name) => isDirectory(name) || isMark(name) || name.endsWith('-offset-checkpoint'));
  await cluster.start(1);
  const first = cluster.node(1);
  onError = () => first.isolateFrom([CONTROLLER]);
  await cluster.start(2, 3);
  await until('the loss is found', () => cluster.errors.length > 0);
  onError = () => {};
  await cluster.stop(1);
  await cluster.start(1);
  expect(await cluster.values()).toEqual(['a', 'b']);
});

test('a broker with an empty log that it could not verify stays in the ELR of its other partitions', async () => {
  const cluster = await clusterWith([1, 2], { minIsr: 2 });
  await cluster.createTopic('empty', [3, 1]);
  await until('both have the topic', () => [1, 3].every((id) => cluster.node(id).view.replica('empty', 0)));
  await cluster.stop(1, 3);
  remove(cluster.path(1), isMark);
  await cluster.start(1);
  await cluster.untilInSync([1, 2], 2);
  await cluster.stop(2, 1);
  await cluster.start(1);
  await until('broker 1 leads', () => cluster.node(1).view.replica('t', 0)?.leadership);
  expect(cluster.node(1).view.replica('empty', 0)?.registration.leader).toBe(-1);
});

test('a broker whose loss the controller knows stays in the ELR of its other partitions', async () => {
  const cluster = await clusterWith([1, 2], { minIsr: 2 });
  await cluster.createTopic('other', [3, 1]);
  const other = (id: number) => cluster.node(id).view.replica('other', 0);
  await until('both have the topic', () => other(1) && other(3));
  await cluster.stop(3, 1);
  remove(cluster.path(1));
  await cluster.start(1);
  await cluster.untilInSync([1, 2], 2);
  const directoryOf = (topic: string, index: number) =>
    cluster.node(1).view.replica(topic, 0)?.registration.directories[index];
  await until('t is restored', () =>
    cluster
      .node(1)
      .view.lostReplicas()
      .some(({ state }) => state === 'restored'),
  );
  await until(
    'only the other loss is left',
    () => directoryOf('other', 1) === LOST_DIRECTORY && directoryOf('t', 0) !== LOST_DIRECTORY,
  );
  await cluster.stop(2, 1);
  // The broker may already have asked to lead it again.
  expect(readFileSync(cluster.path(1, '.kafka_cleanshutdown'), 'utf8')).toMatch(/:\d+,"hasUnverifiedLogs":true/);
  await cluster.start(1);
  await until('broker 1 leads', () => cluster.node(1).view.replica('t', 0)?.leadership);
});

// With the directory of a deleted replica, the checkpoints may be that replica's. They then show no loss.
const DELETED = `t-0.${'0'.repeat(32)}-delete`;

test.each<[string, (dataDir: string) => void]>([
  ['its directory', (dir) => remove(dir, isDirectory)],
  ['its segments', (dir) => remove(join(dir, 't-0'), (name) => name.endsWith('.log'))],
])('after a kill, the other replicas show that a log with deleted records has lost %s', async (_, lose) => {
  const cluster = await clusterWith(ALL);
  await cluster.deleteRecords(1);
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), isMark);
  mkdirSync(cluster.path(1, DELETED));
  lose(cluster.path(1));
  await cluster.start(2, 3);
  await cluster.start(1);
  await cluster.leader();
  expect(cluster.errors).toContainEqual(
    expect.stringMatching(/^t-0 was found empty here, though broker \d has records/),
  );
  await cluster.untilInSync(ALL, 2);
  await cluster.untilLoss(1, 'restored');
});

test('a log whose records are all deleted is no loss after a kill', async () => {
  const cluster = await clusterWith(ALL);
  await cluster.deleteRecords(2);
  const { log } = cluster.node(1).view.replica('t', 0) ?? {};
  await until('its segment is deleted', () => log?.sizeBytes === 0);
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), isMark);
  await cluster.start(2, 3);
  await cluster.start(1);
  expect(await cluster.produce('c')).toBe(2);
  expect([cluster.errors, cluster.node(1).view.lostReplicas()]).toEqual([[], []]);
});

test('a log whose records are all deleted is no loss in a new data directory', async () => {
  const cluster = await clusterWith(ALL);
  await cluster.deleteRecords(2);
  const { log } = cluster.node(1).view.replica('t', 0) ?? {};
  await until('its segment is deleted', () => log?.sizeBytes === 0);
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), (name) => !isDirectory(name));
  await cluster.start(1);
  expect([cluster.errors, cluster.node(1).view.lostReplicas()]).toEqual([[], []]);
});

test.each([0, 2])(
  'a log that starts at %i leads after a kill, though another replica has a longer log',
  async (start) => {
    const cluster = await clusterWith(ALL);
    // Broker 2 gets records that are never committed, as above.
    await cluster.stop(3, 1);
    cpSync(cluster.path(2, 't-0'), cluster.path(CONTROLLER, 'short'), { recursive: true });
    await cluster.produce('x', 'y', 'z');
    await cluster.stop(2);
    cpSync(cluster.path(2), cluster.path(CONTROLLER, 'long'), { recursive: true });
    remove(cluster.path(2), (name) => isDirectory(name) || isMark(name) || name.endsWith('-offset-checkpoint'));
    cpSync(cluster.path(CONTROLLER, 'short'), cluster.path(2, 't-0'), { recursive: true });
    await cluster.start(2, 1, 3);
    await cluster.untilInSync(ALL, 2);
    await cluster.stop(2);
    await cluster.deleteRecords(start);
    await cluster.stop(3, 1);
    remove(cluster.path(2));
    cpSync(cluster.path(CONTROLLER, 'long'), cluster.path(2), { recursive: true });
    remove(cluster.path(1), isMark);
    await cluster.start(2, 3);
    await cluster.start(1);
    expect([await cluster.produce('c'), cluster.errors]).toEqual([2, []]);
  },
);

test.each([[[1]], [ALL]])(
  'a partition whose replicas %j are all lost comes back empty, and says so',
  async (replicas) => {
    const cluster = await clusterWith(replicas, { minIsr: 2 });
    await cluster.stop(...ALL);
    for (const id of replicas) remove(cluster.path(id), isDirectory);
    await cluster.start(...ALL);
    await cluster.untilInSync(replicas, 0);
    for (const id of replicas) await cluster.untilLoss(id, 'gone');
    expect(cluster.errors).toContain('t-0 goes on at offset 0, because no replica has the lost records');
    expect(await cluster.produce('c')).toBe(0);
    await cluster.stop(1);
    await cluster.start(1);
    expect(cluster.node(1).view.lostReplicas()).toEqual([]);
  },
);

test('a broker that is unregistered is not awaited', async () => {
  const cluster = await clusterWith(ALL);
  await cluster.stop(3, 2, 1);
  remove(cluster.path(1), isDirectory);
  await cluster.start(1, 2);
  await (await connect(cluster.node(2))).send(unregisterBrokerRequest, unregisterBrokerResponse, 0, { brokerId: 3 });
  expect(await cluster.values()).toEqual(['a', 'b']);
});

test('partitions that never had a directory are no loss after a kill, also while a broker is missing', async () => {
  const cluster = await clusterWith(ALL, { partitionCount: 3, maxEagerLogs: 0 });
  await cluster.stop(3, 2, 1);
  expect(existsSync(cluster.path(1, 't-2'))).toBe(false);
  remove(cluster.path(1), isMark);
  await cluster.start(1, 2);
  await cluster.leader(2);
  expect(await cluster.values()).toEqual(['a', 'b']);
  expect([cluster.errors, cluster.node(1).view.lostReplicas()]).toEqual([[], []]);
});
