/** What people and tools do to the files of a stopped broker. Each function returns what it did, in words. */
import { dirname } from 'node:path';
import type { Random } from '../../../src/common/base/random.ts';
import { BATCH_HEADER_SIZE, MAGIC_AT } from '../../../src/common/records/record-batch.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { LOG_SUFFIX } from '../../../src/server/log/segments/log-files.ts';
import type { DamagedRecords } from './checks/committed-partition.ts';
import { pick } from './plan.ts';
import type { SimulatedFileSystem } from './simulated-file-system.ts';

export const CLEAN_SHUTDOWN = '.kafka_cleanshutdown';
/** The ends of the names of the files that only save work. */
const SIDE_FILES = [
  'recovery-point-offset-checkpoint',
  'replication-offset-checkpoint',
  'log-start-offset-checkpoint',
  'cleaner-offset-checkpoint',
  'cleaner-offset-checkpoint',
  'leader-epoch-checkpoint',
  '.index',
  '.timeindex',
  '.txnindex',
  '.snapshot',
] as const;

/** The paths of the files in the data directories and in their partitions' directories. */
function filesIn(disk: SimulatedFileSystem, directories: readonly string[]): string[] {
  return directories
    .flatMap((directory) =>
      disk.isDirectory(directory) ? disk.list(directory).map((name) => `${directory}/${name}`) : [],
    )
    .flatMap((path) => (disk.isDirectory(path) ? filesIn(disk, [path]) : path));
}

export interface StoppedBroker {
  readonly disk: SimulatedFileSystem;
  readonly dataDirectories: readonly string[];
  /** The same disk at an earlier time. */
  readonly backup: SimulatedFileSystem;
  /** True when a log was truncated since. A producer snapshot of the backup may then describe other records, which nothing shows. */
  readonly hasDiverged: boolean;
}

function markClean({ disk, dataDirectories }: StoppedBroker): void {
  for (const path of dataDirectories)
    disk.writeFileAtomically(`${path}/${CLEAN_SHUTDOWN}`, '{"version":0,"brokerEpoch":1}');
}

// The index of a segment from before a compaction names records that are gone, which rightly counts as a loss.
function isOfReplacedSegment({ disk, backup }: StoppedBroker, path: string): boolean {
  const segment = path.replace(/\.(time)?index$/, LOG_SUFFIX);
  if (segment === path) return false;
  const former = backup.exists(segment) ? backup.readFile(segment) : undefined;
  return (
    former === undefined || !disk.exists(segment) || !disk.readFile(segment).subarray(0, former.length).equals(former)
  );
}

/** The records do not show where a log starts. These two files confirm each other, so one of them must be right. */
const LOG_START = /log-start-offset|leader-epoch/;
/** Only the leader epochs show which segments of a refreshed backup a truncation has replaced. */
const NEEDS_EPOCHS = /backup/;

function maySpoil(name: string, earlier: string): boolean {
  if (name.includes('leader-epoch') && NEEDS_EPOCHS.test(earlier)) return false;
  return !LOG_START.test(name) || !LOG_START.test(earlier);
}

/** Makes all side files of one kind wrong. `earlier` describes the damage that the disk has already. */
export function spoilSideFiles(broker: StoppedBroker, random: Random, earlier = ''): string {
  const { disk, dataDirectories, backup } = broker;
  const kind = pick(random, [CLEAN_SHUTDOWN, ...SIDE_FILES.filter((name) => maySpoil(name, earlier))]);
  if (kind === CLEAN_SHUTDOWN) {
    markClean(broker);
    return `a stale ${kind}`;
  }
  const how = pick(random, ['missing', 'empty', 'outdated', kind.endsWith('offset-checkpoint') ? 'wrong' : 'outdated']);
  for (const path of filesIn(disk, dataDirectories).filter((each) => each.endsWith(kind))) {
    if (how === 'missing') disk.remove(path);
    else if (how === 'empty') disk.writeFileAtomically(path, '');
    else if (how === 'wrong') {
      const text = disk.readFile(path).toString();
      disk.writeFileAtomically(
        path,
        text.replace(/(?<= \d+ )\d+$/gm, (offset) => `${random.int(2 * Number(offset) + 9)}`),
      );
    } else if (
      backup.exists(path) &&
      !isOfReplacedSegment(broker, path) &&
      !(broker.hasDiverged && kind === '.snapshot')
    )
      disk.writeFileAtomically(path, backup.readFile(path));
  }
  return `${how} ${kind}`;
}

/** Copies the disk over its backup without deleting anything, as `cp -a` does. The files of deleted topics stay away. */
export function refreshBackup(broker: StoppedBroker, random: Random): string {
  const { disk, dataDirectories, backup } = broker;
  for (const path of filesIn(backup, dataDirectories)) {
    const metadata = `${dirname(path)}/partition.metadata`;
    const isSameTopic =
      !backup.exists(metadata) || (disk.exists(metadata) && disk.readFile(metadata).equals(backup.readFile(metadata)));
    if (!disk.exists(path) && disk.isDirectory(dirname(path)) && isSameTopic)
      disk.writeFileAtomically(path, backup.readFile(path));
  }
  if (random.int(2) === 0) return 'a refreshed backup';
  markClean(broker);
  return 'a refreshed backup of a stopped broker';
}

/** Removes the directory of a partition, all its files, all its segments, or the newest ones. */
export function loseRecords(disk: SimulatedFileSystem, directory: string, random: Random, tailOffset: number): string {
  const how = pick(random, ['is removed', 'is emptied', 'loses its segments', 'loses its end', 'loses its end']);
  const names = disk.list(directory);
  const from =
    pick(
      random,
      names.filter((name) => name.endsWith(LOG_SUFFIX) && Number.parseInt(name, 10) < tailOffset),
    )?.slice(0, 20) ?? '';
  for (const name of names) {
    const stays =
      how === 'loses its end'
        ? !/^\d/.test(name) || name < from
        : how === 'loses its segments' && !name.includes(LOG_SUFFIX);
    if (!stays) disk.remove(`${directory}/${name}`);
  }
  // A later power failure must not bring the files back.
  disk.syncDirectory(directory);
  if (how === 'is removed') disk.removeDirectory(directory);
  disk.syncDirectory(dirname(directory));
  return `${directory} ${how}${how === 'loses its end' ? ` from ${Number(from)} on` : ''}`;
}

/** Removes all files of a committed segment in the middle of a log without gaps. Returns its offsets; undefined when there is none. */
export function loseMiddleSegment(
  { directory, segmentBaseOffsets, logStartOffset, highWatermark }: PartitionLog,
  disk: SimulatedFileSystem,
  random: Random,
): Omit<DamagedRecords, 'secretUntilMs'> | undefined {
  const segments = segmentBaseOffsets.map((firstOffset, i) => ({
    firstOffset,
    nextOffset: segmentBaseOffsets[i + 1] ?? Infinity,
  }));
  const lost = pick(
    random,
    segments
      .slice(1)
      .filter(({ firstOffset, nextOffset }) => firstOffset > logStartOffset && nextOffset <= highWatermark),
  );
  if (lost === undefined) return undefined;
  for (const name of disk.list(directory))
    if (Number.parseInt(name, 10) === lost.firstOffset) disk.remove(`${directory}/${name}`);
  disk.syncDirectory(directory);
  return { directory, ...lost };
}

/** Removes the metadata log, flips a bit in its records, or empties one of the two files with the vote. */
export function damageMetadata(disk: SimulatedFileSystem, directory: string, random: Random): string {
  if (random.int(4) === 0) {
    for (const name of disk.list(directory)) disk.remove(`${directory}/${name}`);
    disk.syncDirectory(directory);
    return `${directory} is emptied`;
  }
  const textOf = (name: string): string =>
    disk.exists(`${directory}/${name}`) ? disk.readFile(`${directory}/${name}`).toString() : '?';
  // A power failure may have taken the copy. A controller that has neither file rightly refuses to start.
  const hasCopy = textOf('quorum-state.copy').includes(textOf('quorum-state'));
  const names = disk
    .list(directory)
    .filter((name) => name.endsWith(LOG_SUFFIX) || (hasCopy && name === 'quorum-state'));
  const path = `${directory}/${pick(random, names)}`;
  if (!path.endsWith(LOG_SUFFIX)) disk.writeFileAtomically(path, '');
  else {
    // The first batch of a segment has at least these bytes, and a change of them is always noticed.
    disk.flipBit(path, MAGIC_AT + random.int(BATCH_HEADER_SIZE - MAGIC_AT), random.int(8));
  }
  return `${path} is damaged`;
}
