import { createHash } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { isLocalhost, isWildcard } from '../../../common/base/hosts.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { Cluster, type ClusterEnvironment } from '../../../local/cluster/cluster.ts';
import { ClusterError, ClusterLayout, requireDefaultDirectory } from '../../../local/cluster/layout.ts';
import { launcherServers } from '../../../local/cluster/security/access.ts';
import type { KeepsData, StoredLocation } from '../../../local/compose/container/data-location.ts';
import { StoredFiles } from '../../../local/compose/container/stored-files.ts';
import type { ExistingCluster, PlannedCluster, ServiceAddress } from '../../../local/compose/planning/plan.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { Containers } from './created-containers.ts';
import { environmentDigest, environmentNames } from './exec-variables.ts';
import { areSameServices, hasSameBroker, legacyProjectName } from './legacy-projects.ts';

/** Compose metadata of a cluster, stored in compose.json in its directory. */
export interface ComposeMetadata extends StoredLocation {
  /**
   * What `dataLocation` means for `down`, or the guess of a release up to 0.7.0. This field must come first: the start
   * of the file identifies it as ottla's.
   */
  readonly keepsData: KeepsData;
  /** The name of each service, by node ID. */
  readonly serviceNames: Readonly<Record<string, string>>;
  /** The project's name and directory (`folder`). Version 0.1.0 stored `services` instead. */
  readonly project?: string;
  readonly folder?: string;
  readonly services?: unknown;
  /** Keys that identify the cluster's quorum, so that brokers of another compose file can join it. */
  readonly quorum?: readonly string[];
  /** The `--zookeeper` addresses that refer to this cluster. Not written up to version 0.6.0. */
  readonly zooKeeper?: readonly string[];
  readonly addresses?: Readonly<Record<string, ServiceAddress>>;
  /** The SCRAM users that `up` has stored. */
  readonly users?: readonly ComposeUser[];
  /** True when the node IDs and roles in a mounted server.properties apply. Not written up to version 0.2.0. */
  readonly hasMountedQuorum?: boolean;
  /** A digest of each service's variables at the last `up`. Not written up to version 0.7.0. */
  readonly environmentDigests?: Readonly<Record<string, string>>;
  /** The names of these variables, where all were known. */
  readonly environmentNames?: Readonly<Record<string, readonly string[] | undefined>>;
  /** The containers of the whole project. Not written up to version 0.8.0. */
  readonly containers?: Containers;
}

/** The name of a user, with the compose file and the service that create it. */
interface ComposeUser {
  readonly name: string;
  readonly path: string;
  readonly service: string;
}

export function writeComposeMetadata({ layout }: Cluster, metadata: ComposeMetadata): void {
  nodeFileSystem.writeFileAtomically(layout.composeStatePath, JSON.stringify(metadata));
}

export interface ProjectCluster extends ExistingCluster {
  readonly directory: string;
  readonly cluster: Cluster;
  readonly metadata: ComposeMetadata;
}

/** The directory with the data of all projects. */
export function projectsDirectory(dataDir: string | undefined, io: CommandContext): string {
  return dataDir === undefined ? requireDefaultDirectory('compose', io.env) : resolve(io.cwd, dataDir);
}

/** Finds the clusters in a directory. `matches` filters by the name of the cluster's directory. */
export function findClusters(
  parentDir: string,
  environment: ClusterEnvironment,
  matches: (name: string) => boolean = () => true,
): ProjectCluster[] {
  const names = nodeFileSystem.isDirectory(parentDir) ? nodeFileSystem.list(parentDir) : [];
  return names.filter(matches).flatMap((name): ProjectCluster[] => {
    const directory = join(parentDir, name);
    const layout = new ClusterLayout(directory, nodeFileSystem);
    if (!layout.exists() || !layout.hasComposeState()) return [];
    const metadata = JSON.parse(nodeFileSystem.readFile(layout.composeStatePath).toString()) as ComposeMetadata;
    const cluster = Cluster.open(directory, environment);
    const serviceNames = new Map(Object.entries(metadata.serviceNames).map(([id, service]) => [Number(id), service]));
    const joinableQuorumKeys = cluster.runningIds().length > 0 ? (metadata.quorum ?? []) : [];
    const { keepsData, dataLocation, hasMountedQuorum = false } = metadata;
    const existing = {
      spec: cluster.spec,
      serviceNames,
      keepsData,
      dataLocation,
      storedAtMs: nodeFileSystem.modifiedMs(layout.composeStatePath),
      joinableQuorumKeys,
      ignoresMountedQuorum: !hasMountedQuorum,
    };
    return [{ directory, cluster, metadata, ...existing }];
  });
}

/**
 * The clusters of a compose project on this machine. Their directories are named after the project and its directory, so that two
 * projects with the same name stay separate. A project name that the user chose means the same project in every directory.
 */
export class ComposeProject {
  readonly name: string;
  readonly #file: ComposeFile | undefined;
  /** The directory of the first cluster. Each further cluster adds the name of a service to this path. */
  readonly #baseDir: string;
  readonly #environment: ClusterEnvironment;

  /** `file` is the parsed compose file, or only the name of the project when the user gave one and there is no file. */
  constructor(file: ComposeFile | string, projectsDir: string, environment: ClusterEnvironment) {
    const named = typeof file === 'string' ? { project: file, isNamedByUser: true } : file;
    this.name = named.project;
    this.#file = typeof file === 'string' ? undefined : file;
    const dirHash = createHash('sha256')
      .update(this.#file?.directory ?? '')
      .digest('hex')
      .slice(0, 8);
    const legacyDir = this.#file?.legacyProjectName && join(projectsDir, `${this.#file.legacyProjectName}-${dirHash}`);
    const currentDir = join(projectsDir, named.isNamedByUser ? this.name : `${this.name}-${dirHash}`);
    this.#baseDir =
      legacyDir && nodeFileSystem.exists(legacyDir) && !nodeFileSystem.exists(currentDir) ? legacyDir : currentDir;
    this.#environment = environment;
  }

  /** The directory of the first cluster. Commands that start clusters also use it as the lock of the project. */
  get directory(): string {
    return this.#baseDir;
  }

  get files(): StoredFiles {
    return new StoredFiles(this.#baseDir);
  }

  clusters(): ProjectCluster[] {
    const base = basename(this.#baseDir);
    const currentClusters = findClusters(
      dirname(this.#baseDir),
      this.#environment,
      (name) => name === base || name.startsWith(`${base}.`),
    );
    return [...this.#legacyClusters().filter((found) => this.#owns(found, currentClusters)), ...currentClusters];
  }

  /**
   * Unused clusters that may belong to this project: stored under another project name, or without a project directory.
   */
  unclaimedClusters(): ProjectCluster[] {
    const used = this.clusters().map(({ directory }) => directory);
    const dirHash = basename(this.#baseDir).slice(-9);
    // The project was renamed, or its name is now derived differently.
    const isRenamed = (name: string): boolean => this.#file?.isNamedByUser === false && name.endsWith(dirHash);
    return [
      ...this.#legacyClusters().filter(({ metadata }) => !metadata.project),
      ...findClusters(dirname(this.#baseDir), this.#environment, isRenamed),
    ].filter(({ directory }) => !used.includes(directory));
  }

  /** The clusters whose directory name has no hash suffix, which is how version 0.1.0 stored every project. */
  #legacyClusters(): ProjectCluster[] {
    const names = [this.name, this.#file && legacyProjectName(this.#file)];
    const matches = (name: string): boolean => names.includes(name) && name !== basename(this.#baseDir);
    return findClusters(dirname(this.#baseDir), this.#environment, matches);
  }

  #owns({ metadata, serviceNames }: ProjectCluster, currentClusters: readonly ProjectCluster[]): boolean {
    const file = this.#file;
    if (file === undefined || file.isNamedByUser) return false;
    if (metadata.project !== undefined) return metadata.project === this.name && metadata.folder === file.directory;
    if (areSameServices(metadata.services, file.services)) return true;
    // A project that has started again without this data keeps its newer data.
    return currentClusters.length === 0 && hasSameBroker(metadata.services, [...serviceNames.values()], file.services);
  }

  /** Saves a new or changed cluster. Throws ClusterError when the directory contains other files. */
  write(planned: PlannedCluster<ProjectCluster>, containers: Containers): ProjectCluster {
    const { spec, serviceNames, keepsData, dataLocation } = planned;
    const services = this.#file?.allServices ?? [];
    const digests = services.map((service) => [service.name, environmentDigest(service)]);
    const names = services.map((service) => [service.name, environmentNames(service)]);
    const directory = planned.existing?.directory ?? this.#freeDirectory(planned);
    const layout = new ClusterLayout(directory, nodeFileSystem);
    if (nodeFileSystem.exists(layout.composeStatePath) && !layout.hasComposeState()) {
      throw new ClusterError(`${layout.composeStatePath} is not ottla's; use another --data-dir`);
    }
    const cluster = Cluster.fromSpec(directory, spec, this.#environment);
    const previous = planned.existing?.metadata;
    const metadata: ComposeMetadata = {
      keepsData,
      dataLocation,
      project: this.name,
      ...(this.#file === undefined ? {} : { folder: this.#file.directory }),
      serviceNames: Object.fromEntries(serviceNames),
      quorum: [...new Set([...(previous?.quorum ?? []), ...planned.quorum])],
      // A file that only adds brokers has no ZooKeeper service.
      zooKeeper: planned.zooKeeper.length > 0 ? planned.zooKeeper : (previous?.zooKeeper ?? []),
      addresses: { ...previous?.addresses, ...planned.addresses },
      users: previous?.users ?? [],
      hasMountedQuorum: previous === undefined || previous.hasMountedQuorum === true,
      environmentDigests: { ...previous?.environmentDigests, ...Object.fromEntries(digests) },
      environmentNames: { ...previous?.environmentNames, ...Object.fromEntries(names) },
      containers,
    };
    writeComposeMetadata(cluster, metadata);
    return { directory, cluster, metadata, spec, serviceNames, keepsData, dataLocation, joinableQuorumKeys: [] };
  }

  /** Never the directory of another cluster, because a failed first start removes it. */
  #freeDirectory({ serviceNames }: PlannedCluster): string {
    const isFree = (directory: string): boolean => !new ClusterLayout(directory, nodeFileSystem).exists();
    if (isFree(this.#baseDir)) return this.#baseDir;
    const named = `${this.#baseDir}.${[...serviceNames.values()][0]}`;
    let directory = named;
    for (let suffix = 2; !isFree(directory); suffix++) directory = `${named}.${suffix}`;
    return directory;
  }
}

/** The address of a broker on this machine. */
export interface HostAddress {
  readonly address: string;
  /** False when the compose file's listener is not exposed on the host; `address` is then that of another listener. */
  readonly isExposed: boolean;
  /** The same broker's internal listener, through which ottla manages it. */
  readonly internal: string;
  readonly cluster: Cluster;
}

/**
 * Converts an address that the services of the project use, such as `kafka:29092`, to an address on this machine. Undefined when
 * it is not the address of a broker. `localhost` means the container of `service`.
 */
export function toHostAddress(
  address: string,
  clusters: readonly ProjectCluster[],
  service?: string,
): HostAddress | undefined {
  const { host, port } = parseHostPort(address) ?? { host: address, port: 0 };
  const isLocal = isLocalhost(host) || isWildcard(host);
  for (const { metadata, cluster } of clusters) {
    for (const [name, { nodeId, hostNames, ports, servedPorts }] of Object.entries(metadata.addresses ?? {})) {
      if (isLocal ? name !== service : !hostNames.includes(host)) continue;
      const main = ports['0'] ?? 0;
      // A node that is only a controller has no port for clients.
      if (main === 0)
        return {
          address: cluster.bootstrapServers,
          isExposed: false,
          internal: launcherServers(cluster.spec),
          cluster,
        };
      const mapped = `localhost:${ports[port] ?? main}`;
      const { internalPort } = cluster.nodes.find(({ id }) => id === nodeId) ?? {};
      const internal = internalPort === undefined ? mapped : `localhost:${internalPort}`;
      return { address: mapped, isExposed: servedPorts?.includes(port) ?? true, internal, cluster };
    }
  }
  return undefined;
}
