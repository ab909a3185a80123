import { attempt } from '../../../common/base/errors.ts';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { CorruptionEntry } from '../../log/recovery/corruption-registry.ts';
import { PARTITION_METADATA } from '../../log/segments/log-files.ts';
import type { PickNodeContext } from '../config/node-context.ts';

/** A recorded log corruption or loss that still affects a partition. */
export interface StorageCorruption extends CorruptionEntry {
  /** True when other nodes have a replica. */
  readonly isReplicated: boolean;
  readonly log?: Pick<PartitionLog, 'logStartOffset' | 'logEndOffset' | 'segmentBaseOffsets' | 'config'> | undefined;
  /** True when every fetch of these offsets fails. */
  readonly failsFetches?: boolean;
  /** The offset from which read_committed fetches fail, if the outcome of a transaction is unknown. */
  readonly undecidedOffset?: number | undefined;
  /** The path of a partition.metadata that names no topic. */
  readonly metadataPath?: string;
}

/** Joins the recorded corruption with the current state of the logs. */
export function listStorageCorruption(
  { image, nodeId, clock }: PickNodeContext<'image' | 'nodeId' | 'clock'>,
  logManager: LogManager,
  isOnlyVoter: boolean,
): StorageCorruption[] {
  const removed = [...logManager.logs()].flatMap((log): CorruptionEntry | [] => {
    const { topic, partition, topicId } = log;
    const report = log.findRemovedFiles();
    return report === undefined ? [] : { ...report, topic, partition, topicId, foundMs: clock.nowMs() };
  });
  return [...logManager.corruptionRegistry.all, ...removed].flatMap((entry): StorageCorruption | [] => {
    const { kind, firstOffset, nextOffset = firstOffset + 1 } = entry;
    if (entry.topic === METADATA_TOPIC) return { ...entry, isReplicated: !isOnlyVoter };
    const topic = image.topic(entry.topic);
    const replicas = topic?.partitions[entry.partition]?.replicas ?? [];
    if (topic === undefined || (entry.topicId ?? topic.id) !== topic.id || !replicas.includes(nodeId)) return [];
    const log = logManager.get(entry.topic, entry.partition);
    const result = { ...entry, isReplicated: replicas.length > 1, log };
    if (log === undefined) return result;
    if (kind === 'unopened')
      return log.topicId === undefined ? { ...result, metadataPath: `${log.directory}/${PARTITION_METADATA}` } : result;
    if (log.logStartOffset >= (kind === 'deleted' ? nextOffset + 1 : nextOffset)) return [];
    // Corrupt records also corrupt their indexes, so the rebuild is not reported separately.
    if (kind === 'rebuilt' && log.corruptions.length > 0) return [];
    if (kind === 'undecided') return { ...result, undecidedOffset: firstOffset };
    if (kind !== 'damaged' && kind !== 'missing') return result;
    const corruption = log.corruptions.find((it) => it.firstOffset === firstOffset && it.kind === kind);
    if (corruption === undefined) return [];
    const inDoubtRange = attempt(() => log.inDoubtRanges)?.find(
      (it) => it.endOffset === firstOffset && it.firstOffset < firstOffset,
    );
    const failsFetches = kind === 'damaged' || !log.config.cleanupPolicy.includes('compact');
    return { ...result, nextOffset: corruption.nextOffset, failsFetches, undecidedOffset: inDoubtRange?.firstOffset };
  });
}
