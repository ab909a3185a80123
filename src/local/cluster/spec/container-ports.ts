/** The ports of `--containers` in a cluster. */
import { defaultContainerPort } from '../../../common/configs/container-listener.ts';
import { ClusterError, type NamedListener, type NodeSpec, PortError, portsOf } from '../layout.ts';
import { freePorts, nextFreePort, probePorts } from './ports.ts';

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
 * Assigns the plan's container ports to the brokers. Returns `nodes` itself when nothing changes. Throws ClusterError
 * for a port that is in use.
 * @param brokerPort the first broker's newly requested port, from which the default container ports are derived
 */
export async function withContainerPorts(
  nodes: readonly NodeSpec[],
  { containers: hasContainers, containersPort: containerPort }: ContainerPlan,
  brokerPort: number | undefined,
): Promise<readonly NodeSpec[]> {
  if (hasContainers === false && containerPort !== undefined)
    throw new ClusterError('--containers-port cannot be used with --no-containers');
  const [currentPort] = containerPortsOf(nodes);
  if (!(hasContainers ?? (containerPort ?? currentPort) !== undefined))
    return currentPort === undefined ? nodes : nodes.map(withoutContainerPort);
  const isUnchanged = containerPort === undefined ? brokerPort === undefined : [0, currentPort].includes(containerPort);
  if (currentPort !== undefined && isUnchanged) return nodes;
  const baseNodes = nodes.map(withoutContainerPort);
  const brokers = baseNodes.filter(({ port }) => port !== undefined);
  const first = containerPort ?? defaultContainerPort(brokerPort ?? brokers[0]?.port ?? 0);
  const taken = baseNodes.flatMap(portsOf);
  const ports = first === 0 ? await freePorts(brokers.length, taken) : brokers.map((_, i) => first + i);
  const invalidPort = ports.find((port) => port > 65_535 || taken.includes(port));
  if (invalidPort !== undefined) {
    const reason = taken.includes(invalidPort) ? 'the cluster uses it' : 'the last port is 65535';
    throw new ClusterError(
      `containers cannot get the port ${invalidPort}: ${reason}; --containers-port chooses others`,
    );
  }
  // The cluster may still run on its present ports.
  await probePorts(ports.filter((port) => !containerPortsOf(nodes).includes(port))).catch((error: unknown) => {
    if (!(error instanceof PortError)) throw error;
    const message = `for containers, ${error.message}; --containers-port chooses others`;
    throw new PortError(error.port, message, 'choose other ports with --containers-port');
  });
  return baseNodes.map((node) => {
    const port = ports[brokers.indexOf(node)];
    return port === undefined ? node : { ...node, containerPort: port };
  });
}

/** Gives a new broker a port for containers when the other nodes have one. */
export async function withContainerPortIfEnabled(others: readonly NodeSpec[], node: NodeSpec): Promise<NodeSpec> {
  const template = others.find(({ containerPort }) => containerPort !== undefined);
  if (template?.containerPort === undefined) return node;
  const composePort = node.extraPorts?.[template.extraPorts?.indexOf(template.containerPort) ?? -1];
  const taken = [...others, node].flatMap(portsOf);
  const next = composePort ?? (await nextFreePort(Math.max(...containerPortsOf(others)) + 1));
  const isUsable = composePort !== undefined || (next !== 0 && !taken.includes(next));
  const [containerPort = 0] = isUsable ? [next] : await freePorts(1, taken);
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
