/** Maps an unreachable address to the stopped or starting node of a local cluster, for error messages. */
import type { ControllerCount } from '../../client/environment.ts';
import { countControllers } from '../../cluster/faults/unavailable-nodes.ts';
import { clusterCommand } from '../../instances/cluster-command.ts';
import type { InstanceNode, LocalInstance } from '../../instances/instance.ts';
import { clustersOf, DEFAULT_CLUSTER, isAlive, partOf } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { nodeStartCommand } from '../../instances/ports.ts';
import { EXEC_DIRECTORY_VARIABLE } from '../../instances/running-nodes.ts';
import { LOCAL_HOST, protectionReminder, serveCommand } from './local-broker.ts';

export interface AbsentNode {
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
  const all = localInstances(env, [env[EXEC_DIRECTORY_VARIABLE] || []].flat());
  const parts = all.flatMap((instance) => clustersOf(instance).map(({ layout }) => partOf(instance, layout.directory)));
  return parts.filter(({ isMissing }) => !isMissing).sort((a, b) => Number(b.isRunning) - Number(a.isRunning));
}

/** The ports of a node. Ports of the same kind have the same index in every node. */
function portsByKind({ id, cluster }: InstanceNode): (number | undefined)[] {
  const { port, controllerPort, extraPorts = [] } = cluster?.spec?.nodes.find((node) => node.id === id) ?? {};
  return [port, controllerPort, ...extraPorts];
}

function describeAbsent(instance: LocalInstance, node: InstanceNode, kind: number, env: NodeJS.ProcessEnv): AbsentNode {
  const {
    nodes,
    dataDirs: [path = ''],
  } = instance;
  const startAll = path === env[EXEC_DIRECTORY_VARIABLE] ? clusterCommand(path, ['start'], env) : instance.startCommand;
  if (!instance.isRunning)
    return { state: 'cluster stopped', text: 'your cluster is stopped', addresses: '', command: startAll };
  const others = nodes.filter((other) => other !== node && other.state === 'running');
  const controllersAmong = (some: readonly InstanceNode[]) => some.filter(({ roles }) => roles.includes('controller'));
  const isMajority = (some: readonly InstanceNode[]) =>
    2 * controllersAmong(some).length > controllersAmong(nodes).length;
  const ports = isMajority(others) ? others.flatMap((other) => portsByKind(other)[kind] ?? []) : [];
  const addresses = ports.map((port) => `localhost:${port}`).join(',');
  const state = isAlive(node) ? 'starting' : 'stopped';
  // One node alone would wait for the other controllers.
  const start = isMajority([node, ...others]) ? nodeStartCommand(instance, node, env) : startAll;
  const command = isAlive(node) ? clusterCommand(path, ['status'], env) : start;
  return { state, text: `node ${node.id} of your cluster is ${state}`, addresses, command };
}

/** Looks among the clusters that have a running node, and then in the default cluster. Never throws. */
export function absentNodeAt({ host, port }: Endpoint, env: NodeJS.ProcessEnv): AbsentNode | undefined {
  for (const instance of LOCAL_HOST.test(host) ? managedClusters(env) : []) {
    const node = instance.nodes.find((each) => portsByKind(each).includes(port));
    const isMeant =
      instance.isRunning || instance.name === DEFAULT_CLUSTER || instance.dataDirs[0] === env[EXEC_DIRECTORY_VARIABLE];
    if (node && isMeant) return describeAbsent(instance, node, portsByKind(node).indexOf(port), env);
  }
  return undefined;
}

const runningCluster = (id: string | null, env: NodeJS.ProcessEnv): LocalInstance | undefined =>
  managedClusters(env).find(({ clusterId, isRunning }) => isRunning && clusterId === id);

/** Finds a stopped node of a cluster whose other nodes run on this machine. Never throws. */
export function stoppedNodeOf(clusterId: string | null, id: number, env: NodeJS.ProcessEnv): AbsentNode | undefined {
  const instance = runningCluster(clusterId, env);
  const node = instance?.nodes.find((each) => each.id === id && !isAlive(each));
  return instance && node && describeAbsent(instance, node, 0, env);
}

/** Counts the controllers of a cluster that has a running node on this machine. Never throws. */
export function localControllers(clusterId: string | null, env: NodeJS.ProcessEnv): ControllerCount | undefined {
  const instance = runningCluster(clusterId, env);
  return instance && countControllers(instance.nodes);
}

/**
 * The message and hint for an address where nothing listens. `node` is set when the address belongs to a local cluster.
 */
export function noBrokerAt(name: string, endpoint: Endpoint, env: NodeJS.ProcessEnv) {
  const node = absentNodeAt(endpoint, env);
  const described = (message: string, hint?: string) => ({
    message,
    hint,
    node,
    text: hint ? `${message}. ${hint}` : message,
  });
  const missing = `no broker at ${name}`;
  if (!LOCAL_HOST.test(endpoint.host)) return described(missing);
  const reminder = protectionReminder(env);
  const serve = `Start one with: ${serveCommand(endpoint.port)}${reminder === undefined ? '' : ` (${reminder})`}`;
  const hadPort = ({ kind, isRunning, bootstrapServers }: LocalInstance): boolean =>
    kind === 'broker' && !isRunning && bootstrapServers?.endsWith(`:${endpoint.port}`) === true;
  const broker = localInstances(env).find(hadPort);
  const again = broker && `start your stopped broker with: ${broker.startCommand}`;
  if (node === undefined) return described(missing, again === undefined ? serve : `${serve}, or ${again}`);
  // A single broker and a cluster both use the default port, so a user who has both may mean either.
  if (node.state === 'cluster stopped' && again !== undefined)
    return described(missing, `Start your stopped cluster with: ${node.command}, or ${again}`);
  const purpose = node.state === 'starting' ? 'To see its state,' : 'To start it,';
  const instead = node.addresses === '' ? purpose : `Use ${node.addresses}, or`;
  return described(`${missing}: ${node.text}`, `${instead} run: ${node.command}`);
}
