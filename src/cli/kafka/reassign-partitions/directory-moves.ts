import { alterReplicaLogDirs, describeLogDirs } from '../../../client/admin/cluster/log-dirs.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { plural } from '../../../common/base/text/counts.ts';
import { comparePartitions } from '../../../common/base/topic-partition.ts';
import { CommandError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { adminCommandFailed, executionException } from '../../java/errors.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import { LOOKUP_OPTIONS } from '../admin/not-found-messages.ts';
import type { ReassignContext } from './options.ts';
import { ANY_LOG_DIR, type PlannedPartition } from './plan-file.ts';

/** A replica and the directory to which its broker must move it. */
export interface DirectoryMove {
  readonly topic: string;
  readonly partition: number;
  readonly brokerId: number;
  readonly logDir: string;
}

/** The present directory of a replica, and the directory to which it is being moved. Each is undefined when there is none. */
interface ReplicaDirectories {
  readonly current: string | undefined;
  readonly future: string | undefined;
}

/** The state of a move. */
export interface DirectoryMoveState extends ReplicaDirectories {
  readonly move: DirectoryMove;
}

const RETRY_MS = 100;

/** Names a replica like Kafka: `topic-partition-broker`. */
function replicaName({ topic, partition, brokerId }: Omit<DirectoryMove, 'logDir'>): string {
  return `${topic}-${partition}-${brokerId}`;
}

function byBroker<T extends Omit<DirectoryMove, 'logDir'>>(moves: readonly T[]): T[] {
  return moves.toSorted((a, b) => a.brokerId - b.brokerId || comparePartitions(a, b));
}

/** Returns the planned moves between directories: the replicas for which the plan names a directory. */
export function directoryMovesOf(plan: readonly PlannedPartition[]): DirectoryMove[] {
  return plan.flatMap(({ topic, partition, replicas, logDirs }) =>
    replicas.flatMap((brokerId, i) => {
      const logDir = logDirs[i] ?? ANY_LOG_DIR;
      return logDir === ANY_LOG_DIR ? [] : [{ topic, partition, brokerId, logDir }];
    }),
  );
}

/** The directories of all replicas of some brokers, by `topic-partition-broker`. */
export async function directoriesOf(
  admin: KafkaClient,
  brokers: readonly number[],
): Promise<Map<string, ReplicaDirectories>> {
  const found = new Map<string, ReplicaDirectories>();
  for (const [brokerId, directories] of await withExecutionException(describeLogDirs(admin, brokers))) {
    if (directories instanceof KafkaError) throw executionException(directories);
    for (const { logDir, replicas } of directories) {
      for (const { topic, partition, isFuture } of replicas) {
        const name = replicaName({ topic, partition, brokerId });
        const known = found.get(name) ?? { current: undefined, future: undefined };
        found.set(name, isFuture ? { ...known, future: logDir } : { ...known, current: logDir });
      }
    }
  }
  return found;
}

/** Reads the state of each planned move; sorted by broker. */
export async function directoryMoveStates(
  admin: KafkaClient,
  plan: readonly PlannedPartition[],
): Promise<DirectoryMoveState[]> {
  const moves = byBroker(directoryMovesOf(plan));
  if (moves.length === 0) return [];
  const found = await directoriesOf(admin, [...new Set(moves.map(({ brokerId }) => brokerId))]);
  return moves.map((move) => {
    const { current, future } = found.get(replicaName(move)) ?? { current: undefined, future: undefined };
    // Kafka treats a replica with only a future directory as lost.
    return { move, current, future: current === undefined ? undefined : future };
  });
}

/** True when the replica is not being moved; a lost replica counts as done. */
export function isMoveDone({ future }: DirectoryMoveState): boolean {
  return future === undefined;
}

/** The line of `--verify` for a move. */
export function moveStateText({ move, current, future }: DirectoryMoveState): string {
  const { topic, partition, brokerId, logDir } = move;
  const partitionText = `Partition ${topic}-${partition}`;
  if (current === undefined) {
    const reason = 'There is likely an offline log directory on the broker.';
    return `${partitionText} is not found in any live log dir on broker ${brokerId}. ${reason}\n`;
  }
  if (future !== undefined) {
    if (future === logDir) return `Reassignment of replica ${replicaName(move)} is still in progress.\n`;
    return `${partitionText} on broker ${brokerId} is being moved to log dir ${future} instead of ${logDir}.\n`;
  }
  if (current === logDir) return `Reassignment of replica ${replicaName(move)} completed successfully.\n`;
  return `${partitionText} on broker ${brokerId} is not being moved from log dir ${current} to ${logDir}.\n`;
}

/** The terminal message for a move that a broker has rejected. */
async function failedMoveText(admin: KafkaClient, move: DirectoryMove, error: KafkaError): Promise<string> {
  const { topic, partition, brokerId, logDir } = move;
  const prefix = `${topic}-${partition} cannot move to ${logDir} on broker ${brokerId}`;
  if (error.errorName !== 'LOG_DIR_NOT_FOUND') return `${prefix}: ${error.message}`;
  const found = (await describeLogDirs(admin, [brokerId], LOOKUP_OPTIONS).catch(() => undefined))?.get(brokerId);
  if (found === undefined || found instanceof KafkaError) return `${prefix}: ${error.message}`;
  return `${prefix}: the log directories of that broker are ${found.map((directory) => directory.logDir).join(', ')}`;
}

/**
 * Starts moves between directories. A replica that is not on its broker yet is retried until `--timeout`. Then, or when a
 * broker rejects a move, the tool ends with Kafka's message.
 */
export async function startDirectoryMoves(
  { admin, line, io }: ReassignContext,
  moves: readonly DirectoryMove[],
): Promise<void> {
  let pending = byBroker(moves);
  if (pending.length === 0) return;
  const areStarted = await pollUntil(admin.pollOptions(line.longOf('timeout') ?? 10_000, RETRY_MS), async () => {
    const results = await alterReplicaLogDirs(admin, pending);
    const waiting: DirectoryMove[] = [];
    for (const move of pending) {
      const error = results.get(replicaName(move));
      if (error instanceof KafkaError) {
        if (error.errorName !== 'REPLICA_NOT_AVAILABLE') {
          const reason = io.terminal.stderr ? await failedMoveText(admin, move, error) : undefined;
          throw adminCommandFailed(`Failed to alter dir for ${replicaName(move)}`, reason);
        }
        waiting.push(move);
      } else if (line.output === 'text') {
        const { topic, partition, brokerId, logDir } = move;
        const text = `Successfully started moving log directory to ${logDir} for replica ${topic}-${partition}`;
        printMessage(io, `${text} with broker ${brokerId} \n`);
      }
    }
    pending = waiting;
    return pending.length === 0;
  });
  if (areStarted) return;
  const names = pending.map(replicaName).join(',');
  const text = `log directory ${plural(pending.length, 'move')}`;
  const message = `Timed out before ${text} could be started for: ${names}`;
  throw new CommandError('REQUEST_TIMED_OUT', message, { kafka: { stdout: `${message}\n` } });
}
