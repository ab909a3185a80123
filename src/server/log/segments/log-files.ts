/** Names of the files in a partition's directory. */

import { MAX_NAME_LENGTH } from '../../../common/base/system/files/directory-limits.ts';

export const LOG_SUFFIX = '.log';
export const OFFSET_INDEX_SUFFIX = '.index';
export const TIME_INDEX_SUFFIX = '.timeindex';
export const TRANSACTION_INDEX_SUFFIX = '.txnindex';
export const SNAPSHOT_SUFFIX = '.snapshot';
export const DELETED_SUFFIX = '.deleted';
export const CLEANED_SUFFIX = '.cleaned';
export const SWAP_SUFFIX = '.swap';
/** An empty file beside a compacted replica that is being copied from its leader. Apache Kafka ignores it. */
export const INCOMPLETE_MARKER = 'ottla-incomplete';
export const LEADER_EPOCH_CHECKPOINT = 'leader-epoch-checkpoint';
export const PARTITION_METADATA = 'partition.metadata';

/** Builds a file name: the offset in 20 digits, and the suffix. */
export function offsetFileName(offset: number, suffix: string): string {
  return String(offset).padStart(20, '0') + suffix;
}

/** The offset at the start of a file name; undefined when there is none. */
export function offsetOfFileName(name: string): number | undefined {
  const match = /^(\d{20})\./.exec(name);
  if (match?.[1] === undefined) return undefined;
  const offset = Number(match[1]);
  return Number.isSafeInteger(offset) ? offset : undefined;
}

/** The topic and partition in a directory's name; the last `-` separates them. Undefined for other directories. */
export function topicPartitionOfDirectory(name: string): { topic: string; partition: number } | undefined {
  const match = /^(.+)-(\d+)$/.exec(name);
  if (match?.[1] === undefined || match[2] === undefined) return undefined;
  const partition = Number(match[2]);
  return partition > 0x7fffffff ? undefined : { topic: match[1], partition };
}

/** The name suffix of a directory that is not a partition's current log. */
export type LogDirSuffix = 'delete' | 'stray' | 'future';

/**
 * Builds `<topic>-<partition>.<id>-<kind>`, with the topic truncated to fit the name length limit. `id` has 32 hex
 * digits.
 */
export function logDirNameWithSuffix(topic: string, partition: number, id: string, kind: LogDirSuffix): string {
  const suffix = `-${partition}.${id}-${kind}`;
  return topic.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}

/** True when a directory's name shows that it is being deleted. */
export function isDeleteDirectory(name: string): boolean {
  return /\.[0-9a-f]{32}-delete$/.test(name);
}

/** The topic and partition of a log that is being moved to this directory; undefined for other directories. */
export function partitionOfFutureDirectory(name: string): { topic: string; partition: number } | undefined {
  return topicPartitionOfDirectory(/^(.+)\.[0-9a-f]{32}-future$/.exec(name)?.[1] ?? '');
}

/** True when the name of the future directory fits without truncating the topic. */
export function fitsFutureDirectory(topic: string, partition: number): boolean {
  return `${topic}-${partition}.-future`.length + 32 <= MAX_NAME_LENGTH;
}
