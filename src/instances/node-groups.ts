/**
 * Tells which running nodes form a cluster, and which clusters an instance. The cluster id is not enough: projects that
 * copy a CLUSTER_ID from the same tutorial share it.
 */
import { basename, dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { groupBy } from '../common/base/get-or-insert.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { ClusterLayout } from '../local/cluster/layout.ts';
import { isClassicClusterId } from './classic-clusters.ts';
import { portOfAddress } from './nodes.ts';
import { clusterDirectoryOf, type RunningNode } from './running-nodes.ts';

/** The cluster directory to which a node would belong. */
export function clusterPathOf({ name, dataDir = '' }: RunningNode): string | undefined {
  return name === undefined ? clusterDirectoryOf(dataDir) : undefined;
}

/** The directory of a compose project's first cluster. Its further clusters add `.SERVICE` to that. */
export function projectDirectoryOf(clusterDirectory: string): string {
  return join(dirname(clusterDirectory), basename(clusterDirectory).replace(/\..*/, ''));
}

const quorumPortsOf = ({ quorum = [] }: RunningNode): number[] => quorum.flatMap((each) => portOfAddress(each) ?? []);

function usesControllerOf(node: RunningNode, other: RunningNode): boolean {
  const ports = [...(other.ports ?? []), ...quorumPortsOf(other)];
  return quorumPortsOf(node).some((port) => ports.includes(port));
}

export function areInOneCluster(a: RunningNode, b: RunningNode): boolean {
  if (a.clusterId !== b.clusterId) return false;
  const [pathOfA, pathOfB] = [a, b].map(clusterPathOf);
  if (pathOfA && pathOfB) return realDirectory(pathOfA) === realDirectory(pathOfB);
  // The id of a classic cluster is random. Releases before 0.6.0 recorded neither ports nor controllers.
  if (isClassicClusterId(a.clusterId) || !a.ports || !b.ports) return true;
  return usesControllerOf(a, b) || usesControllerOf(b, a);
}

/** The nodes of each cluster, by node id. */
function groupByCluster(nodes: readonly RunningNode[]): RunningNode[][] {
  let clusters: RunningNode[][] = [];
  for (const node of nodes) {
    const joined = clusters.filter((cluster) => cluster.some((other) => areInOneCluster(node, other)));
    clusters = [...clusters.filter((cluster) => !joined.includes(cluster)), [...joined.flat(), node]];
  }
  return clusters.map((cluster) => cluster.sort((a, b) => a.nodeId - b.nodeId));
}

function composeProjectOf(cluster: readonly RunningNode[]): string | undefined {
  const path = cluster.map(clusterPathOf).find(Boolean);
  const isCompose = path !== undefined && attempt(() => new ClusterLayout(path, nodeFileSystem).hasComposeState());
  return isCompose ? projectDirectoryOf(realDirectory(path)) : undefined;
}

/** The clusters of each instance, each as its nodes. Only a compose project has several. */
export function groupByInstance(nodes: readonly RunningNode[]): RunningNode[][][] {
  return [...groupBy(groupByCluster(nodes), (cluster) => composeProjectOf(cluster) ?? cluster).values()];
}
