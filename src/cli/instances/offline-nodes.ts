/** Maps an unreachable address to the stopped or starting node of a local cluster, for error messages. */

import type { ControllerCount } from '../../client/environment.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { hintText, joinMessages, type Message } from '../../common/base/text/hint.ts';
import { clusterCommand } from '../../instances/cluster-command.ts';
import type { InstanceNode, LocalInstance } from '../../instances/instance.ts';
import { clustersOf, DEFAULT_BROKER, DEFAULT_CLUSTER, isAlive, restrictToDirectory } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { nodeStartCommand } from '../../instances/ports.ts';
import { FEW_RECORDS } from '../../instances/record-index.ts';
import { EXEC_DIRECTORY_VARIABLE } from '../../instances/running-nodes.ts';
import { countControllers } from '../../local/cluster/faults/unavailable-nodes.ts';
import { securityOptionsHint, startCommandFor } from '../targeting/local-broker.ts';
import { runningElsewhereText } from './running-elsewhere.ts';

export interface OfflineNode {
  /** `stopped`: this node is stopped while others run. */
  readonly state: 'stopped' | 'starting' | 'cluster stopped';
  /** Such as `node 1 of your cluster is stopped`. */
  readonly text: string;
  /** The addresses of the other nodes that can be used instead; empty when there are none. */
  readonly addresses: string;
  /** The command that restarts the node, or shows its startup progress. */
  readonly command: string;
}

type Endpoint = { readonly host: string; readonly port: number };

/** The clusters with generated properties, the running ones first. A compose project may have several. */
function managedClusters(env: NodeJS.ProcessEnv): LocalInstance[] {
  const all = localInstances(env, { newClusters: [env[EXEC_DIRECTORY_VARIABLE] || []].flat() });
  const clusters = all.flatMap((instance) =>
    clustersOf(instance).map(({ layout }) => restrictToDirectory(instance, layout.directory)),
  );
  return clusters.filter(({ isMissing }) => !isMissing).sort((a, b) => Number(b.isRunning) - Number(a.isRunning));
}

/** The ports of a node. Ports of the same kind have the same index in every node. */
function portsByKind({ id, cluster }: InstanceNode): (number | undefined)[] {
  const { port, controllerPort, extraPorts = [] } = cluster?.spec?.nodes.find((node) => node.id === id) ?? {};
  return [port, controllerPort, ...extraPorts];
}

function describeOfflineNode(
  instance: LocalInstance,
  node: InstanceNode,
  portIndex: number,
  env: NodeJS.ProcessEnv,
): OfflineNode {
  const {
    nodes,
    dataDirs: [path = ''],
  } = instance;
  const startAll = path === env[EXEC_DIRECTORY_VARIABLE] ? clusterCommand(path, ['start'], env) : instance.startCommand;
  if (!instance.isRunning)
    return { state: 'cluster stopped', text: 'your cluster is stopped', addresses: '', command: startAll };
  const others = nodes.filter((other) => other !== node && other.state === 'running');
  const controllersAmong = (subset: readonly InstanceNode[]) =>
    subset.filter(({ roles }) => roles.includes('controller'));
  const isMajority = (subset: readonly InstanceNode[]) =>
    2 * controllersAmong(subset).length > controllersAmong(nodes).length;
  const ports = isMajority(others) ? others.flatMap((other) => portsByKind(other)[portIndex] ?? []) : [];
  const addresses = ports.map((port) => `localhost:${port}`).join(',');
  const state = isAlive(node) ? 'starting' : 'stopped';
  // One node alone would wait for the other controllers.
  const start = isMajority([node, ...others]) ? nodeStartCommand(instance, node, env) : startAll;
  const command = isAlive(node) ? clusterCommand(path, ['status'], env) : start;
  return { state, text: `node ${node.id} of your cluster is ${state}`, addresses, command };
}

/** Looks among the clusters that have a running node, and then in the default cluster. Never throws. */
export function offlineNodeAt({ host, port }: Endpoint, env: NodeJS.ProcessEnv): OfflineNode | undefined {
  for (const instance of connectsToLoopback(host) ? managedClusters(env) : []) {
    const node = instance.nodes.find((each) => portsByKind(each).includes(port));
    const isRelevant =
      instance.isRunning || instance.name === DEFAULT_CLUSTER || instance.dataDirs[0] === env[EXEC_DIRECTORY_VARIABLE];
    if (node && isRelevant) return describeOfflineNode(instance, node, portsByKind(node).indexOf(port), env);
  }
  return undefined;
}

const runningCluster = (id: string | null, env: NodeJS.ProcessEnv): LocalInstance | undefined =>
  managedClusters(env).find(({ clusterId, isRunning }) => isRunning && clusterId === id);

/** Finds a stopped node of a cluster whose other nodes run on this machine. Never throws. */
export function stoppedNodeOf(clusterId: string | null, id: number, env: NodeJS.ProcessEnv): OfflineNode | undefined {
  const instance = runningCluster(clusterId, env);
  const node = instance?.nodes.find((each) => each.id === id && !isAlive(each));
  return instance && node && describeOfflineNode(instance, node, 0, env);
}

/** Counts the controllers of a cluster that has a running node on this machine. Never throws. */
export function localControllers(clusterId: string | null, env: NodeJS.ProcessEnv): ControllerCount | undefined {
  const instance = runningCluster(clusterId, env);
  return instance && countControllers(instance.nodes);
}

/**
 * The message and hint for an address where nothing listens. `node` is set when the address belongs to a local cluster.
 */
export function explainNoBroker(name: string, endpoint: Endpoint, env: NodeJS.ProcessEnv) {
  const node = offlineNodeAt(endpoint, env);
  const toResult = (message: string, hint?: Message) => ({
    message,
    hint,
    node,
    text: hint ? hintText`${message}. ${hint}` : message,
  });
  const baseMessage = `no broker at ${name}`;
  if (!connectsToLoopback(endpoint.host)) return toResult(baseMessage);
  const reminder = securityOptionsHint(env);
  const startHint = hintText`Start one${reminder === undefined ? '' : ` (${reminder})`} with: [[${startCommandFor(endpoint.port)}]]`;
  const hadPort = ({ kind, isRunning, bootstrapServers }: LocalInstance): boolean =>
    kind === 'broker' && !isRunning && bootstrapServers?.endsWith(`:${endpoint.port}`) === true;
  const instances = localInstances(env, {
    where: ({ kind, ports }) => kind === 'broker' && ports.includes(endpoint.port),
    limit: FEW_RECORDS,
  });
  const broker = instances.find(hadPort);
  const restartHint = broker && hintText`start your stopped broker with: [[${broker.startCommand}]]`;
  const withRunning = (hint: Message | undefined): Message =>
    joinMessages([runningElsewhereText(endpoint, env), hint], ' ');
  // `ottla start` means this broker, and would start nothing.
  const isDefaultRunning = instances.some(({ name, isRunning }) => name === DEFAULT_BROKER && isRunning);
  if (node === undefined) {
    const hint = broker ? hintText`Start your stopped broker with: [[${broker.startCommand}]]` : startHint;
    return toResult(baseMessage, withRunning(isDefaultRunning && !broker ? undefined : hint));
  }
  // A single broker and a cluster both use the default port, so a user who has both may mean either.
  if (node.state === 'cluster stopped' && restartHint !== undefined)
    return toResult(
      baseMessage,
      withRunning(hintText`Start your stopped cluster with: [[${node.command}]], or ${restartHint}`),
    );
  const purpose = node.state === 'starting' ? 'To see its state,' : 'To start it,';
  const hintPrefix = node.addresses === '' ? purpose : `Use ${node.addresses}, or`;
  const hint = hintText`${hintPrefix} run: [[${node.command}]]`;
  return toResult(`${baseMessage}: ${node.text}`, node.state === 'cluster stopped' ? withRunning(hint) : hint);
}
