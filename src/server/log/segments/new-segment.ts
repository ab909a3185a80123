import type { LogConfig } from '../../../common/configs/topic-configs.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { LogSegment, type SegmentFiles } from './log-segment.ts';

const NO_FILES: SegmentFiles = {
  logBytes: 0,
  offsetIndexBytes: undefined,
  timeIndexBytes: undefined,
  hasTransactionIndex: false,
};

/** The random part of `segment.ms`. Without it, logs that were created together would also roll together. */
export function randomJitterMs(environment: LogEnvironment, config: LogConfig): number {
  const bound = Math.min(config.segmentJitterMs, config.segmentMs);
  return bound <= 0 ? 0 : Math.floor(environment.random.float() * bound);
}

/** Returns an empty segment that has no file yet. */
export function emptySegment(
  environment: LogEnvironment,
  directory: string,
  baseOffset: number,
  config: LogConfig,
): LogSegment {
  const jitterMs = randomJitterMs(environment, config);
  return new LogSegment(environment.filePool, directory, baseOffset, NO_FILES, environment.clock.nowMs(), jitterMs);
}

/** Creates a new, empty segment and its file. */
export function createSegment(
  environment: LogEnvironment,
  directory: string,
  baseOffset: number,
  config: LogConfig,
): LogSegment {
  const segment = emptySegment(environment, directory, baseOffset, config);
  const handle = segment.file.handle();
  // An old file may still exist, if a truncation has not removed it yet.
  if (handle.sizeBytes() > 0) handle.truncate(0);
  return segment;
}
