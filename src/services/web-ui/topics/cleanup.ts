import { durationText } from '../../../common/base/text/durations.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';

const MINUTE_MS = 60_000;

/** The inputs that decide when records are deleted or compacted. */
export interface CleanupInfo {
  /** The value of a config of the topic. */
  readonly config: (name: string) => string;
  readonly recordCount: number;
  /** The timestamp of the oldest record; undefined when no record has a timestamp. */
  readonly oldestTimestampMs: number | undefined;
  /** The size of the largest partition; undefined when unknown. */
  readonly largestPartitionBytes: number | undefined;
  /** True when a partition has rolled a segment; undefined when unknown. */
  readonly hasRolledSegments: boolean | undefined;
  readonly nowMs: number;
}

/** Messages that say when retention and compaction run next. */
export function cleanupMessages(info: CleanupInfo): string[] {
  const policies = info
    .config('cleanup.policy')
    .split(',')
    .map((item) => item.trim());
  return [
    ...(policies.includes('delete') ? retentionMessages(info) : []),
    ...(policies.includes('compact') ? compactionMessages(info) : []),
  ];
}

function retentionMessages({
  config,
  recordCount,
  oldestTimestampMs,
  largestPartitionBytes,
  nowMs,
}: CleanupInfo): string[] {
  const retentionMs = Number(config('retention.ms'));
  const retentionBytes = Number(config('retention.bytes'));
  const messages: string[] = [];
  if (retentionMs >= 0 && recordCount > 0 && oldestTimestampMs !== undefined) {
    const ageMs = nowMs - oldestTimestampMs;
    // Retention deletes whole segments, so a record can outlive the limit.
    const end =
      ageMs < retentionMs - MINUTE_MS
        ? `expires in ${ageText(retentionMs - ageMs)}`
        : 'deleted when its whole segment has expired';
    messages.push(`Oldest record: ${ageText(ageMs)} old, ${end}.`);
  }
  if (retentionBytes >= 0 && largestPartitionBytes !== undefined)
    messages.push(`Largest partition: ${sizeText(largestPartitionBytes)} of ${sizeText(retentionBytes)}.`);
  return messages;
}

/** An age without seconds, so that the message changes rarely. */
function ageText(ageMs: number): string {
  return ageMs < MINUTE_MS ? 'less than a minute' : durationText(Math.floor(ageMs / MINUTE_MS) * MINUTE_MS, 'readable');
}

function compactionMessages({ config, hasRolledSegments }: CleanupInfo): string[] {
  const ratio = Math.round(Number(config('min.cleanable.dirty.ratio')) * 100);
  const rolls = `${durationText(Number(config('segment.ms')), 'readable')} or at ${sizeText(Number(config('segment.bytes')))}`;
  return [
    `Compaction starts at a dirty ratio of ${ratio}%.`,
    `${hasRolledSegments === false ? 'Nothing is compacted yet: the' : 'The'} active segment is skipped until it rolls, after ${rolls}.`,
  ];
}
