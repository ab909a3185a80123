/** Collects what `current-instance.ts` needs to know about the clusters that run on this machine. */
import type { Candidate } from './current-instance.ts';
import { hasProcessOf, type InstanceNode, isAlive, type LocalInstance } from './instance.ts';
import { localInstances } from './instances.ts';
import { areInOneCluster } from './node-groups.ts';
import { FEW_RECORDS } from './record-index.ts';
import type { RunningNode } from './running-nodes.ts';
import { type RunningCluster, startedAndRestartingNodes, syncUptimes } from './uptime.ts';

/** A cluster with a running broker. Only a compose project has several. */
export interface LocalCluster extends Candidate {
  /** By node id. Those that are starting count only while none is ready. */
  readonly brokers: readonly RunningNode[];
}

export const DEFAULT_PORT = 9092;

/** A node may advertise a port on which it does not listen. Releases before 0.6.0 report only the advertised one. */
export const isDefaultPort = (address: string | undefined, ports: readonly number[] | undefined): boolean =>
  address?.endsWith(`:${DEFAULT_PORT}`) === true && ports?.includes(DEFAULT_PORT) !== false;

const isBroker = ({ roles }: RunningNode): boolean => roles.includes('broker');
const isReady = (node: RunningNode): boolean => isBroker(node) && node.isStarting !== true;
const hasDefaultPort = (node: RunningNode): boolean =>
  isBroker(node) && isDefaultPort(node.bootstrapServers, node.ports);

/** True when a stopped node belongs to a running cluster, and no other node has taken its id. */
function isMemberOf({ nodes }: RunningCluster, stopped: InstanceNode, instance: LocalInstance): boolean {
  const { cluster, clusterId, entry, id } = stopped;
  if (cluster !== undefined) return nodes.some((node) => node.clusterId === clusterId && hasProcessOf(instance, node));
  return nodes.some((node) => entry && areInOneCluster(entry, node)) && nodes.every(({ nodeId }) => nodeId !== id);
}

/** The running instances, and the KRaft nodes on port 9092 that were started one by one and may belong to them. */
function withStoppedMembers(clusters: readonly RunningCluster[], env: NodeJS.ProcessEnv): LocalInstance[] {
  const ids = new Set<string | undefined>(clusters.map(({ nodes }) => nodes[0]?.clusterId));
  return localInstances(env, {
    where: ({ clusterId, ports }) => ids.has(clusterId) && ports.includes(DEFAULT_PORT),
    limit: FEW_RECORDS,
  });
}

function portClaimOf(
  cluster: RunningCluster,
  project: readonly RunningCluster[],
  instances: readonly LocalInstance[],
): Candidate['portClaim'] {
  const { nodes } = cluster;
  if (nodes.some((node) => isReady(node) && hasDefaultPort(node))) return 'listens';
  const stopped = instances.flatMap((instance) =>
    instance.nodes.flatMap((node) =>
      !isAlive(node) && isDefaultPort(node.address, node.ports) ? { node, instance } : [],
    ),
  );
  if (nodes.some(hasDefaultPort) || stopped.some(({ node, instance }) => isMemberOf(cluster, node, instance)))
    return 'keeps';
  const isInProject =
    project.some((other) => other.nodes.some(hasDefaultPort)) ||
    stopped.some(({ instance }) => nodes.some((node) => hasProcessOf(instance, node)));
  return isInProject ? 'project' : 'none';
}

/**
 * The clusters of a compose project come newest first. A restart takes no cluster off the list, not even while none of
 * its nodes runs.
 */
export function runningClusters(env: NodeJS.ProcessEnv): LocalCluster[] {
  const projects = syncUptimes(env, startedAndRestartingNodes(env)).map((clusters) =>
    clusters.filter(({ nodes }) => nodes.some(isBroker)).sort((a, b) => b.clusterSinceMs - a.clusterSinceMs),
  );
  const ready = projects.flat().flatMap(({ nodes }) => nodes.filter(isReady));
  // The stopped nodes are read only if they can decide.
  const instances =
    projects.flat().length < 2 || ready.some(hasDefaultPort) ? [] : withStoppedMembers(projects.flat(), env);
  return projects.flatMap((project) =>
    project.map((cluster) => {
      const { nodes, instanceSinceMs } = cluster;
      const brokers = nodes.filter(nodes.some(isReady) ? isReady : isBroker);
      // 0.7.0 takes all brokers with one cluster id for one instance.
      const starts = ready.flatMap((node) => (node.clusterId === brokers[0]?.clusterId ? node.startedAtMs : []));
      return {
        brokers,
        portClaim: portClaimOf(cluster, project, instances),
        sinceMs: instanceSinceMs,
        startedAtMs: starts.length === 0 ? undefined : Math.min(...starts),
      };
    }),
  );
}
