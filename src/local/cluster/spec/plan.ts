import type { Random } from '../../../common/base/random.ts';
import { randomUuid } from '../../../common/base/random.ts';
import type { FixedProperty } from '../../../common/configs/node-configs.ts';
import type { SecurityFlags } from '../../../common/security/setup/security-options.ts';
import { ClusterError, type ClusterSpec, type NodeFlags, type NodeRole, type NodeSpec } from '../layout.ts';
import { applySecurityChanges } from '../security/access.ts';
import { type ContainerPlan, withContainerPorts } from './container-ports.ts';
import { isPortFree, probePorts } from './ports.ts';

/** The user's settings for a cluster. They have the names of the start options. */
export interface ClusterPlan extends ContainerPlan {
  /** The default is 3. */
  readonly brokers?: number | undefined;
  /** Nodes that are only controllers. By default the first three brokers are controllers; of fewer, only the first. */
  readonly controllers?: number | undefined;
  /** The port of the first broker; the other brokers get the next ports. 0 takes free ports. The default is 9092. */
  readonly port?: number | undefined;
  /** The default is 3, or the number of brokers when there are fewer. */
  readonly replicationFactor?: number | undefined;
  /** The properties of every node. */
  readonly config?: Readonly<Record<string, string>>;
  /** The properties that the other given options decide. */
  readonly shorthands?: readonly FixedProperty[];
  /** The origin of these properties in messages, when it is not `--override`. */
  readonly configOrigin?: string | undefined;
  /** False disables the web UI; default true. */
  readonly page?: boolean;
  /** The flags for each node. The value false removes a flag. */
  readonly nodeFlags?: NodeFlags;
  /** True for a test cluster, whose groups get a short heartbeat interval by default. */
  readonly isForTests?: boolean;
  /** Omitted fields are unchanged; a new cluster is unsecured by default. */
  readonly security?: Partial<SecurityFlags>;
}

export const DEFAULT_BROKERS = 3;
export const DEFAULT_PORT = 9092;
/** A quorum of three survives the loss of one controller; more voters only make each commit slower. */
const MAX_COMBINED_CONTROLLERS = 3;
/** The distance between a broker's port and its controller's port, when the user chose the first port. */
const CONTROLLER_PORT_OFFSET = 10_000;

function checkCount(name: string, value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new ClusterError(`${name} must be a whole number from ${min} to ${max}, received ${value}`);
  }
}

/** Properties that differ between the nodes or follow from the plan. One value for all nodes would break the cluster. */
export const PER_NODE_PROPERTIES: ReadonlySet<string> = new Set([
  ...['node.id', 'broker.id', 'process.roles', 'listeners', 'log.dir', 'log.dirs', 'metadata.log.dir'],
  ...['controller.quorum.voters', 'controller.quorum.bootstrap.servers'],
]);

/** Throws ClusterError for a property that cannot be the same on all nodes. */
export function checkOverrides(overrides: Readonly<Record<string, string>>, hint = 'see --port and --data-dir'): void {
  const forbidden = Object.keys(overrides).find((name) => PER_NODE_PROPERTIES.has(name));
  if (forbidden === undefined) return;
  throw new ClusterError(`${forbidden} differs from node to node and cannot be overridden; ${hint}`);
}

/**
 * Chooses ids, roles, ports and racks. Node ids count from 1, brokers first. Each broker has its own rack, so that
 * consumers with a `client.rack` find a nearby replica. Throws ClusterError for invalid counts, a port in use, or an
 * override of PER_NODE_PROPERTIES.
 */
export async function planCluster(plan: ClusterPlan, random: Random): Promise<ClusterSpec> {
  const brokers = plan.brokers ?? DEFAULT_BROKERS;
  const replicationFactor = plan.replicationFactor ?? Math.min(3, brokers);
  checkCount('--rf', replicationFactor, 1, brokers);
  checkOverrides(plan.config ?? {});
  const { security } = applySecurityChanges(undefined, plan.security ?? {}, random);
  const dedicated = plan.controllers ?? 0;
  const combined = dedicated > 0 ? 0 : brokers >= MAX_COMBINED_CONTROLLERS ? MAX_COMBINED_CONTROLLERS : 1;
  const ports = await choosePorts(plan.port ?? DEFAULT_PORT, brokers, combined + dedicated);

  const nodes: NodeSpec[] = [];
  for (let i = 0; i < brokers + dedicated; i++) {
    const isBroker = i < brokers;
    const controllerIndex = isBroker ? (i < combined ? i : -1) : i - brokers;
    nodes.push(
      makeNode(i + 1, isBroker ? ports.brokers[i] : undefined, ports.controllers[controllerIndex], random, true),
    );
  }
  const { config: overrides = {}, page: hasWebUi = true, isForTests } = plan;
  return {
    version: 1,
    clusterId: randomUuid(random),
    nodes: await withContainerPorts(nodes, plan, plan.port),
    replicationFactor,
    overrides,
    configOrigin: plan.configOrigin,
    hasPage: hasWebUi,
    security,
    nodeFlags: withFlags({}, plan.nodeFlags),
    isForTests,
  };
}

/** Applies the flags of a plan to those that a cluster has. Returns undefined when none remains. */
export function withFlags(before: NodeFlags | undefined, updates: NodeFlags | undefined): NodeFlags | undefined {
  const remaining = Object.entries({ ...before, ...updates }).filter(([, value]) => value !== false);
  return remaining.length === 0 ? undefined : Object.fromEntries(remaining);
}

/** Describes a node; its roles follow from its ports. */
export function makeNode(
  id: number,
  port: number | undefined,
  controllerPort: number | undefined,
  random: Random,
  isInitialVoter: boolean,
): NodeSpec {
  const roles: NodeRole[] = [];
  if (port !== undefined) roles.push('broker');
  if (controllerPort !== undefined) roles.push('controller');
  return {
    id,
    roles,
    host: 'localhost',
    ...(port === undefined ? {} : { port, rack: `rack-${id}` }),
    ...(controllerPort === undefined ? {} : { controllerPort }),
    directoryId: randomUuid(random),
    isInitialVoter: isInitialVoter && controllerPort !== undefined,
  };
}

/**
 * Finds free ports: `first` and the following ones for brokers, and others for controllers. A `first` of 0 takes any free
 * ports. Throws ClusterError when a broker's port is in use.
 */
export async function choosePorts(first: number, brokers: number, controllers: number) {
  if (first === 0) {
    const free = await probePorts(Array<number>(brokers + controllers).fill(0));
    return { brokers: free.slice(0, brokers), controllers: free.slice(brokers) };
  }
  checkCount('--port', first, 1, 65_535 - brokers + 1);
  const above = first + CONTROLLER_PORT_OFFSET + controllers <= 65_536;
  const firstController = above ? first + CONTROLLER_PORT_OFFSET : first - CONTROLLER_PORT_OFFSET;
  const requestedPorts = Array.from({ length: brokers }, (_, i) => first + i);
  for (let port = firstController; port < firstController + controllers; port++) {
    requestedPorts.push((await isPortFree(port)) ? port : 0);
  }
  const claimed = await probePorts(requestedPorts);
  return { brokers: claimed.slice(0, brokers), controllers: claimed.slice(brokers) };
}

/** Gives a new broker the secured listeners that a compose file gave the others, on free ports. */
export async function cloneSecuredListeners(nodes: readonly NodeSpec[]): Promise<Partial<NodeSpec>> {
  const { listeners, overrides = {} } = nodes.find((node) => node.listeners !== undefined) ?? {};
  if (listeners === undefined) return {};
  const [internalPort = 0, ...extraPorts] = await probePorts(listeners.map(() => 0));
  return { listeners, overrides, internalPort, extraPorts };
}
