import { join } from 'node:path';
import { messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { isUuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import { crc32c } from '../../../common/records/record-batch.ts';
import { replaceFile } from '../../log/directories/text-file.ts';
import type { ReplicaKey } from '../raft-types.ts';
import { replicaKey } from '../voters/voter-set.ts';

/** The election state that a node must persist. */
export interface ElectionState {
  readonly epoch: number;
  readonly leaderId: number | undefined;
  /** The node that this node voted for in `epoch`. */
  readonly votedKey: ReplicaKey | undefined;
}

interface BackupCopy {
  readonly text: Buffer;
  readonly state: ElectionState;
}

const FILE_NAME = 'quorum-state';
const COPY_SUFFIX = '.copy';
/** The length of the hexadecimal checksum at the start of a copy. */
const CHECKSUM_LENGTH = 8;

const REPAIR_HINT =
  'It stores this controller\'s vote, and a second vote in the same election could lose metadata. Check with "kafka-metadata-quorum describe --replication" that all other controllers follow one leader. Then remove the file and start again';

function checksumOf(text: Buffer): string {
  return crc32c(text).toString(16).padStart(CHECKSUM_LENGTH, '0');
}

function corruptFileError(path: string, reason: string): KafkaError {
  return new KafkaError('KAFKA_STORAGE_ERROR', `${path} is damaged: ${reason}`);
}

function intField(path: string, state: object, name: string): number {
  const value: unknown = (state as Record<string, unknown>)[name];
  if (typeof value !== 'number' || !Number.isInteger(value)) {
    throw corruptFileError(path, `${name} must be a whole number, received ${JSON.stringify(value)}`);
  }
  return value;
}

function parse(path: string, text: string): ElectionState {
  let state: unknown;
  try {
    state = JSON.parse(text);
  } catch (error) {
    throw corruptFileError(path, `it is not valid JSON (${messageOf(error)})`);
  }
  if (typeof state !== 'object' || state === null) throw corruptFileError(path, 'it is not a JSON object');
  const version = intField(path, state, 'data_version');
  if (version !== 0 && version !== 1) throw corruptFileError(path, `data_version ${version} is not supported`);
  const leaderId = intField(path, state, 'leaderId');
  const votedId = intField(path, state, 'votedId');
  const directoryId = version === 1 && 'votedDirectoryId' in state ? state.votedDirectoryId : ZERO_UUID;
  if (typeof directoryId !== 'string' || !isUuid(directoryId)) {
    throw corruptFileError(path, `votedDirectoryId must be a UUID, received ${JSON.stringify(directoryId)}`);
  }
  return {
    epoch: intField(path, state, 'leaderEpoch'),
    leaderId: leaderId < 0 ? undefined : leaderId,
    votedKey: votedId < 0 ? undefined : replicaKey(votedId, directoryId),
  };
}

/**
 * The file `quorum-state`: one JSON object with data_version 0 (static quorum, or not known yet) or 1 (KIP-853).
 *
 * Kafka's format has no checksum, and one flipped digit could make a controller vote twice in an epoch. So ottla also
 * writes a checksummed backup copy. The file wins if it has a later epoch or vote, as after Apache Kafka has used the
 * directory.
 */
export class QuorumStateFile {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #logger: Logger;

  constructor(fileSystem: FileSystem, directory: string, logger: Logger) {
    this.#fileSystem = fileSystem;
    this.#logger = logger;
    this.#path = join(directory, FILE_NAME);
  }

  /**
   * Reads the stored state. Returns undefined when there is no file, or when it is corrupt and no vote matters. Throws
   * KAFKA_STORAGE_ERROR when it is corrupt and votes matter.
   *
   * @param hasOtherVoters true when this node and others vote. A single voter has all epochs that it led in its log.
   */
  read(hasOtherVoters: boolean): ElectionState | undefined {
    const copy = this.#readCopy();
    if (!this.#fileSystem.exists(this.#path)) return copy?.state;
    let stored: ElectionState;
    try {
      stored = parse(this.#path, this.#fileSystem.readFile(this.#path).toString('utf8'));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (copy !== undefined) return this.#restore(copy, error.message);
      if (hasOtherVoters) throw new KafkaError(error.errorName, `${error.message}. ${REPAIR_HINT}`);
      this.#logger.warn(`${error.message}; the epoch in the metadata log is used`);
      return undefined;
    }
    if (copy === undefined || stored.epoch > copy.state.epoch) return stored;
    const { epoch, leaderId, votedKey } = copy.state;
    const hasOtherVote = stored.votedKey !== undefined && votedKey !== undefined && stored.votedKey.id !== votedKey.id;
    if (stored.epoch < epoch || hasOtherVote)
      return this.#restore(copy, `${this.#path} is damaged: its copy has different values`);
    // Apache Kafka writes no copy and may have voted since the copy was written.
    return { ...stored, leaderId: leaderId ?? stored.leaderId, votedKey: votedKey ?? stored.votedKey };
  }

  #restore({ text, state }: BackupCopy, reason: string): ElectionState {
    this.#logger.warn(`${reason}; the copy is used`);
    this.#fileSystem.writeFileAtomically(this.#path, text);
    return state;
  }

  #readCopy(): BackupCopy | undefined {
    const path = this.#path + COPY_SUFFIX;
    if (!this.#fileSystem.exists(path)) return undefined;
    const bytes = this.#fileSystem.readFile(path);
    const text = bytes.subarray(CHECKSUM_LENGTH);
    if (bytes.toString('latin1', 0, CHECKSUM_LENGTH) !== checksumOf(text)) return undefined;
    return { text, state: parse(path, text.toString('utf8')) };
  }

  /** Replaces the file and syncs it before it returns. */
  write(election: ElectionState, kraftVersion: number, voterIds: readonly number[]): void {
    const leaderId = election.leaderId ?? -1;
    const leaderEpoch = election.epoch;
    const votedId = election.votedKey?.id ?? -1;
    const state =
      kraftVersion === 0
        ? {
            clusterId: '',
            leaderId,
            leaderEpoch,
            votedId,
            appliedOffset: 0,
            currentVoters: voterIds.map((voterId) => ({ voterId })),
            data_version: 0,
          }
        : {
            leaderId,
            leaderEpoch,
            votedId,
            votedDirectoryId: election.votedKey?.directoryId ?? ZERO_UUID,
            data_version: 1,
          };
    const text = JSON.stringify(state);
    this.#fileSystem.writeFileAtomically(this.#path, text);
    // The copy is not synced. It is used only if the file itself, which is synced, is corrupted later.
    replaceFile(this.#fileSystem, this.#path + COPY_SUFFIX, checksumOf(Buffer.from(text)) + text);
  }
}
