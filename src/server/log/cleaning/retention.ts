import type { LogConfig } from '../../../common/configs/topic-configs.ts';
import type { LogSegment } from '../segments/log-segment.ts';

/** The values that retention depends on. */
export interface RetentionState {
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly sizeBytes: number;
  readonly nowMs: number;
}

type Condition = (segment: LogSegment, next: LogSegment | undefined) => boolean;

/**
 * Counts the oldest segments that can be deleted: those below the log start offset, and with cleanup.policy=delete also
 * those beyond retention.bytes or retention.ms. Never above the high watermark, and never an empty active segment.
 */
export function countExpiredSegments(
  segments: readonly LogSegment[],
  config: LogConfig,
  state: RetentionState,
): number {
  let count = countWhile(
    segments,
    0,
    state,
    (_, next) => next !== undefined && next.baseOffset <= state.logStartOffset,
  );
  if (!config.cleanupPolicy.includes('delete')) return count;
  count = countWhile(segments, count, state, bySize(segments, count, config, state));
  return countWhile(segments, count, state, (segment) => {
    return config.retentionMs >= 0 && state.nowMs - segment.largestTimestamp > config.retentionMs;
  });
}

/** The time from which `retention.ms` deletes the oldest segment; Infinity for never. */
export function retentionDueMs(segments: readonly LogSegment[], config: LogConfig): number {
  const [first, next] = segments;
  const isEmpty = first === undefined || (next === undefined && first.sizeBytes === 0);
  if (isEmpty || config.retentionMs < 0 || !config.cleanupPolicy.includes('delete')) return Number.POSITIVE_INFINITY;
  return first.largestTimestamp + config.retentionMs + 1;
}

function bySize(segments: readonly LogSegment[], skip: number, config: LogConfig, state: RetentionState): Condition {
  if (config.retentionBytes < 0) return () => false;
  let excessBytes = state.sizeBytes - config.retentionBytes;
  for (const segment of segments.slice(0, skip)) excessBytes -= segment.sizeBytes;
  return (segment) => {
    if (excessBytes - segment.sizeBytes < 0) return false;
    excessBytes -= segment.sizeBytes;
    return true;
  };
}

function countWhile(
  segments: readonly LogSegment[],
  from: number,
  state: RetentionState,
  condition: Condition,
): number {
  let count = from;
  for (;;) {
    const segment = segments[count];
    if (segment === undefined) return count;
    const next = segments[count + 1];
    const endOffset = next?.baseOffset ?? state.logEndOffset;
    if (state.highWatermark < endOffset || (next === undefined && segment.sizeBytes === 0)) return count;
    if (!condition(segment, next)) return count;
    count++;
  }
}
