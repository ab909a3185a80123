/** Goal: a plan does not trust a broker that has just died, or one that is cut off from the metadata. */
import { expect, test } from 'vitest';
import { type Connector, tcpConnector } from '../../../src/common/network/connector.ts';
import { clusters, settle } from '../../server/broker/cluster-harness.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { ottla } from '../../support/ottla.ts';
import { NEVER_MS, until } from '../../support/wait.ts';

const clock = fastForwardClock();
const { plan, startAll } = clusters(clock);

async function threeBrokers(connector: Connector = tcpConnector) {
  const properties = { 'controlled.shutdown.enable': 'false', 'broker.session.timeout.ms': String(NEVER_MS) };
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller', properties },
    { id: 2, roles: 'broker', properties },
    { id: 3, roles: 'broker', properties, environment: { connector } },
  ]);
  const runAt = (id: number, line: string, stdin = '') =>
    ottla(line, { address: nodes.get(id)?.bootstrapServers, stdin, clock });
  const settled = (...ids: number[]) => settle(ids.flatMap((id) => nodes.get(id) ?? []));
  return { nodes, runAt, settled, metadata: nodes.get(1)?.view.metadata };
}

test('a smaller replication factor never leaves a partition to a dead broker', async () => {
  const { nodes, runAt, settled, metadata } = await threeBrokers();
  await runAt(1, 'topics --create --topic led --replica-assignment 3:1:2');
  await runAt(1, 'topics --create --topic followed --replica-assignment 1:3:2');
  await settled(1, 2, 3);
  await nodes.get(3)?.close();
  const [led, followed] = await Promise.all([
    runAt(1, 'topics alter led -r 1'),
    runAt(1, 'topics alter followed -r 2'),
  ]);
  expect([led.code, led.stderr, followed.code]).toEqual([1, expect.stringContaining('no leader answers for led-0'), 0]);
  const replicasOf = (name: string) => metadata?.topic(name)?.partitions[0]?.replicas;
  expect([replicasOf('led'), replicasOf('followed')]).toEqual([
    [3, 1, 2],
    [1, 2],
  ]);
});

test('an unclean election gives a partition without a leader to a replica that is out of sync', async () => {
  const { start } = await plan([1, 2, 3].map((id) => ({ id, roles: id === 1 ? 'broker,controller' : 'broker' })));
  const [first, leader, follower] = await Promise.all([start(1), start(2), start(3)]);
  const jsonOf = async (line: string): Promise<unknown> =>
    JSON.parse((await ottla(`${line} --json`, { address: first.bootstrapServers, clock })).stdout);
  const partition = () => first.view.metadata.topic('orders')?.partitions[0];
  await jsonOf('topics --create --topic orders --replica-assignment 2:3');
  await settle([first, leader, follower]);
  await follower.close();
  await until('only the leader is in sync', () => partition()?.isr.length === 1);
  await leader.close();
  await until('no broker leads', () => partition()?.leader === -1);
  const elect = 'topics elect-leaders orders --type unclean';
  expect(await jsonOf(elect)).toMatchObject([{ outcome: 'refused', leader: null, elected: false }]);
  await settle([first, await start(3)]);
  expect(await jsonOf(elect)).toMatchObject([{ outcome: 'done', previousLeader: null, leader: 3, elected: true }]);
  expect(partition()).toMatchObject({ leader: 3, isr: [3] });
});

test('a change through a broker with old metadata reaches the topic as it is now', async () => {
  let isCut = false;
  const { runAt, settled, metadata } = await threeBrokers((host, port) => {
    const socket = tcpConnector(host, port);
    const emit = socket.emit.bind(socket);
    socket.emit = (name: string, ...values: unknown[]) => (isCut && name === 'data') || emit(name, ...values);
    return socket;
  });
  await runAt(1, 'topics --create --topic grown --replica-assignment 1');
  await settled(1, 2, 3);
  isCut = true;
  // The tool may choose broker 3 to forward its request, and must then try another one.
  await runAt(1, 'topics --alter --topic grown --partitions 2 --replica-assignment 1,2 -X request.timeout.ms=1000');
  await settled(1, 2);
  expect(metadata?.topic('grown')?.partitions).toHaveLength(2);
  for (const partition of [0, 1]) await runAt(1, `produce grown -p ${partition} -X enable.idempotence=false`, 'a\n');
  const { code, stdout } = await runAt(3, 'topics empty grown');
  expect([code, stdout]).toEqual([0, 'grown: 2 records deleted\n']);
});

test.each(['delete billing', 'reset billing --to end -y'])(
  'groups %s is not done while its coordinator waits for a dead replica',
  async (line) => {
    const { nodes, runAt, settled } = await threeBrokers();
    await runAt(1, 'topics --create --topic __consumer_offsets --replica-assignment 1:3');
    await runAt(1, 'topics --create --topic orders --replica-assignment 1');
    await settled(1, 2, 3);
    await runAt(1, 'produce orders', 'a\n');
    await runAt(1, 'groups reset billing --create -t orders --to start -y');
    await nodes.get(3)?.close();
    const { stdout } = await runAt(1, `groups ${line} -X default.api.timeout.ms=1500 --output json`);
    expect([JSON.parse(stdout)].flat()).toMatchObject([{ outcome: 'unknown' }]);
  },
);
