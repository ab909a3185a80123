/**
 * Goal: the default target is the instance with port 9092, else the newest, and stays the same while its nodes fail and
 * restart. Idle processes stand in for the nodes, so no port is opened. The lifecycle model has real ones.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { findTarget } from '../../../../../src/cli/targeting/target.ts';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { randomUuid, systemRandom } from '../../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import {
  runtimeDirectories,
  writeRuntimeState,
} from '../../../../../src/common/base/system/files/runtime-directory.ts';
import { identifyChild } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { newClassicClusterId } from '../../../../../src/instances/classic-clusters.ts';
import { entryOfThisProcess, type RunningNode } from '../../../../../src/instances/running-nodes.ts';
import { keepingUptime } from '../../../../../src/instances/uptime.ts';
import { ClusterLayout } from '../../../../../src/local/cluster/layout.ts';
import { DataHome, format, remove, write } from '../../../../instances/data-home.ts';
import { ottla } from '../../../../support/ottla.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';

const COMBINED = ['broker', 'controller'] as const;
const newId = (): string => randomUuid(systemRandom);

let home: DataHome;
let nowMs = 0;
beforeEach(() => {
  home = new DataHome();
});

/** Like a node of an earlier release, it only writes its entry. */
function createNode(port: number, fields: Partial<RunningNode>) {
  const defaults = { nodeId: 1, roles: COMBINED, clusterId: newId(), bootstrapServers: `127.0.0.1:${port}` };
  const entry = entryOfThisProcess({ ...defaults, ports: [port], startedAtMs: 0, ...fields });
  let child: ReturnType<typeof spawn> | undefined;
  const node = {
    entry,
    start(isStarting = false) {
      child = spawn('sleep', ['600']);
      const started = { ...entry, ...identifyChild(child, undefined), startedAtMs: ++nowMs, isStarting };
      writeRuntimeState(home.env, (directory) =>
        write(join(directory, `${started.pid}.json`), JSON.stringify(started)),
      );
      return node;
    },
    pause: () => child?.kill('SIGSTOP'),
    async kill() {
      if (child?.kill('SIGKILL')) await once(child, 'exit');
    },
  };
  onTestFinished(node.kill);
  return node;
}

type Node = ReturnType<typeof createNode>;

/** A node that is started individually. */
function standalone(name: string, port: number, fields: Partial<RunningNode> = {}): Node {
  const node = createNode(port, { name, dataDir: home.path(`disk/${name}`), ...fields });
  home.addBroker(name, { entry: { ...node.entry, dataDirs: [home.path(`disk/${name}`)] } });
  return node;
}

function managed(path: string, ports: readonly number[], clusterId = newId()): Node[] {
  const layout = new ClusterLayout(home.path(`ottla/${path}`), nodeFileSystem);
  const shared = { roles: COMBINED, host: '127.0.0.1', isInitialVoter: true };
  const nodes = ports.map((port, i) => ({ ...shared, id: i + 1, port, directoryId: newId() }));
  layout.writeSpec({ version: 1, clusterId, nodes, replicationFactor: 1, overrides: {} });
  if (path.startsWith('compose/')) write(layout.composeStatePath, '{"keepsData":true,"serviceNames":{}}');
  return nodes.map(({ id, port }) => {
    format(layout.dataDir(id), clusterId);
    return createNode(port, { nodeId: id, clusterId, dataDir: layout.dataDir(id) });
  });
}

function oneByOne(prefix: string, ports: readonly number[], fields: Partial<RunningNode>): Node[] {
  return ports.map((port, i) => standalone(`${prefix}-${i + 1}`, port, { nodeId: i + 1, ...fields }));
}

const quorumAt = (port: number) => ({ quorum: [`localhost:${port + 10}`] });
const KINDS: Record<string, (name: string, ports: readonly [number, number], clusterId?: string) => Node[]> = {
  cluster: (name, ports, clusterId) => managed(`clusters/${name}`, ports, clusterId),
  'compose project': (name, ports, clusterId) => managed(`compose/${name}`, ports, clusterId),
  'KRaft nodes': (name, ports, clusterId = newId()) => oneByOne(name, ports, { clusterId, ...quorumAt(ports[0]) }),
  'classic cluster': (name, ports) => oneByOne(name, ports, { clusterId: newClassicClusterId(systemRandom) }),
};

function startAll(nodes: readonly Node[]): [Node, Node] {
  const [first = expect.unreachable(), second = first] = nodes.map((node) => node.start());
  return [first, second];
}

async function targetPorts(): Promise<number[]> {
  const { bootstrapServers } = await findTarget({}, { env: home.env, cwd: '/', clock: systemClock });
  return bootstrapServers.split(',').map((address) => Number(address.split(':')[1]));
}

describe.skipIf(IS_WINDOWS).each(Object.entries(KINDS))('%s', (_, create) => {
  test('keeps port 9092 while the broker on it is down, and loses it with its last broker', async () => {
    const [first, second] = startAll(create('lab', [9092, 9093]));
    standalone('shop', 9300).start();
    await first.kill();
    expect(await targetPorts()).toEqual([9093]);
    await second.kill();
    expect(await targetPorts()).toEqual([9300]);
  });

  test('does not become the newest by a rolling restart', async () => {
    const nodes = startAll(create('lab', [9200, 9201]));
    standalone('shop', 9300).start();
    for (const node of [...nodes, ...nodes]) {
      expect(await targetPorts()).toEqual([9300]);
      await node.kill();
      node.start();
    }
    expect(await targetPorts()).toEqual([9300]);
  });

  test('becomes the newest by a start after all its nodes have ended', async () => {
    const nodes = startAll(create('lab', [9200, 9201]));
    standalone('shop', 9300).start();
    expect(await targetPorts()).toEqual([9300]);
    for (const node of nodes) await node.kill();
    startAll(nodes);
    expect(await targetPorts()).toEqual([9200, 9201]);
  });

  test('stays the target while its only live broker is starting', async () => {
    standalone('shop', 9300).start();
    const [first, second] = startAll(create('lab', [9200, 9201]));
    await first.kill();
    first.start(true);
    expect(await targetPorts()).toEqual([9201]);
    await second.kill();
    expect(await targetPorts()).toEqual([9200]);
  });

  test('is reached at a broker that is not paused', async () => {
    const [first, second] = startAll(create('lab', [9092, 9093]));
    standalone('shop', 9300).start();
    first.pause();
    await expect.poll(targetPorts).toEqual([9093]);
    second.pause();
    await expect.poll(targetPorts).toEqual([9092, 9093]);
  });

  test('is not mixed with another one that has the same cluster id', async () => {
    const clusterId = newId();
    const [first] = startAll(create('lab', [9092, 9093], clusterId));
    startAll(create('shop', [9300, 9301], clusterId));
    expect(await targetPorts()).toEqual([9092, 9093]);
    await first.kill();
    expect(await targetPorts()).toEqual([9093]);
  });
});

describe.skipIf(IS_WINDOWS)('the order', () => {
  test.each([
    ['on another port', { ports: [9300] }, '127.0.0.1:9092'],
    ['that only advertises 9092', { bootstrapServers: 'kafka-0.kafka:9092' }, '127.0.0.1:9092'],
    ['that also listens on 9092', { bootstrapServers: '127.0.0.2:9092', ports: [9092] }, '127.0.0.2:9092'],
  ])('picks the target by its listening port beside a newer broker %s', async (_, fields, bootstrapServers) => {
    standalone('usual', 9092).start();
    standalone('new', 9300, fields).start();
    expect(await findTarget({}, { env: home.env, cwd: '/', clock: systemClock })).toMatchObject({ bootstrapServers });
  });

  test('prefers the broker that listens on 9092 to a newer cluster whose stopped node had that port', async () => {
    standalone('usual', 9092).start();
    managed('clusters/lab', [9092, 9093])[1]?.start();
    expect(await targetPorts()).toEqual([9092]);
  });

  test('does not count port 9092 of a stopped node whose id another one has taken', async () => {
    const shared = { clusterId: newId(), ...quorumAt(9200) };
    standalone('former', 9092, shared);
    standalone('successor', 9200, shared).start();
    standalone('shop', 9300).start();
    expect(await targetPorts()).toEqual([9300]);
  });

  test('takes an instance for the newest when it restarts without its data', async () => {
    const older = standalone('older', 9200).start();
    standalone('shop', 9300).start();
    remove(home.path('disk/older'));
    await keepingUptime(home.instance('older'), home.env, async () => {
      await older.kill();
      older.start();
    });
    expect(await targetPorts()).toEqual([9200]);
  });

  test('leaves out an instance that has never been ready', async () => {
    standalone('shop', 9300).start();
    standalone('new', 9092).start(true);
    expect(await targetPorts()).toEqual([9300]);
  });

  test('counts from the first broker, and an isolated controller keeps that time', async () => {
    const shared = { clusterId: newId(), quorum: ['localhost:9210'] };
    standalone('controller', 9210, { ...shared, nodeId: 100, roles: ['controller'] }).start();
    standalone('older', 9400).start();
    const broker = standalone('broker', 9200, { ...shared, roles: ['broker'] }).start();
    expect(await targetPorts()).toEqual([9200]);
    standalone('shop', 9300).start();
    await broker.kill();
    broker.start();
    expect(await targetPorts()).toEqual([9300]);
  });

  test('stays in a compose project while one of its clusters runs', async () => {
    const [source] = startAll(managed('compose/mirror', [9092]));
    startAll(managed('compose/mirror.backup', [9200]));
    standalone('shop', 9300).start();
    expect(await targetPorts()).toEqual([9092]);
    await source.kill();
    expect(await targetPorts()).toEqual([9200]);
  });

  test.for([
    [9092, 'older'],
    [9200, 'newer'],
  ] as const)('stays on port %i while a restart has stopped the only node of the %s instance', async ([port, age]) => {
    const nodes = [standalone('shop', port), standalone('other', 9300)];
    for (const node of age === 'older' ? nodes : nodes.toReversed()) node.start();
    await keepingUptime(home.instance('shop'), home.env, async () => {
      await nodes[0]?.kill();
      expect(await targetPorts()).toEqual([port]);
    });
    // The restart has failed.
    expect(await targetPorts()).toEqual([9300]);
  });

  test('is the same during and after the restart of a whole instance, which leaves no file behind', async () => {
    const older = standalone('older', 9200).start();
    standalone('shop', 9300).start();
    await keepingUptime(home.instance('older'), home.env, async () => {
      await older.kill();
      older.start();
      expect(await targetPorts()).toEqual([9300]);
    });
    expect(await targetPorts()).toEqual([9300]);
    await older.kill();
    await targetPorts();
    expect(runtimeDirectories(home.env).flatMap((directory) => readdirSync(directory))).toHaveLength(1);
  });
});

describe.skipIf(IS_WINDOWS)('with two running instances', () => {
  const run = (line: string, env = {}, terminal = false) => ottla(line, { env: { ...home.env, ...env }, terminal });
  const marked = async (env = {}) => (await run('ps', env, true)).stdout.match(/^\S+(?= \* )/gm);

  beforeEach(async () => {
    const [first] = startAll(managed('clusters/lab', [9092, 9093]));
    standalone('shop', 9300).start();
    await first.kill();
  });

  test.each([
    [{}, 'lab'],
    [{ OTTLA_PROFILE: 'shop' }, 'shop'],
    [{ OTTLA_BOOTSTRAP_SERVERS: 'localhost:9300' }, 'shop'],
  ])('ps marks the target for %j, and status shows it', async (env, name) => {
    expect(await marked(env)).toEqual([name]);
    expect(JSON.parse((await run('status --json', env)).stdout)).toMatchObject({ name });
  });

  test('ps marks nothing in a pipe, or when the target is no instance', async () => {
    expect((await run('ps')).stdout).not.toContain('*');
    expect(await marked({ OTTLA_BOOTSTRAP_SERVERS: 'localhost:9999' })).toBeNull();
  });

  test.each(['stop', 'restart', 'purge --yes'])('%s needs a name', async (line) => {
    expect(await run(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('missing instance name') });
  });
});
