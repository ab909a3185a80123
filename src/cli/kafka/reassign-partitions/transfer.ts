import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { describeLogDirs, type LogDirDescription } from '../../../client/admin/cluster/log-dirs.ts';
import type { PartitionReassignment } from '../../../client/admin/topics/partitions.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { printProgress } from '../../terminal/progress.ts';
import type { DirectoryMove } from './directory-moves.ts';
import type { ReassignContext } from './options.ts';

/** A short timeout for the progress data, so that an unresponsive broker does not delay the tool. */
const TIMEOUT_MS = 2000;
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

/** The progress of the replicas that are being copied. */
export interface TransferProgress {
  readonly replicas: number;
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

/** The sizes of a partition's replicas by broker, and of the copies in their future directories. */
class PartitionSizes {
  readonly #current = new Map<number, number>();
  readonly #future = new Map<number, number>();

  add(broker: number, isFuture: boolean, sizeBytes: number): void {
    (isFuture ? this.#future : this.#current).set(broker, sizeBytes);
  }

  /** The progress of a replica that is copied from other brokers. */
  addingReplicaProgress(broker: number): Omit<TransferProgress, 'replicas'> {
    return clampedProgress(this.#current.get(broker), Math.max(0, ...this.#current.values()));
  }

  /** The progress of a replica that is copied to another directory. */
  futureReplicaProgress(broker: number): Omit<TransferProgress, 'replicas'> | undefined {
    const size = this.#future.get(broker);
    return size === undefined ? undefined : clampedProgress(size, this.#current.get(broker) ?? size);
  }
}

/**
 * Limits the size to the total. A copy can be larger than the source, because retention deletes records in the source and
 * because the sizes are read at different times.
 */
function clampedProgress(sizeBytes = 0, totalBytes: number): Omit<TransferProgress, 'replicas'> {
  return { copiedBytes: Math.min(sizeBytes, totalBytes), totalBytes };
}

function sizesOf(
  directories: ReadonlyMap<number, KafkaError | readonly LogDirDescription[]>,
): Map<string, PartitionSizes> {
  const sizes = new Map<string, PartitionSizes>();
  for (const [broker, dirs] of directories) {
    if (dirs instanceof KafkaError) continue;
    for (const { topic, partition, isFuture, sizeBytes } of dirs.flatMap(({ replicas }) => replicas)) {
      getOrInsert(sizes, partitionName(topic, partition), () => new PartitionSizes()).add(broker, isFuture, sizeBytes);
    }
  }
  return sizes;
}

/** Adds up the progress of the replicas that reassignments add and of the replicas that change their directory. */
export function transferProgressOf(
  running: readonly PartitionReassignment[],
  moves: readonly DirectoryMove[],
  directories: ReadonlyMap<number, KafkaError | readonly LogDirDescription[]>,
): TransferProgress {
  const sizes = sizesOf(directories);
  const parts = [
    ...running.flatMap(({ topic, partition, addingReplicas }) =>
      addingReplicas.map((id) => sizes.get(partitionName(topic, partition))?.addingReplicaProgress(id)),
    ),
    ...moves.map(({ topic, partition, brokerId }) =>
      sizes.get(partitionName(topic, partition))?.futureReplicaProgress(brokerId),
    ),
  ].filter((part) => part !== undefined);
  const sum = (field: 'copiedBytes' | 'totalBytes') => parts.reduce((bytes, part) => bytes + part[field], 0);
  return { replicas: parts.length, copiedBytes: sum('copiedBytes'), totalBytes: sum('totalBytes') };
}

/** Prints the progress of running moves on a terminal; prints nothing when the progress is unknown. */
export async function printTransferProgress(
  { admin, io }: ReassignContext,
  running: readonly PartitionReassignment[],
  moves: readonly DirectoryMove[],
): Promise<void> {
  if (!io.terminal.stderr || running.length + moves.length === 0) return;
  const readTransfer = async (): Promise<TransferProgress> => {
    const { nodes } = await describeCluster(admin);
    return transferProgressOf(
      running,
      moves,
      await describeLogDirs(
        admin,
        nodes.map(({ id }) => id),
      ),
    );
  };
  const transfer = await withTimeout(admin.environment.clock, TIMEOUT_MS, readTransfer()).catch(() => undefined);
  if (transfer === undefined || transfer.totalBytes === 0) return;
  const { replicas, copiedBytes, totalBytes } = transfer;
  const power = Math.min(UNITS.length - 1, Math.max(0, Math.floor(Math.log10(totalBytes / 10) / 3)));
  const inUnit = (bytes: number) => Math.floor(bytes / 1000 ** power);
  const label = `Moving ${pluralize(replicas, 'replica', String)}`;
  await printProgress(io, { label, unit: UNITS[power] ?? '', total: inUnit(totalBytes) }, inUnit(copiedBytes));
}
