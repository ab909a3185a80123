/** The rows of the node table for a local instance, the same for every command. */

import { plural } from '../../common/base/text/counts.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { clustersOf, isAlive, type LocalInstance } from '../../instances/instance.ts';
import { statusOf } from '../../instances/lifecycle/status.ts';
import { recoveryCommand } from '../../local/cluster/faults/recovery-command.ts';
import { isBroker } from '../../local/cluster/layout.ts';
import { type ClusterStatus, clusterStatus, type NodeStatus } from '../../local/cluster/status.ts';
import type { CommandContext } from '../framework/context.ts';
import { type NodeRow, rowCounts } from '../terminal/node-table.ts';
import { managedClusterOf } from './cluster-access.ts';

/** `diskTrouble` is the kind of disk failure; `cutOffFrom` lists the nodes on the other side of a network partition. */
function stateOf({ state, isFenced, diskTrouble, cutOffFrom }: NodeStatus): string {
  const isolationText = cutOffFrom.length > 0 ? `, cut off from ${cutOffFrom.join(',')}` : '';
  if (state !== 'running') return state + isolationText;
  return `${isFenced ? 'fenced' : 'running'}${diskTrouble ? `, disk ${diskTrouble}` : ''}${isolationText}`;
}

export function nodeRow(status: NodeStatus, hasCounts = isBroker(status.node)): NodeRow {
  const { node, pid, metadataLag, isActiveController } = status;
  const { id, roles, rack } = node;
  const address = `${node.host}:${node.port ?? node.controllerPort}`;
  return {
    id,
    roles,
    isActiveController,
    address,
    rack,
    pid,
    state: stateOf(status),
    metadataLag,
    ...(hasCounts && rowCounts(status)),
  };
}

/** The rows for a terminal. They have no counts when no broker has responded. */
export function clusterRows({ nodes }: ClusterStatus): NodeRow[] {
  return nodes.map((status) => nodeRow(status, status.isFenced !== undefined));
}

/** @param brokerRows what a client sees; needed only for an instance that `ottla cluster` has not created */
export async function localNodeRows(
  instance: LocalInstance,
  brokerRows: () => Promise<readonly NodeRow[]>,
  io: CommandContext,
  timeoutMs?: number,
): Promise<NodeRow[]> {
  const cluster = managedClusterOf(instance, io);
  if (cluster !== undefined) return clusterRows(await clusterStatus(cluster, timeoutMs));
  const { kind, state, nodes } = statusOf(instance);
  const brokers = state === 'running' && isOneCluster(instance) ? await brokerRows() : [];
  return nodes.map((node) => ({
    ...brokers.find(({ id }) => id === node.id),
    ...node,
    name: kind === 'broker' ? null : node.name,
  }));
}

/** A compose project may have several clusters, whose node ids overlap. */
export const isOneCluster = (instance: LocalInstance): boolean => clustersOf(instance).length < 2;

/** Suggests the command that brings back the nodes that do not run; empty when all do. */
export function recoveryHint(instance: LocalInstance, io: CommandContext): Message {
  const { nodes, startCommand } = instance;
  const ids = nodes.flatMap(({ id = -1, state }) => (state === 'running' ? [] : id));
  if (ids.length === 0) return '';
  const cluster = managedClusterOf(instance, io);
  const command = cluster ? recoveryCommand(cluster, ids, io.env) : !nodes.every(isAlive) && startCommand;
  return command ? hintText`\nTo bring the ${plural(ids.length, 'node')} back: [[${command}]]\n` : '';
}
