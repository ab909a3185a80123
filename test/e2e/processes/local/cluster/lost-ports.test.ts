/** Goal: a cluster starts although another process takes one of its free ports before the node binds it. */

import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { type FileSystem, unsyncedFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { listenOn } from '../../../../../src/common/base/system/listen.ts';
import { portsOf } from '../../../../../src/local/cluster/layout.ts';
import { unreadyNodes } from '../../../../../src/local/cluster/readiness.ts';
import { launchCluster } from '../../../../../src/local/cluster/running-cluster.ts';
import type { ClusterPlan } from '../../../../../src/local/cluster/spec/plan.ts';
import { IS_FULL_RUN } from '../../../../support/full-run.ts';
import { createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';

/** Takes the port of a listener of the first node after the last probe, when the node's properties are written. */
async function launchAndTake(plan: ClusterPlan, listenerIndex: number) {
  const other = createServer((socket) => socket.destroy());
  onTestFinished(() => void other.close());
  let taken: number | undefined;
  const writeFileAtomically: FileSystem['writeFileAtomically'] = (path, content, ...rest) => {
    const listener = /^listeners=(.*)/m.exec(String(content))?.[1]?.split(',')[listenerIndex];
    if (taken === undefined && listener !== undefined) {
      taken = Number(listener.split(':').at(-1));
      other.listen(taken, '127.0.0.1');
    }
    unsyncedFileSystem.writeFileAtomically(path, content, ...rest);
  };
  const environment = { fileSystem: { ...unsyncedFileSystem, writeFileAtomically }, skipsFsync: true };
  const { running, cluster } = await launchCluster(plan, { environment });
  onTestFinished(() => running.close());
  expect(other.listening).toBe(true);
  return { cluster, taken };
}

const CASES: [string, ClusterPlan, number][] = [
  ['a broker', { brokers: 1 }, 0],
  ['a controller', { brokers: 1 }, 1],
  ['containers', { brokers: 1, containers: true }, 2],
  ['one of three controllers', { brokers: 3 }, 1],
  ['the only controller of two brokers', { brokers: 2 }, 1],
];

test.each(IS_FULL_RUN ? CASES : CASES.slice(0, 2))('the port of %s is replaced', async (_, plan, listenerIndex) => {
  const { cluster, taken } = await launchAndTake(plan, listenerIndex);
  expect(cluster.nodes.flatMap(portsOf)).not.toContain(taken);
  expect(
    await unreadyNodes(
      cluster,
      cluster.nodes.map(({ id }) => id),
    ),
  ).toEqual([]);
});

test('a port that the user has named is not replaced', async () => {
  const port = await freePort();
  await expect(launchAndTake({ brokers: 1, port }, 0)).rejects.toThrow(new RegExp(`${port}.* in use`));
});

test("a stored cluster's port for containers is not replaced", async () => {
  const [dataDir, containersPort, other] = [createTempDir(), await freePort(), createServer()];
  onTestFinished(() => {
    other.close();
    removeTempDir(dataDir);
  });
  const startAndStop = async (plan: ClusterPlan) =>
    (await launchCluster(plan, { dataDir, environment: { skipsFsync: true } })).running.close();
  await startAndStop({ brokers: 1, containersPort });
  await listenOn(other, '127.0.0.1', containersPort);
  await expect(startAndStop({})).rejects.toThrow(new RegExp(`${containersPort}.* in use`));
});
