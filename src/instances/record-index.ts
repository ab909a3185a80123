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
  readonly stamp: string;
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

const stampOf = ({ ino, size, mtimeMs, ctimeMs }: Stats): string => `${ino}:${size}:${mtimeMs}:${ctimeMs}`;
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
    return {
      file,
      stamp: stampOf(stats),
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
      logName: node?.logPath && basename(node.logPath),
      process: node && { pid: node.pid, scope: node.scope },
    };
  });
}

/** True unless the last process of a broker has ended, or belongs to another boot or container. */
export function mayRun({ process }: RecordSummary): boolean {
  return process !== undefined && (process.scope ?? processScope()) === processScope() && isPidInUse(process.pid);
}

/** Reads the files that `previous` does not know in their present version. */
function scan(parent: string, files: readonly string[], previous?: Index): Omit<Index, 'stamp'> {
  const known = new Map(previous?.summaries.map((summary) => [summary.file, summary]));
  const [summaries, unreadableFiles]: [RecordSummary[], string[]] = [[], []];
  for (const file of files) {
    const stats = attempt(() => statSync(parent + sep + file));
    const last = known.get(file);
    const summary = stats && (last?.stamp === stampOf(stats) ? last : summarize(parent, file, stats));
    if (summary === undefined) unreadableFiles.push(file);
    else if (summary.process?.scope !== processScope() || mayRun(summary)) summaries.push(summary);
    else summaries.push({ ...summary, process: undefined });
  }
  return { summaries: summaries.sort((a, b) => b.startedAtMs - a.startedAtMs), unreadableFiles };
}

/**
 * The version of a directory. Two changes within one tick of the file system's clock would leave the same time, so a
 * recent time is first moved into the past, where no change can put it.
 */
function settledStampOf(parent: string): string | undefined {
  const nowMs = systemClock.nowMs();
  const isSettled = ({ mtimeMs }: Stats): boolean => mtimeMs < nowMs - SETTLED_MS;
  return attempt(() => {
    const past = new Date(nowMs - 2 * SETTLED_MS - 100 * systemRandom.bytes(2).readUInt16BE());
    if (!isSettled(statSync(parent))) utimesSync(parent, past, past);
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

function writeIndex(path: string, index: Index): void {
  const [body, temporary] = [Buffer.from(JSON.stringify(index)), `${path}.${process.pid}`];
  try {
    writeFileSync(temporary, Buffer.concat([Buffer.from(`${checksumOf(body)}\n`), body]), { mode: OWNER_ONLY });
    renameSync(temporary, path);
  } catch {
    attempt(() => rmSync(temporary));
  }
}

const listRecords = (parent: string): string[] =>
  (attempt(() => readdirSync(parent)) ?? []).filter((file) => file.endsWith('.json'));

/** The index that this process has used last. */
let cache: { readonly parent: string; readonly index: Index } | undefined;

/**
 * The summaries of all records, most recently started first. Never throws.
 * @param checksFiles also notices a record that an editor has changed in place, at the cost of one stat for each
 */
export function recordSummaries(env: NodeJS.ProcessEnv, checksFiles = false): readonly RecordSummary[] {
  const parent = defaultDirectory('instances', env);
  const stats = parent && attempt(() => statSync(parent, { throwIfNoEntry: false }));
  if (!parent || !stats) return [];
  const isValid = (index: Index | undefined): index is Index =>
    !checksFiles &&
    index?.stamp === stampOf(stats) &&
    index.unreadableFiles.every((file) => summarize(parent, file, stats) === undefined);
  const cached = cache?.parent === parent ? cache.index : undefined;
  if (isValid(cached)) return cached.summaries;
  const path = `${parent}.index`;
  const stored = existsSync(path) ? readIndex(path) : undefined;
  if (isValid(stored)) {
    cache = { parent, index: stored };
    return stored.summaries;
  }
  if (stored === undefined) {
    const files = listRecords(parent);
    if (files.length <= FEW_RECORDS) return scan(parent, files).summaries;
  }
  // The stamp is taken first, so a change during the scan makes the index stale.
  const index = { stamp: settledStampOf(parent), ...scan(parent, listRecords(parent), stored ?? cached) };
  cache = { parent, index };
  if (index.summaries.length > FEW_RECORDS) writeIndex(path, index);
  else attempt(() => rmSync(path));
  return index.summaries;
}
