/** Goal: with any damage to its metadata files, a node accepts records, or its start fails with advice that works when followed. */
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { messageOf } from '../../../src/common/base/errors.ts';
import { type Connector, tcpConnector } from '../../../src/common/network/connector.ts';
import { startBroker } from '../../../src/index.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { ottla } from '../../support/ottla.ts';
import { until } from '../../support/wait.ts';
import { clusters, settle, type TestNode, THREE_COMBINED } from './cluster-harness.ts';

const { plan } = clusters();
const LOG = '__cluster_metadata-0';
const CHECKPOINT = 'recovery-point-offset-checkpoint';
const OTHER_ID = 'BBBBBBBBBBBBBBBBBBBBBA';

const remove = (...paths: string[]): void => {
  for (const path of paths) rmSync(path, { recursive: true, force: true });
};
const garble = (...paths: string[]): void => {
  // Snapshots are read-only.
  remove(...paths);
  for (const path of paths) writeFileSync(path, 'garbage '.repeat(20));
};
const filesOf = (directory: string, pattern: RegExp): string[] =>
  readdirSync(join(directory, LOG)).flatMap((name) => (pattern.test(name) ? join(directory, LOG, name) : []));
function setProperty(directory: string, name: string, value: string): void {
  const path = join(directory, 'meta.properties');
  writeFileSync(path, readFileSync(path, 'utf8').replace(new RegExp(`${name}=.*`), `${name}=${value}`));
}

const DAMAGE: Record<string, (directory: string) => void> = {
  'no metadata log': (directory) => remove(join(directory, LOG)),
  'no meta.properties': (directory) => remove(join(directory, 'meta.properties')),
  'no metadata log and no recovery point': (directory) => remove(join(directory, LOG), join(directory, CHECKPOINT)),
  'corrupt meta.properties': (directory) => garble(join(directory, 'meta.properties')),
  'another directory id': (directory) => setProperty(directory, 'directory.id', OTHER_ID),
  'another node id': (directory) => setProperty(directory, 'node.id', '7'),
  'another cluster id': (directory) => setProperty(directory, 'cluster.id', OTHER_ID),
  'no snapshots': (directory) => remove(...filesOf(directory, /\.checkpoint$/)),
  'no segments': (directory) => remove(...filesOf(directory, /\.log$/)),
  'corrupt snapshots': (directory) => garble(...filesOf(directory, /\.checkpoint$/)),
  'corrupt snapshots and segments': (directory) => garble(...filesOf(directory, /\.(?:checkpoint|log)$/)),
  'no quorum-state': (directory) => remove(...filesOf(directory, /^quorum-state/)),
  'corrupt quorum-state': (directory) => garble(...filesOf(directory, /^quorum-state/)),
  'corrupt recovery points': (directory) => garble(join(directory, CHECKPOINT)),
};

/** Does what an error says, short of restoring a backup. */
function follow(message: string, directory: string): void {
  const [, moved] = /.*\b[Mm]ove (.+?) away/.exec(message) ?? [];
  const [, deleted] = / or delete (.+), which deletes all data/.exec(message) ?? [];
  const [, file] = /^(.+?) is damaged.*Then remove the file/.exec(message) ?? [];
  const [, directoryId] = /has (\S+)\. Write this id/.exec(message) ?? [];
  const paths = [
    moved === 'the directory' ? directory : (moved ?? []),
    deleted ?? [],
    file ?? [],
    message.includes(`remove ${CHECKPOINT}`) ? join(directory, CHECKPOINT) : [],
  ].flat();
  if (directoryId !== undefined) setProperty(directory, 'directory.id', directoryId);
  else expect(paths.length > 0 && paths.every(existsSync), message).toBe(true);
  remove(...paths);
}

async function expectRecordsAccepted(broker: BrokerServer, topic: string): Promise<void> {
  const address = broker.bootstrapServers;
  const create = `kafka-topics --create --topic ${topic} --replica-assignment ${broker.node.nodeId}`;
  expect(await ottla(create, { address })).toMatchObject({ code: 0 });
  await until('the broker has the topic', async () => (await topicsOf(broker)).includes(topic));
  expect(await ottla(`produce ${topic}`, { address, stdin: 'a\n' })).toMatchObject({ code: 0 });
}

async function topicsOf({ bootstrapServers: address }: BrokerServer): Promise<string[]> {
  return (await ottla('kafka-topics --list', { address })).stdout.split('\n').filter(Boolean);
}

const SINGLE: readonly TestNode[] = [{ id: 1, roles: 'broker,controller' }];
/** As `zookeeper-server-start` and `kafka-server-start` run them. */
const SEPARATE: readonly TestNode[] = [
  { id: 1, roles: 'broker' },
  { id: 2, roles: 'controller' },
];

describe.each([
  ['a single broker', SINGLE, false],
  ['a single broker with static voters', SINGLE, true],
  ['one of three nodes', THREE_COMBINED, false],
  ['a broker with a separate controller', SEPARATE, true],
])('%s', (_, nodes, isStatic) => {
  const isAll = IS_FULL_RUN || (nodes === SINGLE && !isStatic);
  test.each(Object.entries(DAMAGE).slice(0, isAll ? undefined : 2))(
    'with %s accepts records, at once or after following its hint',
    async (_name, damage) => {
      const { start, directory: rootDir } = await plan(nodes, isStatic);
      const [first, ...others] = await Promise.all([start(1), ...nodes.slice(1).map(({ id }) => start(id))]);
      await expectRecordsAccepted(first, 'old');
      await first.close();
      const directory = join(rootDir, '1');
      damage(directory);
      const second = await start(1).catch((error: unknown) => {
        follow(messageOf(error), directory);
        return start(1);
      });
      await settle([second, ...others]);
      await expectRecordsAccepted(second, 'new');
    },
  );
});

test('the directory of a static quorum is rejected without its voters', async () => {
  const { start, directory } = await plan(SINGLE, true);
  await (await start(1)).close();
  await expect(startBroker({ dataDir: join(directory, '1') })).rejects.toThrow('its former controller.quorum.voters');
  await expectRecordsAccepted(await start(1), 'new');
});

test('a voter keeps committed metadata that the others have lost with a backup, and joins without its log', async () => {
  const { start, directory: rootDir } = await plan(THREE_COMBINED, true);
  const directory = join(rootDir, '3');
  const run = async (topic: string, ...ids: number[]) => {
    const nodes = await Promise.all(ids.map((id) => start(id)));
    await ottla(`topics create ${topic}`, { address: nodes[0]?.bootstrapServers ?? '' });
    await settle(nodes);
    return nodes;
  };
  const stop = (nodes: readonly BrokerServer[]) => Promise.all(nodes.map((node) => node.close()));
  await stop(await run('old', 1, 2, 3));
  for (const id of ['1', '2']) cpSync(join(rootDir, id), join(rootDir, `backup-${id}`), { recursive: true });
  await stop(await run('lost', 1, 2, 3));
  for (const id of ['1', '2']) {
    // With these files they use no epoch twice, which Raft could not notice.
    for (const path of filesOf(join(rootDir, id), /^quorum-state/))
      cpSync(path, join(rootDir, `backup-${id}`, LOG, basename(path)));
    remove(join(rootDir, id));
    renameSync(join(rootDir, `backup-${id}`), join(rootDir, id));
  }
  const others = await run('c', 1, 2);
  const segments = () => filesOf(directory, /\.log$/).map((path) => readFileSync(path));
  const before = segments();
  const message = await start(3).then(() => 'it has started', messageOf);
  expect(message).toContain("does not match the controllers' metadata log");
  expect(segments()).toEqual(before);
  follow(message, directory);
  const joined = await start(3);
  await settle([joined, ...others]);
  await expectRecordsAccepted(joined, 'new');
});

describe.each([
  ['stopped', /^$/],
  ['killed', /\.checkpoint$/],
])('a %s broker with the metadata log of an earlier cluster', (_, unwritten) => {
  test.each([
    ['longer', 30, 0, 0],
    ['shorter', 0, 30, 0],
    ['of a later epoch', 0, 30, 2],
  ])('that is %s fails, and joins without that log', async (_name, oldCount, newCount, restartCount) => {
    const { start, directory: rootDir } = await plan([...SEPARATE, { id: 3, roles: 'broker' }], true);
    const create = (topic: string, count: number, { bootstrapServers: address }: BrokerServer) =>
      ottla(`topics create ${topic} -p ${count + 1}`, { address });
    for (let i = 0; i < restartCount; i++) await (await start(2)).close();
    const [controller, broker] = [await start(2), await start(1)];
    await create('old', oldCount, broker);
    await broker.close();
    await controller.close();
    const directory = join(rootDir, '1');
    remove(join(rootDir, '2'), ...filesOf(directory, unwritten));
    await start(2);
    await create('other', newCount, await start(3));

    const message = await start(1).then(() => 'it has started', messageOf);
    expect(message).toContain("does not match the controllers' metadata log");
    expect(existsSync(join(directory, 'old-0'))).toBe(true);
    follow(message, directory);
    const joined = await start(1);
    await expectRecordsAccepted(joined, 'new');
    expect(await topicsOf(joined)).toEqual(['new', 'other']);
  });
});

test('an only controller never replaces its lost metadata log unasked', async () => {
  const { start, directory } = await plan(SINGLE);
  await (await start(1)).close();
  remove(join(directory, '1', LOG));
  for (let i = 0; i < 2; i++) await expect(start(1)).rejects.toThrow('no other controller has it');
});

test('a broker with only the snapshot of an earlier cluster fails, although the new log is longer by its first fetch', async () => {
  const [API_KEY_AT, FETCH] = [4, 1];
  let dropsFetches = false;
  const connector: Connector = (...args) => {
    const socket = tcpConnector(...args);
    const write = socket.write.bind(socket);
    return Object.assign(socket, {
      write: (frame: Buffer) => (dropsFetches && frame.readInt16BE(API_KEY_AT) === FETCH) || write(frame),
    });
  };
  const { start, directory } = await plan(
    [
      { id: 1, roles: 'broker', environment: { connector } },
      { id: 2, roles: 'controller' },
      { id: 3, roles: 'broker' },
    ],
    true,
  );
  const [controller, broker] = [await start(2), await start(1)];
  await ottla('topics create old -p 10', { address: broker.bootstrapServers });
  await settle([controller, broker]);
  await broker.close();
  await controller.close();
  remove(join(directory, '2'), ...filesOf(join(directory, '1'), /\.log$/));
  dropsFetches = true;
  await start(2);
  const other = await start(3);
  const message = start(1).then(() => 'it has started', messageOf);
  await until('the broker is registered', () => other.view.metadata.brokers.has(1));
  // One record in each batch, so that a batch begins where the snapshot ends.
  for (let i = 0; other.view.metadataOffset() <= broker.view.metadataOffset(); i++)
    await ottla(`kafka-configs --alter --client c${i} --add-config producer_byte_rate=1`, {
      address: other.bootstrapServers,
    });
  dropsFetches = false;
  expect(await message).toContain("does not match the controllers' metadata log");
});
