import type { Mutation } from '../mutations.ts';

/** Mutations that break a guarantee of transactions. */
export const TRANSACTION_MUTATIONS: readonly Mutation[] = [
  {
    name: 'a transaction is complete although a partition rejected its marker',
    file: 'src/server/transaction-coordinator/completion.ts',
    from: 'errorCode !== ErrorCode.NONE && this.#options.partitionExists(topic, partition)',
    to: 'false',
  },
  {
    name: 'markers that go to other brokers always abort',
    file: 'src/server/broker/transactions/transaction-markers.ts',
    from: 'transactionResult: marker.isCommit,',
    to: 'transactionResult: false,',
  },
  {
    name: 'a marker counts before it is replicated',
    file: 'src/server/broker/transactions/transaction-markers.ts',
    from: 'return lastOffset + 1;',
    to: 'return 0;',
  },
  {
    name: 'a new coordinator does not complete prepared transactions',
    file: 'src/server/transaction-coordinator/shard.ts',
    from: 'if (isPrepared(entry.latest)) this.#complete(transactionalId, entry);',
    to: '',
  },
  {
    name: 'transactions never time out',
    file: 'src/server/transaction-coordinator/shard.ts',
    from: 'startTimeMs + timeoutMs >= nowMs',
    to: 'true',
  },
  {
    name: 'a commit of an aborted transaction counts as a retry',
    file: 'src/server/transaction-coordinator/transitions.ts',
    from: "return state === (isCommit ? 'CompleteCommit' : 'CompleteAbort');",
    to: 'return true;',
  },
  {
    name: 'the coordinator lets a fenced producer add partitions and end transactions',
    file: 'src/server/transaction-coordinator/transitions.ts',
    from: 'if (current.producerEpoch !== sender.producerEpoch) return FENCED;',
    to: '',
  },
  {
    name: 'a late write opens a transaction that its coordinator does not know',
    file: 'src/server/broker/transactions/transaction-verifier.ts',
    from: 'if (errorCode === ErrorCode.TRANSACTION_ABORTABLE && !supportsAbortable) return ErrorCode.INVALID_TXN_STATE;',
    to: 'if (errorCode === ErrorCode.TRANSACTION_ABORTABLE) return ErrorCode.NONE;',
  },
  {
    name: 'a fenced producer may write to a partition that has no marker of the new epoch',
    file: 'src/server/broker/transactions/transaction-verifier.ts',
    from: 'return downgradeFencedError(errorCode, false);',
    to: 'return errorCode === ErrorCode.PRODUCER_FENCED ? ErrorCode.NONE : errorCode;',
  },
  {
    name: 'read_committed consumers read open transactions',
    file: 'src/server/log/recovery/log-repairer.ts',
    from: 'let stableEnd = lastStableOffset;',
    to: 'let stableEnd = this.#core.highWatermark;',
  },
  {
    name: 'a recovery forgets aborted transactions',
    file: 'src/server/log/recovery/log-loader.ts',
    from: 'rebuildTransactionIndex(this.#segments, segment, oldAborts, aborts);',
    to: '',
  },
  {
    name: 'compaction lets aborted records replace committed ones',
    file: 'src/server/log/cleaning/compaction.ts',
    from: 'transactions.isCommittedData(scanner.buffer, scanner.at)',
    to: '!batch.isControl(scanner.buffer, scanner.at)',
  },
  {
    name: 'compaction removes markers before their records',
    file: 'src/server/log/cleaning/cleaned-transactions.ts',
    from: 'if (this.#producersWithBatches.delete(producerId)) return false;',
    to: '',
  },
  {
    name: 'a repaired marker does not end its transaction',
    file: 'src/server/log/recovery/log-repairer.ts',
    from: 'this.#replayFrom(segment.baseOffset);',
    to: ';',
  },
  {
    name: 'a torn write counts as the loss of a marker that a checkpoint covers',
    file: 'src/server/broker/transactions/lost-markers.ts',
    from: 'if (this.#isMarkerCheckpointed(log, completedAt)) return false;',
    to: '',
    test: { file: 'test/server/broker/storage/lost-markers.test.ts', name: 'a torn write' },
  },
  {
    name: 'offsets of an aborted transaction are committed',
    file: 'src/server/group-coordinator/offsets/offset-store.ts',
    from: 'if (!isCommit) continue;',
    to: '',
  },
  {
    name: 'offsets count as stable before the marker of their transaction',
    file: 'src/server/group-coordinator/offsets/fetch.ts',
    from: 'if (requireStable && ctx.offsets.hasPending(groupId, name, partitionIndex)) return unstableResult(partitionIndex);',
    to: '',
  },
];
