/** The test API calls that list, stop, start and partition the nodes of a local cluster. */
import * as v from 'valibot';
import { KafkaError } from '../base/kafka-error.ts';
import type { NodeControl, NodeVerb } from '../cluster/node-control.ts';
import { defineCall } from './call.ts';
import { listOf, oneOf, wholeNumber } from './fields.ts';
import type { Session } from './session.ts';

const nodeId = wholeNumber('The id of a node.');

const output = v.object({
  nodes: v.array(
    v.object({
      id: nodeId,
      roles: v.array(oneOf('A role of the node.', ['broker', 'controller'])),
      state: oneOf('The state of its process.', ['running', 'paused', 'stopped']),
      host: v.string(),
      port: v.optional(wholeNumber('The port for clients; none on a node that is only a controller.')),
      controllerPort: v.optional(wholeNumber('None on a node that is only a broker.')),
      rack: v.optional(v.string()),
      pid: v.optional(wholeNumber('None when the node is stopped.')),
      dataDir: v.string(),
      logFile: v.string(),
    }),
  ),
});

/** Applies a change, and returns the resulting node states. */
async function changing(
  { target }: Session,
  change: (control: NodeControl) => unknown,
): Promise<v.InferOutput<typeof output>> {
  if (target.nodes === undefined) {
    // With OTTLA_USE this throws the better error.
    target.brokers();
    const launchers = 'startCluster, ottla exec, ottla cluster start or ottla compose up';
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `only the nodes of ${launchers} can be listed, stopped and started; this is a standalone broker, so start several`,
    );
  }
  await change(target.nodes);
  return { nodes: target.nodes.nodes.map((node) => ({ ...node, roles: [...node.roles] })) };
}

function nodeCall(verb: NodeVerb, summary: string) {
  return defineCall({
    summary,
    method: 'POST',
    path: `/nodes/:node/${verb}`,
    disturbs: true,
    fields: { node: nodeId },
    output,
    run: (session, { node }) => changing(session, (control) => control[verb](node)),
  });
}

export const NODE_CALLS = {
  nodes: defineCall({
    summary: 'Lists the nodes of a local cluster.',
    method: 'GET',
    path: '/nodes',
    disturbs: false,
    fields: {},
    output,
    run: (session) => changing(session, () => {}),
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
    disturbs: true,
    fields: { groups: listOf('Groups of nodes, such as [[1], [2, 3]].', listOf('A group.', nodeId)) },
    output,
    run: (session, { groups }) => changing(session, (control) => control.partition(groups)),
  }),
  heal: defineCall({
    summary: 'Heals all network partitions.',
    method: 'POST',
    path: '/nodes/heal',
    disturbs: true,
    fields: {},
    output,
    run: (session) => changing(session, (control) => control.heal()),
  }),
};
