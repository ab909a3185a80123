import { attempt } from '../../base/errors.ts';
import { METADATA_TOPIC } from '../../base/internal-topics.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { DamageEntry } from '../../log/recovery/damage-registry.ts';
import { PARTITION_METADATA } from '../../log/segments/log-files.ts';
import type { FromNode } from '../config/node-context.ts';

/** Damage that still has an effect. */
export interface StorageDamage extends DamageEntry {
  /** True when other nodes have a replica. */
  readonly isReplicated: boolean;
  /** True when every fetch of these offsets fails. */
  readonly failsFetches?: boolean;
  /** The offset from which read_committed fetches fail, if the outcome of a transaction is unknown. */
  readonly undecidedOffset?: number | undefined;
  /** The path of a partition.metadata that names no topic. */
  readonly metadataPath?: string;
}

/** Joins the recorded damage with the current state of the logs. */
export function storageDamage(
  { image, nodeId }: FromNode<'image' | 'nodeId'>,
  logManager: LogManager,
  isOnlyVoter: boolean,
): StorageDamage[] {
  return logManager.damage.all.flatMap((entry): StorageDamage | [] => {
    const { kind, firstOffset, nextOffset = firstOffset + 1 } = entry;
    if (entry.topic === METADATA_TOPIC) return { ...entry, isReplicated: !isOnlyVoter };
    const topic = image.topic(entry.topic);
    const replicas = topic?.partitions[entry.partition]?.replicas ?? [];
    if (topic === undefined || (entry.topicId ?? topic.id) !== topic.id || !replicas.includes(nodeId)) return [];
    const found = { ...entry, isReplicated: replicas.length > 1 };
    const log = logManager.get(entry.topic, entry.partition);
    if (log === undefined) return found;
    if (kind === 'unopened')
      return log.topicId === undefined ? { ...found, metadataPath: `${log.directory}/${PARTITION_METADATA}` } : found;
    if (log.logStartOffset >= (kind === 'deleted' ? nextOffset + 1 : nextOffset)) return [];
    // Damaged records also make their indexes wrong.
    if (kind === 'rebuilt' && log.damage.length > 0) return [];
    if (kind === 'undecided') return { ...found, undecidedOffset: firstOffset };
    if (kind !== 'damaged' && kind !== 'missing') return found;
    const damage = log.damage.find((it) => it.firstOffset === firstOffset && it.kind === kind);
    if (damage === undefined) return [];
    const doubt = attempt(() => log.doubtfulRanges)?.find(
      (it) => it.endOffset === firstOffset && it.firstOffset < firstOffset,
    );
    const failsFetches = kind === 'damaged' || !log.config.cleanupPolicy.includes('compact');
    return { ...found, nextOffset: damage.nextOffset, failsFetches, undecidedOffset: doubt?.firstOffset };
  });
}
