/** Finds the node of a local cluster to which an unanswered address belongs. Another broker there would keep that node from starting. */
import { systemClock } from '../../base/clock.ts';
import { attempt } from '../../base/errors.ts';
import { nodeFileSystem } from '../../base/system/files/file-system.ts';
import { realDirectory } from '../../base/system/files/real-directory.ts';
import { defaultDirectory } from '../../base/system/files/user-directories.ts';
import type { ControllerCount } from '../../client/environment.ts';
import { countControllers } from '../../cluster/faults/unavailable-nodes.ts';
import { ClusterLayout, type NodeSpec } from '../../cluster/layout.ts';
import { NodeProcess } from '../../cluster/processes/node-process.ts';
import { clusterCommand } from '../../instances/cluster-command.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { clusterDirectoryOf, EXEC_DIRECTORY_VARIABLE, runningNodes } from '../../instances/running-nodes.ts';
import { LOCAL_HOST, protectionReminder, serveCommand } from './local-broker.ts';

export interface AbsentNode {
  /** `stopped` is a stopped node beside running ones. */
  readonly state: 'stopped' | 'starting' | 'cluster stopped';
  /** Such as `node 1 of your cluster is stopped`. */
  readonly text: string;
  /** The addresses of the other nodes that can be used instead; empty when there are none. */
  readonly addresses: string;
  /** The command that brings the node back, or that shows how far it is. */
  readonly command: string;
}

function startCommand(layout: ClusterLayout, nodeIds: readonly number[], env: NodeJS.ProcessEnv): string {
  const directory = realDirectory(layout.directory);
  const isWhole = nodeIds.length === 0 || layout.hasComposeNotes();
  const owns = ({ nodes }: LocalInstance): boolean => nodes.some((node) => node.directory === directory);
  const instance = isWhole ? localInstances(env).find(owns) : undefined;
  return instance?.startCommand ?? clusterCommand(layout.directory, ['start', ...nodeIds.map(String)], env);
}

/** The ports of a node. Ports of the same kind have the same place in every node. */
function portsByKind({ port, controllerPort, extraPorts = [] }: NodeSpec): (number | undefined)[] {
  return [port, controllerPort, ...extraPorts];
}

type Endpoint = { readonly host: string; readonly port: number };

/** A node, by one of its ports or by its id. */
type Wanted = { readonly port: number } | { readonly id: number };

function absentNodeIn(directory: string, wanted: Wanted, env: NodeJS.ProcessEnv): AbsentNode | undefined {
  const layout = new ClusterLayout(directory, nodeFileSystem);
  const { nodes } = layout.readSpec();
  const node = nodes.find((each) => ('id' in wanted ? each.id === wanted.id : portsByKind(each).includes(wanted.port)));
  if (node === undefined) return undefined;
  const states = new Map(nodes.map(({ id }) => [id, new NodeProcess(id, layout, nodeFileSystem, systemClock).state()]));
  if ([...states.values()].every((state) => state === 'stopped')) {
    const command = startCommand(layout, [], env);
    return { state: 'cluster stopped', text: 'your cluster is stopped', addresses: '', command };
  }
  const others = nodes.filter(({ id }) => id !== node.id && states.get(id) === 'running');
  const controllersAmong = (some: readonly NodeSpec[]) => some.filter(({ roles }) => roles.includes('controller'));
  const isMajority = (some: readonly NodeSpec[]) => 2 * controllersAmong(some).length > controllersAmong(nodes).length;
  const kind = 'id' in wanted ? 0 : portsByKind(node).indexOf(wanted.port);
  const addresses = (isMajority(others) ? others : [])
    .flatMap((other) => (portsByKind(other)[kind] === undefined ? [] : `${other.host}:${portsByKind(other)[kind]}`))
    .join(',');
  const name = `node ${node.id} of your cluster`;
  if (states.get(node.id) !== 'stopped')
    return {
      state: 'starting',
      text: `${name} is starting`,
      addresses,
      command: clusterCommand(directory, ['status'], env),
    };
  // One node alone would wait for the other controllers.
  const command = startCommand(layout, isMajority([node, ...others]) ? [node.id] : [], env);
  return { state: 'stopped', text: `${name} is stopped`, addresses, command };
}

function absentNodeAmong(directories: readonly (string | undefined)[], wanted: Wanted, env: NodeJS.ProcessEnv) {
  for (const directory of new Set(directories)) {
    // There may be no cluster, or its files may be unreadable.
    const found = directory === undefined ? undefined : attempt(() => absentNodeIn(directory, wanted, env));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Looks among the clusters that have a running node, and then in the default cluster. Never throws. */
export function absentNodeAt({ host, port }: Endpoint, env: NodeJS.ProcessEnv): AbsentNode | undefined {
  if (!LOCAL_HOST.test(host)) return undefined;
  const running = runningNodes(env).map(({ dataDir = '' }) => clusterDirectoryOf(dataDir));
  return absentNodeAmong([env[EXEC_DIRECTORY_VARIABLE], ...running, defaultDirectory('cluster', env)], { port }, env);
}

/** Finds a stopped node of a cluster whose other nodes run on this machine. Never throws. */
export function stoppedNodeOf(clusterId: string | null, id: number, env: NodeJS.ProcessEnv): AbsentNode | undefined {
  const others = runningNodes(env).filter((node) => node.clusterId === clusterId);
  const directories = others.map(({ dataDir = '' }) => clusterDirectoryOf(dataDir));
  const node = absentNodeAmong(directories, { id }, env);
  return node?.state === 'stopped' ? node : undefined;
}

/** Counts the controllers of a cluster that has a running node on this machine. Never throws. */
export function localControllers(clusterId: string | null, env: NodeJS.ProcessEnv): ControllerCount | undefined {
  const { dataDir = '' } = runningNodes(env).find((node) => node.clusterId === clusterId) ?? {};
  const directory = clusterDirectoryOf(dataDir);
  if (directory === undefined) return undefined;
  const layout = new ClusterLayout(directory, nodeFileSystem);
  const stateOf = (id: number) => new NodeProcess(id, layout, nodeFileSystem, systemClock).state();
  return attempt(() =>
    countControllers(layout.readSpec().nodes.map(({ id, roles }) => ({ roles, state: stateOf(id) }))),
  );
}

/** Says that nothing listens at an address, and what to do. `node` is set when the address is that of a local cluster. */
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
  // A single broker and a cluster both have the usual port, so a person who has used both may mean either.
  if (node.state === 'cluster stopped' && again !== undefined)
    return described(missing, `Start your stopped cluster with: ${node.command}, or ${again}`);
  const purpose = node.state === 'starting' ? 'To see its state,' : 'To start it,';
  const instead = node.addresses === '' ? purpose : `Use ${node.addresses}, or`;
  return described(`${missing}: ${node.text}`, `${instead} run: ${node.command}`);
}
