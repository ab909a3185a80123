import type { Random } from '../../../base/random.ts';
import type { FileSystem } from '../../../base/system/files/file-system.ts';
import { shellWord } from '../../../base/system/shell-word.ts';
import { ClusterError, type ClusterSpec } from '../../layout.ts';
import { Container } from '../container/container.ts';
import { propertiesOf } from '../container/image-variables.ts';
import { scramUsersOfImage } from '../container/logins.ts';
import { MountedFiles } from '../container/mounted-files.ts';
import type { ComposeFile } from '../project/file.ts';
import { warningsOf } from '../project/problems.ts';
import type { ComposeService } from '../project/service.ts';
import { placeContainerPorts } from './container-ports.ts';
import { portsOf, withProxiedPorts } from './listeners.ts';
import { type Member, planCluster, propertiesOfAll, roleOf } from './plan-nodes.ts';
import { PortChoice } from './port-choice.ts';
import { clustersOf, publishedZooKeeper, type QuorumSettings, quorumOf } from './quorums.ts';
import { sortServices } from './remarks.ts';
import { placeRegistries, remarksOnRegistries } from './schema-registry.ts';
import { serveListeners } from './served-listeners.ts';
import {
  resultsOfCommand,
  topicsOfVariable,
  type WantedConfigs,
  type WantedGrant,
  type WantedTopic,
} from './topics.ts';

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
export interface FormerCluster {
  readonly spec: ClusterSpec;
  /** The service names by node id. */
  readonly serviceNames: ReadonlyMap<number, string>;
  /** True when a broker keeps its data in a volume; 'always' when `down -v` does not delete it. */
  readonly keepsData: boolean | 'always';
  /** The keys of the quorum while the cluster runs; brokers of other files may then join it. Empty when it does not run. */
  readonly openQuorum: readonly string[];
  /** True for data of the releases up to 0.2.0, which formed clusters without looking into a mounted server.properties. */
  readonly hasQuorumOfVariables?: boolean;
}

/** A cluster that is made of brokers of the file. */
export interface PlannedCluster<F extends FormerCluster = FormerCluster> {
  /** The earlier cluster that this one continues. */
  readonly former: F | undefined;
  readonly spec: ClusterSpec;
  readonly serviceNames: ReadonlyMap<number, string>;
  readonly quorum: readonly string[];
  /** The `--zookeeper` addresses that mean this cluster. */
  readonly zooKeeper: readonly string[];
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
  /** Users, ACLs and quotas to create. */
  readonly grants: readonly WantedGrant[];
  /** The names of the services whose variables and commands were searched for grants. */
  readonly grantors: readonly string[];
  /** Messages about listeners that are disabled or incomplete, and about skipped commands. */
  readonly warnings: readonly string[];
  /** The names of the services that are not run. */
  readonly notRun: readonly string[];
  /** Messages about services that are not run and settings without effect. */
  readonly remarks: readonly string[];
}

export interface PlanContext<F extends FormerCluster> {
  readonly random: Random;
  /** The project's existing clusters. Their nodes keep their node ids and directory ids. */
  readonly former: readonly F[];
  /** The ports on which services of the file already run. */
  readonly heldPorts: ReadonlySet<number>;
  readonly fileSystem: FileSystem;
  /** Receives the warnings about the file at once, because they may explain why the plan fails. */
  readonly warnOfFile?: (text: string) => void;
  /** True after `--containers`; undefined to keep what the clusters had. */
  readonly hasContainers?: boolean | undefined;
  readonly isThisMachine: (host: string) => Promise<boolean>;
}

type Surroundings = Pick<PlanContext<FormerCluster>, 'former' | 'fileSystem'>;

function hasQuorumOfVariables({ name }: ComposeService, { former }: Surroundings): boolean {
  return former.some((cluster) => cluster.hasQuorumOfVariables && [...cluster.serviceNames.values()].includes(name));
}

/** Reads the quorum settings of a broker from its variables and its mounted files. The plan reports files that cannot be read. */
export function quorumSettings(context: Surroundings): QuorumSettings {
  return (broker) => {
    try {
      if (!hasQuorumOfVariables(broker, context)) return new Container(broker, context.fileSystem).properties;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
    }
    return propertiesOf(broker);
  };
}

/** Reads the settings of the brokers, and reserves the ports that the file publishes for them. */
async function membersOf(
  brokers: readonly ComposeService[],
  file: ComposeFile,
  context: Surroundings,
  ports: PortChoice,
): Promise<Member[]> {
  const members = brokers.map((service): Member => {
    const container = new Container(service, context.fileSystem, hasQuorumOfVariables(service, context));
    return { service, container, properties: container.properties, ports: portsOf(container) };
  });
  for (const { service, ports: own } of members)
    for (const port of own.published.values()) if (port !== 0) await ports.claim(port, service.name);
  const take = (port: number) => ports.take(port);
  for (const [i, member] of members.entries())
    members[i] = { ...member, ports: await withProxiedPorts(member.ports, member.container, file.allServices, take) };
  return members;
}

/**
 * Plans the clusters for the Kafka services of a compose file. Nothing is changed yet. Throws ClusterError when a
 * published port is in use, when the controllers differ from the earlier ones, or when a broker cannot be configured as
 * the file specifies.
 */
export async function planCompose<F extends FormerCluster>(
  file: ComposeFile,
  context: PlanContext<F>,
): Promise<ComposePlan<F>> {
  const ports = new PortChoice(context.heldPorts);
  for (const warning of warningsOf(file)) context.warnOfFile?.(warning);
  const warnings: string[] = [];
  const resultsOf = (service: ComposeService) => {
    const files = new MountedFiles(service, context.fileSystem);
    return resultsOfCommand(service, (path) => {
      if (path.endsWith('.sh') && files.isMissing(path))
        warnings.push(`${service.name}: its script ${path} does not exist`);
      return files.script(path);
    });
  };
  const { brokers, commands, registries, notRun, remarks } = sortServices(file, resultsOf);
  const members = await membersOf(brokers, file, context, ports);
  const settingsOf = quorumSettings(context);
  const names = new Set(file.services.map(({ name }) => name));
  const taken = new Set<F>();
  const clusters: PlannedCluster<F>[] = [];
  const grants: WantedGrant[] = [];
  for (const group of clustersOf(brokers, file.services, settingsOf)) {
    const own = members.filter(({ service }) => group.includes(service));
    const quorum = quorumOf(group, settingsOf);
    const left = context.former.filter((candidate) => !taken.has(candidate));
    const former =
      left.find((candidate) => group.some(({ name }) => [...candidate.serviceNames.values()].includes(name))) ??
      left.find((candidate) => candidate.openQuorum.some((name) => quorum.includes(name)));
    if (former !== undefined) taken.add(former);
    const brokersOfGroup = own.filter(({ properties }) => roleOf(properties, false).isBroker);
    const listeners = await serveListeners(brokersOfGroup, context.isThisMachine);
    warnings.push(...listeners.remarks);
    for (const [{ container, service }, served] of listeners.ofMembers) {
      const users = scramUsersOfImage(container, propertiesOfAll(served));
      if (users.length > 0) grants.push({ service: service.name, users, command: [], bootstrapServer: service.name });
    }
    const planned = await planCluster(own, listeners.ofMembers, names, former, ports, context.random);
    // The nodes of another file keep the names of its services.
    const isShared = planned.spec.nodes.length > own.length;
    const hostNames = file.allServices.flatMap((service) => service.hostNames);
    const allowedHosts = [...new Set([...((isShared && former?.spec.allowedHosts) || []), ...hostNames])];
    const zooKeeper = publishedZooKeeper(group, file.allServices, settingsOf);
    clusters.push({ ...planned, quorum, zooKeeper, spec: { ...planned.spec, allowedHosts } });
  }
  const served: PlannedCluster<F>[] = [];
  const forContainers = { hasContainers: context.hasContainers, members, services: file.allServices, ports, warnings };
  for (const cluster of await placeRegistries(registries, clusters, ports))
    served.push(await placeContainerPorts(cluster, forContainers));
  const results = [...brokers, ...commands].map((service) => ({ service: service.name, ...resultsOf(service) }));
  for (const { service, skipped } of results) {
    const remedy = `to run a tool, use: ottla compose exec ${shellWord(brokers[0]?.name ?? 'SERVICE')} TOOL ...`;
    if (skipped.length > 0) warnings.push(`${service}: skipped: ${skipped.join(', ')}; ${remedy}`);
  }
  return {
    clusters: served,
    topics: [...brokers.flatMap(topicsOfVariable), ...results.flatMap(({ topics }) => topics)],
    configs: results.flatMap(({ configs }) => configs),
    grants: [...grants, ...results.flatMap((result) => result.grants)],
    grantors: results.map(({ service }) => service),
    warnings: [...new Set([...warnings, ...members.flatMap(({ container }) => [...container.warnings])])],
    notRun,
    remarks: [...remarks, ...members.flatMap(remarksOnProxies), ...remarksOnRegistries(registries, served)],
  };
}

function remarksOnProxies({ service, ports }: Member): string[] {
  return [...ports.proxied].map(
    ([name, proxy]) => `${service.name} listens on the port ${ports.published.get(name)} of ${proxy} itself`,
  );
}
