/**
 * Finds the running nodes of releases before 0.6.0 that were started with another TMPDIR, and so have no process
 * registry entry that this process can see. The lock file of a data directory names the process that uses it.
 */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { holdsLock } from '../common/base/system/processes/lock-holder.ts';
import { bootId, pidNamespace } from '../common/base/system/processes/proc-files.ts';
import { isPidInUse, type ProcessIdentity } from '../common/base/system/processes/process-identity.ts';
import type { ClusterSpec } from '../local/cluster/layout.ts';
import { FEW_RECORDS, type RecordSummary, summariesWith } from './record-index.ts';

/** The process of an earlier release that uses a data directory. */
export interface LegacyNode extends ProcessIdentity {
  readonly dataDir: string;
  /** When it wrote the lock file. */
  readonly startedAtMs: number;
}

type LockFile = ProcessIdentity & Partial<Record<'version' | 'boot' | 'pidNamespace', string>>;

const readJson = <T>(path: string): T | undefined =>
  existsSync(path) ? attempt((): T => JSON.parse(readFileSync(path, 'utf8'))) : undefined;

function childrenOf(directory: string | undefined): string[] {
  if (directory === undefined || !existsSync(directory)) return [];
  return (attempt(() => readdirSync(directory)) ?? []).map((name) => join(directory, name));
}

/** Among many records, only the two latest clusters are searched, and those that no later release has seen. */
function clustersToSearch(env: NodeJS.ProcessEnv, summaries: readonly RecordSummary[]): string[] {
  const isFew = summaries.length <= FEW_RECORDS;
  const recorded = summariesWith(summaries, 'isBroker', [false]).filter(
    ({ ports }, i) => isFew || i < 2 || ports.length === 0,
  );
  return [
    ...(isFew ? childrenOf(defaultDirectory('compose', env)) : []),
    ...recorded.map(({ directory }) => directory),
  ];
}

/** @param knownPids the processes that need not be looked at */
export function findLegacyNodes(
  env: NodeJS.ProcessEnv,
  summaries: readonly RecordSummary[],
  knownPids: readonly number[],
): LegacyNode[] {
  const clusters = [defaultDirectory('cluster', env), ...clustersToSearch(env, summaries)];
  const nodes = [...new Set(clusters)].flatMap(childrenOf).filter((path) => /[\\/]node-\d+$/.test(path));
  return [defaultDirectory('broker', env) ?? [], nodes.map((node) => join(node, 'data'))].flat().flatMap((dataDir) => {
    const path = join(dataDir, '.lock');
    const lock = readJson<LockFile>(path);
    if (!lock || lock.version !== undefined || knownPids.includes(lock.pid) || !isPidInUse(lock.pid)) return [];
    if (lock.boot !== bootId() || lock.pidNamespace !== pidNamespace() || !holdsLock(lock.pid, path)) return [];
    const startedAtMs = attempt(() => statSync(path).mtimeMs);
    return startedAtMs === undefined ? [] : { pid: lock.pid, startedAt: lock.startedAt, dataDir, startedAtMs };
  });
}

/** The fields of a node's entry that its cluster.json provides; undefined for a single broker. */
export function fieldsFromCluster({ dataDir }: LegacyNode) {
  const directory = dirname(dirname(dataDir));
  return attempt(() => {
    const spec = readJson<ClusterSpec>(join(directory, 'cluster.json'));
    const node = spec?.nodes.find(({ id }) => join(directory, `node-${id}`, 'data') === dataDir);
    if (spec === undefined || node === undefined) return undefined;
    const { id, roles, host, port, controllerPort, internalPort } = node;
    return {
      nodeId: id,
      roles,
      clusterId: spec.clusterId,
      bootstrapServers: `${host}:${port ?? controllerPort}`,
      internalAddress: internalPort === undefined ? undefined : `${host}:${internalPort}`,
      commandConfig: join(directory, 'client.properties'),
    };
  });
}

/**
 * The fields of a single broker's entry. Its address is not on disk, so it gets no role: it can only be listed and
 * stopped.
 */
export function fieldsFromDataDir({ dataDir }: LegacyNode) {
  const text = attempt(() => readFileSync(join(dataDir, 'meta.properties'), 'latin1')) ?? '';
  const [, clusterId] = /^cluster\.id=(\S+)/m.exec(text) ?? [];
  const nodeId = Number(/^node\.id=(\d+)/m.exec(text)?.[1] ?? 0);
  return clusterId === undefined ? undefined : { nodeId, roles: [], clusterId, bootstrapServers: '' };
}
