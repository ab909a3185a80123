/**
 * After a seed, all dedicated controllers are formatted again. They must form a new quorum, and the brokers must refuse to
 * start: the new log repeats the offsets and epochs of theirs, with other records (docs/reference/storage-damage.md).
 */
import { type ClusterOptions, SimulatedCluster } from '../simulated-cluster.ts';
import { Timeline, turn } from '../timeline.ts';

const LIMIT_MS = 20_000;
const MISMATCH = /does not match the controllers' metadata log/;

/** Throws an Error at a violation. The former cluster must have ended. */
export async function checkLostControllers(former: SimulatedCluster, options: ClusterOptions): Promise<void> {
  if (!options.controllerCount) return;
  options.trace?.('the controllers are formatted again');
  const cluster = new SimulatedCluster({ ...options, expectedError: MISMATCH });
  const { nodes, brokers, controllers } = cluster;
  for (const [i, node] of brokers.entries()) {
    const { disk, directoryId } = former.brokers[i] ?? node;
    node.disk.restore(disk);
    node.directoryId = directoryId;
  }
  const check = (): void => {
    const ready = brokers.find(({ isReady }) => isReady);
    if (ready !== undefined) throw new Error(`${ready.host} has started with metadata that its controllers have lost`);
  };
  const running = (): string => nodes.flatMap(({ host, isRunning }) => (isRunning ? host : [])).join();
  const time = new Timeline(cluster, check, running);
  try {
    for (const node of controllers) cluster.start(node);
    await turn();
    const hasQuorum = (): boolean => controllers.every(({ isReady }) => isReady);
    await time.until(hasQuorum, LIMIT_MS, 'controllers without metadata form no quorum');
    for (const node of brokers) cluster.start(node);
    const haveStopped = (): boolean => brokers.every(({ isRunning }) => !isRunning);
    await time.until(haveStopped, LIMIT_MS, 'brokers do not notice that their controllers have lost the metadata');
  } finally {
    for (const node of nodes) if (node.isRunning) cluster.kill(node);
  }
}
