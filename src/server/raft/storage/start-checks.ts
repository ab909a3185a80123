/**
 * Startup checks of the metadata log. Each closes the log and throws KAFKA_STORAGE_ERROR when it fails.
 *
 * A truncated metadata log would make topics vanish. The row `__cluster_metadata 0 OFFSET` of the recovery point
 * checkpoint, which Kafka ignores, records how much was on disk. Unless a snapshot or another voter has the missing
 * records, the node does not start. Otherwise it fetches the log again; until then it votes as if it had the old
 * length, and does not count its own vote. Records after a gap were never acknowledged, and are truncated.
 */
import { dirname, join } from 'node:path';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { LogEnvironment } from '../../log/partition-log-types.ts';
import type { RaftNodeOptions } from '../raft-options.ts';
import type { ReplicaKey } from '../raft-types.ts';
import type { VoterSet } from '../voters/voter-set.ts';
import { MetadataLog } from './metadata-log.ts';

/** Without its bootstrap checkpoint, an empty log has no voters, and nobody would ever lead it. */
export function openMetadataLog(
  { directory, config, recoveryPoint, bootstrap }: RaftNodeOptions,
  environment: LogEnvironment,
): MetadataLog {
  const log = new MetadataLog(directory, config, environment, recoveryPoint);
  if (bootstrap === undefined || log.endOffset > 0 || (log.loss ?? log.snapshots.latest) !== undefined) return log;
  log.close(false);
  bootstrap();
  return new MetadataLog(directory, config, environment);
}

/** Lost records are fetched again from a leader, if there can be one. */
export function checkMetadataLoss(
  log: MetadataLog,
  voters: VoterSet,
  localKey: ReplicaKey,
  options: RaftNodeOptions,
): void {
  if (log.loss === undefined) return;
  const { description, offset, endBeforeLoss } = log.loss;
  const { canBecomeVoter, bootstrapServers, directory, logger } = options;
  const hasOtherControllers = voters.size > 0 ? !voters.isOnlyVoter(localKey) : bootstrapServers.length > 1;
  const lossMessage = `${description}: the metadata of the cluster from offset ${offset} to ${endBeforeLoss.offset} cannot be read`;
  const removeCheckpointHint = `remove recovery-point-offset-checkpoint from ${dirname(directory)}`;
  const dataLossHint =
    offset === 0
      ? `move ${directory} away and ${removeCheckpointHint} to start without topics, configs, users and ACLs: all partitions are set aside`
      : `${removeCheckpointHint} to continue without the latest changes: topics that they created are set aside`;
  if (canBecomeVoter && !hasOtherControllers) {
    log.close(false);
    throw new KafkaError(
      'KAFKA_STORAGE_ERROR',
      `${lossMessage}, and no other controller has it. Restore the directory from a backup. Or ${dataLossHint}`,
    );
  }
  const quorumLossHint = canBecomeVoter
    ? `. If all of them have lost it, stop them, and for each one ${dataLossHint}`
    : '';
  logger.error(`${lossMessage}; it is fetched again from the other controllers${quorumLossHint}`);
  log.acceptLoss();
}

/** A node would wait forever for a leader if it knows no voter, or is the only one and has a wrong directory id. */
export function checkVoterIdentity(
  log: MetadataLog,
  voters: VoterSet,
  localKey: ReplicaKey,
  options: RaftNodeOptions,
): void {
  if (options.canBecomeVoter && log.endOffset > 0 && voters.size + options.bootstrapServers.length === 0) {
    log.close(false);
    throw new KafkaError(
      'INVALID_CONFIG',
      `${options.directory} belongs to a static quorum. Start the node with its former controller.quorum.voters`,
    );
  }
  const directoryId = voters.get(localKey.id)?.key.directoryId;
  if (voters.size !== 1 || directoryId === undefined || voters.isVoter(localKey)) return;
  log.close(false);
  const path = join(dirname(options.directory), 'meta.properties');
  const wrongId = `${path} is damaged or belongs to another directory: it has directory.id=${localKey.directoryId}`;
  throw new KafkaError(
    'KAFKA_STORAGE_ERROR',
    `${wrongId}, but the only controller of this cluster has ${directoryId}. Write this id into the file and start again`,
  );
}
