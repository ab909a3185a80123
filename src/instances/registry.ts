/**
 * Keeps the instance records in sync with the local brokers and clusters. A record is the file with an instance's name,
 * data directory and start options.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { systemClock } from '../common/base/clock.ts';
import { attempt } from '../common/base/errors.ts';
import { parseObject } from '../common/base/json-object.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { removeLog } from '../common/base/system/files/log-file.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { processScope, removeAbandonedScopes } from '../common/base/system/files/runtime-directory.ts';
import { hasDataDirFiles } from '../common/base/system/files/safe-removal.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { environmentOf } from '../common/base/system/processes/proc-files.ts';
import { readTextFile } from '../common/base/text/decode.ts';
import { ClusterError, ClusterLayout } from '../local/cluster/layout.ts';
import type { InstanceNode, LocalInstance, ManagedCluster } from './instance.ts';
import { clustersOf, isStaleInstance, restrictToDirectory } from './instance.ts';
import {
  canonicalDirectory,
  findInstanceRecord,
  hasData,
  type InstanceRecord,
  readClusterId,
  readInstanceRecords,
  removeInstanceRecords,
  writeInstanceRecord,
} from './instance-records.ts';
import { type InstanceSelection, localInstances, nameOfDirectory, readInstances } from './instances.ts';
import { lacksVariables, variablesToStore } from './options/last-start.ts';
import { legacyVariables } from './options/legacy-variables.ts';
import { recordSummaries, summariesWith } from './record-index.ts';
import { adoptNode, isStillRunning, type RunningNode, startedNodes } from './running-nodes.ts';
import { syncUptimes } from './uptime.ts';

function logOfName(name: string, env: NodeJS.ProcessEnv): string | undefined {
  const parent = defaultDirectory('logs', env);
  return parent && join(parent, `${name}.log`);
}

/** False for the log in LOG_DIR, which other nodes may share. */
function isOwnLog(path: string | undefined, env: NodeJS.ProcessEnv): path is string {
  return path !== undefined && dirname(path) === defaultDirectory('logs', env);
}

/** The log of a broker; undefined without a home directory. It keeps its last one, unless 0.6.0 has given that to another broker too. */
export function brokerLogPath(name: string, last: string | undefined, env: NodeJS.ProcessEnv): string | undefined {
  const canReuse = isOwnLog(last, env) && usedLogs([last], env).filter((path) => path === last).length < 2;
  return canReuse ? last : logOfName(name, env);
}

/** The logs of those records that may have one of these. */
function usedLogs(paths: readonly string[], env: NodeJS.ProcessEnv) {
  const names = new Set(paths.map((path) => basename(path)));
  const users = recordSummaries(env).filter(({ name, logName = `${name}.log` }) => names.has(logName));
  return readInstanceRecords(env, users).map(({ node }) => node?.logPath);
}

/** Removes the records of some instances, and the logs of their brokers that no other broker has taken over. */
export function unregisterInstances(records: readonly InstanceRecord[], env: NodeJS.ProcessEnv): void {
  if (records.length === 0) return;
  removeInstanceRecords(records, env);
  const logs = records
    .flatMap(({ name, node }) => [node?.logPath, logOfName(name, env)])
    .filter((path) => isOwnLog(path, env));
  const used = new Set(usedLogs(logs, env));
  for (const path of new Set(logs)) if (!used.has(path)) removeLog(path);
}

export function unregisterInstance(record: InstanceRecord, env: NodeJS.ProcessEnv): void {
  unregisterInstances([record], env);
}

/** The records with this name whose data is missing. */
function missingRecords(name: string, env: NodeJS.ProcessEnv): InstanceRecord[] {
  const namesakes = summariesWith(recordSummaries(env), 'name', [name]).filter((summary) => summary.name === name);
  return readInstanceRecords(env, namesakes).filter((record) => !hasData(record));
}

/** Removes the records with this name whose data is missing, so that the name can be reused. */
export function unregisterMissing(name: string, env: NodeJS.ProcessEnv): void {
  attempt(() => unregisterInstances(missingRecords(name, env), env));
}

/** Points an instance's record at its new data directory, after the user has moved or renamed it. */
export function relocateInstance(name: string, path: string, env: NodeJS.ProcessEnv): void {
  const [record] = missingRecords(name, env);
  if (record === undefined) return;
  const { node, cluster } = record;
  const directory = realDirectory(path);
  const spec = attempt(() => new ClusterLayout(directory, nodeFileSystem).readSpec());
  const isSame = node ? readClusterId(directory) === node.clusterId : spec && spec.clusterId === cluster?.clusterId;
  // The nodes of one cluster share its id.
  if (!isSame || findInstanceRecord(directory, env) !== undefined) return;
  const dataDirs = [path, ...(node?.dataDirs?.slice(1) ?? [])];
  writeInstanceRecord(
    { ...record, directory, ...(node ? { node: { ...node, dataDir: path, dataDirs } } : { path }) },
    env,
  );
  removeInstanceRecords([record], env);
}

/** True while a node has a process registry entry, which may be from another machine or container. */
function hasEntry({ scope, pid }: RunningNode, env: NodeJS.ProcessEnv): boolean {
  return scope !== undefined && existsSync(join(defaultDirectory('run', env) ?? '', scope, `${pid}.json`));
}

/** True when a directory has files of a broker, and not those of another cluster. */
function hasRemains(dataDir: string, { clusterId }: InstanceNode): boolean {
  const found = readClusterId(dataDir);
  return found === undefined ? hasDataDirFiles(nodeFileSystem, dataDir) : found === (clusterId ?? found);
}

/** True for an instance that has no data in any of its directories, and does not run, not even in another container. */
export function isAbandoned(instance: LocalInstance, env: NodeJS.ProcessEnv): boolean {
  const mayRunElsewhere = ({ entry }: InstanceNode): boolean =>
    !!entry && entry.scope !== processScope() && hasEntry(entry, env);
  const isLeft = (node: InstanceNode): boolean =>
    mayRunElsewhere(node) || node.dataDirs.some((each) => existsSync(each) && hasRemains(each, node));
  return isStaleInstance(instance) && !instance.nodes.some(isLeft);
}

/**
 * Removes the records of ephemeral brokers that were killed. All other instances stay until they are purged. Never
 * throws.
 */
export function unregisterDeadEphemeral(env: NodeJS.ProcessEnv): void {
  removeAbandonedScopes(env, systemClock.nowMs());
  const ephemeral = readInstanceRecords(
    env,
    recordSummaries(env).filter(({ isEphemeral }) => isEphemeral),
  );
  const running = ephemeral.length === 0 ? [] : startedNodes(env);
  const runs = (node: RunningNode): boolean =>
    running.some(({ pid }) => pid === node.pid) || hasEntry(node, env) || isStillRunning(node);
  // In a read-only home directory the record stays, and the list leaves it out.
  attempt(() =>
    unregisterInstances(
      ephemeral.filter(({ node }) => node?.isEphemeral && !runs(node)),
      env,
    ),
  );
}

/**
 * Backfills the record of a broker of an earlier release, and returns true if it did. Current brokers write their own.
 */
function syncBroker(node: InstanceNode, record: InstanceRecord | undefined, env: NodeJS.ProcessEnv): boolean {
  const { name = '', directory, entry, lastStart } = node;
  if (!entry?.dataDir || entry.roles.length === 0 || entry.isStarting) return false;
  if (record === undefined)
    return !entry.isEphemeral && writeInstanceRecord({ name, directory, node: { ...entry, name } }, env);
  const variables = lastStart && !lastStart.environment && node.pid && environmentOf(node.pid);
  if (!variables || lacksVariables(lastStart, variables)) return false;
  const environment = variablesToStore(variables, lastStart.hasSecrets);
  return writeInstanceRecord({ ...record, start: { ...lastStart, environment } }, env);
}

/**
 * True for a JSON file that is missing, zeroed or truncated. A user's edit with a syntax error must not be overwritten.
 */
function isMissingOrTruncated(file: string): boolean {
  const text = attempt(() => readTextFile(file)) ?? '';
  return parseObject(text) === undefined && !/\n\}\s*$/.test(text);
}

/** Copies the options of a cluster to its record, and back to a file that is missing or truncated. */
function syncCluster(
  instance: LocalInstance,
  cluster: ManagedCluster,
  former: InstanceRecord | undefined,
  env: NodeJS.ProcessEnv,
): void {
  const { name, kind, clusterId, bootstrapServers, isMissing, nodes } = restrictToDirectory(
    instance,
    cluster.layout.directory,
  );
  const { layout, path, spec: stored, composeNotes, allowControl } = cluster;
  if (isMissing || kind === 'broker') return;
  // Earlier releases stored neither of these in cluster.json.
  const backfilled = {
    ...(stored && legacyVariables(stored, nodes, former?.clusterOptions !== undefined)),
    ...(!stored?.name && kind === 'cluster' && name !== nameOfDirectory(layout.directory, env) && { name }),
  };
  const spec = stored && Object.keys(backfilled).length > 0 ? { ...stored, ...backfilled } : stored;
  // A purge removes the data first, and is not undone here.
  if (nodes.some(({ dataDirs }) => dataDirs.some(existsSync)))
    attempt(() => {
      if (spec && (spec !== stored || isMissingOrTruncated(layout.specPath))) layout.writeSpec(spec);
      if (composeNotes?.['serviceNames'] && isMissingOrTruncated(layout.composeStatePath))
        nodeFileSystem.writeFileAtomically(layout.composeStatePath, JSON.stringify(composeNotes));
    });
  const clusterOptions = { spec, composeNotes, allowControl };
  const isOutdated = former
    ? spec && JSON.stringify(former.clusterOptions) !== JSON.stringify(clusterOptions)
    : layout.exists();
  const summary = { kind, clusterId, bootstrapServers };
  if (isOutdated)
    writeInstanceRecord({ name, directory: layout.directory, path, cluster: summary, clusterOptions }, env);
}

/**
 * Lists the instances, and brings their records up to date, so that each keeps its name and options. Never throws.
 * @param selection as for {@link localInstances}
 */
export function syncInstances(env: NodeJS.ProcessEnv, selection?: InstanceSelection): LocalInstance[] {
  unregisterDeadEphemeral(env);
  const running = startedNodes(env);
  for (const node of running) adoptNode(node, env);
  syncUptimes(env, running);
  const { instances: all, records } = readInstances(env, selection);
  for (const instance of all)
    for (const cluster of clustersOf(instance))
      syncCluster(instance, cluster, records.get(cluster.layout.directory), env);
  const completed = all
    .flatMap(({ nodes }) => nodes)
    .filter((node) => !node.cluster && syncBroker(node, records.get(node.directory), env));
  return completed.length > 0 ? localInstances(env, selection) : all;
}

/** The instance of a cluster's directory, with only the nodes there. The cluster of a test gets no record by this. */
export function findInstanceIn(path: string, env: NodeJS.ProcessEnv): LocalInstance | undefined {
  const directory = canonicalDirectory(path, env);
  const isThere = ({ nodes }: LocalInstance): boolean =>
    nodes.some((node) => node.cluster && node.directory === directory);
  const instance =
    syncInstances(env, { directories: [path] }).find(isThere) ??
    (existsSync(path) ? localInstances(env, { newClusters: [path] }).find(isThere) : undefined);
  return instance && restrictToDirectory(instance, directory);
}

/** Like {@link findInstanceIn}, but throws ClusterError. */
export function instanceIn(path: string, env: NodeJS.ProcessEnv): LocalInstance {
  const instance = findInstanceIn(path, env);
  if (instance !== undefined) return instance;
  new ClusterLayout(path, nodeFileSystem).checkIsOttlaCluster();
  throw new ClusterError(`the cluster in ${path} cannot be read`);
}
