import { join } from 'node:path';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { RaftEndpoint } from '../raft-types.ts';
import { SUPPORTED_KRAFT_VERSIONS, VoterSet } from '../voters/voter-set.ts';
import { BOOTSTRAP_SNAPSHOT_ID, buildSnapshot, snapshotFileName } from './snapshot-format.ts';

/** A voter that `kafka-storage format` writes into the checkpoint. */
export interface BootstrapVoter {
  readonly id: number;
  readonly directoryId: Uuid;
  /** The controller listeners. Kafka writes only one, with the first name of controller.listener.names. */
  readonly endpoints: readonly RaftEndpoint[];
}

/** The data that `kafka-storage format` writes into a metadata directory. */
export interface BootstrapCheckpoint {
  /** The path of `__cluster_metadata-0`; created when missing. */
  readonly directory: string;
  /** 1 for a dynamic quorum; 0 for controller.quorum.voters, which writes neither KRaftVersion nor voters. */
  readonly kraftVersion: 0 | 1;
  /** The first voters; undefined with `--no-initial-controllers`. Used only with kraftVersion 1. */
  readonly voters: readonly BootstrapVoter[] | undefined;
  /** Encoded metadata records, in order (feature levels, SCRAM credentials). */
  readonly values: readonly Uint8Array[];
  /** The timestamp of the batches and of the snapshot's header, in ms since 1970. */
  readonly timestampMs: number;
}

const BOOTSTRAP_FILE_MODE = 0o400;

/** Writes `00000000000000000000-0000000000.checkpoint` (mode 0400), byte for byte like Kafka's `kafka-storage format`. */
export function writeBootstrapCheckpoint(fileSystem: FileSystem, checkpoint: BootstrapCheckpoint): void {
  const { directory, kraftVersion, voters, values, timestampMs } = checkpoint;
  const voterSet =
    voters === undefined || kraftVersion === 0
      ? undefined
      : new VoterSet(
          voters.map((voter) => ({
            key: { id: voter.id, directoryId: voter.directoryId },
            endpoints: voter.endpoints,
            supportedKRaftVersions: SUPPORTED_KRAFT_VERSIONS,
          })),
        );
  const bytes = buildSnapshot({
    id: BOOTSTRAP_SNAPSHOT_ID,
    lastContainedLogTimestamp: timestampMs,
    kraftVersion,
    voters: voterSet,
    values,
    timestampMs,
  });
  fileSystem.makeDirectory(directory);
  fileSystem.writeFileAtomically(join(directory, snapshotFileName(BOOTSTRAP_SNAPSHOT_ID)), bytes, BOOTSTRAP_FILE_MODE);
}
