import { OPERATION_MUTATIONS } from '../../admin/operations/mutations.ts';
import { BLIND_MUTATIONS } from './blind-mutations.ts';
import { CLIENT_MUTATIONS } from './clients/mutations.ts';
import { IDLE_MUTATIONS } from './idle-mutations.ts';
import { REGISTRY_MUTATIONS } from './registry/mutations.ts';
import { REVERTED_FIXES } from './reverted-fixes.ts';
import { SHARE_MUTATIONS } from './share/mutations.ts';
import { TRANSACTION_MUTATIONS } from './transactions/mutations.ts';

/** A deliberate bug in ottla. The simulation must find it, unless it names a test. */
export interface Mutation {
  readonly name: string;
  readonly file: string;
  /** The source text to replace; the file must have it exactly once. */
  readonly from: string;
  readonly to: string;
  /** The tests that must find the mutation: those of a first-tier file whose names match. */
  readonly test?: { readonly file: string; readonly name: string };
}

/** Those for the simulation break a guarantee of the cluster, but only under faults. */
export const MUTATIONS: readonly Mutation[] = [
  {
    name: 'a leader does not tell followers where their logs diverge',
    file: 'src/server/broker/partitions/partition.ts',
    from: 'const divergingEpoch = this.divergingEpoch(fetchOffset, lastFetchedEpoch);',
    to: 'const divergingEpoch = false ? this.divergingEpoch(fetchOffset, lastFetchedEpoch) : undefined;',
  },
  {
    name: 'a smaller ISR counts before the controller has accepted it',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'this.#propose(isr, this.#isr);',
    to: 'this.#propose(isr, isr);',
  },
  {
    name: 'the high watermark waits for one follower, not for all of the ISR',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'if (limitsHighWatermark) lowest = follower.logEndOffset;',
    to: 'if (limitsHighWatermark && follower.brokerId === Math.min(...maximalIsr.filter((id) => id !== this.#environment.nodeId))) lowest = follower.logEndOffset;',
  },
  {
    name: 'requests with an old leader epoch are served',
    file: 'src/server/broker/partitions/partition.ts',
    from: 'if (currentLeaderEpoch !== NO_EPOCH && currentLeaderEpoch !== leaderEpoch) {',
    to: 'if (currentLeaderEpoch !== NO_EPOCH && currentLeaderEpoch > leaderEpoch) {',
  },
  {
    name: 'a follower joins the ISR before it has all records from before the leader epoch',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'if (follower.logEndOffset < highWatermark || follower.logEndOffset < this.#epochStartOffset) return;',
    to: 'if (follower.logEndOffset < highWatermark - 5) return;',
  },
  {
    name: 'the controller lets a leader of an old epoch change the ISR',
    file: 'src/server/metadata/controller/partitions/alter-partition.ts',
    from: "if (data.leaderEpoch < partition.leaderEpoch) return 'FENCED_LEADER_EPOCH';\n  if (leaderId !== partition.leader) return 'INVALID_REQUEST';\n  if (data.partitionEpoch < partition.partitionEpoch) return 'INVALID_UPDATE_VERSION';",
    to: '',
  },
  {
    name: 'the controller accepts an ISR with the old epoch of a restarted broker',
    file: 'src/server/metadata/controller/partitions/alter-partition.ts',
    from: 'return brokerEpoch === -1 || brokerEpoch === broker.epoch;',
    to: 'return true;',
  },
  {
    name: 'the controller elects any live replica, in sync or not',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: '(next.isr.includes(id) || (next.isr.length === 0 && next.elr.includes(id))) && isAcceptable(id);',
    to: '(next.isr.includes(id) || next.replicas.includes(id)) && isAcceptable(id);',
  },
  {
    name: 'a fenced broker stays the leader',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: 'partition, target.isAcceptableLeader);',
    to: 'partition, target.isAcceptableLeader ?? (() => true));',
  },
  {
    name: 'a reassignment ends before its new replicas are in sync',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: 'if (!next.adding.every((id) => isr.includes(id))) return;',
    to: '',
  },
  {
    name: 'a vote is not written to the disk',
    file: 'src/server/raft/raft-core.ts',
    from: "next.name === 'Resigned' ||\n",
    to: "next.name === 'Resigned' || (next.name === 'Unattached' && next.votedKey !== undefined) ||\n",
  },
  {
    name: 'a vote goes to a candidate that misses records',
    file: 'src/server/raft/election/elections.ts',
    from: 'const isUpToDate = compareOffsetAndEpoch({ offset: lastOffset, epoch: lastOffsetEpoch }, localEnd) >= 0;',
    to: 'const isUpToDate = compareOffsetAndEpoch({ offset: lastOffset, epoch: lastOffsetEpoch }, localEnd) > -9;',
  },
  {
    name: 'a voter acknowledges metadata that it has not synced',
    file: 'src/server/raft/raft-driver.ts',
    from: '|| !syncer.isBehind) return false;',
    to: '|| true) return false;',
  },
  {
    name: "the quorum's leader counts itself before it has synced",
    file: 'src/server/raft/raft-core.ts',
    from: 'state.progress.updateLocal(this.syncer.syncedOffset, this.controlState.voters)',
    to: 'state.progress.updateLocal(this.log.endOffset, this.controlState.voters)',
  },
  {
    name: 'removed voters still count',
    file: 'src/server/raft/replication/leader-progress.ts',
    from: 'local.endOffset = Math.max(local.endOffset ?? 0, endOffset);\n    this.#updateVoters(voters);',
    to: 'local.endOffset = Math.max(local.endOffset ?? 0, endOffset);\n    if (voters.nodes.length >= this.#voters.size) this.#updateVoters(voters);',
  },
  {
    name: 'committed offsets are acknowledged before they are replicated',
    file: 'src/server/coordinator-common/record-writer.ts',
    from: 'if (write.earlyOutcome === null) this.#wait(write, finish);',
    to: 'if (write.earlyOutcome === null) finish(undefined);',
  },
  {
    name: 'a fetch session forgets partitions that are added to it',
    file: 'src/server/broker/requests/fetch-partitions.ts',
    from: '    this.#active.add(partition);\n    this.#size++;',
    to: '    if (this.#size < 2) this.#active.add(partition);\n    this.#size++;',
  },
  {
    name: 'a fetch session does not send a new high watermark without records',
    file: 'src/server/broker/requests/fetch-session.ts',
    from: 'result.highWatermark !== request.sentHighWatermark ||',
    to: '',
  },
  {
    name: 'a batch that a producer repeats is written again',
    file: 'src/server/log/append-plan.ts',
    from: '    if (!batch.hasProducerId(bytes, at)) return undefined;',
    to: "    if (!batch.hasProducerId(bytes, at) || this.#context.origin === 'client') return undefined;",
  },
  {
    name: 'recovery does not check the CRC',
    file: 'src/server/log/segments/segment-scanner.ts',
    from: 'if (header.firstOffset < this.#nextOffset || !batch.hasValidCrc(this.buffer, this.at)) return false;',
    to: 'if (header.firstOffset < this.#nextOffset) return false;',
  },
  {
    name: 'records are deleted above the high watermark',
    file: 'src/server/log/log-trimmer.ts',
    from: 'if (offset > this.#core.highWatermark) {',
    to: 'if (offset > this.#core.logEndOffset) {',
  },
  {
    name: 'the log of a deleted topic is left to the next topic of the same name',
    file: 'src/server/broker/partitions/replica-manager.ts',
    from: '(partition) => this.#stopReplica(partition, true)',
    to: '(partition) => this.#stopReplica(partition, false)',
  },
  {
    name: 'a metadata snapshot says that all replicas are in sync',
    file: 'src/server/metadata/partition-registration.ts',
    from: '      isr: partition.isr,\n      removingReplicas: partition.removingReplicas,',
    to: '      isr: partition.replicas,\n      removingReplicas: partition.removingReplicas,',
  },
  {
    name: 'the log end moves although the write failed',
    file: 'src/server/log/log-appender.ts',
    from: '    segment.append(plan.chunks, plan.sizeBytes);\n    this.#core.logEndOffset = plan.lastOffset + 1;',
    to: '    this.#core.logEndOffset = plan.lastOffset + 1;\n    segment.append(plan.chunks, plan.sizeBytes);',
  },
  {
    name: 'a metadata snapshot lacks the configs',
    file: 'src/server/metadata/metadata-image.ts',
    from: '    for (const [resourceType, resources] of this.#configs) {\n',
    to: '    for (const [resourceType, resources] of [...this.#configs].slice(0, 0)) {\n',
  },
  {
    name: 'a follower keeps records that its leader does not have',
    file: 'src/server/broker/partitions/replication/follower-log.ts',
    from: 'return Math.min(local.endOffset, endOffset, logEndOffset);',
    to: 'return Math.min(Math.max(local.endOffset, endOffset), logEndOffset);',
  },
  {
    name: 'the state of producers is not rebuilt after a truncation',
    file: 'src/server/log/log-trimmer.ts',
    from: 'this.#rebuildProducers(hadNoProducers);',
    to: '',
  },
  {
    name: 'heartbeats with an old broker epoch count',
    file: 'src/server/metadata/controller/brokers.ts',
    from: 'if (broker.epoch !== epoch) {',
    to: 'if (broker.epoch < epoch) {',
  },
  {
    name: 'a new coordinator does not load its whole log',
    file: 'src/server/coordinator-common/shard.ts',
    from: 'else this.#replayRecord(cursor, producerId, onSkipped);',
    to: 'else if (cursor.offset % 3 > 0) this.#replayRecord(cursor, producerId, onSkipped);',
  },
  {
    name: 'a vote goes to a candidate whose last record is older',
    file: 'src/server/raft/election/elections.ts',
    from: 'const isUpToDate = compareOffsetAndEpoch({ offset: lastOffset, epoch: lastOffsetEpoch }, localEnd) >= 0;',
    to: 'const isUpToDate = lastOffset >= localEnd.offset || lastOffsetEpoch >= localEnd.epoch;',
  },
  {
    name: 'the leader adds a follower to the ISR that is below the high watermark',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'if (follower.logEndOffset < highWatermark || follower.logEndOffset < this.#epochStartOffset) return;',
    to: 'if (follower.logEndOffset < this.#epochStartOffset && highWatermark >= 0) return;',
  },
  {
    name: 'a follower joins the ISR that is below the start of the leader epoch',
    file: 'src/server/broker/partitions/replication/leadership.ts',
    from: 'if (follower.logEndOffset < highWatermark || follower.logEndOffset < this.#epochStartOffset) return;',
    to: 'if (follower.logEndOffset < highWatermark) return;',
  },
  {
    name: 'the cleaner cleans a range without records again and again',
    file: 'src/server/log/cleaning/compaction.ts',
    from: 'if (endOffset <= range.firstDirtyOffset) return range.endOffset;',
    to: 'if (endOffset <= range.firstDirtyOffset) return undefined;',
  },
  {
    name: 'a gap that compaction left is treated as lost data',
    file: 'src/server/log/recovery/log-loader.ts',
    from: 'const isCompacted =\n      next.baseOffset <= Math.max(recoveryPoint, cleanedOffset) && !this.#truncatedSegments.has(segment);',
    to: 'const isCompacted = false;',
  },
  {
    name: 'segments are replaced before the recovery point is on the disk',
    file: 'src/server/log/cleaning/log-cleaner.ts',
    from: '      yield* awaitCallback((done) => this.#options.syncRecoveryPoint(log, done));\n',
    to: '',
  },
  {
    name: 'segments that were never synced are replaced',
    file: 'src/server/log/cleaning/log-cleaner.ts',
    from: 'if (log.recoveryPoint < endOffset) yield*',
    to: 'if (log.recoveryPoint < 0) yield*',
  },
  {
    name: 'a compacted segment replaces others before it is on the disk',
    file: 'src/server/log/cleaning/compaction.ts',
    from: '    if (waitsForDisk) yield* awaitCallback((done) => cleaned.syncInBackground(true, done));\n    else cleaned.sync(true);\n',
    to: '',
  },
  {
    name: 'compaction drops the newest value of a key',
    file: 'src/server/log/cleaning/batch-filter.ts',
    from: 'return cursor.offset >= newest &&',
    to: 'return cursor.offset > newest &&',
  },
  {
    name: 'compaction drops a tombstone at once',
    file: 'src/server/log/cleaning/batch-filter.ts',
    from: '|| keepsTombstones ||',
    to: '||',
  },
  {
    name: 'compaction drops tombstones and markers that an absent replica needs',
    file: 'src/server/log/cleaning/batch-filter.ts',
    from: 'return isReplicated && ',
    to: 'return ',
  },
  {
    name: 'compaction drops the last sequence number of a producer',
    file: 'src/server/log/cleaning/batch-filter.ts',
    from: 'const keepsEmpty = isLastOfProducer(bytes, at, rules) || batch',
    to: 'const keepsEmpty = batch',
  },
  {
    name: 'compaction brings back damage that was repaired in the meantime',
    file: 'src/server/log/recovery/log-repairer.ts',
    from: '      this.#core.generation++;\n',
    to: '',
  },
  {
    name: 'compaction goes on above the high watermark',
    file: 'src/server/log/cleaning/compaction.ts',
    from: 'firstUncleanableOffset: Math.min(safeLastStableOffset(core), core.segments.active.baseOffset),',
    to: 'firstUncleanableOffset: core.segments.active.baseOffset,',
  },
  {
    name: 'compaction goes on although the log was truncated',
    file: 'src/server/log/cleaning/compaction.ts',
    from: '!core.isClosed && generation === core.generation',
    to: '!core.isClosed',
  },
  {
    name: 'log loading undoes a swap although the old segments are gone',
    file: 'src/server/log/recovery/log-loader.ts',
    from: '(offsetOfFileName(name) ?? -1) < minCleaned;',
    to: '(offsetOfFileName(name) ?? -1) < 0;',
  },
  {
    name: 'log loading keeps old segments beside the segment that replaced them',
    file: 'src/server/log/recovery/log-loader.ts',
    from: 'offset >= start && offset < end) {',
    to: 'offset === start) {',
  },
  {
    name: 'log loading drops all batches after the first damaged bytes',
    file: 'src/server/log/segments/segment-scanner.ts',
    from: 'const found = findBatchFrom(this.#segment, position + 1, this.#nextOffset);',
    to: 'const found: number | undefined = undefined;',
  },
  {
    name: 'partition.metadata never reaches the disk',
    file: 'src/server/log/directories/partition-metadata.ts',
    from: 'return !this.isSynced && this.#topicId !== undefined;',
    to: 'return false;',
  },
  {
    name: 'a new topic takes over the log of an old topic of the same name',
    file: 'src/server/log/directories/partition-metadata.ts',
    from: 'if (this.#topicId !== undefined) return false;',
    to: 'if (this.#topicId !== undefined) return true;',
  },
  {
    name: 'the file names of new segments never reach the disk',
    file: 'src/server/log/log-flusher.ts',
    from: '    this.#directoryChanges++;\n',
    to: '',
  },
  {
    name: 'a sync that began before a truncation counts after it',
    file: 'src/server/log/log-flusher.ts',
    from: 'if (generation === this.#generation) this.#markFlushed',
    to: 'this.#markFlushed',
  },
  {
    name: 'the recovery point stays above the end of a truncated log',
    file: 'src/server/log/log-flusher.ts',
    from: '    this.#recoveryPoint = Math.max(0, Math.min(this.#recoveryPoint, logEndOffset - 1));\n',
    to: '',
  },
  {
    name: 'a follower keeps the gap that a power failure left',
    file: 'src/server/broker/partitions/partition.ts',
    from: 'this.#followedEpoch) this.#truncateAtCorruption();',
    to: 'this.#followedEpoch);',
  },
  {
    name: 'a broker continues after a disk write has failed',
    file: 'src/server/log/directories/disk-watch.ts',
    from: 'this.#listener(path, systemError, isWrite && !SINGLE_FILE_CODES.has(systemError.code));',
    to: 'this.#listener(path, systemError, isWrite && SINGLE_FILE_CODES.has(systemError.code));',
  },
  {
    name: 'readers stop at the gaps that compaction left',
    file: 'src/server/log/partition-log.ts',
    from: "skipsMissing: this.#core.config.cleanupPolicy.includes('compact'),",
    to: 'skipsMissing: false,',
  },
  {
    name: 'lost directory: a replica that has lost its records leads',
    file: 'src/server/broker/partitions/replica-manager.ts',
    from: 'if (registration.leader === nodeId && mayLead)',
    to: 'if (registration.leader === nodeId)',
  },
  {
    name: 'lost directory: a replica leads before all others have reported their log end offsets',
    file: 'src/server/broker/partitions/replication/lost-replicas.ts',
    from: '    if (awaited.length > 0) {\n',
    to: '    if (false) {\n',
  },
  ...TRANSACTION_MUTATIONS,
  ...SHARE_MUTATIONS,
  ...CLIENT_MUTATIONS,
  ...IDLE_MUTATIONS,
  ...REVERTED_FIXES,
  ...BLIND_MUTATIONS,
  ...REGISTRY_MUTATIONS,
  ...OPERATION_MUTATIONS,
];
