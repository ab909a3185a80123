/** Goal: a leftover lock file counts as a death only where no broker of that cluster runs, and a stop ends that. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { downClusters, markAsStopped } from '../../src/instances/down-clusters.ts';
import { readNode } from '../../src/instances/nodes.ts';
import { runningClusters } from '../../src/instances/running-clusters.ts';
import type { RunningNode } from '../../src/instances/running-nodes.ts';
import { DataHome, write } from './data-home.ts';

function addDeadBroker(home: DataHome, name: string, fields: Partial<RunningNode>) {
  // No process has this id.
  const pid = 2 ** 30;
  const { directory, node } = home.addBroker(name, { entry: { ...fields, pid } });
  const lock = write(join(directory, '.lock'), JSON.stringify({ pid, startedAt: '1' }));
  return { node: readNode(directory, node), lock };
}

test('a dead node of a running KRaft cluster is no rival, unlike one of another cluster', () => {
  const home = new DataHome();
  const quorum = ['localhost:7100'];
  const first = home.addBroker('first', { entry: { quorum, ports: [7001, 7100], startedAtMs: 1 } });
  first.run();
  const entry = { quorum, ports: [7002], nodeId: 2 };
  addDeadBroker(home, 'member', { ...entry, clusterId: first.node.clusterId });
  addDeadBroker(home, 'stranger', entry);
  expect(downClusters(runningClusters(home.env), home.env)).toMatchObject([
    { instance: { name: 'stranger' }, hasDied: true },
  ]);
});

test.for([false, true])('a stop keeps the lock file only of an ephemeral broker: %s', (isEphemeral) => {
  const { node, lock } = addDeadBroker(new DataHome(), 'shop', isEphemeral ? { isEphemeral } : {});
  markAsStopped(node);
  expect(existsSync(lock)).toBe(isEphemeral);
});
