/** Plans the nodes of one cluster: their ids, roles, ports and properties. */
import type { Random } from '../../../common/base/random.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { hintedError, hintText } from '../../../common/base/text/hint.ts';
import { isUuid } from '../../../common/base/uuid.ts';
import { internalReplicationFactor, internalTopicProperties } from '../../../common/configs/internal-replication.ts';
import { makeNodePassword } from '../../../common/security/setup/security-options.ts';
import { ClusterError, type ClusterSecurity, type ClusterSpec, type NodeSpec } from '../../cluster/layout.ts';
import { COMPOSE_LAUNCHER_PROPERTIES } from '../../cluster/spec/node-configs.ts';
import { makeNode } from '../../cluster/spec/plan.ts';
import type { Container } from '../container/container.ts';
import { UNSUPPORTED_PROPERTY } from '../container/image-variables.ts';
import { authorizerOf, hasSecurity, SECURITY_PROPERTY } from '../container/security.ts';
import { clusterIdVariable, nodeIdOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';
import type { ServicePorts } from './listeners.ts';
import type { ExistingCluster, PlannedCluster, ServiceAddress } from './plan.ts';
import type { PortAllocator } from './port-allocator.ts';
import type { ServedListener } from './served-listeners.ts';

/** A Kafka service and the settings that were read from it. */
export interface KafkaService {
  readonly service: ComposeService;
  readonly container: Container;
  readonly properties: ReadonlyMap<string, string>;
  readonly ports: ServicePorts;
}

export async function planCluster<F extends ExistingCluster>(
  kafkaServices: readonly KafkaService[],
  listeners: ReadonlyMap<KafkaService, readonly ServedListener[]>,
  servicesOfFile: ReadonlySet<string>,
  existing: F | undefined,
  ports: PortAllocator,
  random: Random,
): Promise<Omit<PlannedCluster<F>, 'quorum' | 'zooKeeper' | 'dataLocation' | 'keepsData'>> {
  // Nodes from another file of the project stay unchanged.
  const otherFileNodes = (existing?.spec.nodes ?? []).filter(
    ({ id }) => !servicesOfFile.has(existing?.serviceNames.get(id) ?? ''),
  );
  const nodes: NodeSpec[] = [...otherFileNodes];
  const serviceNames = new Map(otherFileNodes.map(({ id }) => [id, existing?.serviceNames.get(id) ?? '']));
  const addresses: Record<string, ServiceAddress> = {};
  const nodeOrigins = { ...existing?.spec.nodeOrigins };
  const containers = kafkaServices.map(({ container }) => container);
  const authorizers = new Map(
    kafkaServices.map((kafkaService) => [kafkaService, authorizerOf(kafkaService.container, containers)]),
  );
  const isSecured =
    [...listeners.values()].flat().some(hasSecurity) ||
    [...authorizers.values()].some((authorizer) => 'super.users' in authorizer);
  const security = securityOf(isSecured, existing?.spec, otherFileNodes.length > 0, random);
  for (const kafkaService of kafkaServices) {
    const { service, properties } = kafkaService;
    const previousId = [...(existing?.serviceNames ?? [])].find(([, name]) => name === service.name)?.[0];
    const id = freeId(nodes, nodeIdOf(service, properties) ?? previousId);
    const previousNode = existing?.spec.nodes.find(
      (node) => node.id === id && existing.serviceNames.get(id) === service.name,
    );
    const role = roleOf(
      properties,
      existing === undefined ? nodes.length < defaultVoterCount(kafkaServices) : isVoter(previousNode),
    );
    const options = {
      id,
      role,
      previousNode,
      listeners: listeners.get(kafkaService) ?? [],
      isSecured,
      authorizer: authorizers.get(kafkaService),
    };
    const { node, address } = await planNode(kafkaService, options, ports, random);
    nodes.push(node);
    nodeOrigins[id] = Object.fromEntries(
      [...kafkaService.container.origins].filter(([name]) => !COMPOSE_LAUNCHER_PROPERTIES.has(name)),
    );
    serviceNames.set(id, service.name);
    addresses[service.name] = address;
  }
  const order = (node: NodeSpec): number => {
    const index = existing?.spec.nodes.findIndex(({ id }) => id === node.id) ?? -1;
    return index < 0 ? nodes.length : index;
  };
  nodes.sort((one, other) => order(one) - order(other));
  if (existing !== undefined) checkSameVoters(existing.spec.nodes, nodes);
  const clusterId =
    existing?.spec.clusterId ??
    kafkaServices.map(clusterIdOf).find((found) => found !== undefined) ??
    randomUuid(random);
  const brokerCount = nodes.filter((node) => node.port !== undefined).length;
  return {
    existing,
    spec: {
      version: 1,
      clusterId,
      nodes,
      replicationFactor: 1,
      // Kafka's defaults also replicate the internal topics when a cluster has several brokers.
      overrides: internalTopicProperties(internalReplicationFactor(brokerCount)),
      nodeOrigins,
      ...(security && { security }),
    },
    serviceNames,
    addresses,
  };
}

/**
 * The security of inter-node traffic. Throws ClusterError when it conflicts with that of nodes from another compose
 * file.
 */
function securityOf(
  isSecured: boolean,
  existing: ClusterSpec | undefined,
  hasOtherNodes: boolean,
  random: Random,
): ClusterSecurity | undefined {
  const before = existing?.security?.isInternal ? existing.security : undefined;
  if (hasOtherNodes && isSecured !== (before !== undefined)) {
    throw new ClusterError(
      'the cluster has brokers of another file, and only one of the files has SASL, SSL or ACLs; name both files with -f',
    );
  }
  if (!isSecured) return undefined;
  return (
    before ?? {
      users: [],
      tls: true,
      acls: false,
      nodePassword: makeNodePassword(random),
      droppedNames: [],
      isInternal: true,
    }
  );
}

export function mergeListenerProperties(listeners: readonly ServedListener[]): Record<string, string> {
  return Object.fromEntries(listeners.flatMap(({ properties }) => Object.entries(properties)));
}

function freeId(nodes: readonly NodeSpec[], preferredId: number | undefined): number {
  const used = new Set(nodes.map((node) => node.id));
  if (preferredId !== undefined && !used.has(preferredId)) return preferredId;
  for (let id = 1; ; id++) if (!used.has(id)) return id;
}

function checkSameVoters(before: readonly NodeSpec[], after: readonly NodeSpec[]): void {
  const voters = (nodes: readonly NodeSpec[]): string =>
    nodes.flatMap(({ id, directoryId, isInitialVoter }) => (isInitialVoter ? [`${id} ${directoryId}`] : [])).join();
  if (voters(before) === voters(after)) return;
  throw hintedError(
    ClusterError,
    hintText`the existing data belongs to different controllers than those in the file; undo that change, or remove the data first: [[ottla compose down -v]]`,
  );
}

interface Role {
  readonly isBroker: boolean;
  readonly isController: boolean;
}

/**
 * The number of controllers in files that set no roles (those with ZooKeeper): the first three brokers, or the first of fewer. This
 * never changes afterwards.
 */
function defaultVoterCount(brokers: readonly KafkaService[]): number {
  return brokers.length >= 3 ? 3 : 1;
}

function isVoter(node: NodeSpec | undefined): boolean {
  return node?.controllerPort !== undefined;
}

export function roleOf(properties: ReadonlyMap<string, string>, mayVote: boolean): Role {
  const roles = properties.get('process.roles') || `broker${mayVote ? ',controller' : ''}`;
  return { isBroker: roles.includes('broker'), isController: roles.includes('controller') };
}

interface NodePlanOptions {
  readonly id: number;
  readonly role: Role;
  /** The earlier node of this service. */
  readonly previousNode: NodeSpec | undefined;
  readonly listeners: readonly ServedListener[];
  /** True when nodes and the launcher have a listener of their own. */
  readonly isSecured: boolean;
  readonly authorizer: Readonly<Record<string, string>> | undefined;
}

async function planNode(
  { service, properties, ports: servicePorts }: KafkaService,
  { id, role, previousNode, listeners, isSecured, authorizer }: NodePlanOptions,
  ports: PortAllocator,
  random: Random,
): Promise<{ node: NodeSpec; address: ServiceAddress }> {
  const before = previousNode?.port === undefined ? [] : [previousNode.port, ...(previousNode.extraPorts ?? [])];
  const brokerPorts: number[] = [];
  for (const [i, { name }] of role.isBroker ? listeners.entries() : []) {
    const published = servicePorts.published.get(name) ?? 0;
    const inContainer = servicePorts.listeners.find((listener) => listener.name === name)?.port;
    const existing = before.length === listeners.length ? before[i] : undefined;
    brokerPorts.push(published > 0 ? published : await ports.allocate([existing, inContainer]));
  }
  const controllerPort = role.isController ? (previousNode?.controllerPort ?? (await ports.allocate([]))) : undefined;
  const secured =
    isSecured && role.isBroker
      ? {
          listeners: listeners.map(({ properties: _, ...listener }) => listener),
          internalPort: await ports.allocate([previousNode?.internalPort]),
        }
      : {};
  const [first, ...extraPorts] = brokerPorts;
  const baseNode = makeNode(id, first, controllerPort, random, true);
  const identity =
    previousNode === undefined
      ? {}
      : { directoryId: previousNode.directoryId, isInitialVoter: previousNode.isInitialVoter };
  const rack = properties.get('broker.rack');
  const overrides = Object.fromEntries(
    [...properties].filter(
      ([name]) =>
        !COMPOSE_LAUNCHER_PROPERTIES.has(name) && !UNSUPPORTED_PROPERTY.test(name) && !SECURITY_PROPERTY.test(name),
    ),
  );
  const byContainerPort = servicePorts.listeners.map(({ name, port }) => {
    const index = listeners.findIndex((listener) => listener.name === name);
    return [port, brokerPorts[index] ?? first ?? 0] as const;
  });
  const controllers = servicePorts.controllerPorts.map((port) => [port, controllerPort ?? 0] as const);
  return {
    node: {
      ...baseNode,
      ...identity,
      ...(rack === undefined ? {} : { rack }),
      extraPorts,
      ...secured,
      overrides: { ...overrides, ...mergeListenerProperties(listeners), ...authorizer },
    },
    address: {
      nodeId: id,
      hostNames: service.hostNames,
      ports: Object.fromEntries([[0, first ?? 0], ...controllers, ...byContainerPort]),
      inFile: servicePorts.listeners.flatMap(({ networkAddress }) =>
        networkAddress === undefined ? [] : [networkAddress],
      ),
      servedPorts: servicePorts.listeners.flatMap(({ name, port }) =>
        listeners.some((served) => served.name === name) ? port : [],
      ),
    },
  };
}

function clusterIdOf({ service }: KafkaService): string | undefined {
  const id = clusterIdVariable(service);
  return id !== undefined && isUuid(id) ? id : undefined;
}
