import type { Random } from '../../../common/base/random.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import { ClusterError, type ClusterSpec } from '../../cluster/layout.ts';
import { Container } from '../container/container.ts';
import {
  type DataLocation,
  dataLocationOf,
  keepsDataIn,
  locationAfterChange,
  mostDurable,
  type StoredCluster,
  type StoredLocation,
  storedLocationOf,
} from '../container/data-location.ts';
import { propertiesOf } from '../container/image-variables.ts';
import { scramUsersOfImage } from '../container/sasl.ts';
import type { ComposeFile } from '../project/file.ts';
import { warningsOf } from '../project/problems.ts';
import type { ComposeService } from '../project/service.ts';
import { activeServices } from './classify-services.ts';
import { assignContainerPorts } from './container-ports.ts';
import { servicePortsOf, withProxiedPorts } from './listeners.ts';
import { type KafkaService, mergeListenerProperties, planCluster, roleOf } from './plan-nodes.ts';
import { PortAllocator } from './port-allocator.ts';
import { clustersOf, publishedZooKeeper, type QuorumSettings, quorumKeysOf } from './quorums.ts';
import { assignRegistries, registryNotices } from './schema-registry.ts';
import { planListeners } from './served-listeners.ts';
import { type DeclaredGrant, type DeclaredTopic, topicsOfVariable } from './topics.ts';

/** Maps the addresses of a compose service to those of its broker on this machine. */
export interface ServiceAddress {
  readonly nodeId: number;
  readonly hostNames: readonly string[];
  /** The ports on this machine by container port; the key `0` stands for all other ports. */
  readonly ports: Readonly<Record<string, number>>;
  /** The advertised addresses on the compose network. */
  readonly inFile: readonly string[];
  /** The container ports of the listeners that are open here; undefined in the data of the first releases. */
  readonly servedPorts?: readonly number[];
}

/** A cluster that the project already has. */
export interface ExistingCluster extends StoredCluster {
  readonly spec: ClusterSpec;
  /** The keys of the quorum while the cluster runs; brokers of other files may then join it. Empty when it does not run. */
  readonly joinableQuorumKeys: readonly string[];
  /** True for data of the releases up to 0.2.0, which formed clusters without looking into a mounted server.properties. */
  readonly ignoresMountedQuorum?: boolean;
}

/** A cluster that is made of brokers of the file. */
export interface PlannedCluster<F extends ExistingCluster = ExistingCluster> extends StoredLocation {
  /** The earlier cluster that this one continues. */
  readonly existing: F | undefined;
  readonly spec: ClusterSpec;
  readonly serviceNames: ReadonlyMap<number, string>;
  readonly quorum: readonly string[];
  /** The `--zookeeper` addresses that mean this cluster. */
  readonly zooKeeper: readonly string[];
  /** The addresses by service name. */
  readonly addresses: Readonly<Record<string, ServiceAddress>>;
  /** The most durable location among the nodes, because `down` keeps or deletes a cluster as a whole. */
  readonly dataLocation: DataLocation;
}

/** The result of reading a compose file, without its scripts. */
export interface ComposePlan<F extends ExistingCluster = ExistingCluster> {
  readonly clusters: readonly PlannedCluster<F>[];
  /** The topics and the users in the variables of the brokers. */
  readonly topics: readonly DeclaredTopic[];
  readonly grants: readonly DeclaredGrant[];
  /** Messages about listeners that are disabled or incomplete. */
  readonly warnings: readonly Message[];
  /** Messages about settings without effect. */
  readonly notices: readonly Message[];
}

export interface PlanContext<F extends ExistingCluster> {
  readonly random: Random;
  /** The project's existing clusters. Their nodes keep their node ids and directory ids. */
  readonly existing: readonly F[];
  /** The ports on which services of the file already run. */
  readonly heldPorts: ReadonlySet<number>;
  readonly fileSystem: FileSystem;
  /** Receives the warnings about the file at once, because they may explain why the plan fails. */
  readonly onFileWarning?: (text: string) => void;
  /** True after `--containers`; undefined to keep what the clusters had. */
  readonly hasContainers?: boolean | undefined;
  readonly resolvesToLoopback: (host: string) => Promise<boolean>;
}

type SettingsContext = Pick<PlanContext<ExistingCluster>, 'existing' | 'fileSystem'>;

function ignoresMountedQuorum({ name }: ComposeService, { existing }: SettingsContext): boolean {
  return existing.some((cluster) => cluster.ignoresMountedQuorum && [...cluster.serviceNames.values()].includes(name));
}

/** Reads the quorum settings of a broker from its variables and its mounted files. The plan reports files that cannot be read. */
export function quorumSettings(context: SettingsContext): QuorumSettings {
  return (broker) => {
    try {
      if (!ignoresMountedQuorum(broker, context)) return new Container(broker, context.fileSystem).properties;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
    }
    return propertiesOf(broker);
  };
}

/** Reads the settings of the brokers, and reserves the ports that the file publishes for them. */
async function readKafkaServices(
  brokers: readonly ComposeService[],
  file: ComposeFile,
  context: SettingsContext,
  ports: PortAllocator,
): Promise<KafkaService[]> {
  const kafkaServices = brokers.map((service): KafkaService => {
    const container = new Container(service, context.fileSystem, ignoresMountedQuorum(service, context));
    return { service, container, properties: container.properties, ports: servicePortsOf(container) };
  });
  for (const { service, ports: servicePorts } of kafkaServices)
    for (const port of servicePorts.published.values()) if (port !== 0) await ports.claim(port, service.name);
  const tryReserve = (port: number) => ports.tryReserve(port);
  for (const [i, kafkaService] of kafkaServices.entries())
    kafkaServices[i] = {
      ...kafkaService,
      ports: await withProxiedPorts(kafkaService.ports, kafkaService.container, file.allServices, tryReserve),
    };
  return kafkaServices;
}

function clusterLocationOf(
  brokers: readonly ComposeService[],
  existing: ExistingCluster | undefined,
  file: ComposeFile,
  fileSystem: FileSystem,
): DataLocation {
  const locations = brokers.map((service) => dataLocationOf(service, fileSystem));
  if (existing === undefined) return mostDurable(locations);
  const before = storedLocationOf(existing, file, fileSystem);
  const names = file.allServices.map(({ name }) => name);
  const isShared = [...existing.serviceNames.values()].some((name) => !names.includes(name));
  // This file says nothing about the nodes of another file.
  return mostDurable([...locations, isShared ? before : locationAfterChange(before, brokers, fileSystem)]);
}

/**
 * Plans the clusters for the Kafka services of a compose file. Nothing is changed yet. Throws ClusterError when a
 * published port is in use, when the controllers differ from the earlier ones, or when a broker cannot be configured as
 * the file specifies.
 */
export async function planCompose<F extends ExistingCluster>(
  file: ComposeFile,
  context: PlanContext<F>,
): Promise<ComposePlan<F>> {
  const ports = new PortAllocator(context.heldPorts);
  for (const warning of warningsOf(file)) context.onFileWarning?.(warning);
  const warnings: string[] = [];
  const brokers = activeServices(file, 'broker');
  const registries = activeServices(file, 'registry');
  const kafkaServices = await readKafkaServices(brokers, file, context, ports);
  const settingsOf = quorumSettings(context);
  const names = new Set(file.services.map(({ name }) => name));
  const matched = new Set<F>();
  const clusters: PlannedCluster<F>[] = [];
  const grants: DeclaredGrant[] = [];
  for (const group of clustersOf(brokers, file.services, settingsOf)) {
    const clusterServices = kafkaServices.filter(({ service }) => group.includes(service));
    const quorum = quorumKeysOf(group, settingsOf);
    const unmatched = context.existing.filter((candidate) => !matched.has(candidate));
    const existing =
      unmatched.find((candidate) => group.some(({ name }) => [...candidate.serviceNames.values()].includes(name))) ??
      unmatched.find((candidate) => candidate.joinableQuorumKeys.some((name) => quorum.includes(name)));
    if (existing !== undefined) matched.add(existing);
    const brokersOfGroup = clusterServices.filter(({ properties }) => roleOf(properties, false).isBroker);
    const listeners = await planListeners(brokersOfGroup, context.resolvesToLoopback);
    warnings.push(...listeners.warnings);
    for (const [{ container, service }, served] of listeners.byBroker) {
      const users = scramUsersOfImage(container, mergeListenerProperties(served));
      if (users.length > 0) grants.push({ service: service.name, users, command: [], bootstrapServer: service.name });
    }
    const planned = await planCluster(clusterServices, listeners.byBroker, names, existing, ports, context.random);
    // The nodes of another file keep the names of its services.
    const isShared = planned.spec.nodes.length > clusterServices.length;
    const hostNames = file.allServices.flatMap((service) => service.hostNames);
    const allowedHosts = [...new Set([...((isShared && existing?.spec.allowedHosts) || []), ...hostNames])];
    const zooKeeper = publishedZooKeeper(group, file.allServices, settingsOf);
    const dataLocation = clusterLocationOf(group, existing, file, context.fileSystem);
    clusters.push({
      ...planned,
      quorum,
      zooKeeper,
      dataLocation,
      keepsData: keepsDataIn(dataLocation),
      spec: { ...planned.spec, allowedHosts },
    });
  }
  const served: PlannedCluster<F>[] = [];
  const containerContext = {
    hasContainers: context.hasContainers,
    kafkaServices,
    services: file.allServices,
    ports,
    warnings,
  };
  for (const cluster of await assignRegistries(registries, clusters, ports))
    served.push(await assignContainerPorts(cluster, containerContext));
  return {
    clusters: served,
    topics: brokers.flatMap(topicsOfVariable),
    grants,
    warnings: [...new Set([...warnings, ...kafkaServices.flatMap(({ container }) => [...container.warnings])])],
    notices: [...kafkaServices.flatMap(proxyNotices), ...registryNotices(registries, served)],
  };
}

function proxyNotices({ service, ports }: KafkaService): string[] {
  return [...ports.proxied].map(
    ([name, proxy]) => `${service.name} listens on the port ${ports.published.get(name)} of ${proxy} itself`,
  );
}
