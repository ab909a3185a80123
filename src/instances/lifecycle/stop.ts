/** Stops and kills node processes. */
import { join } from 'node:path';
import { settleAll } from '../../common/base/async/settle-all.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { findProcess } from '../../common/base/system/processes/process-identity.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { ClusterError } from '../../local/cluster/layout.ts';
import { NodeProcess } from '../../local/cluster/processes/node-process.ts';
import type { VerifiedNode } from '../../local/cluster/processes/termination.ts';
import { killNode, stopNode } from '../../local/cluster/processes/termination.ts';
import type { LifecycleContext } from '../context.ts';
import { markAsStopped } from '../down-clusters.ts';
import type { InstanceNode, LocalInstance } from '../instance.ts';
import { clustersOf, isAlive, selectNodes } from '../instance.ts';
import { containsClusterData } from '../instance-records.ts';
import type { RunningNode } from '../running-nodes.ts';
import { isBrokerProcess } from '../running-nodes.ts';

/** The process of a running node's entry. Throws ClusterError when the pid belongs to an unrelated process. */
export function verifiedNode(node: RunningNode): VerifiedNode {
  const { pid, nodeId, dataDir } = node;
  const isStillNode = (): boolean => isBrokerProcess(node);
  if (!isStillNode() && findProcess(node) !== undefined)
    throw new ClusterError(`process ${pid} is not one of ottla serve, so it is left alone`);
  return { title: `node ${nodeId}`, identity: node, lockPath: dataDir && join(dataDir, '.lock'), isStillNode };
}

/**
 * True for a running node whose data directory is gone. It holds its ports until its next write, which may go to a new
 * node's directory.
 */
export function hasLostData(node: InstanceNode): boolean {
  const { dataDir, clusterId = '' } = node.entry ?? {};
  return isAlive(node) && dataDir !== undefined && !containsClusterData(dataDir, clusterId);
}

/** Kills a node that has lost its data, because a controlled shutdown would write files. Returns false after a timeout. */
export async function terminateNode(
  node: InstanceNode,
  mode: 'stop' | 'kill',
  { clock, report, stopListener }: LifecycleContext,
): Promise<boolean> {
  const { id = 0, cluster, entry } = node;
  const isLost = hasLostData(node);
  const process = cluster && new NodeProcess(id, cluster.layout, nodeFileSystem, clock);
  if (!isLost && process !== undefined && process.state() !== 'stopped')
    return process[mode](stopListener).then(() => true);
  if (!isAlive(node) || entry === undefined || findProcess(entry) === undefined) {
    // This removes the file of a crashed process.
    await process?.stop();
    return true;
  }
  if (!isLost && mode === 'stop') return stopNode(verifiedNode(entry), clock, stopListener);
  await killNode(verifiedNode(entry), clock);
  if (isLost)
    report(safeLine(`killed node ${id} (process ${entry.pid}), whose data directory is gone: ${entry.dataDir}`));
  return true;
}

export async function killNodesWithLostData(
  instance: LocalInstance | undefined,
  context: LifecycleContext,
): Promise<void> {
  await settleAll(instance?.nodes.filter(hasLostData).map((node) => terminateNode(node, 'kill', context)) ?? []);
}

/** Stops all nodes, or those with these ids. Returns false when a broker did not react and was killed. */
export async function stopInstance(
  instance: LocalInstance,
  context: LifecycleContext,
  ids?: readonly number[],
): Promise<boolean> {
  const results: boolean[] = [];
  // The brokers need the controllers to hand over their partitions.
  for (const isController of [false, true]) {
    const nodes = selectNodes(ids, instance).filter(({ roles }) => roles.includes('controller') === isController);
    results.push(...(await settleAll(nodes.map((node) => terminateNode(node, 'stop', context)))));
    nodes.forEach(markAsStopped);
  }
  if (ids === undefined && !instance.isMissing) for (const { layout } of clustersOf(instance)) layout.removeFaults();
  return results.every(Boolean);
}
