/** Plans the nodes of one cluster: their ids, roles, ports and properties. */
import type { Random } from '../../../base/random.ts';
import { randomUuid } from '../../../base/random.ts';
import { isUuid } from '../../../base/uuid.ts';
import { internalReplicationFactor, internalTopicProperties } from '../../../configs/internal-replication.ts';
import { makeNodePassword } from '../../../security/setup/choice.ts';
import { ClusterError, type ClusterSecurity, type ClusterSpec, type NodeSpec } from '../../layout.ts';
import { makeNode } from '../../spec/plan.ts';
import type { Container } from '../container/container.ts';
import { UNSERVED_PROPERTY } from '../container/image-variables.ts';
import { clusterIdVariable, keepsData, nodeIdOf } from '../container/images.ts';
import { authorizerOf, isProtected, SECURITY_PROPERTY } from '../container/protection.ts';
import type { ComposeService } from '../project/service.ts';
import type { ServicePorts } from './listeners.ts';
import type { FormerCluster, PlannedCluster, ServiceAddress } from './plan.ts';
import type { PortChoice } from './port-choice.ts';
import type { ServedListener } from './served-listeners.ts';

/** Properties that the launcher sets itself, because addresses inside containers are useless outside. */
const LAUNCHER_PROPERTIES = new Set([
  ...['node.id', 'broker.id', 'process.roles', 'listeners', 'advertised.listeners', 'listener.security.protocol.map'],
  ...['inter.broker.listener.name', 'security.inter.broker.protocol', 'controller.listener.names', 'log.dirs'],
  ...['log.dir', 'metadata.log.dir', 'controller.quorum.voters', 'controller.quorum.bootstrap.servers', 'broker.rack'],
  ...['zookeeper.connect', 'port', 'host.name', 'advertised.host.name', 'advertised.port', 'cluster.id'],
]);

/** A Kafka service and the settings that were read from it. */
export interface Member {
  readonly service: ComposeService;
  readonly container: Container;
  readonly properties: ReadonlyMap<string, string>;
  readonly ports: ServicePorts;
}

export async function planCluster<F extends FormerCluster>(
  members: readonly Member[],
  listeners: ReadonlyMap<Member, readonly ServedListener[]>,
  servicesOfFile: ReadonlySet<string>,
  former: F | undefined,
  ports: PortChoice,
  random: Random,
): Promise<Omit<PlannedCluster<F>, 'quorum' | 'zooKeeper'>> {
  // Nodes from another file of the project stay unchanged.
  const kept = (former?.spec.nodes ?? []).filter(({ id }) => !servicesOfFile.has(former?.serviceNames.get(id) ?? ''));
  const nodes: NodeSpec[] = [...kept];
  const serviceNames = new Map(kept.map(({ id }) => [id, former?.serviceNames.get(id) ?? '']));
  const addresses: Record<string, ServiceAddress> = {};
  const nodeOrigins = { ...former?.spec.nodeOrigins };
  const containers = members.map(({ container }) => container);
  const authorizers = new Map(members.map((member) => [member, authorizerOf(member.container, containers)]));
  const isSecured =
    [...listeners.values()].flat().some(isProtected) || [...authorizers.values()].some((own) => 'super.users' in own);
  const security = securityOf(isSecured, former?.spec, kept.length > 0, random);
  for (const member of members) {
    const { service, properties } = member;
    const known = [...(former?.serviceNames ?? [])].find(([, name]) => name === service.name)?.[0];
    const id = freeId(nodes, nodeIdOf(service, properties) ?? known);
    const old = former?.spec.nodes.find((node) => node.id === id && former.serviceNames.get(id) === service.name);
    const role = roleOf(properties, former === undefined ? nodes.length < votersOf(members) : isVoter(old));
    const place = {
      id,
      role,
      old,
      listeners: listeners.get(member) ?? [],
      isSecured,
      authorizer: authorizers.get(member),
    };
    const { node, address } = await planNode(member, place, ports, random);
    nodes.push(node);
    nodeOrigins[id] = Object.fromEntries(
      [...member.container.origins].filter(([name]) => !LAUNCHER_PROPERTIES.has(name)),
    );
    serviceNames.set(id, service.name);
    addresses[service.name] = address;
  }
  const order = (node: NodeSpec): number => {
    const at = former?.spec.nodes.findIndex(({ id }) => id === node.id) ?? -1;
    return at < 0 ? nodes.length : at;
  };
  nodes.sort((one, other) => order(one) - order(other));
  if (former !== undefined) checkSameVoters(former.spec.nodes, nodes);
  const clusterId =
    former?.spec.clusterId ?? members.map(clusterIdOf).find((found) => found !== undefined) ?? randomUuid(random);
  const keeping = [...members.map(({ service }) => keepsData(service)), kept.length > 0 && former?.keepsData];
  const brokerCount = nodes.filter((node) => node.port !== undefined).length;
  return {
    former,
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
    keepsData: keeping.includes('always') ? 'always' : keeping.includes(true),
  };
}

/**
 * The security of inter-node traffic. Throws ClusterError when it conflicts with that of nodes from another compose
 * file.
 */
function securityOf(
  isSecured: boolean,
  former: ClusterSpec | undefined,
  hasOtherNodes: boolean,
  random: Random,
): ClusterSecurity | undefined {
  const before = former?.security?.isInternal ? former.security : undefined;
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

export function propertiesOfAll(listeners: readonly ServedListener[]): Record<string, string> {
  return Object.fromEntries(listeners.flatMap(({ properties }) => Object.entries(properties)));
}

function freeId(nodes: readonly NodeSpec[], wanted: number | undefined): number {
  const used = new Set(nodes.map((node) => node.id));
  if (wanted !== undefined && !used.has(wanted)) return wanted;
  for (let id = 1; ; id++) if (!used.has(id)) return id;
}

function checkSameVoters(before: readonly NodeSpec[], after: readonly NodeSpec[]): void {
  const voters = (nodes: readonly NodeSpec[]): string =>
    nodes.flatMap(({ id, directoryId, isInitialVoter }) => (isInitialVoter ? [`${id} ${directoryId}`] : [])).join();
  if (voters(before) === voters(after)) return;
  throw new ClusterError(
    'the existing data belongs to different controllers than those in the file; undo that change, or remove the data first: ottla compose down -v',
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
function votersOf(brokers: readonly Member[]): number {
  return brokers.length >= 3 ? 3 : 1;
}

function isVoter(node: NodeSpec | undefined): boolean {
  return node?.controllerPort !== undefined;
}

export function roleOf(properties: ReadonlyMap<string, string>, mayVote: boolean): Role {
  const roles = properties.get('process.roles') || `broker${mayVote ? ',controller' : ''}`;
  return { isBroker: roles.includes('broker'), isController: roles.includes('controller') };
}

interface Place {
  readonly id: number;
  readonly role: Role;
  /** The earlier node of this service. */
  readonly old: NodeSpec | undefined;
  readonly listeners: readonly ServedListener[];
  /** True when nodes and the launcher have a listener of their own. */
  readonly isSecured: boolean;
  readonly authorizer: Readonly<Record<string, string>> | undefined;
}

async function planNode(
  { service, properties, ports: own }: Member,
  { id, role, old, listeners, isSecured, authorizer }: Place,
  ports: PortChoice,
  random: Random,
): Promise<{ node: NodeSpec; address: ServiceAddress }> {
  const before = old?.port === undefined ? [] : [old.port, ...(old.extraPorts ?? [])];
  const brokerPorts: number[] = [];
  for (const [i, { name }] of role.isBroker ? listeners.entries() : []) {
    const published = own.published.get(name) ?? 0;
    const inContainer = own.listeners.find((listener) => listener.name === name)?.port;
    const former = before.length === listeners.length ? before[i] : undefined;
    brokerPorts.push(published > 0 ? published : await ports.free([former, inContainer]));
  }
  const controllerPort = role.isController ? (old?.controllerPort ?? (await ports.free([]))) : undefined;
  const secured =
    isSecured && role.isBroker
      ? {
          listeners: listeners.map(({ properties: _, ...listener }) => listener),
          internalPort: await ports.free([old?.internalPort]),
        }
      : {};
  const [first, ...extraPorts] = brokerPorts;
  const made = makeNode(id, first, controllerPort, random, true);
  const known = old === undefined ? {} : { directoryId: old.directoryId, isInitialVoter: old.isInitialVoter };
  const rack = properties.get('broker.rack');
  const overrides = Object.fromEntries(
    [...properties].filter(
      ([name]) => !LAUNCHER_PROPERTIES.has(name) && !UNSERVED_PROPERTY.test(name) && !SECURITY_PROPERTY.test(name),
    ),
  );
  const byContainerPort = own.listeners.map(({ name, port }) => {
    const at = listeners.findIndex((listener) => listener.name === name);
    return [port, brokerPorts[at] ?? first ?? 0] as const;
  });
  const controllers = own.controllerPorts.map((port) => [port, controllerPort ?? 0] as const);
  return {
    node: {
      ...made,
      ...known,
      ...(rack === undefined ? {} : { rack }),
      extraPorts,
      ...secured,
      overrides: { ...overrides, ...propertiesOfAll(listeners), ...authorizer },
    },
    address: {
      nodeId: id,
      hostNames: service.hostNames,
      ports: Object.fromEntries([[0, first ?? 0], ...controllers, ...byContainerPort]),
      inFile: own.listeners.flatMap(({ addressInFile }) => (addressInFile === undefined ? [] : [addressInFile])),
      servedPorts: own.listeners.flatMap(({ name, port }) =>
        listeners.some((served) => served.name === name) ? port : [],
      ),
    },
  };
}

function clusterIdOf({ service }: Member): string | undefined {
  const id = clusterIdVariable(service);
  return id !== undefined && isUuid(id) ? id : undefined;
}
