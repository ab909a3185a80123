/** Port conflicts between local nodes. Every start command reports the owner of a port in the same way. */

import { safeLine } from '../common/base/text/escape.ts';
import { hintText } from '../common/base/text/hint.ts';
import { PortError } from '../local/cluster/layout.ts';
import { isZooKeeperNode } from './classic-clusters.ts';
import { clusterCommand } from './cluster-command.ts';
import { InstanceError, rejectionError } from './error.ts';
import type { InstanceNode, LocalInstance } from './instance.ts';
import { instanceLabel, isAlive, withNamedNodes } from './instance.ts';
import { localInstances, RUNNING } from './instances.ts';
import { type RecordSummary, recordSummaries } from './record-index.ts';
import { startedNodes } from './running-nodes.ts';

function describe({ cluster, name, pid, directory, isMissing }: InstanceNode): string {
  if (isMissing) return `process ${pid}, whose data directory ${directory} is gone`;
  if (cluster === undefined) return `process ${pid}`;
  const composeMetadata = cluster.composeNotes;
  return name === undefined
    ? `data in ${directory}`
    : `service ${name} of ${composeMetadata?.['folder'] ?? composeMetadata?.['project']}`;
}

/**
 * An error that names the local instance that listens on a port, and its stop command; undefined for an unrelated
 * process.
 * @param alternative another fix, which the hint names first
 */
export function portInUseError(
  port: number,
  alternative: string | undefined,
  env: NodeJS.ProcessEnv,
): InstanceError | undefined {
  const listensOnPort = (node: InstanceNode): boolean => isAlive(node) && node.ports.includes(port);
  const [instance, member] = withNamedNodes(localInstances(env, RUNNING)).filter(({ nodes }) =>
    nodes.some(listensOnPort),
  );
  const node = instance?.nodes.find(listensOnPort);
  if (instance === undefined || node === undefined) return undefined;
  const owner = `${instanceLabel(member ?? instance)} (${safeLine(describe(node))})${member ? ` of ${instanceLabel(instance)}` : ''}`;
  // The nodes of a missing cluster are of no use without each other.
  const { name } = instance.isMissing ? instance : (member ?? instance);
  const start =
    alternative === undefined ? 'Free' : `${alternative.replace(/^./, (first) => first.toUpperCase())}, or free`;
  const hint = hintText`${start} this port with: [[ottla stop ${name}]]`;
  return new InstanceError('PORT_IN_USE', `port ${port} is in use by ${owner}`, { hint });
}

/**
 * Rethrows an error, and adds the port's owner to a PortError. A node keeps its port while other nodes of its cluster
 * run.
 */
export function rethrowWithPortOwner(error: unknown, hasFixedPorts: boolean, env: NodeJS.ProcessEnv): never {
  if (!(error instanceof PortError)) throw error;
  const { port, message, alternative } = error;
  const canChoose = !hasFixedPorts && !reservingNodes(env).some(({ node }) => node.ports.includes(port));
  const hint = canChoose ? 'Choose other ports with --port, or free ones with --port 0.' : 'The node needs it.';
  const inUseError = portInUseError(port, alternative ?? (canChoose ? 'use --port 0 for free ports' : undefined), env);
  throw inUseError ?? new InstanceError('PORT_IN_USE', message, alternative ? {} : { hint });
}

/** The stopped nodes of running clusters. Nodes with their own KRaft files are separate instances that share a quorum. */
function reservingNodes(env: NodeJS.ProcessEnv): { instance: LocalInstance; node: InstanceNode }[] {
  const running = startedNodes(env);
  const where = ({ clusterId, nodeId }: RecordSummary): boolean =>
    running.some((node) => node.clusterId === clusterId && node.nodeId !== nodeId);
  const all = localInstances(env, { where }).flatMap((instance) => instance.nodes.map((node) => ({ instance, node })));
  const serving = all.filter(({ node }) => isAlive(node) && !node.isMissing && !isZooKeeperNode(node.entry));
  const sharesQuorum = (a: InstanceNode, b: InstanceNode): boolean =>
    a.id !== b.id && a.entry?.quorum?.some((key) => b.entry?.quorum?.includes(key)) === true;
  return all.filter(
    ({ instance, node }) =>
      !isAlive(node) &&
      serving.some(
        (peer) =>
          peer.node.clusterId === node.clusterId && (peer.instance === instance || sharesQuorum(node, peer.node)),
      ),
  );
}

/**
 * Throws InstanceError for the port of a stopped node whose cluster is running. That cluster's clients would write to
 * the wrong broker.
 * @param claimant the real directory of the starting instance. A node that joins a cluster has its id, and may replace
 *   one of its nodes.
 */
export function checkNotReserved(
  ports: readonly number[],
  claimant: { readonly directory: string; readonly clusterId?: string | undefined },
  env: NodeJS.ProcessEnv,
): void {
  if (ports.length === 0 || startedNodes(env).length === 0) return;
  for (const { instance, node } of reservingNodes(env)) {
    const port = ports.find((each) => node.ports.includes(each));
    const isSame = [node.directory, ...node.dataDirs].includes(claimant.directory);
    if (port === undefined || isSame || (!node.cluster && node.clusterId === claimant.clusterId)) continue;
    const command = nodeStartCommand(instance, node, env);
    const message = `port ${port} belongs to the stopped node ${node.id} of ${instance.kind === 'broker' ? 'a cluster' : instanceLabel(instance)}, which is running`;
    throw rejectionError(
      message,
      hintText`Choose another port, or start that node with: [[${command}]]`,
      'PORT_IN_USE',
    );
  }
}

export function nodeStartCommand(
  { kind, startCommand }: LocalInstance,
  { id, name, cluster }: InstanceNode,
  env: NodeJS.ProcessEnv,
): string {
  if (cluster === undefined) return `ottla start ${name}`;
  return kind === 'compose' ? startCommand : clusterCommand(cluster.path, ['start', String(id)], env);
}

/** The ports of all other instances, also of stopped ones. */
export function portsOfOtherInstances(name: string, env: NodeJS.ProcessEnv): Set<number> {
  // The record of a cluster that an earlier release wrote may lack its ports.
  const listed = localInstances(env, { names: [name], where: ({ ports }) => ports.length === 0 });
  const directories = new Set(listed.flatMap(({ nodes }) => nodes.map(({ directory }) => directory)));
  const unlisted = recordSummaries(env).filter((each) => each.name !== name && !directories.has(each.directory));
  const nodes = listed.flatMap((each) => (each.name === name ? [] : each.nodes));
  return new Set([...nodes, ...unlisted].flatMap(({ ports }) => ports));
}
