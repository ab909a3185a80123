import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { HttpError, type RouteRequest } from '../../../http/route.ts';
import { schemeOf } from '../../../http/scheme.ts';
import { ClusterError } from '../../../local/cluster/layout.ts';
import { findCluster, nodeControlForRequest } from '../../test-api/http/context.ts';
import type { ClusterOverview, NodeCommand, NodeSummary } from '../api.ts';
import type { WebUiContext } from '../context.ts';

type Action = NodeCommand['action'];

/** `cut` isolates a node with a network partition, and `heal` removes all network partitions. */
const ACTIONS: readonly Action[] = ['kill', 'stop', 'start', 'pause', 'resume', 'cut', 'heal'];

/**
 * Adds to each node its process state, the peers that it is partitioned from (`cutOffFrom`), and its web UI URL
 * (`page`).
 */
export async function withProcesses(view: ClusterOverview, context: WebUiContext): Promise<ClusterOverview> {
  const cluster = findCluster(context);
  if (cluster === undefined) return view;
  const timeSlicer = new TimeSlicer(context.clock);
  const scheme = schemeOf(context.broker?.firstListener);
  const nodes: NodeSummary[] = [];
  for (const node of view.nodes) {
    const spec = cluster.nodes.find(({ id }) => id === node.id);
    if (spec === undefined) nodes.push(node);
    else {
      // A liveness check spawns a process on some systems, so it is skipped for this node itself.
      const state = node.id === context.broker?.node.nodeId ? 'running' : cluster.process(node.id).state();
      const process = { state, cutOffFrom: cluster.isolatedFrom(node.id) };
      // The metadata lags behind when a node stops.
      const isActiveController = node.isActiveController && state === 'running';
      nodes.push({
        ...node,
        isActiveController,
        process,
        page: spec.port === undefined ? null : `${scheme}://${spec.host}:${spec.port}`,
      });
    }
    if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
  }
  const hasStopped = nodes.some(({ id, isActiveController }) => id === view.activeController && !isActiveController);
  return { ...view, nodes, activeController: hasStopped ? -1 : view.activeController };
}

/** Kills, stops, starts, pauses, resumes, isolates or reconnects a node. */
export async function runNodeCommand(context: WebUiContext, request: RouteRequest): Promise<void> {
  const nodeControl = nodeControlForRequest(context, request);
  if (nodeControl === undefined) {
    throw new HttpError(422, 'this node was not started by ottla cluster, so the web UI cannot control it');
  }
  const id = Number(request.params['node']);
  const { action } = await request.json();
  const validAction = ACTIONS.find((candidate) => candidate === action);
  if (validAction === undefined) {
    throw new HttpError(400, `action must be one of ${ACTIONS.join(', ')}, received ${JSON.stringify(action)}`);
  }
  try {
    findCluster(context)?.node(id);
    if (validAction === 'cut')
      await nodeControl.partition([[id], nodeControl.nodes.flatMap((node) => (node.id === id ? [] : node.id))]);
    else await nodeControl[validAction](id);
  } catch (error) {
    throw error instanceof ClusterError ? new HttpError(422, error.message) : error;
  }
}
