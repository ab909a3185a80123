/** Goal: the status of a cluster is readable in a window of any width. */
import { expect, test } from 'vitest';
import { statusTable } from '../../../src/cli/ottla/cluster/print.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { ZERO_UUID } from '../../../src/common/base/uuid.ts';
import { Cluster } from '../../../src/local/cluster/cluster.ts';
import { type ClusterStatus, withCurrentProcessStates } from '../../../src/local/cluster/status.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { TestIo } from '../../support/tool-io.ts';

const STATUS: ClusterStatus = {
  clusterId: 'c',
  activeController: 1,
  controllerEpoch: 3,
  topics: 1,
  partitions: 3,
  underReplicated: 0,
  withoutLeader: 0,
  internal: { topics: 0, partitions: 0, underReplicated: 0, withoutLeader: 0 },
  problem: undefined,
  unaware: [],
  nodes: [1, 2, 3].map((id) => ({
    node: {
      id,
      roles: ['broker', 'controller'],
      host: '127.0.0.1',
      port: 9091 + id,
      directoryId: ZERO_UUID,
      isInitialVoter: true,
    },
    state: id === 3 ? 'paused' : 'running',
    pid: 4_000_000 + id,
    isFenced: false,
    isActiveController: id === 1,
    partitionsLed: 1,
    partitionsFollowed: 2,
    partitionsOutOfSync: 0,
    internal: { partitionsLed: 0, partitionsFollowed: 0, partitionsOutOfSync: 0 },
    metadataLag: 12,
    cutOffFrom: id === 3 ? [1, 2] : [],
  })),
};

class Window extends TestIo {
  override readonly terminal = { stdin: true, stdout: true, stderr: true };
  override readonly columns: number;

  constructor(columns: number) {
    super();
    this.columns = columns;
  }
}

test('the live status leaves out a node that was removed from the cluster', () => {
  const [first, second] = STATUS.nodes.map(({ node }) => node);
  if (first === undefined || second === undefined) throw new Error('no nodes');
  const spec = { version: 1, clusterId: 'c', nodes: [first, second], replicationFactor: 1, overrides: {} } as const;
  const directory = createTempDir();
  const cluster = Cluster.fromSpec(directory, spec, {
    fileSystem: nodeFileSystem,
    clock: systemClock,
    random: systemRandom,
    command: { program: '', args: [] },
  });
  expect(withCurrentProcessStates(STATUS, cluster).nodes.map(({ node }) => node.id)).toEqual([1, 2]);
  removeTempDir(directory);
});

const plain = (text: string) => text.replaceAll(new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, 'g'), '');

test.each([60, 80, 100, 124, 200])('each node has one line of at most %i columns, with its state', async (columns) => {
  const lines = plain(await statusTable(STATUS, new Window(columns))).split('\n');
  const [head = '', ...nodes] = lines.slice(0, 4);
  expect(lines[4]).toBe('');
  expect(lines.filter((line) => line.length > columns)).toEqual([]);
  expect(head).toMatch(/^NODE .*ADDRESS .*STATE .*OUT-OF-SYNC/);
  expect(nodes[2]).toMatch(/127\.0\.0\.1:9094 .*paused, cut off from 1,2/);
});

test('one topic is no plural', async () => {
  expect(await statusTable(STATUS, new Window(200))).toContain('1 topic, 3 partitions');
});

test('a full disk is named, also when its broker is not fenced', async () => {
  const nodes = STATUS.nodes.map((it) => ({ ...it, isFenced: it.node.id === 2, diskTrouble: 'full' as const }));
  const text = await statusTable({ ...STATUS, nodes }, new TestIo());
  expect(text).toMatch(/running, disk full .*\n.*fenced, disk full /);
  expect(text).toContain('the disk of broker 2 is full');
});

test('the table has zeros and the active controller, and no empty column', async () => {
  const lines = plain(await statusTable(STATUS, new Window(200))).split('\n');
  expect(lines.slice(0, 3).map((line) => line.trim().replaceAll(/ {2,}/g, '|'))).toEqual([
    'NODE|ADDRESS|STATE|ROLES|LEADS|FOLLOWS|OUT-OF-SYNC|METADATA-LAG|PID',
    '1|127.0.0.1:9092|running|broker, active controller|1|2|0|12|4000001',
    '2|127.0.0.1:9093|running|broker, controller|1|2|0|12|4000002',
  ]);
});

test('a terminal counts internal partitions apart, with their problems, and a pipe counts all', async () => {
  const status: ClusterStatus = {
    ...STATUS,
    ...{ topics: 2, partitions: 33, underReplicated: 12, withoutLeader: 0 },
    internal: { topics: 1, partitions: 30, underReplicated: 12, withoutLeader: 0 },
    nodes: STATUS.nodes.map((node) => ({
      ...node,
      ...{ partitionsLed: 11, partitionsFollowed: 22, partitionsOutOfSync: 4 },
      internal: { partitionsLed: 10, partitionsFollowed: 20, partitionsOutOfSync: 4 },
    })),
  };
  const text = plain(await statusTable(status, new Window(200)));
  expect(text).toMatch(/active controller +1 +2 +0 /);
  expect(text).toContain('\nInternal topics have another 30 leaders and 60 followers (12 out of sync).\n');
  expect(text).toContain('\n1 topic, 3 partitions, 0 under-replicated (and 12 internal), 0 without a leader;');
  expect(await statusTable(status, new TestIo())).toMatch(
    / 11 +22 +4 .*\n2 topics, 33 partitions, 12 under-replicated, 0 w/,
  );
});

test('internal partitions without a leader are still mentioned', async () => {
  const internal = { partitionsLed: 0, partitionsFollowed: 1, partitionsOutOfSync: 0 };
  const status = { ...STATUS, nodes: STATUS.nodes.map((node) => ({ ...node, internal })) };
  expect(plain(await statusTable(status, new Window(200)))).toContain('another 0 leaders and 3 followers.\n');
});
