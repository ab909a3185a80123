import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { FetchResponse } from '../../../common/protocol/messages/01-fetch.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { RaftCore } from '../raft-core.ts';
import type { RaftDestination } from '../raft-types.ts';

/** @param directory the path of `__cluster_metadata-0` */
export function logMismatchError(directory: string): KafkaError {
  return new KafkaError(
    'KAFKA_STORAGE_ERROR',
    `${directory} does not match the controllers' metadata log: they have lost their data, or cluster.id was edited. Restore the controllers' data. Or move ${directory} away to join them: topics that they do not know are set aside`,
  );
}

/**
 * Checks at the start of a broker that its metadata log is a copy of the controllers' log. Raft compares only offsets and epochs,
 * which repeat when controllers are formatted again. So the broker first fetches its last batch once more, and compares the bytes.
 * The methods throw {@link logMismatchError}.
 */
export class LogMatchCheck {
  readonly #core: Pick<RaftCore, 'log' | 'controlState' | 'options' | 'state'>;
  /** The latest epoch that is known to have had a leader. A majority of the voters has reached it. */
  readonly #lastEpochWithLeader: number;
  readonly #votersBehind = new Set<number>();
  #isPending: boolean;
  /** The log end whose last batch the leader does not have. The next ordinary fetch truncates or replaces it. */
  #unmatchedEndOffset = -1;

  constructor(core: Pick<RaftCore, 'log' | 'controlState' | 'options' | 'state'>) {
    this.#core = core;
    // In a dynamic quorum, voters that this log does not name yet may have elected a later leader.
    const isElectedByKnownVoters = core.state.leaderId !== undefined && !core.controlState.isReconfigurable;
    this.#lastEpochWithLeader = isElectedByKnownVoters ? core.state.epoch : core.log.lastEpoch;
    this.#isPending = !core.options.canBecomeVoter;
  }

  /** The batch to fetch again; undefined for an ordinary fetch. */
  get probeBatch(): Buffer | undefined {
    const { log } = this.#core;
    if (!this.#isPending || log.endOffset === log.startOffset || log.endOffset === this.#unmatchedEndOffset)
      return undefined;
    return log.read(log.endOffset - 1, 1, log.endOffset).chunks[0];
  }

  /** Called for every Fetch response. Returns false when its sender lacks an epoch of this log or its leader, so that another voter must be asked. */
  checkEpoch({ host, port }: RaftDestination, response: FetchResponse): boolean {
    const partition = response.responses[0]?.partitions[0];
    if (!this.#isPending || partition === undefined) return true;
    const { leaderId, leaderEpoch } = partition.currentLeader;
    const { state } = this.#core;
    const isBehind = partition.errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH && leaderEpoch < this.#lastEpochWithLeader;
    const hasOtherLeader = leaderEpoch === state.epoch && leaderId !== (state.leaderId ?? leaderId);
    if (leaderId < 0 || !(isBehind || hasOtherLeader)) return true;
    const { voters } = this.#core.controlState;
    const id = voters.ids.find((each) => voters.endpoints(each).some((at) => at.host === host && at.port === port));
    if (id !== undefined && this.#votersBehind.add(id).size > voters.size / 2) this.#fail();
    return false;
  }

  /**
   * Called before the leader truncates the log. The records of a snapshot were committed, also on a voter. Below `highWatermark`, a
   * node that has been running ignores the request instead.
   */
  checkTruncation(offset: number, highWatermark: number): void {
    const { log, state } = this.#core;
    if ((this.#isPending || offset >= highWatermark) && offset < (log.snapshots.latest?.offset ?? 0)) this.#fail();
    // A leader has all records of its own epoch, unless that epoch is used a second time.
    if (this.#isPending && log.lastEpoch === state.epoch) this.#fail();
  }

  /**
   * Called with the leader's records. Returns true when they are the response to a fetch of {@link probeBatch}, and
   * must not be appended.
   */
  handleProbeResponse(records: Buffer | null): boolean {
    const localBatch = this.probeBatch;
    if (localBatch === undefined) {
      this.#isPending = false;
      return false;
    }
    const isSameEpoch =
      records !== null &&
      records.length >= batch.BATCH_HEADER_SIZE &&
      batch.partitionLeaderEpoch(records, 0) === batch.partitionLeaderEpoch(localBatch, 0);
    if (!isSameEpoch) this.#unmatchedEndOffset = this.#core.log.endOffset;
    else if (batch.storedCrc(records, 0) === batch.storedCrc(localBatch, 0)) this.#isPending = false;
    else this.#fail();
    return true;
  }

  #fail(): never {
    throw logMismatchError(this.#core.options.directory);
  }
}
