/**
 * Finds the clusters whose brokers are all down, and tells those that have died from those that were stopped. The
 * evidence is the `.lock` of a data directory, which every release removes in a shutdown.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { groupBy } from '../common/base/get-or-insert.ts';
import { hasOttlaLock, removeStaleLock } from '../common/base/system/files/file-lock.ts';
import type { DownInstance } from './current-instance.ts';
import { type InstanceNode, instanceOf, isAlive, type LocalInstance } from './instance.ts';
import { listDirectory, readInstanceRecords } from './instance-records.ts';
import { localInstances } from './instances.ts';
import { areInOneCluster } from './node-groups.ts';
import { readNode } from './nodes.ts';
import { FEW_RECORDS, type RecordSummary, recordSummaries } from './record-index.ts';
import { DEFAULT_PORT, isDefaultPort, type LocalCluster } from './running-clusters.ts';
import { isStillRunning } from './running-nodes.ts';

export interface DownCluster extends DownInstance {
  readonly instance: LocalInstance;
}

const modifiedAtMs = (path: string): number => attempt(() => statSync(path, { throwIfNoEntry: false })?.mtimeMs) ?? 0;

/** The lock files that a node without a process has left. A missing node's directory may hold another cluster by now. */
function staleLocksOf({ dataDirs, isMissing }: InstanceNode): string[] {
  return isMissing ? [] : dataDirs.map((directory) => join(directory, '.lock')).filter(hasOttlaLock);
}

export const hasDied = ({ isRunning, nodes }: LocalInstance): boolean =>
  !isRunning && nodes.some((node) => staleLocksOf(node).length > 0);

/** Records that the user has stopped a node that had died, or that had to be killed. Never throws. */
export function markAsStopped(node: InstanceNode): void {
  // The lock file also marks the directory of an ephemeral broker for removal.
  if (!node.entry?.isEphemeral) staleLocksOf(node).forEach(removeStaleLock);
}

function downCluster(instance: LocalInstance, brokers: readonly InstanceNode[]): DownCluster {
  const locks = brokers.flatMap(staleLocksOf);
  const stopTimeOf = ({ isMissing, entry, dataDirs }: InstanceNode): number[] =>
    isMissing ? [entry?.startedAtMs ?? 0] : dataDirs.map(modifiedAtMs);
  return {
    instance,
    hasDied: locks.length > 0,
    hasDefaultPort: brokers.some(({ address, ports }) => isDefaultPort(address, ports)),
    // A start writes the lock file, and a stop changes the directory by removing it.
    atMs: locks.length > 0 ? Math.min(...locks.map(modifiedAtMs)) : Math.max(...brokers.flatMap(stopTimeOf)),
  };
}

/** The few stopped instances that may come before the running ones. There may be thousands of others. */
function possibleRivals(running: readonly LocalCluster[], env: NodeJS.ProcessEnv): LocalInstance[] {
  const newestMs = Math.max(...running.map(({ sinceMs }) => sinceMs));
  const where = ({ kind, directory, ports, startedAtMs }: RecordSummary): boolean => {
    const hasDefaultPort = ports.includes(DEFAULT_PORT);
    // The record of a cluster does not tell its last start.
    if (kind === 'broker' && !hasDefaultPort && startedAtMs < newestMs) return false;
    if (!existsSync(directory)) return false;
    const dataDirs = kind === 'broker' ? [directory] : listDirectory(directory).map((path) => join(path, 'data'));
    return dataDirs.some(
      (path) => existsSync(join(path, '.lock')) || (hasDefaultPort && modifiedAtMs(path) > newestMs),
    );
  };
  return localInstances(env, { where, limit: FEW_RECORDS });
}

/**
 * The killed ephemeral brokers, which no list has, and the last broker on port 9092, whose data a test may have deleted. Nothing
 * tells then whether it has died.
 */
function unlistedBrokers(env: NodeJS.ProcessEnv): LocalInstance[] {
  const summaries = recordSummaries(env);
  const owner = summaries.find(({ kind, ports }) => kind === 'broker' && ports.includes(DEFAULT_PORT));
  const unlisted = summaries.filter((each) => each.isEphemeral || (each === owner && !existsSync(each.directory)));
  return readInstanceRecords(env, unlisted).flatMap(({ name, directory, node }) =>
    node && !isStillRunning(node) ? instanceOf(name, 'broker', [readNode(directory, node)]) : [],
  );
}

export function downClusters(running: readonly LocalCluster[], env: NodeJS.ProcessEnv): DownCluster[] {
  if (running.length === 0 || running.some(({ portClaim }) => portClaim === 'listens')) return [];
  // KRaft nodes that were started one by one are instances of their own.
  const isServed = ({ entry }: InstanceNode): boolean =>
    running.some(({ brokers }) => brokers.some((broker) => entry && areInOneCluster(entry, broker)));
  return [...possibleRivals(running, env), ...unlistedBrokers(env)].flatMap((instance) => {
    const brokers = instance.nodes.filter(({ roles }) => roles.includes('broker'));
    return [...groupBy(brokers, ({ clusterId }) => clusterId).values()]
      .filter((cluster) => !cluster.some((node) => isAlive(node) || isServed(node)))
      .map((cluster) => downCluster(instance, cluster));
  });
}
