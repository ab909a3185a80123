import type { Mutation } from './mutations.ts';

const LOG = 'src/server/log';
const LOG_LOADER = `${LOG}/recovery/log-loader.ts`;
const BROKER = 'src/server/broker';
const LOST_MARKERS = `${BROKER}/transactions/lost-markers.ts`;

/**
 * Mutations that bring back fixed bugs of the log, Raft, the controller, replication and the coordinators, oldest first.
 * A commit that fixed several bugs has one for each.
 */
export const REVERTED_FIXES: readonly Mutation[] = [
  // 3f39fba8f
  {
    name: 'a broker continues after an I/O error on a state file',
    file: `${BROKER}/node-components.ts`,
    from: '{ ...context, fileSystem: logManager.fileSystem }',
    to: 'context',
  },
  // 97804de18
  {
    name: 'a broker keeps a metadata log that its controllers have lost',
    file: 'src/server/raft/replication/log-match.ts',
    from: 'this.#isPending = !core.options.canBecomeVoter;',
    to: 'this.#isPending = false;',
  },
  // 97804de18
  {
    name: 'a controller whose metadata log was removed knows no voters',
    file: `${BROKER}/kraft/open-metadata-log.ts`,
    from: '    bootstrap: dataDirs.bootstrap,\n',
    to: '',
  },
  // 6e72c6565
  {
    name: "a transaction whose marker is lost is left to its producer's next marker",
    file: `${BROKER}/node-components.ts`,
    from: 'lostMarkers.get().find();',
    to: ';',
  },
  // 6e72c6565
  {
    name: 'transactions from before a start are served without a check of their markers',
    file: `${LOG}/recovery/transaction-outcome-checker.ts`,
    from: 'this.#initialEndOffset = core.logEndOffset;',
    to: 'this.#initialEndOffset = 0;',
  },
  // 6e72c6565
  {
    name: 'a coordinator lets a later marker commit offsets whose own marker is corrupt',
    file: 'src/server/coordinator-common/runtime.ts',
    from: 'skipCorruptRange: () => shard.skipCorruptRange(),',
    to: 'skipCorruptRange: () => {},',
  },
  // 6e72c6565
  {
    name: 'readers skip a lost segment below the recovery point',
    file: `${BROKER}/partitions/replica-manager.ts`,
    from: '    logManager.detectMissingRanges(log, this.#options.wasCompacted);\n',
    to: '',
  },
  // 6e72c6565
  {
    name: 'after a crash, an index without its segment does not count as a loss',
    file: LOG_LOADER,
    from: 'if (!hadCleanShutdown && this.#wasBeingDeleted(firstOffset)) return;',
    to: 'if (!hadCleanShutdown) return;',
  },
  // 6e72c6565
  {
    name: 'compaction turns lost records into an ordinary gap',
    file: `${LOG}/cleaning/compaction.ts`,
    from: 'const last = segment?.health.corruptRanges.at(-1);',
    to: 'const last = undefined;',
  },
  // a04ab8db6
  {
    name: "a transaction whose marker is lost is taken for its producer's unfinished one",
    file: LOST_MARKERS,
    from: 'const mayBeEarlier = candidates.some((past) => this.#mayHaveLostMarker(log, open, past));',
    to: 'const mayBeEarlier = false;',
  },
  // 25c5821bd
  {
    name: 'the leftovers of a compaction hide the loss of the compacted segment',
    file: LOG_LOADER,
    from: 'return isRenamed(LOG_SUFFIX) && (wasSwapping || !isRenamed(OFFSET_INDEX_SUFFIX));',
    to: 'return this.#tempFiles.some((name) => name.startsWith(offsetFileName(baseOffset, LOG_SUFFIX)));',
  },
  // 1d03f7915
  {
    name: 'a broker fails when its outdated voters have missed the last election',
    file: 'src/server/raft/replication/log-match.ts',
    from: ' && !core.controlState.isReconfigurable;',
    to: ';',
  },
  // ee09cf6e4
  {
    name: 'a lost marker is chosen by timestamps although the clock was set back',
    file: LOST_MARKERS,
    from: 'if (wasClockSetBack(history, log, open))',
    to: 'if (false)',
  },
  // 6893af36d
  {
    name: 'restored segments stay beside the compacted segment that replaced them',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'merged.has(segment)) continue;',
    to: 'true) continue;',
  },
  // 6893af36d
  {
    name: 'the gap after a restored segment that retention had deleted is treated as lost data',
    file: LOG_LOADER,
    from: '    this.#loadEpochs(names);\n',
    to: '    this.#loadEpochs(names);\n    this.#formerStartOffset = 0;\n',
  },
  // 6893af36d
  {
    name: "without the cleaner's checkpoint, the gaps of a formerly compacted topic are treated as lost data",
    file: `${LOG}/log-manager.ts`,
    from: 'dataDir?.hasLostCleanerOffsets === true &&',
    to: 'false &&',
  },
  // 6893af36d
  {
    name: 'lost records stay lost when their files are restored',
    file: LOG_LOADER,
    from: 'this.#options.corruptionRegistry?.entriesOf(this.#options) ?? [],',
    to: '[],',
  },
  // 6893af36d
  {
    name: 'lost leader epochs are not rebuilt when the last segment is corrupt',
    file: LOG_LOADER,
    from: 'earliest?.startOffset ?? logEndOffset) >',
    to: 'earliest?.startOffset ?? 0) >',
  },
  // 6893af36d
  {
    name: 'retention and compaction apply to logs that the metadata does not know',
    file: `${BROKER}/storage/open-logs.ts`,
    from: 'return current?.id === topicId && current?.partitions[partition]?.replicas.includes(node.nodeId) === true;',
    to: 'return true;',
  },
  // 381232203 fixed two places: the search for a deleted gap ignored the cleaner's offset, and early epochs were not rebuilt.
  {
    name: 'committed records before a compacted gap are moved to a stray directory',
    file: LOG_LOADER,
    from: '    this.#findDeletedGap(validatedStart);\n',
    to: `    const options = this.#options;
    this.#options = { ...options, cleanedOffset: 0 };
    this.#findDeletedGap(validatedStart);
    this.#options = options;
    Object.defineProperty(this.#epochs, 'earliest', { configurable: true, get() { delete this.earliest; return {}; } });
`,
  },
  // 794e07ae7
  {
    name: 'group sessions expire while the broker is paused',
    file: 'src/server/coordinator-common/shard.ts',
    from: '{ schedule: scheduleWhileAwake.bind(null, clock) }',
    to: 'clock',
  },
  // f85cfb65c
  {
    name: 'a log without a topic id is set aside although its recovery point is lost',
    file: `${LOG}/log-manager.ts`,
    from: 'if (!directory.hasLostRecoveryPoints()) {',
    to: 'if (true) {',
  },
  // d0e6d35c4
  {
    name: 'retention deletes new records without timestamps by the age of their segment',
    file: `${LOG}/segments/log-segment.ts`,
    from: 'maxTimestamp : this.lastModifiedMs;',
    to: 'maxTimestamp : this.#createdMs;',
  },
  // 3700664e3; "compaction drops tombstones and markers that an absent replica needs" reverts its other half.
  {
    name: 'a new replica of a compacted log continues with another leader, and misses its tombstones',
    file: `${BROKER}/partitions/partition.ts`,
    from: '    if (this.isOrWasCompacted) return false;\n',
    to: '',
  },
  // 51154c448
  {
    name: 'a new replica is emptied before its next leader has responded',
    file: `${BROKER}/partitions/replication/replica-fetcher.ts`,
    from: 'this.#startOver(partition, state);',
    to: 'try { partition.startOver(); partition.prepareFetch(); } catch (error) { this.#appendFailed(partition, state, error); }',
  },
  // 949ec4a45
  {
    name: 'a starting broker sends heartbeats with a stale epoch forever',
    file: `${BROKER}/kraft/broker-lifecycle.ts`,
    from: 'isStale && !this.#isCaughtUp && !this.#wantsShutDown',
    to: 'false',
  },
  // 47640e224; markers, which have a transaction version, reported a full disk before.
  {
    name: 'a broker with a full disk stays the coordinator',
    file: `${BROKER}/partitions/replica-manager.ts`,
    from: "error.errorName === 'KAFKA_STORAGE_ERROR')\n        this.diskErrors.report(",
    to: "error.errorName === 'KAFKA_STORAGE_ERROR' && 'transactionVersion' in options)\n        this.diskErrors.report(",
  },
  // b9216731b fixed two places: only the candidates showed a change of the clock, and a bumped epoch proved nothing.
  {
    name: 'an interrupted commit is aborted after the clock was set back',
    file: LOST_MARKERS,
    from: `previousMarkerMs(log, open) : undefined;
    if (wasClockSetBack(history, log, open))`,
    to: `previousMarkerMs(log, { ...open, producerEpoch: -1 }) : undefined;
    const isSetBack = candidates.some(({ record }, i) => record.updateTimeMs < (candidates[i - 1]?.record.updateTimeMs ?? 0));
    if (!isSetBack) candidates = candidates.filter((past) => !hasEndedBefore(past, { producerEpoch: Infinity }, markerMs));
    if (isSetBack)`,
  },
  // 27030bcfc
  {
    name: 'a lost marker stays unknown because the clock was set back before its epoch',
    file: LOST_MARKERS,
    from: 'if (wasClockSetBack(history, log, open))',
    to: `if (candidates.some((past) => {
      const times = history.transactions
        .slice(0, history.transactions.indexOf(past) + 1)
        .flatMap(({ record, completeTimeMs }) => [record.startTimeMs, record.updateTimeMs, completeTimeMs ?? record.updateTimeMs]);
      return times.some((timeMs, i) => i >= times.length - 3 && timeMs < Math.max(...times.slice(0, i)));
    }))`,
  },
  // 7d7dbefe4; disk errors were guarded against before.
  {
    name: "a producer's second batch overtakes its rejected first one",
    file: `${BROKER}/listeners/rejected-sequences.ts`,
    from: 'return errorInfo(errorCode).retriable || isTooLarge(errorCode);',
    to: 'return errorCode === ErrorCode.KAFKA_STORAGE_ERROR;',
  },
  // 2200f6818
  {
    name: "a producer's second batch overtakes the halves of its oversized first one",
    file: `${BROKER}/listeners/rejected-sequences.ts`,
    from: '.retriable || isTooLarge(errorCode);',
    to: '.retriable;',
  },
  // b0beecda5
  {
    name: "the cleaner's checkpoint stays above the end of a log that has lost records",
    file: `${LOG}/log-appender.ts`,
    from: '    this.#core.markDirtyFrom(this.#core.logEndOffset);\n',
    to: '',
  },
  // The last commit of 0.8.0
  {
    name: "the cleaner's checkpoint stays above the log end after a truncation inside a batch",
    file: `${LOG}/log-appender.ts`,
    from: 'this.#core.markDirtyFrom(this.#core.logEndOffset);',
    to: 'if (!this.hasAppended) this.#core.markDirtyFrom(this.#core.logEndOffset);\n    this.hasAppended = true;',
  },
  // The last commit of 0.8.0
  {
    name: "a log gets the cleaner's checkpoint of its former data directory",
    file: `${LOG}/log-manager.ts`,
    from: 'cleanedOffset: directory.initialOffsets.cleanerOffsets.get(name),',
    to: 'cleanedOffset: this.#directories.online.map((each) => each.initialOffsets.cleanerOffsets.get(name)).findLast(Boolean),',
  },
  // b0f06456a
  {
    name: 'the controller elects a last known leader that is no longer a replica',
    file: 'src/server/metadata/controller/partitions/partition-change.ts',
    from: 'partition.lastKnownElr.find((id) => next.replicas.includes(id));',
    to: 'partition.lastKnownElr[0];',
  },
  // The other fixes of 0.9.0.
  {
    name: 'a stale clean shutdown file drops the records after its offset',
    file: LOG_LOADER,
    from: '&& markShiftedBatch(last, closedEnd);',
    to: ';',
  },
  {
    name: 'a power failure brings the clean shutdown file back',
    file: `${LOG}/directories/data-directory.ts`,
    from: '      if (this.hadCleanShutdown) fileSystem.syncDirectory(path);\n',
    to: '',
  },
  {
    name: "the cleaner's checkpoint reaches the disk before the renames of its segments",
    file: `${LOG}/cleaning/log-cleaner.ts`,
    from: '    yield* this.#flush(log, 0, waitsForDisk);\n',
    to: '',
  },
  {
    name: 'compaction drops a tombstone whose older records it does not look for',
    file: `${LOG}/cleaning/batch-filter.ts`,
    from: '  if (cursor.keyLength < 0) return false;\n',
    to: '  if (cursor.keyLength < 0 || (cursor.valueLength < 0 && !keepsTombstones)) return false;\n',
  },
  {
    name: 'a compacted replica that has lost its end continues where it is',
    file: `${BROKER}/partitions/partition.ts`,
    from: '(this.#isCopying || this.#environment.hasLostRecords(this))',
    to: 'this.#isCopying',
  },
  {
    name: 'a compacted replica with a gap continues before that gap',
    file: `${BROKER}/partitions/partition.ts`,
    from: 'first !== undefined &&',
    to: 'false &&',
  },
  {
    name: 'a rebuilt replica continues with another leader after a restart',
    file: `${BROKER}/partitions/partition.ts`,
    from: 'log.logEndOffset === 0 || log.isIncomplete ||',
    to: 'log.logEndOffset === 0 ||',
  },
  {
    name: 'a repair takes a compacted range without its tombstones',
    file: `${BROKER}/partitions/replication/corruption-repair.ts`,
    from: '&& this.#options.rebuild(partition)',
    to: '&& false',
  },
  {
    name: 'a follower with a full disk stays in the ISR',
    file: `${BROKER}/partitions/replication/replica-fetcher.ts`,
    from: '      this.#options.onWriteError(error);\n',
    to: '',
  },
  {
    name: 'the first record at a reused offset counts as compacted',
    file: `${LOG}/log-core.ts`,
    from: 'this.cleanerCheckpoint = offset;',
    to: 'this.cleanerCheckpoint = Math.max(1, offset);',
  },
  {
    name: "the name of a log's directory never reaches the disk",
    file: `${LOG}/log-flusher.ts`,
    from: '      (next) => this.#environment.filePool.syncDirectoryInBackground(dirname(this.#segments.directory), next),\n',
    to: '',
  },
  {
    name: 'a search by time ends in a segment whose late records are gone',
    file: `${LOG}/offset-lookup.ts`,
    from: 'if (found) return found;',
    to: 'if (found !== false) return found;',
  },
  {
    name: 'a truncated segment in a refreshed backup replaces newer records',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'if (isOlder || (',
    to: 'if ((',
  },
  {
    name: 'an abort whose marker is gone hides the next transaction',
    file: `${LOG}/recovery/index-check.ts`,
    from: 'if (!isMarked && segment',
    to: 'if (marker !== undefined && !isMarked && segment',
  },
  {
    name: 'a pass of the cleaner without records ends the report of a loss',
    file: `${LOG}/cleaning/compaction.ts`,
    from: '    beginPass: () => {\n      core.markCompacted();\n',
    to: '    beginPass: () => {\n',
  },
  {
    name: 'a damaged last batch makes the later segments look like leftovers',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: ' || !hasValidCrc(segment, last.position, last)',
    to: '',
  },
  {
    name: 'a log that is emptied loses its oldest segments first',
    file: `${LOG}/segments/segment-list.ts`,
    from: 'removed.toReversed(), delayMs);\n    this.#push',
    to: 'removed, delayMs);\n    this.#push',
  },
  {
    name: 'a producer snapshot from before a compaction keeps a transaction open',
    file: LOG_LOADER,
    from: '    producers.removeSnapshotsBefore(',
    to: '    void (',
  },
  {
    name: 'an eligible leader replica truncates its log at a gap',
    file: `${BROKER}/partitions/partition.ts`,
    from: ' || elr.includes(this.#environment.nodeId)',
    to: '',
  },
  {
    name: 'heartbeats wait on the dead connection of a controller that is elected again',
    file: `${BROKER}/peers/controller-channel.ts`,
    from: 'if (isElectedAgain && ',
    to: 'if (false && ',
  },
  {
    name: 'an empty directory from a failed creation stops the next start',
    file: `${LOG}/log-manager.ts`,
    from: 'log.logEndOffset === 0 && this.#directories',
    to: 'false && this.#directories',
  },
  {
    name: 'a repair in place leaves its batches out of the indexes',
    file: `${LOG}/segments/log-segment.ts`,
    from: '    this.#index();\n    this.seal();\n    this.sync(true);',
    to: '    if (endPosition >= this.sizeBytes) this.#index();\n    this.seal();\n    this.sync(true);',
  },
  {
    name: "a first transaction of several batches hides its producer's later markers",
    file: `${BROKER}/transactions/transaction-history.ts`,
    from: '!hasEpoch && ',
    to: '',
  },
  {
    name: 'a damaged replica is emptied while its leader adds it to the ISR',
    file: `${BROKER}/partitions/replication/lost-replicas.ts`,
    from: '    if (!partition.isr.includes(this.#options.nodeId)) return true;\n',
    to: '',
  },
  {
    name: 'a replica that has lost its last segments after a clean stop leads',
    file: `${BROKER}/partitions/replication/lost-replicas.ts`,
    from: 'readableEndOf(partition) < log.logEndOffset',
    to: 'false',
  },
  {
    name: "a refreshed backup is damaged when it was taken before the cleaner's checkpoint",
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: ' || followsGap',
    to: '',
  },
  {
    name: 'a controller that wants to join never looks for another leader',
    file: 'src/server/raft/raft-driver.ts',
    from: 'mayJoin && !hasFailed',
    to: 'mayJoin',
  },
  {
    name: 'the producer snapshots lack a repaired batch',
    file: `${LOG}/recovery/log-repairer.ts`,
    from: '      producers.renewSnapshotsAfter(segment.baseOffset);\n',
    to: '',
  },
  {
    name: 'a transaction whose marker is lost in a gap of a compacted topic aborts',
    file: LOST_MARKERS,
    from: ' && !mayBeCompacted',
    to: '',
  },
  {
    name: 'a deleted key comes back after compaction was turned off',
    file: `${BROKER}/partitions/partition.ts`,
    from: 'get isOrWasCompacted(): boolean {',
    to: "get isOrWasCompacted(): boolean { return this.log.config.cleanupPolicy.includes('compact') || this.log.isIncomplete;",
  },
  {
    name: 'stray bytes at the end of an idle log are never repaired',
    file: `${BROKER}/partitions/replication/corruption-repair.ts`,
    from: 'else if (replacement.isComplete ||',
    to: 'else if ((replacement.isComplete && replacement.nextOffset > before) ||',
  },
  {
    name: 'a flush after a kill does not sync the names of the segments',
    file: `${LOG}/log-flusher.ts`,
    from: 'this.#syncedDirectoryChanges === undefined',
    to: 'false',
  },
  {
    name: 'a kill during a truncation leaves a gap',
    file: `${LOG}/segments/segment-list.ts`,
    from: '    // The log gets shorter from its end',
    to: '    this.#active.truncateTo(offset, this.#environment.clock.nowMs());\n    //',
  },
  {
    name: 'a recovery point above the log end stays after a start',
    file: `${LOG}/log-manager.ts`,
    from: 'log.recoveryPoint < (dataDir',
    to: 'Infinity < (dataDir',
  },
  {
    name: 'a kill undoes a deletion of records that the high watermark does not confirm yet',
    file: LOG_LOADER,
    from: ' && this.#epochs.earliest?.startOffset !== logStartOffset',
    to: '',
  },
  {
    name: 'an interrupted deletion of a compacted segment counts as a loss',
    file: `${LOG}/segments/log-segment.ts`,
    from: ' fileSystem.remove(formerIndex);',
    to: ';',
  },
  {
    name: 'new aborts go to a transaction index that a truncation has removed',
    file: `${LOG}/segments/transaction-index.ts`,
    from: '    this.file = new PooledFile(this.#pool, this.file.path);\n',
    to: '',
  },
  {
    name: 'a group coordinator answers from loaded records that are not committed',
    file: `${BROKER}/partitions/coordinator-host.ts`,
    from: 'loader.finish((done) => this.#awaitReplicas(partition, log.logEndOffset, done));',
    to: 'loader.finish();',
  },
  {
    name: 'the uncommitted records of a deposed leader make a marker look lost',
    file: `${LOG}/recovery/transaction-outcome-checker.ts`,
    from: 'lastOffset >= highWatermark &&',
    to: 'false &&',
  },
  {
    name: "a marker in a gap of a compacted topic is left to its producer's next transaction",
    file: LOST_MARKERS,
    from: 'mayBeCompacted && firstOffset > open.firstOffset',
    to: 'false',
  },
  {
    name: 'an empty time index is valid before records without timestamps',
    file: `${LOG}/recovery/index-check.ts`,
    from: 'count > 0 && segment.sizeBytes - scanner.position > MAX_CHECKED_BYTES',
    to: 'true',
  },
  {
    name: 'a replica that was never compacted itself takes a compacted range',
    file: `${BROKER}/partitions/partition.ts`,
    from: 'this.#environment.wasCompacted(this.topic)',
    to: 'false',
  },
  {
    name: 'a crash during a start turns an interrupted deletion into a loss',
    file: LOG_LOADER,
    from: "if (name.endsWith('.tmp')) this.#remove(name);",
    to: "if (name.endsWith('.tmp') || name.endsWith(DELETED_SUFFIX)) this.#remove(name);",
  },
  {
    name: 'a damaged last batch makes the leader epochs look wrong',
    file: LOG_LOADER,
    from: '=== latestEpoch || last.health.corruptRanges.length > 0)',
    to: '=== latestEpoch)',
  },
  {
    name: 'a kill during a start leaves only the last leader epochs',
    file: LOG_LOADER,
    from: '    producers.takeSnapshot();\n    segment.seal();',
    to: '    this.#epochs.write();\n    producers.takeSnapshot();\n    segment.seal();',
  },
  {
    name: 'a broker asks only its former leader whether the controllers were formatted again',
    file: 'src/server/raft/replication/replication.ts',
    from: 'if (!core.logMatch.checkEpoch(source, response)) return false;',
    to: 'core.logMatch.checkEpoch(source, response);',
  },
  {
    name: 'a start that completes a swap renames an index before its records',
    file: LOG_LOADER,
    from: 'new Set([...logSwaps, ...swaps])',
    to: 'swaps',
  },
  {
    name: 'a full disk interrupts a truncation after the records are gone',
    file: `${LOG}/log-trimmer.ts`,
    from: '        this.#core.deleteProducerSnapshots(removed);\n      } finally {',
    to: '        this.#core.deleteProducerSnapshots(removed);\n      } catch (error) {\n        throw error;\n      }\n      {',
  },
  {
    name: 'the values beside an expired tombstone fill the map of the cleaner',
    file: `${LOG}/cleaning/compaction.ts`,
    from: '(includesValues || cursor.valueLength < 0)',
    to: 'true',
  },
  {
    name: 'a move to another data directory loses the mark of an incomplete replica',
    file: `${LOG}/moves/log-copy.ts`,
    from: ' || name === INCOMPLETE_MARKER',
    to: '',
  },
  {
    name: 'a compacted replica starts over although its leader is damaged',
    file: `${BROKER}/partitions/replication/replica-fetcher.ts`,
    from: 'else this.#options.checkLeader(partition, proceed);',
    to: "else proceed('whole');",
  },
  {
    name: 'each rejection of an ISR change is logged',
    file: `${BROKER}/partitions/replication/alter-partition-sender.ts`,
    from: 'errorName && errorName !== this.#lastErrorName',
    to: 'errorName',
  },
  {
    name: 'a repair takes the lost records of another replica for compacted ones',
    file: `${BROKER}/partitions/replication/replica-reader.ts`,
    from: 'if (log.corruptions.some(isSkipped))',
    to: 'if (false)',
  },
  {
    name: 'compacted replicas repair each other although a third one is whole',
    file: `${BROKER}/partitions/replication/corruption-repair.ts`,
    from: 'this.#findUndamaged(partition, [source, ...sources], ',
    to: 'this.#findUndamaged(partition, [source], ',
  },
  {
    name: 'a full disk keeps an incomplete replica from following',
    file: `${BROKER}/partitions/partition.ts`,
    from: 'attempt(() => (this.log.isIncomplete = true));',
    to: 'this.log.isIncomplete = true;',
  },
  {
    name: 'a lost replica hands its partition to another lost one',
    file: `${BROKER}/partitions/replication/lost-replicas.ts`,
    from: 'others.toSorted((one, other) => isLost(one) - isLost(other))',
    to: 'others',
  },
  {
    name: 'a segment whose truncation was undone replaces the next one if it has a gap',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'isSameWrite && typeof whole',
    to: 'typeof whole',
  },
  {
    name: 'a voter truncates its metadata log below its snapshot',
    file: 'src/server/raft/replication/log-match.ts',
    from: '(this.#isPending || offset >= highWatermark)',
    to: 'this.#isPending',
  },
  {
    name: 'a controller that looks for the leader acknowledges records that are not synced',
    file: 'src/server/raft/raft-driver.ts',
    from: '    const core = this.#core;\n    if (this.#awaitsSync()) return NEVER;',
    to: '    const core = this.#core;',
  },
  {
    name: 'a merged segment is not recognized when compaction has changed its last batch',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'attempt(() => isSameBatch(segment, last, copy)) === true',
    to: 'batch.storedCrc(copy.buffer, copy.at) === last.crc',
  },
  {
    name: 'a merged segment is not recognized when its last batch is empty',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'if (left.length === 0) return keptFields.every((field) => field(bytes, 0) === field(buffer, at));',
    to: 'if (left.length === 0) return false;',
  },
  {
    name: 'an empty segment from a backup stays inside a merged one',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: ' && !hidesNoRecords',
    to: '',
  },
  {
    name: 'an outdated time index is valid when the last record is not the newest',
    file: `${LOG}/recovery/index-check.ts`,
    from: 'count > 0 && segment.sizeBytes - scanner.position > MAX_CHECKED_BYTES',
    to: 'count > 0',
  },
  {
    name: 'a start removes the evidence of an incomplete swap before its files',
    file: LOG_LOADER,
    from: '    const isValid = (name: string): boolean => (offsetOfFileName(name) ?? -1) < minCleaned;\n',
    to: '    const isValid = (name: string): boolean => (offsetOfFileName(name) ?? -1) < minCleaned;\n    for (const name of cleaned) this.#remove(name);\n',
  },
  {
    name: 'a repair rewinds the checkpoint of a log that is no longer compacted',
    file: `${LOG}/recovery/log-repairer.ts`,
    from: "if (this.#core.config.cleanupPolicy.includes('compact'))",
    to: 'if (true)',
  },
  {
    name: 'a deleted gap that begins in the compacted part counts as a loss',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'gapEnd <= cleanedOffset ||',
    to: 'segment.baseOffset < cleanedOffset ||',
  },
  {
    name: 'a broker joins formatted controllers that repeat its latest epoch',
    file: 'src/server/raft/replication/log-match.ts',
    from: 'if (this.#isPending && log.lastEpoch === state.epoch) this.#fail();',
    to: '',
  },
  {
    name: 'a power failure undoes a repair',
    file: `${LOG}/recovery/log-repairer.ts`,
    from: 'this.#core.environment.fileSystem.syncDirectory(this.#core.directory);\n      this.#restoreState(',
    to: 'this.#restoreState(',
  },
  {
    name: 'an index keeps a part of an entry',
    file: `${LOG}/segments/index-file.ts`,
    from: ' || this.#isTorn)',
    to: ')',
  },
  {
    name: 'a gap from an interrupted compaction sets the earlier segments aside',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: 'return segment.baseOffset >= cleanedOffset || !hasOpenTransactionAtGap(segments.slice(0, i + 1));',
    to: 'return true;',
  },
  {
    name: 'the aborted records of a backup count as committed when their marker is emptied',
    file: `${LOG}/recovery/transaction-outcome-checker.ts`,
    from: '(isEmpty || !this.#isEndedBy(',
    to: '(!isEmpty && !this.#isEndedBy(',
  },
  {
    name: 'a deleted segment of a backup replaces the next one with its truncated records',
    file: `${LOG}/recovery/leftover-segments.ts`,
    from: ' && isInLog)',
    to: ')',
  },
  {
    name: 'the recovery point does not show a lost end when the high watermarks are torn',
    file: `${LOG}/directories/data-directory.ts`,
    from: 'isEmpty || this.#hasLostHighWatermarks ?',
    to: 'isEmpty ?',
  },
  {
    name: "a leader rejects the batch after a producer's damaged one as out of order",
    file: `${BROKER}/partitions/partition.ts`,
    from: 'if (isSequenceGap && ',
    to: 'if (false && ',
  },
  {
    name: "a later transaction's marker commits the aborted records of a backup",
    file: `${LOG}/recovery/transaction-outcome-checker.ts`,
    from: '(isAbort || !isLater) && ',
    to: '',
  },
  {
    name: "an unfinished pass leaves gaps between segments above the cleaner's checkpoint",
    file: `${LOG}/cleaning/batch-filter.ts`,
    from: '>= rules.keptEndOffset;',
    to: '>= rules.endOffset;',
  },
  {
    name: 'a rejected log start offset stays in its checkpoint',
    file: `${LOG}/log-manager.ts`,
    from: 'directory.correctLogStartOffsets()',
    to: 'undefined',
  },
  {
    name: 'a torn write ends an open transaction after the clock was set back',
    file: LOST_MARKERS,
    from: 'indexOfMarkerWriter(candidates, open, history, markerMs) + 1',
    to: '0',
    test: { file: 'test/server/broker/storage/lost-markers.test.ts', name: 'a clock that shows' },
  },
  {
    name: 'only the time index confirms the end of a merged segment',
    file: `${LOG}/cleaning/cleaned-segment.ts`,
    from: 'lastOffset > segment.offsetIndex.lastOffset',
    to: 'false',
    test: { file: 'test/server/log/refreshed-backup.test.ts', name: 'the other index' },
  },
];
