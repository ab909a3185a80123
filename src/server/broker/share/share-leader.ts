import type { BufferPool } from '../../../common/base/buffer-pool.ts';
import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorCodeOf, errorInfo } from '../../../common/protocol/error-codes.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { LATEST_TIMESTAMP, type ReadResult } from '../../log/partition-log-types.ts';
import { type AcquiredRecords, type AcquireRequest, lastNeededOffset } from '../../share/partition/acquisition.ts';
import { LogBatches } from '../../share/partition/log-batches.ts';
import type { DeliverySettings } from '../../share/partition/settings.ts';
import { SharePartition, type SharePartitionHost } from '../../share/partition/share-partition.ts';
import { type InclusiveOffsetRange, InFlightWindow, sizeOf } from '../../share/partition/window.ts';
import type { Persister, SharePartitionKey, StoredShareState } from '../../share/persister.ts';
import type { Partition } from '../partitions/partition.ts';
import { type DeadLetterOptions, DeadLetterSender } from './dead-letter-sender.ts';

/** The state with which a share partition is loaded. */
export interface LoadedShare extends SharePartitionKey {
  /** Increases with each offset reset. */
  readonly stateEpoch: number;
  /** The start offsets of the group and of the log at the beginning. */
  readonly offset: number;
  readonly logStartOffset: number;
  /** True when the group had no start offset, so that `offset` came from share.auto.offset.reset. */
  readonly isAutoReset: boolean;
}

/** The part of the diagnostics listener that gets the events of share partitions. */
export interface ShareListener {
  onShareLoaded(leader: ShareLeader, state: LoadedShare): void;
  /** @param position the start offset plus the finished records after it */
  onShareProgress(leader: ShareLeader, position: number): void;
  onShareDelivered(partition: Partition, sizeBytes: number, recordCount: number): void;
  /** Records have reached the delivery limit. */
  onShareDropped(leader: ShareLeader, records: InclusiveOffsetRange, deliveryLimit: number): void;
  onShareClosed(leader: ShareLeader, startOffset: number | undefined): void;
}

export interface ShareLeaderOptions extends DeadLetterOptions {
  readonly persister: Pick<Persister, 'read' | 'write'>;
  readonly buffers: BufferPool;
  readonly diagnostics: ShareListener;
  readonly includesPartialBatch: boolean;
}

/** The group of a share partition. */
export interface ShareLeaderGroup {
  readonly groupId: string;
  readonly settings: DeliverySettings;
  /** Called when the share partition is loaded, has written its state, or is closed. */
  onPartitionChanged(leader: ShareLeader): void;
}

export interface DeliveredRecords {
  readonly records: Buffer;
  readonly acquiredRecords: readonly AcquiredRecords[];
}

/** The coordinator's errors as clients get them (Kafka's SharePartition.fetchPersisterError). */
const CLIENT_ERRORS: Readonly<Record<string, string>> = {
  NOT_COORDINATOR: 'COORDINATOR_NOT_AVAILABLE',
  COORDINATOR_NOT_AVAILABLE: 'COORDINATOR_NOT_AVAILABLE',
  COORDINATOR_LOAD_IN_PROGRESS: 'COORDINATOR_NOT_AVAILABLE',
  GROUP_ID_NOT_FOUND: 'GROUP_ID_NOT_FOUND',
  UNKNOWN_TOPIC_OR_PARTITION: 'UNKNOWN_TOPIC_OR_PARTITION',
  FENCED_LEADER_EPOCH: 'NOT_LEADER_OR_FOLLOWER',
  FENCED_STATE_EPOCH: 'NOT_LEADER_OR_FOLLOWER',
};
/** These errors say that the state in memory is out of date: there is a new leader, or the state was reset or deleted. */
const FENCING_ERRORS = [
  'FENCED_LEADER_EPOCH',
  'FENCED_STATE_EPOCH',
  'GROUP_ID_NOT_FOUND',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'INVALID_REQUEST',
];
const MIN_READ_BYTES = 4096;
const READ_GROWTH_FACTOR = 4;

/**
 * A share partition that this broker leads. It connects the SharePartition state machine to the log, the coordinator
 * and the dead letter queue.
 */
export class ShareLeader {
  readonly partition: Partition;
  readonly deadLetters: DeadLetterSender;
  readonly #options: ShareLeaderOptions;
  readonly #group: ShareLeaderGroup;
  readonly #key: SharePartitionKey;
  #leaderEpoch: number;
  #stateEpoch = 0;
  #sharePartition: SharePartition | undefined;
  #error: KafkaError | undefined;
  /** True while the start offset depends on the time of loading, and only this broker knows it. */
  #mustPersistStartOffset = false;
  /** The average sizes in the last read. */
  #avgRecordBytes = 0;
  #avgBatchBytes = 0;

  /** Starts to load the state. */
  constructor(options: ShareLeaderOptions, group: ShareLeaderGroup, partition: Partition) {
    this.partition = partition;
    this.deadLetters = new DeadLetterSender(options, group.groupId, partition, () => group.settings);
    this.#options = options;
    this.#group = group;
    this.#key = { groupId: group.groupId, topicId: partition.topicId, partition: partition.partition };
    this.#leaderEpoch = partition.leaderEpoch;
    options.persister.read(this.#key, this.#leaderEpoch, (stored) => {
      if (stored instanceof KafkaError) this.close(clientError(stored));
      else if (this.#error === undefined) this.#load(stored);
    });
  }

  /** Undefined until the state is loaded, and after {@link close}. */
  get sharePartition(): SharePartition | undefined {
    return this.#sharePartition;
  }

  /** The reason why it is closed. */
  get error(): KafkaError | undefined {
    return this.#error;
  }

  /** The end of the records that the group may read. */
  get endOffset(): number {
    return this.partition.endOffset(this.#group.settings.readsCommitted ? 'lastStableOffset' : 'highWatermark');
  }

  #load({ stateEpoch, startOffset, stateBatches }: StoredShareState): void {
    const host: SharePartitionHost = {
      clock: this.#options.clock,
      settings: () => this.#group.settings,
      write: (state, done) => this.#write(state, done),
      sendDeadLetters: (records, done) => this.deadLetters.send(records, done),
      onDropped: (records) =>
        this.#options.diagnostics.onShareDropped(this, records, this.#group.settings.deliveryCountLimit),
      onStateChanged: () => this.#onStateChanged(),
    };
    try {
      this.#stateEpoch = stateEpoch;
      const offset = startOffset < 0 ? this.#resetStartOffset() : startOffset;
      const { logStartOffset } = this.partition.log;
      this.#options.diagnostics.onShareLoaded(this, {
        ...this.#key,
        stateEpoch,
        offset,
        logStartOffset,
        isAutoReset: startOffset < 0,
      });
      this.#sharePartition = new SharePartition(host, new InFlightWindow(offset, stateBatches));
      this.#onStateChanged();
    } catch (error) {
      this.close(error instanceof KafkaError ? error : new KafkaError('UNKNOWN_SERVER_ERROR', String(error)));
    }
  }

  #onStateChanged(): void {
    const window = this.#sharePartition?.window;
    if (window !== undefined)
      this.#options.diagnostics.onShareProgress(this, window.startOffset + window.deliveryCompleteCount);
    this.#group.onPartitionChanged(this);
  }

  #resetStartOffset(): number {
    const reset = this.#group.settings.autoOffsetReset;
    if (reset === 'earliest') return this.partition.log.logStartOffset;
    const timestamp = reset === 'latest' ? LATEST_TIMESTAMP : Math.max(0, this.#options.clock.nowMs() - reset);
    const found = this.partition.offsetForTimestamp(timestamp, 'highWatermark', this.#leaderEpoch, true);
    // Kafka also fails until a record is young enough (ReplicaManagerPartitionMetadataProvider.offsetForTimestamp).
    if (found === undefined) throw new KafkaError('OFFSET_NOT_AVAILABLE');
    this.#mustPersistStartOffset = true;
    return found.offset;
  }

  #write(state: Parameters<SharePartitionHost['write']>[0], done: Callback<undefined>): void {
    const write = { stateEpoch: this.#stateEpoch, leaderEpoch: this.#leaderEpoch, ...state };
    this.#options.persister.write(this.#key, write, (error) => {
      if (error !== undefined && FENCING_ERRORS.includes(error.errorName)) this.close(clientError(error));
      done(error && clientError(error));
    });
  }

  /** Keeps the state only if no other broker can have led in between. */
  leadershipChanged(): void {
    const { isLeader, leaderEpoch } = this.partition;
    if (isLeader && leaderEpoch <= this.#leaderEpoch + 1) this.#leaderEpoch = leaderEpoch;
    else this.close();
  }

  /** The offset to read from; undefined while nothing can be acquired, whatever the log has. */
  fetchOffset(): number | undefined {
    this.#sharePartition?.syncLogStartOffset(this.partition.log.logStartOffset);
    return this.#sharePartition?.fetchOffset;
  }

  /** The number of bytes that a fetch could get, counted up to `minBytes`. Throws the errors of the log. */
  availableBytes(minBytes: number): number {
    const fetchOffset = this.fetchOffset();
    const { endOffset, partition } = this;
    if (fetchOffset === undefined || fetchOffset >= endOffset) return 0;
    if (minBytes <= 1) return 1;
    const start = partition.log.positionOf(fetchOffset);
    const end = partition.log.positionOf(endOffset);
    return start.segmentBaseOffset === end.segmentBaseOffset ? end.position - start.position : minBytes;
  }

  /** Reads records and locks them. Throws the errors of the log. */
  deliver(request: AcquireRequest, maxBytes: number, minOneBatch: boolean): DeliveredRecords | undefined {
    const share = this.#sharePartition;
    const fetchOffset = this.fetchOffset();
    if (share === undefined || fetchOffset === undefined) return undefined;
    const { settings } = this.#group;
    const { log } = this.partition;
    const neededEnd = Math.min(this.endOffset, lastNeededOffset(share.window, settings, request) + 1);
    const { chunks, baseOffset, nextOffset } = this.#read(fetchOffset, neededEnd, maxBytes, minOneBatch);
    const [bytes] = chunks;
    if (bytes === undefined) return undefined;
    const batches = new LogBatches(
      bytes,
      settings.readsCommitted ? log.abortedTransactions(baseOffset, nextOffset) : [],
    );
    this.#avgRecordBytes = bytes.length / sizeOf(batches);
    this.#avgBatchBytes = bytes.length / batches.count;
    if (this.#mustPersistStartOffset) this.#persistStartOffset(share.window);
    const acquiredRecords = share.acquire(request, batches);
    const [first] = acquiredRecords;
    const last = acquiredRecords.at(-1);
    if (first === undefined || last === undefined) {
      this.#options.buffers.release(bytes);
      return undefined;
    }
    const records = batches.slice(first.firstOffset, last.lastOffset);
    const recordCount = acquiredRecords.reduce((sum, range) => sum + sizeOf(range), 0);
    this.#options.diagnostics.onShareDelivered(this.partition, records.length, recordCount);
    return { records, acquiredRecords };
  }

  // By default clients allow 50 MB per fetch, but take only 500 records. So the read size is estimated from the last
  // read, and grows if necessary.
  #read(fetchOffset: number, neededEnd: number, maxBytes: number, minOneBatch: boolean) {
    const { buffers, includesPartialBatch } = this.#options;
    const { log } = this.partition;
    this.partition.count('reads');
    const endOffset = this.#group.settings.readsCommitted ? log.readCommittedEndOffset(fetchOffset) : log.highWatermark;
    const estimate = Math.ceil((neededEnd - fetchOffset) * this.#avgRecordBytes + this.#avgBatchBytes);
    for (let sizeBytes = Math.max(0, estimate) + MIN_READ_BYTES; ; sizeBytes *= READ_GROWTH_FACTOR) {
      const read = log.read(
        fetchOffset,
        Math.min(sizeBytes, maxBytes),
        endOffset,
        minOneBatch,
        buffers.allocate,
        includesPartialBatch,
      );
      // Only the client's limit may truncate a batch that is sent, not the estimate.
      if ((read.nextOffset >= neededEnd && !isTruncatedAfterOneBatch(read)) || sizeBytes >= maxBytes) return read;
      for (const chunk of read.chunks) buffers.release(chunk);
    }
  }

  // Kafka persists the start offset with the first acknowledgement. A new leader before that would skip the delivered
  // records.
  #persistStartOffset({ startOffset, deliveryCompleteCount }: InFlightWindow): void {
    this.#mustPersistStartOffset = false;
    this.#write({ startOffset, deliveryCompleteCount, stateBatches: [] }, (error) => {
      this.#mustPersistStartOffset = error !== undefined;
    });
  }

  /** Unloads the state. The next fetch loads it again. */
  close(error = new KafkaError('NOT_LEADER_OR_FOLLOWER')): void {
    if (this.#error !== undefined) return;
    this.#error = error;
    this.#options.diagnostics.onShareClosed(this, this.#sharePartition?.window.startOffset);
    this.#sharePartition?.close();
    this.#sharePartition = undefined;
    this.deadLetters.close();
    this.#group.onPartitionChanged(this);
  }
}

function isTruncatedAfterOneBatch({ chunks: [bytes], nextOffset }: ReadResult): boolean {
  if (bytes === undefined) return false;
  return batch.lastOffset(bytes, 0) + 1 === nextOffset && batch.batchSizeBytes(bytes, 0) < bytes.length;
}

// The message mentions a write, because clients only see it after a failed write.
function clientError(error: KafkaError): KafkaError {
  const message = `Error in write state RPC. ${error.detail ?? errorInfo(errorCodeOf(error)).message}`;
  return new KafkaError(CLIENT_ERRORS[error.errorName] ?? 'UNKNOWN_SERVER_ERROR', message);
}
