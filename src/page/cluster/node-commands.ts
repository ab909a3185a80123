import { Slices } from '../../base/slices.ts';
import { nodeFileSystem } from '../../base/system/files/file-system.ts';
import { startDetached } from '../../base/system/processes/detached.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { type ControlConsent, readConsent } from '../../cluster/control-consent.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { ClusterNodes, type NodeControl } from '../../cluster/node-control.ts';
import { checkCanPause } from '../../cluster/processes/node-process.ts';
import { ottlaCommand } from '../../cluster/processes/ottla-command.ts';
import { schemeOf } from '../../http/addresses.ts';
import { HttpError, type RouteRequest } from '../../http/answer.ts';
import type { ClusterNode, ClusterView, NodeCommand } from '../api.ts';
import type { PageContext } from '../context.ts';

type Action = NodeCommand['action'];

const ACTIONS: readonly Action[] = ['kill', 'stop', 'start', 'pause', 'resume', 'cut', 'heal'];
/** The verbs after which a node cannot answer. */
const ENDS_ANSWERS = ['kill', 'stop', 'restart', 'pause'] as const;

/** The cluster whose launcher has started this node; undefined when there is none. */
export function findCluster({ clusterDirectory, clock, random }: PageContext): Cluster | undefined {
  if (clusterDirectory === undefined) return undefined;
  return Cluster.find(clusterDirectory, { fileSystem: nodeFileSystem, clock, random, command: ottlaCommand() });
}

/** Adds the state of the processes and the addresses of the pages to the nodes. */
export async function withProcesses(view: ClusterView, context: PageContext): Promise<ClusterView> {
  const cluster = findCluster(context);
  if (cluster === undefined) return view;
  const slices = new Slices(context.clock);
  const scheme = schemeOf(context.broker?.firstListener);
  const nodes: ClusterNode[] = [];
  for (const node of view.nodes) {
    const spec = cluster.nodes.find(({ id }) => id === node.id);
    if (spec === undefined) nodes.push(node);
    else {
      // Some systems must run another program to find out if a process lives. This one does.
      const state = node.id === context.broker?.node.nodeId ? 'running' : cluster.process(node.id).state();
      const process = { state, cutOffFrom: cluster.cutOffFrom(node.id) };
      // The metadata learn later that a node has stopped.
      const isActiveController = node.isActiveController && state === 'running';
      nodes.push({
        ...node,
        isActiveController,
        process,
        page: spec.port === undefined ? null : `${scheme}://${spec.host}:${spec.port}`,
      });
    }
    if (slices.isOver) await slices.rest();
  }
  const hasStopped = nodes.some(({ id, isActiveController }) => id === view.activeController && !isActiveController);
  return { ...view, nodes, activeController: hasStopped ? -1 : view.activeController };
}

/**
 * The nodes of the cluster, for a request to one of them; undefined when no launcher has started this node. A verb that ends or
 * freezes this node itself is left to another process, after the answer: a process cannot note that it was frozen or killed.
 */
export function nodesFromInside(context: PageContext, request: RouteRequest): NodeControl | undefined {
  const cluster = findCluster(context);
  if (cluster === undefined) return undefined;
  const nodes = new ClusterNodes(cluster, false);
  for (const verb of ENDS_ANSWERS) {
    const onOther = nodes[verb].bind(nodes);
    nodes[verb] = async (id) => {
      if (id !== context.broker?.node.nodeId) return onOther(id);
      if (verb === 'pause') checkCanPause();
      const { program, args } = ottlaCommand();
      const line = [...args, 'cluster', verb, String(id), '--data-dir', cluster.layout.directory];
      request.onClose(() => startDetached(program, line));
    };
  }
  return nodes;
}

/** Kills, stops, starts, pauses, resumes, cuts off or reconnects a node. */
export async function commandNode(context: PageContext, request: RouteRequest): Promise<void> {
  const control = nodesFromInside(context, request);
  if (control === undefined) {
    throw new HttpError(422, 'this node was not started by ottla cluster, so the page cannot control it');
  }
  const id = Number(request.params['node']);
  const { action } = await request.json();
  const known = ACTIONS.find((candidate) => candidate === action);
  if (known === undefined) {
    throw new HttpError(400, `action must be one of ${ACTIONS.join(', ')}, received ${JSON.stringify(action)}`);
  }
  try {
    findCluster(context)?.node(id);
    if (known === 'cut')
      await control.partition([[id], control.nodes.flatMap((node) => (node.id === id ? [] : node.id))]);
    else await control[known](id);
  } catch (error) {
    throw error instanceof ClusterError ? new HttpError(422, error.message) : error;
  }
}

/** The consent to calls that disturb: that of the broker's own start, or that of its cluster. */
export function consentOf(context: PageContext): ControlConsent {
  const cluster = findCluster(context);
  const { isForAll = false, key = '' } = (cluster && readConsent(cluster.layout)) ?? {};
  return { isForAll: isForAll || context.own?.allowsControl === true, key };
}
