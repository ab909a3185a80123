/**
 * The registry of running node processes. Each node writes an entry into the runtime directory, and a copy into the
 * temporary directory. Releases before 0.6.0 use only the latter, which survives the deletion of the data home (ottla's
 * per-user data directory). Every client command loads this file.
 */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { packageVersion } from '../common/base/package-version.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import {
  dataHome,
  processScope,
  removeRuntimeFile,
  runtimeDirectories,
  writeRuntimeState,
} from '../common/base/system/files/runtime-directory.ts';
import {
  defaultDirectory,
  isPrivateDirectory,
  userTemporaryDirectory,
} from '../common/base/system/files/user-directories.ts';
import { holdsLock } from '../common/base/system/processes/lock-holder.ts';
import { networkNamespace } from '../common/base/system/processes/proc-files.ts';
import {
  findProcess,
  identifySelf,
  identityAt,
  isPidInUse,
  isSameProcess,
  type ProcessIdentity,
} from '../common/base/system/processes/process-identity.ts';
import { fieldsFromCluster, fieldsFromDataDir, findLegacyNodes, type LegacyNode } from './legacy-nodes.ts';
import { mayRun, recordSummaries } from './record-index.ts';

/** A node that runs on this machine, described by the entry that its own process wrote. */
export interface RunningNode extends ProcessIdentity {
  readonly nodeId: number;
  /** The roles of the node: `broker`, `controller`. */
  readonly roles: readonly string[];
  /** The address for clients; meaningless when the node is only a controller. */
  readonly bootstrapServers: string;
  /** The cluster that the node belongs to. */
  readonly clusterId: string;
  readonly startedAtMs: number;
  /** The node's first data directory. */
  readonly dataDir?: string;
  /** The path of the client.properties that ottla writes for `--user` and `--tls`. The file may be missing. */
  readonly commandConfig?: string | undefined;
  /** The address that this file is for, when it is not `bootstrapServers`: a compose project has a listener for ottla alone. */
  readonly internalAddress?: string | undefined;
  /** The addresses of all listeners for clients. */
  readonly addresses?: readonly string[];
  /** All ports on which it listens, also for controllers and HTTP. Releases before 0.6.0 wrote none. */
  readonly ports?: readonly number[];
  /** The name in `ottla ps` of a broker that belongs to no cluster's directory. Earlier releases wrote none. */
  readonly name?: string | undefined;
  /** All data directories, also that of the metadata. */
  readonly dataDirs?: readonly string[] | undefined;
  readonly isEphemeral?: boolean | undefined;
  readonly isDetached?: boolean | undefined;
  readonly logPath?: string | undefined;
  /** The real path of the properties file with which the node was started. Releases before 0.6.0 wrote none. */
  readonly configFile?: string | undefined;
  /** The servers of `zookeeper.connect`, each with the chroot. */
  readonly zooKeeper?: readonly string[] | undefined;
  /** The addresses of the controllers, for a node that was started from its own properties. */
  readonly quorum?: readonly string[] | undefined;
  /** The address of the web UI. */
  readonly url?: string | undefined;
  readonly registryUrl?: string | undefined;
  /** True until the node is ready. It may wait for its controllers for a long time. */
  readonly isStarting?: boolean;
  /** The network namespace of its port: containers that share a directory have separate ports. Empty when unknown. */
  readonly network: string;
  /** The version of ottla that runs the node. Releases before 0.6.0 wrote neither this field nor the following ones. */
  readonly version?: string | undefined;
  /** The {@link processScope} in which `pid` is valid. */
  readonly scope?: string | undefined;
  readonly host?: string | undefined;
  /** The {@link dataHome} to whose registry the node belongs. */
  readonly home?: string | undefined;
}

/** The variable in which `ottla exec` gives its command the id of its cluster. */
export const EXEC_CLUSTER_VARIABLE = 'OTTLA_EXEC_CLUSTER_ID';
/** The variable with the directory of that cluster. */
export const EXEC_DIRECTORY_VARIABLE = 'OTTLA_EXEC_CLUSTER_DIR';

/** The maximum number of files to read in a directory. A command must start quickly, no matter how many there are. */
const MAX_FILES = 500;

/** True when an entry has the fields that every release writes. */
export function isNodeEntry(entry: Partial<RunningNode> | null | undefined): entry is RunningNode {
  if (!entry) return false;
  const numbers = [entry.pid, entry.nodeId, entry.startedAtMs];
  const texts = [entry.startedAt, entry.bootstrapServers, entry.clusterId, entry.network];
  return (
    numbers.every((value) => typeof value === 'number') &&
    texts.every((value) => typeof value === 'string') &&
    Array.isArray(entry.roles)
  );
}

/** Empty for a file that has just been removed, or truncated by a full disk. */
const readObject = <T>(path: string): Partial<T> => attempt(() => JSON.parse(readFileSync(path, 'utf8'))) ?? {};

/** The valid entries in a directory that no other user can write to. */
function entriesIn(directory: string): [path: string, entry: RunningNode][] {
  const names = attempt(() => (isPrivateDirectory(directory) ? readdirSync(directory) : [])) ?? [];
  const paths = names
    .filter((name) => name.endsWith('.json'))
    .slice(0, MAX_FILES)
    .map((name) => join(directory, name));
  return paths.flatMap((path) => {
    const entry = readObject<RunningNode>(path);
    return isNodeEntry(entry) ? [[path, entry]] : [];
  });
}

/** The command line of a broker. */
const BROKER_COMMAND = /ottla\S* serve(?: |$)|server-start/;

/** The data directories that a node may have. The entries of releases before 0.3.0 do not name it. */
function dataDirsOf({ dataDir, commandConfig, nodeId }: RunningNode, env: NodeJS.ProcessEnv): string[] {
  if (dataDir !== undefined) return [dataDir];
  if (commandConfig === undefined) return [defaultDirectory('broker', env) ?? []].flat();
  return [dirname(commandConfig), join(dirname(commandConfig), `node-${nodeId}`, 'data')];
}

/** False for the entry of another container, machine or boot, whose process and ports are not visible here. */
function isVisible({ scope = processScope(), network }: RunningNode): boolean {
  return scope === processScope() && network === networkNamespace();
}

/** Whether a node is running; undefined when that cannot be determined. */
function isRunning(node: RunningNode, env: NodeJS.ProcessEnv): boolean | undefined {
  // Outside Linux, another host name means a renamed machine, or one that shares the home directory.
  if (node.network === '' && (node.host ?? hostname()) !== hostname())
    return (isBrokerProcess(node) && isSameProcess(node)) || undefined;
  const found = findProcess(node);
  if (found === undefined || found.isVerified) return found !== undefined;
  if (found.commandLine !== undefined) {
    if (!BROKER_COMMAND.test(found.commandLine)) return false;
    // A broker with this id is the entry's broker when it started before the entry was written.
    const writer = findProcess(identityAt(node.pid, node.startedAtMs));
    if (writer === undefined || writer.isVerified) return writer !== undefined;
  }
  return dataDirsOf(node, env).some((directory) => holdsLock(node.pid, join(directory, '.lock'))) || undefined;
}

/**
 * True when it is safe to signal the process of a running node. An entry may predate the last boot, after which both
 * the pid and the start time in ticks can recur. So the command line must match too, where the OS exposes it.
 */
export function isBrokerProcess(node: RunningNode): boolean {
  const found = findProcess(node);
  return found !== undefined && / serve(?: |$)|server-start/.test(found.commandLine ?? ' serve');
}

/**
 * True when the node in an instance's record is verified to be running. A record outlives its process, and may be from
 * another machine.
 */
export function isStillRunning(node: RunningNode): boolean {
  return isVisible(node) && isPidInUse(node.pid) && holdsLock(node.pid, join(node.dataDir ?? '', '.lock'));
}

/** The directory of the cluster to which a node's data directory would belong by its name. */
export function clusterDirectoryOf(dataDir: string): string | undefined {
  return /^(.+)[\\/]node-\d+[\\/]data$/.exec(dataDir)?.[1];
}

/** Those of {@link startedNodes} that are ready. */
export function runningNodes(env: NodeJS.ProcessEnv): RunningNode[] {
  return startedNodes(env).filter(({ isStarting }) => isStarting !== true);
}

/** The one of {@link startedNodes} that has a port for clients. */
export function nodeOnPort(port: number, env: NodeJS.ProcessEnv): RunningNode | undefined {
  return startedNodes(env).find(({ addresses = [], bootstrapServers }) =>
    [bootstrapServers, ...addresses].some((address) => address.endsWith(`:${port}`)),
  );
}

const DATA_HOME_PATTERN = /^(.+[\\/]ottla)[\\/](?:broker$|(?:brokers|cluster|compose|logs)[\\/])/;

/** False for the node of another data home. An entry of an earlier release shows its data home only in its paths. */
function belongsTo(home: string, node: RunningNode): boolean {
  if (node.home !== undefined) return node.home === home;
  const [, nodeHome] = DATA_HOME_PATTERN.exec(node.logPath ?? node.dataDir ?? '') ?? [];
  const hasRegistry = nodeHome !== undefined && /[\\/]\.local[\\/]share[\\/]ottla$/.test(nodeHome);
  return (
    nodeHome === undefined ||
    realDirectory(nodeHome) === home ||
    !(hasRegistry || existsSync(join(nodeHome, 'instances')))
  );
}

/** The entries of this data home that this process can verify. The copies in the temporary directory come last. */
function visibleEntries(env: NodeJS.ProcessEnv): [path: string, entry: RunningNode][] {
  const home = dataHome(env);
  const copies = entriesIn(userTemporaryDirectory('running', env)).filter(([, node]) => belongsTo(home, node));
  return [...runtimeDirectories(env).flatMap(entriesIn), ...copies].filter(([, node]) => isVisible(node));
}

/** The entry of a node of an earlier release: its own, if it was started without TMPDIR, or else one from the files in its directory. */
function legacyEntry(node: LegacyNode): RunningNode | [] {
  const inTmp = entriesIn(userTemporaryDirectory('running', { TMPDIR: '/tmp' }));
  const [, entry] = inTmp.find(([, { pid, startedAt }]) => pid === node.pid && startedAt === node.startedAt) ?? [];
  if (entry !== undefined) return isVisible(entry) ? { dataDir: node.dataDir, ...entry } : [];
  const fields = fieldsFromCluster(node) ?? fieldsFromDataDir(node);
  return fields === undefined ? [] : { ...node, ...fields, scope: processScope(), network: networkNamespace() };
}

/** The nodes of this data home that are verified to be running on this machine. Removes stale entries. Never throws. */
export function startedNodes(env: NodeJS.ProcessEnv): RunningNode[] {
  const nodes: RunningNode[] = [];
  const isNew = (node: RunningNode): boolean =>
    !nodes.some(
      ({ pid, clusterId, bootstrapServers }) =>
        pid === node.pid && clusterId === node.clusterId && bootstrapServers === node.bootstrapServers,
    );
  for (const [path, node] of visibleEntries(env)) {
    if (!isNew(node)) continue;
    const runs = attempt(() => isRunning(node, env));
    if (runs === true) nodes.push(node);
    else if (runs === false) attempt(() => rmSync(path, { force: true }));
  }
  // A broker of 0.5.0 that was started with another TMPDIR has only its record.
  const summaries = recordSummaries(env);
  const isUnknown = ({ pid }: { readonly pid: number }): boolean => !nodes.some((known) => known.pid === pid);
  for (const { file } of mayRun(summaries).filter((each) => each.process && isUnknown(each.process))) {
    const { node } = readObject<{ node: RunningNode }>(join(defaultDirectory('instances', env) ?? '', file));
    if (isNodeEntry(node) && node.isStarting !== true && isUnknown(node) && isStillRunning(node)) nodes.push(node);
  }
  const completePids = nodes.flatMap(({ pid, dataDir }) => (dataDir === undefined ? [] : pid));
  const legacyNodes = findLegacyNodes(env, summaries, completePids);
  // The entries of releases before 0.3.0 lack the data directory.
  const completed = (node: RunningNode): RunningNode => ({
    ...legacyNodes.find(({ pid }) => pid === node.pid),
    ...node,
  });
  return [...nodes.map(completed), ...legacyNodes.filter(isUnknown).flatMap(legacyEntry)];
}

function writeEntry(directory: string, node: RunningNode): string {
  const path = join(directory, `${node.pid}.json`);
  writeFileSync(`${path}.${process.pid}`, JSON.stringify(node));
  renameSync(`${path}.${process.pid}`, path);
  return path;
}

/** Copies the entry of a node of an earlier release into the runtime directory, where every shell finds it. Never throws. */
export function adoptNode(node: RunningNode, env: NodeJS.ProcessEnv): void {
  if (node.scope !== undefined || node.isStarting === true) return;
  const entry = { ...node, scope: processScope(), host: hostname(), home: dataHome(env) };
  attempt(() => writeRuntimeState(env, (directory) => writeEntry(directory, entry)));
}

type NodeFields = Omit<RunningNode, keyof ProcessIdentity | 'network'>;

export function entryOfThisProcess(node: NodeFields): RunningNode {
  const origin = { network: networkNamespace(), version: packageVersion(), scope: processScope(), host: hostname() };
  return { ...identifySelf(), ...node, ...origin };
}

/**
 * Registers this process as a node, so that commands find it without an address. Returns the function that removes the entry.
 * A failure is ignored: the user can still type the address.
 */
export function registerNode(env: NodeJS.ProcessEnv, node: NodeFields): () => void {
  const entry = { ...entryOfThisProcess(node), home: dataHome(env) };
  const temporary = userTemporaryDirectory('running', env);
  attempt(() => mkdirSync(temporary, { mode: 0o700 }));
  const paths = [
    attempt(() => writeRuntimeState(env, (directory) => writeEntry(directory, entry))),
    attempt(() => (isPrivateDirectory(temporary) ? writeEntry(temporary, entry) : undefined)),
  ];
  // Only the pids are checked here, because full verification may spawn a process and slow down startup.
  for (const [path, { pid, host = entry.host }] of visibleEntries(env))
    if (host === entry.host && !isPidInUse(pid)) attempt(() => rmSync(path, { force: true }));
  return () => {
    for (const path of paths) if (path !== undefined) attempt(() => removeRuntimeFile(path));
    // This fails while other nodes have entries there.
    attempt(() => rmdirSync(temporary));
  };
}
