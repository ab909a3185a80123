import type { Mutation } from './mutations.ts';

/** Mutations that were chosen without sight of the simulation's scenarios and checks. */
export const BLIND_MUTATIONS: readonly Mutation[] = [
  // A fetch stops collecting aborted transactions too early when an older one aborts after a newer one.
  {
    name: "an abort's index entry ignores the transactions that are still open",
    file: 'src/server/log/producers/producer-state.ts',
    from: 'return Math.min(open.firstOffset, completed.lastOffset + 1);',
    to: 'return Math.max(open.firstOffset, completed.lastOffset + 1);',
  },
  // After lost responses, the retry of an earlier pipelined batch is out of order although it was written.
  {
    name: "only a producer's newest batch is recognized as a duplicate",
    file: 'src/server/log/producers/producer-state-entry.ts',
    from: 'return this.batches.find((b) =>',
    to: 'return this.batches.slice(-1).find((b) =>',
  },
  // Figure 8 of the Raft paper: a later leader may overwrite such records.
  {
    name: "the quorum's leader commits records of earlier epochs without one of its own",
    file: 'src/server/raft/replication/leader-progress.ts',
    from: 'candidate <= this.#epochStartOffset',
    to: 'candidate < this.#epochStartOffset',
  },
  // Two candidates of one epoch elect each other.
  {
    name: 'a candidate also votes for its rival',
    file: 'src/server/raft/election/epoch-state.ts',
    from: 'return isPreVote && isLogUpToDate;',
    to: 'return isLogUpToDate;',
  },
  // The high watermark moves on without that replica, which may be elected when the ISR is gone.
  {
    name: 'a replica stays eligible to lead although the ISR still has min.insync.replicas',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: 'if (next.isr.length >= minIsr) {',
    to: 'if (next.isr.length > minIsr) {',
  },
  // A batch of one record is acknowledged at once, and is lost with its leader.
  {
    name: 'acks=all does not wait for the last record',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'if (this.#partition.log.highWatermark < offset) return undefined;',
    to: 'if (this.#partition.log.highWatermark < offset - 1) return undefined;',
  },
  // The records of a crashed producer block the last stable offset, or its successor commits them.
  {
    name: 'a new producer does not abort the open transaction of its predecessor',
    file: 'src/server/transaction-coordinator/transitions.ts',
    from: "if (current.state === 'Ongoing') return { ...abortAndFence(context, current)",
    to: "if (current.state === 'Ongoing' && !isNew) return { ...abortAndFence(context, current)",
  },
  // Aborted offsets are pending again: they are unstable, and the producer's next commit makes them valid.
  {
    name: 'a new coordinator ignores the abort markers in its log',
    file: 'src/server/coordinator-common/shard.ts',
    from: '    else if (type === CONTROL_RECORD_TYPES.abort) this.state.endTransaction(producerId, false);\n',
    to: '',
  },
  // A delayed commit overwrites that of the partition's next owner.
  {
    name: 'a classic group accepts commits of an earlier generation',
    file: 'src/server/group-coordinator/classic/classic-group.ts',
    from: "if (generationId !== this.generationId) throw new KafkaError('ILLEGAL_GENERATION');",
    to: "if (generationId > this.generationId) throw new KafkaError('ILLEGAL_GENERATION');",
  },
  // When a revocation outlasts a heartbeat interval, two members own the partition.
  {
    name: 'a KIP-848 heartbeat without partitions confirms a revocation',
    file: 'src/server/group-coordinator/consumer/reconcile.ts',
    from: 'if (!ownsAny(ownedPartitions, member.partitionsPendingRevocation))',
    to: 'if (!ownsAny(ownedPartitions ?? [], member.partitionsPendingRevocation))',
  },
  // It may have lost acknowledged records, and is elected before a replica that has them.
  {
    name: 'a replica stays eligible to lead after an unclean shutdown',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: ' && !unclean.includes(id))',
    to: ')',
  },
  // Consumers get records that the eligible leader replicas lack.
  {
    name: 'the high watermark moves while the ISR is below min.insync.replicas',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: '    if (this.#isr.length < this.minInsyncReplicas) return false;\n',
    to: '',
  },
];
