/** Goal: a cluster neither takes over nor removes files that only have the names of its own. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { randomUuid, systemRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { removeDataDir } from '../../../src/common/base/system/files/safe-removal.ts';
import { ClusterLayout, type ClusterSpec } from '../../../src/local/cluster/layout.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

const clusterId = randomUuid(systemRandom);
const HEADER = '# Written by ottla at each start\n';

function specOf(...ids: number[]): ClusterSpec {
  const shared = { roles: ['broker', 'controller'], host: '127.0.0.1', isInitialVoter: true } as const;
  const nodes = ids.map((id) => ({ ...shared, id, port: 7000 + id, directoryId: randomUuid(systemRandom) }));
  return { version: 1, clusterId, nodes, replicationFactor: 1, overrides: {} };
}

function layoutWith(files: Record<string, string>): ClusterLayout {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
  return new ClusterLayout(directory, nodeFileSystem);
}

test.each([
  ["the user's properties", 'server.properties', 'node.id=2\n'],
  ['a copy of another node', 'server.properties', `${HEADER}node.id=1\n`],
  ["a copy of another node's data", 'data/meta.properties', `cluster.id=${clusterId}\nnode.id=1\n`],
  ["another cluster's data", 'data/meta.properties', `cluster.id=${randomUuid(systemRandom)}\nnode.id=2\n`],
])('a new node does not take a directory with %s', (_, path, text) => {
  const layout = layoutWith({ [`node-2/${path}`]: text });
  const problem = `${layout.nodeDirectory(2)} has files that do not belong to node 2`;
  expect(() => layout.writeSpec(specOf(1, 2))).toThrow(problem);
  expect(layout.exists()).toBe(false);
  layout.writeSpec(specOf(1));
  expect(() => layout.writeSpec(specOf(1, 2))).toThrow(problem);
  expect(layout.purge()).toEqual(['node-2']);
});

test.each([
  { 'node-1/notes.txt': '' },
  { 'node-1/server.properties': `${HEADER}node.id=1\n` },
  { 'node-1/server.properties': 'node.id=1\n', 'node-1/data/meta.properties': `cluster.id=${clusterId}\nnode.id=1\n` },
])('a node takes a directory with %j', (files) => {
  const layout = layoutWith(files);
  layout.writeSpec(specOf(1));
  expect(layout.nodeIds()).toEqual([1]);
});

test.each([
  ['cluster', 'meta.properties'],
  ['broker', 'cluster.json'],
])('a %s that shares its directory leaves the CA and the seeds to the other', (first, remaining) => {
  const layout = layoutWith({
    'meta.properties': 'cluster.id=other\n',
    'ottla-ca-key.pem': '',
    'ottla-seeds.json': '',
  });
  layout.writeSpec(specOf(1));
  const removals = [() => layout.purge(), () => removeDataDir(nodeFileSystem, layout.directory)];
  if (first === 'broker') removals.reverse();
  removals[0]?.();
  expect(readdirSync(layout.directory).sort()).toEqual([remaining, 'ottla-ca-key.pem', 'ottla-seeds.json']);
  expect(removals[1]?.()).toEqual([]);
});
