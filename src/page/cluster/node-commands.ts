import { Slices } from '../../base/slices.ts';
import { nodeFileSystem } from '../../base/system/files/file-system.ts';
import { startDetached } from '../../base/system/processes/detached.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { ClusterError } from '../../cluster/layout.ts';
import { checkCanPause } from '../../cluster/processes/node-process.ts';
import { ottlaCommand } from '../../cluster/processes/ottla-command.ts';
import { schemeOf } from '../../http/addresses.ts';
import { HttpError, type RouteRequest } from '../../http/answer.ts';
import type { ClusterNode, ClusterView, NodeCommand } from '../api.ts';
import type { PageContext } from '../context.ts';

type Action = NodeCommand['action'];

const ACTIONS: Readonly<Record<Action, (cluster: Cluster, id: number) => unknown>> = {
  kill: (cluster, id) => cluster.process(id).kill(),
  stop: (cluster, id) => cluster.stopNode(id),
  start: (cluster, id) => cluster.startNode(id),
  pause: (cluster, id) => cluster.process(id).pause(),
  resume: (cluster, id) => cluster.process(id).resume(),
  cut: (cluster, id) => cluster.partition([[id], cluster.nodes.flatMap((node) => (node.id === id ? [] : [node.id]))]),
  heal: (cluster) => cluster.heal(),
};
const ACTION_NAMES = Object.keys(ACTIONS) as Action[];
/** The actions after which the page of a node cannot answer. */
const ENDS_ANSWERS: ReadonlySet<Action> = new Set(['kill', 'stop', 'pause']);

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

/** Kills, stops, starts, pauses, resumes, cuts off or reconnects a node. */
export async function commandNode(context: PageContext, request: RouteRequest): Promise<void> {
  const cluster = findCluster(context);
  if (cluster === undefined) {
    throw new HttpError(422, 'this node was not started by ottla cluster, so the page cannot control it');
  }
  const id = Number(request.params['node']);
  const { action } = await request.json();
  const known = ACTION_NAMES.find((candidate) => candidate === action);
  if (known === undefined) {
    throw new HttpError(400, `action must be one of ${ACTION_NAMES.join(', ')}, received ${JSON.stringify(action)}`);
  }
  try {
    cluster.node(id);
    if (known === 'pause') checkCanPause();
    if (id !== context.broker?.node.nodeId || !ENDS_ANSWERS.has(known)) {
      await ACTIONS[known](cluster, id);
      return;
    }
  } catch (error) {
    if (error instanceof ClusterError) throw new HttpError(422, error.message);
    throw error;
  }
  request.onClose(() => commandOwnNode(cluster, id, known));
}

/** Lets another process run the command, after this node has answered: a process cannot note that it was frozen or killed. */
function commandOwnNode({ layout }: Cluster, id: number, action: Action): void {
  const { program, args } = ottlaCommand();
  const line = [...args, 'cluster', action, String(id), '--data-dir', layout.directory];
  startDetached(program, line);
}
