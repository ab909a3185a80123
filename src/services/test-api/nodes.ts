/** The test API calls that list, stop, start and partition the nodes of a local cluster. */
import * as v from 'valibot';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { NodeAction, NodeControl } from '../../local/cluster/node-control.ts';
import { defineCall } from './call.ts';
import { arrayField, enumField, integerField } from './fields.ts';
import type { TestApiSession } from './session.ts';

const nodeId = integerField('The id of a node.');

const output = v.object({
  nodes: v.array(
    v.object({
      id: nodeId,
      roles: v.array(enumField('A role of the node.', ['broker', 'controller'])),
      state: enumField('The state of its process.', ['running', 'paused', 'stopped']),
      host: v.string(),
      port: v.optional(integerField('The port for clients; none on a node that is only a controller.')),
      controllerPort: v.optional(integerField('None on a node that is only a broker.')),
      rack: v.optional(v.string()),
      pid: v.optional(integerField('None when the node is stopped.')),
      dataDir: v.string(),
      logFile: v.string(),
    }),
  ),
});

/** Applies a change, and returns the resulting node states. */
async function applyAndListNodes(
  { target }: TestApiSession,
  change: (control: NodeControl) => unknown,
): Promise<v.InferOutput<typeof output>> {
  if (target.nodes === undefined) {
    // With OTTLA_USE this throws the better error.
    target.brokers();
    const launchers = 'startCluster, ottla exec, ottla start --brokers N or ottla compose up';
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `only the nodes of ${launchers} can be listed, stopped and started; this is a standalone broker, so start several`,
    );
  }
  await change(target.nodes);
  return { nodes: target.nodes.nodes.map((node) => ({ ...node, roles: [...node.roles] })) };
}

function nodeCall(action: NodeAction, summary: string) {
  return defineCall({
    summary,
    method: 'POST',
    path: `/nodes/:node/${action}`,
    isDisruptive: true,
    fields: { node: nodeId },
    output,
    run: (session, { node }) => applyAndListNodes(session, (control) => control[action](node)),
  });
}

export const NODE_CALLS = {
  nodes: defineCall({
    summary: 'Lists the nodes of a local cluster.',
    method: 'GET',
    path: '/nodes',
    isDisruptive: false,
    fields: {},
    output,
    run: (session) => applyAndListNodes(session, () => {}),
  }),
  kill: nodeCall('kill', 'Kills a node, like a crash.'),
  stop: nodeCall('stop', 'Stops a node cleanly; it hands over its partitions first.'),
  start: nodeCall('start', 'Starts a stopped or killed node, and responds when it is ready.'),
  restart: nodeCall('restart', 'Stops a node cleanly and starts it again.'),
  pause: nodeCall('pause', 'Freezes a node: it keeps its connections and does not respond. Not on Windows.'),
  resume: nodeCall('resume', 'Resumes a paused node.'),
  partition: defineCall({
    summary: 'Creates a network partition between groups of nodes. Clients still reach all nodes.',
    method: 'POST',
    path: '/nodes/partition',
    isDisruptive: true,
    fields: { groups: arrayField('Groups of nodes, such as [[1], [2, 3]].', arrayField('A group.', nodeId)) },
    output,
    run: (session, { groups }) => applyAndListNodes(session, (control) => control.partition(groups)),
  }),
  heal: defineCall({
    summary: 'Heals all network partitions.',
    method: 'POST',
    path: '/nodes/heal',
    isDisruptive: true,
    fields: {},
    output,
    run: (session) => applyAndListNodes(session, (control) => control.heal()),
  }),
};
