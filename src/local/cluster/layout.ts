import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../common/base/errors.ts';
import { type JsonObject, parseObject } from '../../common/base/json-object.ts';
import { type ErrorCause, KafkaError } from '../../common/base/kafka-error.ts';
import { FileInUseError } from '../../common/base/system/files/file-lock.ts';
import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import {
  commonFiles,
  DATA_DIR_FILES,
  diskUsageBytes,
  type FilePatterns,
  GENERATED_FILE_HEADER,
  OWNER_ONLY,
  removeDataDir,
  removeOwnFiles,
} from '../../common/base/system/files/safe-removal.ts';
import { defaultDirectory, NO_HOME_TEXT } from '../../common/base/system/files/user-directories.ts';
import { hintedError, hintedMessageOf, hintText } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import { isUuid, type Uuid } from '../../common/base/uuid.ts';
import { hasMetadataRecords } from '../../common/configs/log-dirs.ts';
import type { SecurityFlags } from '../../common/security/setup/security-options.ts';

/** A node's role, as in `process.roles`. */
export type NodeRole = 'broker' | 'controller';

/** One process of a cluster. */
export interface NodeSpec {
  readonly id: number;
  readonly roles: readonly NodeRole[];
  /** The host name for clients and for the other nodes. */
  readonly host: string;
  /** The port of the broker listener; undefined on a node that is only a controller. */
  readonly port?: number;
  /** The port of the controller listener; undefined on a node that is only a broker. */
  readonly controllerPort?: number;
  readonly rack?: string;
  /** Additional published broker ports (a compose file may have several). */
  readonly extraPorts?: readonly number[];
  /** The listeners on `port` and `extraPorts`, when a compose file configures security. */
  readonly listeners?: readonly NamedListener[];
  /** The port for other nodes and the launcher; only a broker with `listeners` has one. */
  readonly internalPort?: number;
  /** The port of `--containers`. It is one of `extraPorts` when a compose file has a listener for containers. */
  readonly containerPort?: number;
  /** The ports on which the broker serves the schema registries of a compose file, by the names of their services. */
  readonly registryPorts?: Readonly<Record<string, number>>;
  /** The registries without authentication and TLS, although the broker has secured listeners. */
  readonly openRegistries?: readonly string[];
  /** Properties of this node only. */
  readonly overrides?: Readonly<Record<string, string>>;
  /** The directory id of the node's data directory, which identifies a voter. */
  readonly directoryId: Uuid;
  /** True when the node is in the first voter set. */
  readonly isInitialVoter: boolean;
}

export interface NamedListener {
  readonly name: string;
  readonly securityProtocol: string;
  /** The default is the node's host. */
  readonly advertisedHost?: string;
}

export function isBroker({ port }: NodeSpec): boolean {
  return port !== undefined;
}

/** The address at which the launcher reaches a node: that of its controller listener when it is no broker. */
export function launcherAddress({ host, internalPort, port, controllerPort }: NodeSpec): string {
  return `${host}:${internalPort ?? port ?? controllerPort}`;
}

export interface ClusterSecurity extends SecurityFlags {
  readonly nodePassword: string;
  /** Users whose former passwords may still be in the metadata log. */
  readonly droppedNames: readonly string[];
  /** Users whose passwords have been stored. kafka-configs may have changed them since. */
  readonly storedNames?: readonly string[];
  /** True when this secures only inter-node traffic; a compose file configures the other listeners. */
  readonly isInternal?: boolean;
}

/** All ports on which a node listens. */
export function portsOf({
  port,
  extraPorts = [],
  registryPorts = {},
  internalPort,
  controllerPort,
  containerPort,
}: NodeSpec): number[] {
  const ports = [port, ...extraPorts, ...Object.values(registryPorts), internalPort, controllerPort, containerPort];
  return [...new Set(ports.filter((candidate) => candidate !== undefined))];
}

/** Options of `ottla serve` by their flag, such as `{ '--like-kafka': true }`. */
export type NodeFlags = Readonly<Record<string, boolean | number | string>>;

/** The content of cluster.json: the cluster's description, which does not change while the cluster runs. */
export interface ClusterSpec {
  readonly version: 1;
  readonly clusterId: Uuid;
  readonly nodes: readonly NodeSpec[];
  readonly replicationFactor: number;
  /** The user's properties for every node. */
  readonly overrides: Readonly<Record<string, string>>;
  /** The instance name at creation, in case the instance's registration is lost. */
  readonly name?: string | undefined;
  /** The KAFKA_* environment variables saved from earlier starts. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** True when the last start was that of a release before 0.7.0, which has saved none. */
  readonly hasUnknownVariables?: true | undefined;
  /** The origin of these properties in messages, when it is not `--override`. */
  readonly configOrigin?: string | undefined;
  /** The variable, file or option of a compose file that sets each property, by node id. */
  readonly nodeOrigins?: Readonly<Record<number, Readonly<Record<string, string>>>> | undefined;
  /** False when the brokers serve no web UI; default true. */
  readonly hasPage?: boolean;
  /** The user's options that each node gets. */
  readonly nodeFlags?: NodeFlags | undefined;
  /** True for a test cluster, whose groups get a short heartbeat interval by default. */
  readonly isForTests?: boolean | undefined;
  /** Host names that browsers may use for the brokers, beside those of this machine. */
  readonly allowedHosts?: readonly string[];
  readonly security?: ClusterSecurity | undefined;
}

/** The address of the web UI on the first broker among some nodes. Every broker serves it unless the user turned it off. */
export function webUiUrlOf(
  { hasPage: hasWebUi, security }: ClusterSpec,
  nodes: readonly NodeSpec[],
): string | undefined {
  const broker = nodes.find(isBroker);
  if (broker === undefined || hasWebUi === false) return undefined;
  const [listener] = broker.listeners ?? [];
  const hasTls = listener?.securityProtocol.endsWith('SSL') ?? security?.tls;
  return `${hasTls ? 'https' : 'http'}://${listener?.advertisedHost ?? broker.host}:${broker.port}`;
}

/** An error in starting or managing a local cluster that the user can correct. Its message is the whole explanation. */
export class ClusterError extends Error {
  /** The build shortens the names of classes, and Node prints this one with each error. */
  static override readonly name: string = 'ClusterError';

  constructor(message: string, options?: ErrorCause) {
    super(message, options);
    this.name = 'ClusterError';
  }
}

/** Rethrows an error, wrapping a KafkaError in a ClusterError. */
export function asClusterError(error: unknown): never {
  throw error instanceof KafkaError ? hintedError(ClusterError, hintedMessageOf(error), { cause: error }) : error;
}

/** The directory has no cluster. */
export class NotFoundError extends ClusterError {}

/** A port that another process uses, or that this user may not use. */
export class PortError extends ClusterError {
  readonly port: number;
  /** A hint on how to choose another port, when that is not `--port`. The message has it too. */
  readonly alternative: string | undefined;

  constructor(port: number, message: string, hint?: string) {
    super(message);
    this.port = port;
    this.alternative = hint;
  }
}

const NODE_FILES: FilePatterns = [
  [/^data$/, DATA_DIR_FILES],
  [/^(node\.log(\.older)?|(process\.json|faults\.json|faults\.json\.applied)(\.tmp)?)$/],
  [/^server\.properties(\.tmp)?$/],
];

/** Empty for a file that cannot be read. */
function textOf(fileSystem: FileSystem, ...path: string[]): string {
  return attempt(() => fileSystem.readFile(join(...path)).toString()) ?? '';
}

function propertyIn(text: string, name: 'node.id' | 'cluster.id'): string | undefined {
  return new RegExp(`^${name}=(\\S+)$`, 'm').exec(text)?.[1];
}

/** What cluster.json says of its nodes; undefined when it cannot be read. */
function storedNodes(fileSystem: FileSystem, directory: string): { clusterId: Uuid; ids: number[] } | undefined {
  return attempt(() => {
    const { clusterId, nodes } = JSON.parse(textOf(fileSystem, directory, 'cluster.json')) as ClusterSpec;
    return { clusterId, ids: nodes.map(({ id }) => id) };
  });
}

/**
 * True when a node's properties are those of this node and this cluster. Early releases wrote no header.
 * @param clusterId undefined when it is not known
 */
function hasOwnProperties(fileSystem: FileSystem, nodeDirectory: string, id: string, clusterId?: Uuid): boolean {
  const properties = textOf(fileSystem, nodeDirectory, 'server.properties');
  if (propertyIn(properties, 'node.id') !== id) return false;
  if (clusterId === undefined || properties.startsWith(GENERATED_FILE_HEADER)) return true;
  return propertyIn(textOf(fileSystem, nodeDirectory, 'data', 'meta.properties'), 'cluster.id') === clusterId;
}

/** Tells a node's directory from one of the user's, such as `node-1` copied to `node-100`. */
function nodeDirectoryFilter(fileSystem: FileSystem, directory: string): (name: string) => boolean {
  const stored = storedNodes(fileSystem, directory);
  return (name) =>
    stored?.ids.some((id) => name === `node-${id}`) === true ||
    hasOwnProperties(fileSystem, join(directory, name), name.slice('node-'.length), stored?.clusterId);
}

/** The files of a cluster's directory. cluster.json is removed last, so that an interrupted removal can be repeated. */
const CLUSTER_FILES: FilePatterns = [
  [/^node-\d+$/, NODE_FILES, nodeDirectoryFilter],
  ...commonFiles('meta.properties'),
  [/^control-consent\.json(\.tmp)?$/],
  [/^(fault-rules\.jsonl|ottla-ephemeral\.lock)$/],
  [/^cluster\.json(\.tmp)?$/],
];

/** The default directory of the cluster, or of all compose projects. Throws ClusterError when the user has no home directory. */
export function requireDefaultDirectory(
  name: 'cluster' | 'clusters' | 'compose',
  env: Readonly<Record<string, string | undefined>>,
): string {
  const directory = defaultDirectory(name, env);
  if (directory === undefined) throw new ClusterError(NO_HOME_TEXT);
  return directory;
}

/** The paths and files of a cluster's directory. */
export class ClusterLayout {
  readonly directory: string;
  readonly fileSystem: FileSystem;

  constructor(directory: string, fileSystem: FileSystem) {
    this.directory = directory;
    this.fileSystem = fileSystem;
  }

  get specPath(): string {
    return join(this.directory, 'cluster.json');
  }

  /** The file in which `ottla compose` keeps its own data about a project. */
  get composeStatePath(): string {
    return join(this.directory, 'compose.json');
  }

  /** The file with the permission for destructive test API calls. */
  get permissionPath(): string {
    return join(this.directory, 'control-consent.json');
  }

  /** The file in which the brokers share their fault rules and count the hits. */
  get faultRulesPath(): string {
    return join(this.directory, 'fault-rules.jsonl');
  }

  /** The file that a process keeps locked while its ephemeral cluster uses this temporary directory. */
  get ephemeralLockPath(): string {
    return join(this.directory, 'ottla-ephemeral.lock');
  }

  nodeDirectory(id: number): string {
    return join(this.directory, `node-${id}`);
  }

  dataDir(id: number): string {
    return join(this.nodeDirectory(id), 'data');
  }

  /** The lock of the data directory; it holds the pid and the start time of its owner. */
  lockPath(id: number): string {
    return join(this.dataDir(id), '.lock');
  }

  propertiesPath(id: number): string {
    return join(this.nodeDirectory(id), 'server.properties');
  }

  /** The file with the node's output. */
  logPath(id: number): string {
    return join(this.nodeDirectory(id), 'node.log');
  }

  /** The file with the node's pid. */
  processPath(id: number): string {
    return join(this.nodeDirectory(id), 'process.json');
  }

  /** The file with the peers that a network partition blocks for a node. */
  faultsPath(id: number): string {
    return join(this.nodeDirectory(id), 'faults.json');
  }

  exists(): boolean {
    return this.fileSystem.exists(this.specPath);
  }

  /** Throws ClusterError when there is no cluster. */
  checkExists(): void {
    if (this.exists()) return;
    const isDefault = this.directory === defaultDirectory('cluster', process.env);
    const command = suggestedCommand('ottla start --brokers 3', isDefault ? [] : ['--data-dir', this.directory]);
    throw hintedError(
      NotFoundError,
      hintText`there is no cluster in ${this.directory}; start one with: [[${command}]]`,
    );
  }

  /** The ids of the nodes that have a directory. cluster.json need not be readable. */
  nodeIds(): number[] {
    if (!this.fileSystem.isDirectory(this.directory)) return [];
    const names = this.fileSystem.list(this.directory).filter((name) => /^node-\d+$/.test(name));
    return names
      .filter(nodeDirectoryFilter(this.fileSystem, this.directory))
      .map((name) => Number(name.slice('node-'.length)));
  }

  /** Reads cluster.json. Throws ClusterError when there is no cluster, or when another version of ottla wrote the file. */
  readSpec(): ClusterSpec {
    this.checkExists();
    let value: unknown;
    try {
      value = JSON.parse(this.fileSystem.readFile(this.specPath).toString());
    } catch {
      // The parser's error is left out, because it may quote a password.
      this.checkIsOttlaCluster();
      throw hintedError(
        ClusterError,
        hintText`${this.specPath} is not valid JSON; to delete the cluster and its data: [[${suggestedCommand('ottla cluster purge --data-dir', [this.directory])}]]`,
      );
    }
    if (isClusterSpec(value)) return migrateSpec(value);
    this.checkIsOttlaCluster();
    throw hintedError(
      ClusterError,
      hintText`${this.specPath} was not written by this version of ottla; to delete the cluster and its data: [[${suggestedCommand('ottla cluster purge --data-dir', [this.directory])}]]`,
    );
  }

  /**
   * Throws ClusterError when another program wrote cluster.json. An unreadable cluster.json is ottla's when directories of nodes
   * lie beside it.
   */
  checkIsOttlaCluster(): void {
    this.checkExists();
    if (this.nodeIds().some((id) => this.fileSystem.exists(this.propertiesPath(id)))) return;
    try {
      if (isClusterSpec(JSON.parse(this.fileSystem.readFile(this.specPath).toString()))) return;
    } catch {
      // The file is not JSON, so another program wrote it.
    }
    throw new ClusterError(`${this.specPath} is not ottla's; use another --data-dir`);
  }

  /** Removes a node's data. Throws ClusterError when a process outside this cluster uses it. */
  removeData(id: number): void {
    try {
      removeDataDir(this.fileSystem, this.dataDir(id));
    } catch (error) {
      if (!(error instanceof FileInUseError)) throw error;
      throw new ClusterError(`the data of node ${id} cannot be removed: ${error.message}`, { cause: error });
    }
  }

  /** Removes all files of a stopped node. */
  removeNode(id: number): void {
    this.removeData(id);
    removeOwnFiles(this.fileSystem, this.nodeDirectory(id), NODE_FILES);
  }

  /** Removes the cluster's files, and also the directory when it is empty then. Returns the files that are kept. */
  remove(): string[] {
    const composeFiles: FilePatterns = this.hasComposeState() ? [[/^compose\.json$/]] : [];
    return removeOwnFiles(this.fileSystem, this.directory, [...CLUSTER_FILES, ...composeFiles]);
  }

  /** Like {@link remove}, but throws ClusterError when a process outside this cluster uses the data. */
  purge(): string[] {
    for (const id of this.nodeIds()) this.removeData(id);
    return this.remove();
  }

  /** Removes the network partitions and fault rules of a stopped cluster. */
  removeFaults(): void {
    const partitionFiles = this.nodeIds().flatMap((id) => [this.faultsPath(id), `${this.faultsPath(id)}.applied`]);
    for (const path of [...partitionFiles, this.faultRulesPath])
      if (this.fileSystem.exists(path)) this.fileSystem.remove(path);
  }

  /** True when a node has a metadata log. */
  hasMetadata(): boolean {
    return this.nodeIds().some((id) => hasMetadataRecords(this.dataDir(id)));
  }

  sizeBytes(): number {
    return diskUsageBytes(this.directory, CLUSTER_FILES);
  }

  /** True when compose.json was written by `ottla compose`; it may also be a compose file of the user's. */
  hasComposeState(): boolean {
    const path = this.composeStatePath;
    return this.fileSystem.exists(path) && /^\{"keepsData":/.test(this.fileSystem.readFile(path).toString());
  }

  /** The content of compose.json; undefined for a cluster that belongs to no project. */
  readComposeState(): JsonObject | undefined {
    if (!this.hasComposeState()) return undefined;
    return parseObject(this.fileSystem.readFile(this.composeStatePath).toString()) ?? {};
  }

  /** Keeps the directory of an ephemeral cluster whose process was killed, which a later test run would remove. */
  adopt(): void {
    // The lock is in use while that process runs.
    if (this.fileSystem.exists(this.ephemeralLockPath))
      attempt(() => this.fileSystem.lock(this.ephemeralLockPath).release());
  }

  /** Throws ClusterError when a running broker has its data here. Its certificates and seeds have the names of a cluster's. */
  checkNoRunningBroker(): void {
    const lockPath = join(this.directory, '.lock');
    if (![lockPath, join(this.directory, 'meta.properties')].every((path) => this.fileSystem.exists(path))) return;
    try {
      this.fileSystem.lockExisting(lockPath).release();
    } catch (error) {
      if (!(error instanceof FileInUseError)) throw error;
      throw new ClusterError(`${this.directory} is the data directory of a running broker; use another directory`);
    }
  }

  /** True when the directory of a new node has properties or data that its start would replace, and its removal delete. */
  #hasForeignFiles(id: number, clusterId: Uuid): boolean {
    const { fileSystem } = this;
    if (textOf(fileSystem, this.propertiesPath(id)) !== '')
      return !hasOwnProperties(fileSystem, this.nodeDirectory(id), String(id), clusterId);
    const meta = textOf(fileSystem, this.dataDir(id), 'meta.properties');
    return meta !== '' && (propertyIn(meta, 'cluster.id') !== clusterId || propertyIn(meta, 'node.id') !== String(id));
  }

  /** Throws ClusterError when the directory of a new node is taken. */
  writeSpec(spec: ClusterSpec): void {
    const storedIds = storedNodes(this.fileSystem, this.directory)?.ids ?? [];
    const taken = spec.nodes.find(({ id }) => !storedIds.includes(id) && this.#hasForeignFiles(id, spec.clusterId));
    if (taken !== undefined)
      throw new ClusterError(
        `${this.nodeDirectory(taken.id)} has files that do not belong to node ${taken.id}; move the directory away`,
      );
    const isNew = !this.fileSystem.exists(this.directory);
    this.fileSystem.makeDirectory(this.directory);
    if (isNew && spec.security?.users.length) this.fileSystem.restrictToOwner?.(this.directory);
    this.fileSystem.writeFileAtomically(this.specPath, `${JSON.stringify(spec, null, 2)}\n`, OWNER_ONLY);
  }
}

/** Release 0.3.0 stored `--like-kafka` in a field of its own. */
function migrateSpec({ isLikeKafka, ...spec }: ClusterSpec & { readonly isLikeKafka?: boolean }): ClusterSpec {
  return isLikeKafka === true ? { ...spec, nodeFlags: { '--like-kafka': true } } : spec;
}

export function isClusterSpec(value: unknown): value is ClusterSpec {
  if (typeof value !== 'object' || value === null) return false;
  const spec = value as Partial<ClusterSpec>;
  return (
    spec.version === 1 &&
    typeof spec.clusterId === 'string' &&
    isUuid(spec.clusterId) &&
    Array.isArray(spec.nodes) &&
    spec.nodes.length > 0 &&
    typeof spec.replicationFactor === 'number' &&
    typeof spec.overrides === 'object'
  );
}

/**
 * The newest mtime of any log segment in the data directories. Records, offsets, topics and configs are all stored in
 * logs. Undefined when a directory cannot be read.
 */
export function lastWriteMs(dataDirs: readonly string[]): number | undefined {
  try {
    return dataDirs
      .flatMap((directory) =>
        readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name)),
      )
      .filter((path) => path.endsWith('.log'))
      .reduce((last, path) => Math.max(last, statSync(path).mtimeMs), 0);
  } catch {
    return undefined;
  }
}
