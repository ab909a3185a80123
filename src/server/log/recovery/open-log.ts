import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { PartitionMetadataFile } from '../directories/partition-metadata.ts';
import { LogCore, withStorageErrors } from '../log-core.ts';
import type { OpenLogOptions } from '../partition-log-types.ts';
import { LogLoader } from './log-loader.ts';
import { markTailMissing } from './segment-tail.ts';

/** Rechecks the corruption that an earlier run recorded, because the files may have been restored since. */
function recheckRecordedCorruption(core: LogCore, cleanedOffset: number): void {
  const { segments, corruptionRegistry } = core;
  const deletedEnd = Math.max(core.logStartOffset, core.deletedGapEnd);
  const compactedOrDeletedEnd = Math.max(deletedEnd, cleanedOffset);
  for (const { kind, firstOffset, nextOffset, isAboveCleanerOffset } of corruptionRegistry.entriesOf(core)) {
    const segment = segments.all[segments.floorIndex(firstOffset)];
    if (segment === undefined || (kind !== 'damaged' && kind !== 'missing')) continue;
    const endOffset = nextOffset ?? Infinity;
    if (kind === 'missing' && endOffset <= (isAboveCleanerOffset ? compactedOrDeletedEnd : deletedEnd)) continue;
    const isAbsent = segment.findBatch(Math.max(firstOffset, segment.baseOffset)) === undefined;
    if (isAbsent && nextOffset !== undefined && segment.nextSegment?.baseOffset === nextOffset)
      markTailMissing(segment, firstOffset);
  }
  core.clearObsoleteCorruption();
}

/** Opens or creates the files of a log, and recovers them after an unclean shutdown. Throws KAFKA_STORAGE_ERROR. */
export function openLogCore(options: OpenLogOptions): LogCore {
  const { fileSystem } = options.environment;
  const { directory, topicId } = options;
  return withStorageErrors(`opening the log in ${directory}`, () => {
    const isNew = !fileSystem.exists(directory);
    if (isNew && options.defersDirectory === true) {
      const metadata = PartitionMetadataFile.unwritten(fileSystem, directory, topicId);
      return new LogCore(options, new LogLoader(options).emptyLog(), 'deferred', metadata);
    }
    if (isNew) fileSystem.makeDirectory(directory);
    // Loading changes files, so it must not begin in the directory of another topic.
    else if (topicId !== undefined) PartitionMetadataFile.checkTopicId(fileSystem, directory, topicId);
    const loaded = new LogLoader(options).load(isNew);
    const isUnused = loaded.logEndOffset === 0 && loaded.epochs.latestEpoch === undefined;
    const metadata =
      isNew || (isUnused && topicId !== undefined)
        ? PartitionMetadataFile.unwritten(fileSystem, directory, topicId).write()
        : PartitionMetadataFile.read(fileSystem, directory, isUnused);
    // A killed process may have left the file in the page cache. The metadata log writes its own at each start.
    metadata.isSynced =
      !isNew &&
      !isUnused &&
      (options.hadCleanShutdown || (options.recoveryPoint ?? 0) > 0 || options.topic === METADATA_TOPIC);
    if (topicId !== undefined) metadata.assign(topicId);
    const core = new LogCore(options, loaded, isNew ? 'new' : 'existing', metadata);
    recheckRecordedCorruption(core, options.cleanedOffset ?? 0);
    // Apache Kafka's recovery truncates a segment at the first bad bytes. New records go to a new segment, so they are
    // not lost.
    if (core.segments.active.health.corruptRanges.at(-1)?.nextOffset !== undefined) core.rollAt(core.logEndOffset);
    return core;
  });
}
