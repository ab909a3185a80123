/** The ports of `--containers` in a cluster. */
import { usualContainerPort } from '../../configs/container-listener.ts';
import { ClusterError, type NamedListener, type NodeSpec, PortError, portsOf } from '../layout.ts';
import { claimPorts, nextFreePort } from './ports.ts';

export interface ContainerPlan {
  /** True gives each broker a port for containers, and false takes it away. Undefined changes nothing. */
  readonly containers?: boolean | undefined;
  /** That port of the first broker; the other brokers get the next ports. 0 takes free ports. It implies `containers`. */
  readonly containersPort?: number | undefined;
}

export function containerPortsOf(nodes: readonly NodeSpec[]): number[] {
  return nodes.flatMap(({ containerPort }) => containerPort ?? []);
}

export function withoutContainerPort({ containerPort: _, ...node }: NodeSpec): NodeSpec {
  return node;
}

/**
 * Gives the brokers the ports of a plan. Returns `nodes` itself when nothing changes. Throws ClusterError for a port that is in use.
 * @param brokerPort the port that the user has just chosen for the first broker; the ports for containers follow it
 */
export async function withContainerPorts(
  nodes: readonly NodeSpec[],
  { containers: hasContainers, containersPort: containerPort }: ContainerPlan,
  brokerPort: number | undefined,
): Promise<readonly NodeSpec[]> {
  if (hasContainers === false && containerPort !== undefined)
    throw new ClusterError('--containers-port cannot be used with --no-containers');
  const [present] = containerPortsOf(nodes);
  if (!(hasContainers ?? (containerPort ?? present) !== undefined))
    return present === undefined ? nodes : nodes.map(withoutContainerPort);
  const isKept = containerPort === undefined ? brokerPort === undefined : [0, present].includes(containerPort);
  if (present !== undefined && isKept) return nodes;
  const bare = nodes.map(withoutContainerPort);
  const brokers = bare.filter(({ port }) => port !== undefined);
  const first = containerPort ?? usualContainerPort(brokerPort ?? brokers[0]?.port ?? 0);
  const taken = bare.flatMap(portsOf);
  const ports = first === 0 ? await freePorts(brokers.length, taken) : brokers.map((_, i) => first + i);
  const unfit = ports.find((port) => port > 65_535 || taken.includes(port));
  if (unfit !== undefined) {
    const why = taken.includes(unfit) ? 'the cluster uses it' : 'the last port is 65535';
    throw new ClusterError(`containers cannot get the port ${unfit}: ${why}; --containers-port chooses others`);
  }
  // The cluster may still run on its present ports.
  await claimPorts(ports.filter((port) => !containerPortsOf(nodes).includes(port))).catch((error: unknown) => {
    if (!(error instanceof PortError)) throw error;
    const message = `for containers, ${error.message}; --containers-port chooses others`;
    throw new PortError(error.port, message, 'choose other ports with --containers-port');
  });
  return bare.map((node) => {
    const port = ports[brokers.indexOf(node)];
    return port === undefined ? node : { ...node, containerPort: port };
  });
}

/** The OS does not know that the ports in `taken` are already reserved. */
async function freePorts(count: number, taken: readonly number[]): Promise<number[]> {
  const free = await claimPorts(Array<number>(count + taken.length).fill(0));
  return free.filter((port) => !taken.includes(port)).slice(0, count);
}

/** Gives a new broker a port for containers when the other nodes have one. */
export async function withContainerPortLike(others: readonly NodeSpec[], node: NodeSpec): Promise<NodeSpec> {
  const model = others.find(({ containerPort }) => containerPort !== undefined);
  if (model?.containerPort === undefined) return node;
  const ofFile = node.extraPorts?.[model.extraPorts?.indexOf(model.containerPort) ?? -1];
  const taken = [...others, node].flatMap(portsOf);
  const next = ofFile ?? (await nextFreePort(Math.max(...containerPortsOf(others)) + 1));
  const isFit = ofFile !== undefined || (next !== 0 && !taken.includes(next));
  const [containerPort = 0] = isFit ? [next] : await freePorts(1, taken);
  return { ...node, containerPort };
}

/**
 * The compose file's listener whose security settings apply to containers; undefined when the file configures no
 * security.
 */
export function containerListenerOf({
  listeners,
  extraPorts = [],
  containerPort = 0,
}: NodeSpec): NamedListener | undefined {
  return listeners?.[extraPorts.indexOf(containerPort) + 1];
}
