/**
 * Summaries of the instance records, by which a command selects the few that it must read. Test harnesses leave
 * thousands of records, so the summaries are cached in one file. Every release writes a record by a rename, which
 * changes the time of the records' directory. The index is valid for one such time; after a change, only the files
 * that differ are read again.
 */
import { createHash } from 'node:crypto';
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, sep } from 'node:path';
import { systemClock } from '../common/base/clock.ts';
import { attempt } from '../common/base/errors.ts';
import { systemRandom } from '../common/base/random.ts';
import { processScope } from '../common/base/system/files/runtime-directory.ts';
import { OWNER_ONLY } from '../common/base/system/files/safe-removal.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { isPidInUse } from '../common/base/system/processes/process-identity.ts';
import { portsOf } from '../local/cluster/layout.ts';
import type { LocalInstance } from './instance.ts';
import type { InstanceRecord } from './instance-records.ts';

export interface RecordSummary extends Pick<InstanceRecord, 'name' | 'directory'> {
  /** The name of the record's file, and the version of that file which was read. */
  readonly file: string;
  readonly inode: number;
  readonly changedAtUs: number;
  /** A node of a classic cluster is a broker here. */
  readonly kind: LocalInstance['kind'];
  readonly clusterId: string | undefined;
  /** The ports on which its nodes listen, and those that they advertise. */
  readonly ports: readonly number[];
  /** For a cluster, the time at which its record was written. */
  readonly startedAtMs: number;
  readonly nodeId: number | undefined;
  readonly isController: true | undefined;
  readonly isEphemeral: true | undefined;
  /** Also true for a node of a release before 0.6.0, whose entry does not tell. */
  readonly mayUseZooKeeper: true | undefined;
  /** The file name of a broker's log, unless it is `NAME.log`. */
  readonly logName: string | undefined;
  /** The last process of a broker, until it is known to have ended. */
  readonly process: { readonly pid: number; readonly scope: string | undefined } | undefined;
}

interface Index {
  /** The version of the directory; undefined when a further change might not show in it. */
  readonly stamp: string | undefined;
  /** Most recently started first. */
  readonly summaries: readonly RecordSummary[];
  readonly unreadableFiles: readonly string[];
}

/** So many records are cheap to read in every command, and get no index. */
export const FEW_RECORDS = 16;
/** Part of the checksum. Change it with the fields of a summary. */
const FORMAT = '1';
/** More than the resolution of any file system's times. */
const SETTLED_MS = 10_000;
/** The longest that a change of one record may take; see {@link changeRecords}. */
const MOMENT_MS = 10;

const stampOf = ({ ino, size, mtimeMs, ctimeMs }: Stats): string => `${ino}:${size}:${mtimeMs}:${ctimeMs}`;
const changedAtUsOf = ({ ctimeMs }: Stats): number => Math.round(1000 * ctimeMs);
const indexPathOf = (parent: string): string => `${parent}.index`;
const listRecords = (parent: string): string[] =>
  (attempt(() => readdirSync(parent)) ?? []).filter((file) => file.endsWith('.json'));
const checksumOf = (bytes: Buffer): string => createHash('sha1').update(FORMAT).update(bytes).digest('hex');

/** Undefined for a file that is damaged, or was removed just now. */
function summarize(parent: string, file: string, stats: Stats): RecordSummary | undefined {
  return attempt(() => {
    const record: InstanceRecord = JSON.parse(readFileSync(parent + sep + file, 'utf8'));
    const { name, directory, node, cluster, clusterOptions } = record;
    if (typeof name !== 'string' || typeof directory !== 'string') return undefined;
    const addresses = [node?.bootstrapServers, node?.addresses, node?.registryUrl, cluster?.bootstrapServers].join();
    const advertised = addresses.match(/(?<=:)\d+(?=,|$)/g)?.map(Number) ?? [];
    const bound = node?.ports ?? attempt(() => clusterOptions?.spec?.nodes.flatMap(portsOf)) ?? [];
    const logName = node?.logPath && basename(node.logPath);
    return {
      file,
      inode: stats.ino,
      changedAtUs: changedAtUsOf(stats),
      name: node?.name ?? name,
      directory,
      kind: node ? 'broker' : (cluster?.kind ?? 'cluster'),
      clusterId: node?.clusterId ?? cluster?.clusterId,
      ports: [...new Set([...bound, ...advertised])],
      startedAtMs: node?.startedAtMs ?? Math.floor(stats.mtimeMs),
      nodeId: node?.nodeId,
      isController: node?.roles.includes('controller') || undefined,
      isEphemeral: node?.isEphemeral || undefined,
      mayUseZooKeeper: (node && (node.zooKeeper !== undefined || node.version === undefined)) || undefined,
      logName: logName === `${node?.name ?? name}.log` ? undefined : logName,
      process: node && { pid: node.pid, scope: node.scope },
    };
  });
}

const KEYS = {
  name: ({ name }) => name.toLowerCase(),
  directory: ({ directory }) => directory,
  /** The end of a generated name. */
  digest: ({ file }) => file.slice(0, 4),
  clusterId: ({ clusterId }) => clusterId,
  isBroker: ({ kind }) => kind === 'broker',
  scope: ({ process }) => process && (process.scope ?? processScope()),
} satisfies Record<string, (summary: RecordSummary) => unknown>;

const columns = new WeakMap<readonly RecordSummary[], Partial<Record<keyof typeof KEYS, unknown[]>>>();

/** The summaries with one of some values. A command asks dozens of times, and `indexOf` costs far less than a filter. */
export function summariesWith(
  all: readonly RecordSummary[],
  key: keyof typeof KEYS,
  values: readonly (string | boolean | undefined)[],
): RecordSummary[] {
  const found: RecordSummary[] = [];
  const known = columns.get(all) ?? {};
  const wanted = new Set<unknown>(key === 'name' ? values.map((value) => String(value).toLowerCase()) : values);
  if (wanted.size === 0) return [];
  const column = known[key] ?? all.map<unknown>(KEYS[key]);
  columns.set(all, { ...known, [key]: column });
  if (wanted.size > 100) return all.filter((_, i) => wanted.has(column[i]));
  for (const value of wanted)
    for (let i = column.indexOf(value); i >= 0; i = column.indexOf(value, i + 1)) found.push(...all.slice(i, i + 1));
  return found;
}

/** The brokers whose last process may still run in this boot and container. */
export function mayRun(all: readonly RecordSummary[]): RecordSummary[] {
  return summariesWith(all, 'scope', [processScope()]).filter(({ process }) => isPidInUse(process?.pid ?? 0));
}

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

/**
 * Reads the files that `known` does not describe in their present version.
 * @param checked how many of `known` may have been replaced; of the others, only a removal is noticed
 */
function scan(parent: string, known: readonly RecordSummary[], checked = known.length): Omit<Index, 'stamp'> {
  const unknown = new Set(listRecords(parent));
  const isUnchanged = ({ file, inode, changedAtUs }: RecordSummary): boolean => {
    const stats = statOf(parent + sep + file);
    return stats?.ino === inode && changedAtUsOf(stats) === changedAtUs;
  };
  const summaries = known.filter((each, i) => (i >= checked || isUnchanged(each)) && unknown.delete(each.file));
  const unreadableFiles: string[] = [];
  for (const file of unknown) {
    const stats = statOf(parent + sep + file);
    const summary = stats && summarize(parent, file, stats);
    if (summary === undefined) unreadableFiles.push(file);
    else summaries.push(summary);
  }
  const scope = processScope();
  const current = summaries.map((each) =>
    each.process?.scope !== scope || isPidInUse(each.process.pid) ? each : { ...each, process: undefined },
  );
  return { summaries: current.sort((a, b) => b.startedAtMs - a.startedAtMs), unreadableFiles };
}

/**
 * The version of a directory. Two changes within one tick of the file system's clock would leave the same time, so a
 * recent time is first moved into the past, where no change can put it.
 * @param isForced makes every earlier stamp stale
 */
function settledStampOf(parent: string, isForced = false): string | undefined {
  const nowMs = systemClock.nowMs();
  const isSettled = ({ mtimeMs }: Stats): boolean => mtimeMs < nowMs - SETTLED_MS;
  return attempt(() => {
    const past = new Date(nowMs - 2 * SETTLED_MS - 100 * systemRandom.bytes(2).readUInt16BE());
    if (isForced || !isSettled(statSync(parent))) utimesSync(parent, past, past);
    const stats = statSync(parent);
    return isSettled(stats) ? stampOf(stats) : undefined;
  });
}

function readIndex(path: string): Index | undefined {
  return attempt(() => {
    const bytes = readFileSync(path);
    const end = bytes.indexOf('\n');
    const body = bytes.subarray(end + 1);
    return bytes.toString('latin1', 0, end) === checksumOf(body) ? JSON.parse(body.toString()) : undefined;
  });
}

/** The index that this process has used last. */
let cache: { readonly parent: string; readonly index: Index } | undefined;

/** Keeps an index for this process and, if `saves`, for others. That of few records is dropped. */
function keep(parent: string, index: Index, saves: boolean): Index {
  const [path, temporary] = [indexPathOf(parent), `${indexPathOf(parent)}.${process.pid}`];
  cache = index.summaries.length > FEW_RECORDS ? { parent, index } : undefined;
  try {
    if (cache === undefined) rmSync(path, { force: true });
    else if (saves) {
      const body = Buffer.from(JSON.stringify(index));
      writeFileSync(temporary, Buffer.concat([Buffer.from(`${checksumOf(body)}\n`), body]), { mode: OWNER_ONLY });
      renameSync(temporary, path);
    }
  } catch {
    attempt(() => rmSync(temporary));
  }
  return index;
}

function currentIndex(parent: string, checksFiles: boolean): Index | undefined {
  const stats = statOf(parent);
  if (stats === undefined) return undefined;
  const isValid = (index: Index | undefined): boolean =>
    !checksFiles &&
    index?.stamp === stampOf(stats) &&
    index.unreadableFiles.every((file) => summarize(parent, file, stats) === undefined);
  const cached = cache?.parent === parent ? cache.index : undefined;
  if (isValid(cached)) return cached;
  const stored = existsSync(indexPathOf(parent)) ? readIndex(indexPathOf(parent)) : undefined;
  if (stored && isValid(stored)) return keep(parent, stored, false);
  if (!stored && listRecords(parent).length <= FEW_RECORDS) return { stamp: undefined, ...scan(parent, []) };
  // The stamp is taken first, so a change during the scan makes the index stale.
  return keep(parent, { stamp: settledStampOf(parent), ...scan(parent, (stored ?? cached)?.summaries ?? []) }, true);
}

/**
 * The summaries of all records, most recently started first. Never throws.
 * @param checksFiles also notices a record that an editor has changed in place, at the cost of one stat for each
 */
export function recordSummaries(env: NodeJS.ProcessEnv, checksFiles = false): readonly RecordSummary[] {
  const parent = defaultDirectory('instances', env);
  return (parent && currentIndex(parent, checksFiles)?.summaries) || [];
}

/**
 * Changes the records, and updates the index without a stat for each. The directory's time does not show a concurrent
 * change by another process, so this lists the directory again and checks the latest records. A process that replaces
 * an older record waits {@link MOMENT_MS} for concurrent changes to end, and then checks every file.
 * @param replaced the file that `change` writes, if any
 * @param savesIndex false when this process is about to make another change
 */
export function changeRecords(parent: string, change: () => void, replaced?: string, savesIndex = true): void {
  const before = currentIndex(parent, false);
  const isOld = (before?.summaries.findIndex(({ file }) => file === replaced) ?? 0) >= FEW_RECORDS;
  const startMs = systemClock.monotonicMs();
  const stats = statOf(parent);
  change();
  if (before?.stamp === undefined) return;
  const stamp = settledStampOf(parent);
  const isQuick = !isOld && stats && stampOf(stats) === before.stamp && systemClock.monotonicMs() - startMs < MOMENT_MS;
  if (!isQuick) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, MOMENT_MS);
  const index = isQuick
    ? { stamp, ...scan(parent, before.summaries, FEW_RECORDS) }
    : { stamp: settledStampOf(parent, true), ...scan(parent, before.summaries) };
  keep(parent, index, savesIndex);
}
