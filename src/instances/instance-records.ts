/**
 * The records of the brokers and clusters that this user has started: one private file for each data directory. They let ottla find
 * a stopped one in any directory, and keep its name.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { parseObject } from '../common/base/json-object.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { OWNER_ONLY } from '../common/base/system/files/safe-removal.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { isUuid } from '../common/base/uuid.ts';
import { metaPropertiesIn } from '../common/configs/log-dirs.ts';
import { isClusterSpec } from '../local/cluster/layout.ts';
import type { ClusterOptions } from './instance.ts';
import type { LastStart } from './options/last-start.ts';
import { isNodeEntry, type RunningNode } from './running-nodes.ts';

export interface InstanceRecord {
  readonly name: string;
  /** The real path of a broker's first data directory, or of a cluster's directory. */
  readonly directory: string;
  /** A cluster's directory as the user specified it, which may be a symlink. */
  readonly path?: string;
  /** The last known kind, id and addresses of a cluster, for the time when its directory is missing. 0.5.0 wrote none. */
  readonly cluster?: {
    readonly kind: 'cluster' | 'compose';
    readonly clusterId?: string | undefined;
    readonly bootstrapServers?: string | undefined;
  };
  /** The process registry entry of a broker's last process; undefined for a cluster. */
  readonly node?: RunningNode | undefined;
  /** The options of a broker. Releases before 0.5.0 recorded none. */
  readonly start?: LastStart | undefined;
  /** A copy of the options in a cluster's directory. Releases before 0.7.0 recorded none. */
  readonly clusterOptions?: ClusterOptions | undefined;
}

/** A name is also the name of a directory and of a log, on every system. */
export const INSTANCE_NAME = /^[A-Za-z0-9](?:[\w.-]{0,62}[\w-])?$/;

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** The entries of a directory in alphabetical order; none when it cannot be read. */
export function listDirectory(parent: string | undefined): string[] {
  if (parent === undefined) return [];
  return (attempt(() => readdirSync(parent)) ?? []).sort().map((name) => join(parent, name));
}

function readRecord(file: string): InstanceRecord | undefined {
  // Another process may have removed the file just now.
  const record: Partial<InstanceRecord> = attempt(() => parseObject(readFileSync(file, 'utf8'))) ?? {};
  const { name, directory, node, start, clusterOptions } = record;
  const isValid = typeof name === 'string' && INSTANCE_NAME.test(name) && typeof directory === 'string';
  if (!isValid || (node !== undefined && !isNodeEntry(node))) return undefined;
  return {
    ...record,
    name,
    directory: realDirectory(directory),
    start: start?.options && typeof start.cwd === 'string' ? start : undefined,
    clusterOptions: isClusterSpec(clusterOptions?.spec) ? clusterOptions : undefined,
  };
}

const jsonFiles = (env: NodeJS.ProcessEnv): string[] =>
  listDirectory(defaultDirectory('instances', env)).filter((file) => file.endsWith('.json'));

/** The record files that are truncated or otherwise unreadable. */
export function corruptRecordFiles(env: NodeJS.ProcessEnv): string[] {
  return jsonFiles(env).filter((file) => readRecord(file) === undefined && existsSync(file));
}

export function recordPath(directory: string, env: NodeJS.ProcessEnv): string | undefined {
  const parent = defaultDirectory('instances', env);
  return parent && join(parent, `${digestOf(directory).slice(0, 16)}.json`);
}

/** Every record with its file, most recently started first. 0.5.0 wrote one for each path to the same directory. */
function recordFiles(env: NodeJS.ProcessEnv): { file: string; record: InstanceRecord }[] {
  return jsonFiles(env)
    .flatMap((file) => [readRecord(file) ?? []].flat().map((record) => ({ file, record })))
    .sort((a, b) => (b.record.node?.startedAtMs ?? 0) - (a.record.node?.startedAtMs ?? 0));
}

/** The cluster id in meta.properties; undefined when that file is missing or truncated. */
export function readClusterId(dataDir: string): string | undefined {
  const meta = metaPropertiesIn(dataDir);
  // A broker that used ZooKeeper may have written no id.
  const id = meta?.get('cluster.id')?.trim() ?? (meta?.get('version') === '0' ? '' : undefined);
  return meta?.size === 1 && !isUuid(id ?? '') ? undefined : id;
}

/**
 * True when a data directory belongs to this cluster or, without an id, to any. Apache Kafka or a later broker may have
 * reformatted it. Without meta.properties, a partition directory is enough.
 */
export function containsClusterData(dataDir: string, clusterId: string | undefined): boolean {
  const found = readClusterId(dataDir);
  if (found !== undefined) return found === (clusterId ?? found);
  return listDirectory(dataDir).some(
    (path) => /-\d+$/.test(path) && listDirectory(path).some((file) => /\d{20}\.log$/.test(file)),
  );
}

/** True while the directory of a record holds its broker or cluster. It may be unmounted, renamed or deleted. */
export function hasData({ directory, node, cluster }: InstanceRecord): boolean {
  if (node !== undefined) return containsClusterData(directory, node.clusterId);
  const isNode = (path: string): boolean =>
    /node-\d+$/.test(path) && containsClusterData(join(path, 'data'), cluster?.clusterId);
  return existsSync(join(directory, 'cluster.json')) || listDirectory(directory).some(isNode);
}

/** One record for each directory, also for a missing one. */
export function readInstanceRecords(env: NodeJS.ProcessEnv): InstanceRecord[] {
  const all = recordFiles(env).map(({ record }) => record);
  return all.filter((record) => all.find(({ directory }) => directory === record.directory) === record);
}

/** The device and inode of a directory; undefined when it is missing, or its file system has no inodes. */
function inodeOf(directory: string): string | undefined {
  const stats = attempt(() => statSync(directory, { bigint: true }));
  return stats?.ino ? `${stats.dev}:${stats.ino}` : undefined;
}

/**
 * The real path of a directory, as its record has it. A bind mount gives a directory a second real path, and so does a
 * case-insensitive file system on Linux.
 */
export function canonicalDirectory(path: string, records: readonly InstanceRecord[]): string {
  const real = realDirectory(path);
  const inode = records.some(({ directory }) => directory === real) ? undefined : inodeOf(real);
  return (inode && records.find(({ directory }) => inodeOf(directory) === inode)?.directory) ?? real;
}

export function findInstanceRecord(directory: string, env: NodeJS.ProcessEnv): InstanceRecord | undefined {
  return readInstanceRecords(env).find((record) => record.directory === directory);
}

/** Returns false after a failure. A broker must also run with a read-only home directory; it is then listed only while it runs. */
export function writeInstanceRecord(record: InstanceRecord, env: NodeJS.ProcessEnv): boolean {
  const path = recordPath(record.directory, env);
  if (path === undefined) return false;
  try {
    nodeFileSystem.makeDirectory(dirname(path));
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(record), { mode: OWNER_ONLY });
    renameSync(`${path}.${process.pid}`, path);
    removeInstanceRecord(record.directory, env, path);
    return true;
  } catch {
    attempt(() => rmSync(`${path}.${process.pid}`));
    return false;
  }
}

/** @param except a file that stays */
export function removeInstanceRecord(directory: string, env: NodeJS.ProcessEnv, except?: string): void {
  for (const file of jsonFiles(env))
    if (file !== except && (file === recordPath(directory, env) || readRecord(file)?.directory === directory))
      rmSync(file, { force: true });
}
