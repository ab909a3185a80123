/**
 * The records of the brokers and clusters that this user has started: one private file for each data directory. They let ottla find
 * a stopped one in any directory, and keep its name.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { parseObject } from '../common/base/json-object.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { OWNER_ONLY } from '../common/base/system/files/safe-removal.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { isUuid } from '../common/base/uuid.ts';
import { metaPropertiesIn } from '../common/configs/log-dirs.ts';
import { ClusterLayout, isClusterSpec } from '../local/cluster/layout.ts';
import type { ClusterOptions } from './instance.ts';
import type { LastStart } from './options/last-start.ts';
import { changeRecords, FEW_RECORDS, type RecordSummary, recordSummaries, summariesWith } from './record-index.ts';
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
    directory,
    start: start?.options && typeof start.cwd === 'string' ? start : undefined,
    clusterOptions: isClusterSpec(clusterOptions?.spec) ? clusterOptions : undefined,
  };
}

/** The record files that are truncated or otherwise unreadable. */
export function corruptRecordFiles(env: NodeJS.ProcessEnv): string[] {
  return listDirectory(defaultDirectory('instances', env)).filter(
    (file) => file.endsWith('.json') && readRecord(file) === undefined && existsSync(file),
  );
}

export function recordPath(directory: string, env: NodeJS.ProcessEnv): string | undefined {
  const parent = defaultDirectory('instances', env);
  return parent && join(parent, `${digestOf(directory).slice(0, 16)}.json`);
}

interface RecordFile {
  readonly file: string;
  readonly record: InstanceRecord;
}

/** Reads the records of some summaries. 0.5.0 wrote one for each path to the same directory. */
function readRecordFiles(summaries: readonly RecordSummary[], env: NodeJS.ProcessEnv): RecordFile[] {
  const parent = defaultDirectory('instances', env) ?? '';
  return summaries.flatMap((summary) => {
    const file = join(parent, summary.file);
    const record = readRecord(file);
    return record ? { file, record: { ...record, directory: realDirectory(record.directory) } } : [];
  });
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

/** One record for each directory, also for a missing one; by default of all. The most recently started come first. */
export function readInstanceRecords(env: NodeJS.ProcessEnv, summaries = recordSummaries(env, true)): InstanceRecord[] {
  const records = readRecordFiles(summaries, env).map(({ record }) => record);
  const directories = new Set<string>();
  return records.filter(({ directory }) => !directories.has(directory) && directories.add(directory));
}

/** The device and inode of a directory; undefined when it is missing, or its file system has no inodes. */
function inodeOf(directory: string): string | undefined {
  const stats = attempt(() => statSync(directory, { bigint: true, throwIfNoEntry: false }));
  return stats?.ino ? `${stats.dev}:${stats.ino}` : undefined;
}

/**
 * True when a path leads to a directory, given by its real path. A bind mount gives a directory a second real path, and
 * so does a case-insensitive file system on Linux.
 */
export function leadsTo(directory: string): (path: string) => boolean {
  const inode = inodeOf(directory);
  return (path) => path === directory || (inode ? inodeOf(path) === inode : realDirectory(path) === directory);
}

/** A test harness may format thousands of directories with one cluster id. */
const MAX_WITH_ONE_ID = 100;

/**
 * The summaries of a directory's records. A record may have another path to it. That is checked for the latest records
 * and, unless one has this very path, for those with the cluster id of its data.
 */
export function summariesOf(path: string, all: readonly RecordSummary[]): RecordSummary[] {
  if (all.length === 0) return [];
  const real = realDirectory(path);
  const exact = summariesWith(all, 'directory', [real]);
  const id =
    exact.length === 0 && all.length > FEW_RECORDS
      ? (readClusterId(real) ?? attempt(() => new ClusterLayout(real, nodeFileSystem).readSpec().clusterId))
      : undefined;
  const others = id === undefined ? [] : summariesWith(all, 'clusterId', [id]).slice(0, MAX_WITH_ONE_ID);
  const isSame = leadsTo(real);
  return [...new Set([...all.slice(0, FEW_RECORDS), ...exact, ...others])].filter(({ directory }) => isSame(directory));
}

/** The real path of a directory, as its record has it. */
export function canonicalDirectory(path: string, env: NodeJS.ProcessEnv): string {
  const real = realDirectory(path);
  const recorded = summariesOf(real, recordSummaries(env)).map(({ directory }) => realDirectory(directory));
  return recorded.includes(real) ? real : (recorded[0] ?? real);
}

const recordFilesOf = (directory: string, env: NodeJS.ProcessEnv): RecordFile[] =>
  readRecordFiles(summariesOf(directory, recordSummaries(env)), env).filter(
    ({ record }) => record.directory === directory,
  );

export function findInstanceRecord(directory: string, env: NodeJS.ProcessEnv): InstanceRecord | undefined {
  return recordFilesOf(directory, env)[0]?.record;
}

/**
 * Returns false after a failure. A broker must also run with a read-only home directory; it is then listed only while it runs.
 * @param isFinal false when this process is about to write the record again
 */
export function writeInstanceRecord(record: InstanceRecord, env: NodeJS.ProcessEnv, isFinal = true): boolean {
  const path = recordPath(record.directory, env);
  if (path === undefined) return false;
  const write = (): void => {
    writeFileSync(`${path}.${process.pid}`, JSON.stringify(record), { mode: OWNER_ONLY });
    renameSync(`${path}.${process.pid}`, path);
  };
  try {
    nodeFileSystem.makeDirectory(dirname(path));
    changeRecords(dirname(path), write, basename(path), isFinal);
    for (const { file } of recordFilesOf(record.directory, env)) if (file !== path) rmSync(file, { force: true });
    return true;
  } catch {
    attempt(() => rmSync(`${path}.${process.pid}`));
    return false;
  }
}

/** Removes the files of some records, also damaged ones. The name finds a record that has another path to its directory. */
export function removeInstanceRecords(
  records: readonly { readonly name?: string; readonly directory: string }[],
  env: NodeJS.ProcessEnv,
): void {
  const names = new Set(records.map(({ name }) => name));
  const directories = new Set(records.map(({ directory }) => directory));
  const candidates = recordSummaries(env).filter(
    ({ name, directory }, i) => i < FEW_RECORDS || names.has(name) || directories.has(directory),
  );
  const found = readRecordFiles(candidates, env).filter(({ record }) => directories.has(record.directory));
  const ownFiles = [...directories].flatMap((directory) => recordPath(directory, env) ?? []);
  const files = [...new Set([...found.map(({ file }) => file), ...ownFiles])].filter(existsSync);
  const remove = (): void => {
    for (const file of files) rmSync(file, { force: true });
  };
  if (files[0] !== undefined) changeRecords(dirname(files[0]), remove);
}

export function removeInstanceRecord(directory: string, env: NodeJS.ProcessEnv): void {
  removeInstanceRecords([{ directory }], env);
}
