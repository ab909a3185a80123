import type { Random } from '../../base/random.ts';
import { randomUuid } from '../../base/random.ts';
import { isUuid } from '../../base/uuid.ts';
import { ClusterError, type ClusterSpec, type NodeSpec } from '../layout.ts';
import { DEFAULT_PORT, makeNode } from '../plan.ts';
import { extraListener } from '../server-properties.ts';
import type { ComposeFile, ComposeService } from './file.ts';
import { clustersOf, quorumOf } from './groups.ts';
import { keepsData, nodeIdOf, propertiesOf } from './images.ts';
import { portsOf, type ServicePorts } from './listeners.ts';
import { PortChoice } from './port-choice.ts';
import { remarksOnSecurity, sortServices } from './remarks.ts';
import { placeRegistries, remarksOnRegistries } from './schema-registry.ts';
import { jaasConfig, type Users, usersOf } from './security.ts';
import { resultsOfCommand, topicsOfVariable, type WantedConfigs, type WantedTopic } from './topics.ts';

/** The way from a compose service's addresses to its broker on this machine. */
export interface ServiceAddress {
  readonly nodeId: number;
  readonly hostNames: readonly string[];
  /** The ports on this machine by container port; the key `0` stands for all other ports. */
  readonly ports: Readonly<Record<string, number>>;
  /** The advertised addresses that other services of the file use. */
  readonly inFile: readonly string[];
  /** The ports on this machine that require a login. */
  readonly securedPorts: readonly number[];
}

/** A cluster that the project already has. */
export interface FormerCluster {
  readonly spec: ClusterSpec;
  /** The service names by node id. */
  readonly serviceNames: ReadonlyMap<number, string>;
  /** True when a broker keeps its data in a volume; 'always' when `down -v` does not delete it. */
  readonly keepsData: boolean | 'always';
  /** The keys of the quorum while the cluster runs; brokers of other files may then join it. Empty when it does not run. */
  readonly openQuorum: readonly string[];
}

/** A cluster that is made of brokers of the file. */
export interface PlannedCluster<F extends FormerCluster = FormerCluster> {
  /** The earlier cluster that this one continues. */
  readonly former: F | undefined;
  readonly spec: ClusterSpec;
  readonly serviceNames: ReadonlyMap<number, string>;
  readonly quorum: readonly string[];
  /** The addresses by service name. */
  readonly addresses: Readonly<Record<string, ServiceAddress>>;
  /** True when a broker keeps its data in a volume: `down` then keeps the cluster. 'always': so does `down -v`. */
  readonly keepsData: boolean | 'always';
}

/** The result of reading a compose file. */
export interface ComposePlan<F extends FormerCluster = FormerCluster> {
  readonly clusters: readonly PlannedCluster<F>[];
  readonly topics: readonly WantedTopic[];
  /** Configs to set when the topics exist. */
  readonly configs: readonly WantedConfigs[];
  /** The names of the services that are not run. */
  readonly notRun: readonly string[];
  /** Texts about services that are not run and settings without effect. */
  readonly remarks: readonly string[];
}

/** Properties that the launcher sets itself, because addresses inside containers are useless outside. */
const LAUNCHER_PROPERTIES = new Set([
  ...['node.id', 'broker.id', 'process.roles', 'listeners', 'advertised.listeners', 'listener.security.protocol.map'],
  ...['inter.broker.listener.name', 'security.inter.broker.protocol', 'controller.listener.names', 'log.dirs'],
  ...['log.dir', 'metadata.log.dir', 'controller.quorum.voters', 'controller.quorum.bootstrap.servers', 'broker.rack'],
  ...['zookeeper.connect', 'port', 'host.name', 'advertised.host.name', 'advertised.port', 'cluster.id'],
]);

export interface PlanContext<F extends FormerCluster> {
  readonly random: Random;
  /** The project's present clusters. Existing nodes keep their node ids and directory ids. */
  readonly former: readonly F[];
  /** The ports on which services of the file already run. */
  readonly heldPorts: ReadonlySet<number>;
  /** Returns the name of another user of a port, if known. */
  readonly holderOf: (port: number) => string | undefined;
  /** Reads a script of this machine; undefined when it does not exist. */
  readonly readScript: (path: string) => string | undefined;
}

/**
 * Plans the clusters for the Kafka services of a compose file. Nothing is changed yet. Throws ClusterError when a published
 * port is in use, or when the controllers differ from the earlier ones.
 */
export async function planCompose<F extends FormerCluster>(
  file: ComposeFile,
  context: PlanContext<F>,
): Promise<ComposePlan<F>> {
  const ports = new PortChoice(context.heldPorts, context.holderOf);
  const scriptOf = (service: ComposeService) => (path: string) => {
    const mount = service.mounts.find(({ target }) => path === target || path.startsWith(`${target}/`));
    return mount && context.readScript(mount.source + path.slice(mount.target.length));
  };
  const resultsOf = (service: ComposeService) => resultsOfCommand(service, scriptOf(service));
  const { brokers, commands, registries, notRun, remarks } = sortServices(file, resultsOf);
  const members = brokers.map((service): Member => {
    const properties = propertiesOf(service);
    const own = portsOf(service, properties);
    const users = own.listeners.map((listener) => {
      return [listener.name, usersOf(listener, service, properties, scriptOf(service))] as const;
    });
    return { service, properties, ports: own, users: new Map(users.filter(([, known]) => known.size > 0)) };
  });
  for (const { service, ports: own } of members)
    for (const port of own.published.values()) if (port !== 0) await ports.claim(port, service.name);
  const names = new Set(file.services.map(({ name }) => name));
  const taken = new Set<F>();
  const clusters: PlannedCluster<F>[] = [];
  for (const group of clustersOf(brokers, file.services)) {
    const own = members.filter(({ service }) => group.includes(service));
    const quorum = quorumOf(group);
    const left = context.former.filter((candidate) => !taken.has(candidate));
    const former =
      left.find((candidate) => group.some(({ name }) => [...candidate.serviceNames.values()].includes(name))) ??
      left.find((candidate) => candidate.openQuorum.some((name) => quorum.includes(name)));
    if (former !== undefined) taken.add(former);
    const planned = await planCluster(own, names, former, ports, context.random);
    // The nodes of another file keep the names of its services.
    const isShared = planned.spec.nodes.length > own.length;
    const allowedHosts = [...new Set([...((isShared && former?.spec.allowedHosts) || []), ...file.hostNames])];
    clusters.push({ ...planned, spec: { ...planned.spec, allowedHosts } });
  }
  const served = await placeRegistries(registries, clusters, ports);
  const results = [...brokers, ...commands].map(resultsOf);
  return {
    clusters: served,
    topics: [...brokers.flatMap(topicsOfVariable), ...results.flatMap(({ topics }) => topics)],
    configs: results.flatMap(({ configs }) => configs),
    notRun,
    remarks: [...remarks, ...remarksOnRegistries(registries, served), ...remarksOnSecurity(members)],
  };
}

/** A Kafka service and the settings that were read from it. */
export interface Member {
  readonly service: ComposeService;
  readonly properties: ReadonlyMap<string, string>;
  readonly ports: ServicePorts;
  /** The users of each listener that requires a login, by the listener's name. */
  readonly users: ReadonlyMap<string, Users>;
}

async function planCluster<F extends FormerCluster>(
  members: readonly Member[],
  servicesOfFile: ReadonlySet<string>,
  former: F | undefined,
  ports: PortChoice,
  random: Random,
): Promise<PlannedCluster<F>> {
  // Nodes from another file of the project stay unchanged.
  const kept = (former?.spec.nodes ?? []).filter(({ id }) => !servicesOfFile.has(former?.serviceNames.get(id) ?? ''));
  const nodes: NodeSpec[] = [...kept];
  const serviceNames = new Map(kept.map(({ id }) => [id, former?.serviceNames.get(id) ?? '']));
  const addresses: Record<string, ServiceAddress> = {};
  const listeners = commonListeners(members);
  for (const member of members) {
    const { service, properties } = member;
    const known = [...(former?.serviceNames ?? [])].find(([, name]) => name === service.name)?.[0];
    const id = freeId(nodes, nodeIdOf(service, properties) ?? known);
    const old = former?.spec.nodes.find((node) => node.id === id && former.serviceNames.get(id) === service.name);
    const role = roleOf(properties, former === undefined ? nodes.length < votersOf(members) : isVoter(old));
    const place = { id, role, old, listeners };
    const { node, address } = await planNode(member, place, ports, random);
    nodes.push(node);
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
    spec: { version: 1, clusterId, nodes, replicationFactor: 1, overrides: internalTopics(Math.min(3, brokerCount)) },
    serviceNames,
    quorum: quorumOf(members.map(({ service }) => service)),
    addresses,
    keepsData: keeping.includes('always') ? 'always' : keeping.includes(true),
  };
}

/** A listener that all brokers of a cluster have. */
interface CommonListener {
  readonly name: string;
  /** Empty when the listener requires no login. */
  readonly users: Users;
}

/**
 * Chooses the listeners that every broker of a cluster gets: the published ones, or a single one when none is published. All
 * brokers need the same listeners, because a client finds the other brokers through the listener that it uses. The first
 * listener requires no login: the brokers and the launcher use it.
 */
function commonListeners(members: readonly Member[]): readonly CommonListener[] {
  const usersOfName = (name: string): Users => new Map(members.flatMap(({ users }) => [...(users.get(name) ?? [])]));
  const published = [...new Set(members.flatMap(({ ports }) => [...ports.published.keys()]))].map((name) => ({
    name,
    users: usersOfName(name),
  }));
  const open = published.filter(({ users }) => users.size === 0);
  const secured = published.filter(({ users }) => users.size > 0);
  if (open.length > 0) return [...open, ...secured];
  const others = members.flatMap(({ ports }) => ports.listeners).filter(({ name }) => usersOfName(name).size === 0);
  const usual = others.find(({ port }) => port === DEFAULT_PORT) ?? others[0];
  return [{ name: usual?.name ?? 'the launcher', users: new Map() }, ...secured];
}

/** Sets the replication of the internal topics. Kafka's defaults also replicate them when a cluster has several brokers. */
function internalTopics(factor: number): Record<string, string> {
  return {
    'offsets.topic.replication.factor': String(factor),
    'transaction.state.log.replication.factor': String(factor),
    'transaction.state.log.min.isr': String(Math.max(1, factor - 1)),
    'share.coordinator.state.topic.replication.factor': String(factor),
    'share.coordinator.state.topic.min.isr': String(Math.max(1, factor - 1)),
  };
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
    'the existing data belongs to other controllers than the file names; remove the data first: ottla compose down -v',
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

function roleOf(properties: ReadonlyMap<string, string>, mayVote: boolean): Role {
  const roles = properties.get('process.roles') || `broker${mayVote ? ',controller' : ''}`;
  return { isBroker: roles.includes('broker'), isController: roles.includes('controller') };
}

interface Place {
  readonly id: number;
  readonly role: Role;
  /** The earlier node of this service. */
  readonly old: NodeSpec | undefined;
  readonly listeners: readonly CommonListener[];
}

async function planNode(
  { service, properties, ports: own }: Member,
  { id, role, old, listeners }: Place,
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
  const [first, ...extraPorts] = brokerPorts;
  const made = makeNode(id, first, controllerPort, random, true);
  const known = old === undefined ? {} : { directoryId: old.directoryId, isInitialVoter: old.isInitialVoter };
  const rack = properties.get('broker.rack');
  const overrides = Object.fromEntries(
    [...properties].filter(([name]) => !LAUNCHER_PROPERTIES.has(name) && !UNSERVED_PROPERTY.test(name)),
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
      overrides: { ...overrides, ...loginProperties(listeners) },
    },
    address: {
      nodeId: id,
      hostNames: service.hostNames,
      ports: Object.fromEntries([[0, first ?? 0], ...controllers, ...byContainerPort]),
      inFile: own.listeners.flatMap(({ addressInFile }) => (addressInFile === undefined ? [] : [addressInFile])),
      securedPorts: brokerPorts.filter((_, i) => (listeners[i]?.users.size ?? 0) > 0),
    },
  };
}

/** Builds the login properties of a node. Its first listener never requires a login. */
function loginProperties(listeners: readonly CommonListener[]): Record<string, string> {
  if (listeners.every(({ users }) => users.size === 0)) return {};
  const extra = listeners.slice(1).map(({ users }, i) => ({ name: extraListener(i), users }));
  const protocols = extra.map(({ name, users }) => `${name}:${users.size > 0 ? 'SASL_PLAINTEXT' : 'PLAINTEXT'}`);
  const logins = extra.flatMap(({ name, users }) =>
    users.size === 0 ? [] : [[`listener.name.${name.toLowerCase()}.plain.sasl.jaas.config`, jaasConfig(users)]],
  );
  return {
    'listener.security.protocol.map': ['CONTROLLER:PLAINTEXT', 'PLAINTEXT:PLAINTEXT', ...protocols].join(','),
    'sasl.enabled.mechanisms': 'PLAIN',
    ...Object.fromEntries(logins),
  };
}

/** Properties for features that ottla does not have: security, plug-ins, tiered storage, Confluent's own features. */
const UNSERVED_PROPERTY =
  /^(?:listener\.name\.|sasl\.|ssl\.|authorizer\.|super\.users|allow\.everyone|metric\.reporters|principal\.builder|remote\.log\.|confluent\.|connections\.max\.reauth|zookeeper\.|password\.encoder\.|security\.providers|early\.start\.listeners)/;

function clusterIdOf({ service: { environment } }: Member): string | undefined {
  const id = environment['CLUSTER_ID'] ?? environment['KAFKA_KRAFT_CLUSTER_ID'] ?? environment['KAFKA_CLUSTER_ID'];
  return id !== undefined && isUuid(id) ? id : undefined;
}
