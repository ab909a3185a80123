import * as batch from '../../records/record-batch.ts';
import type { LogSegment } from '../segments/log-segment.ts';

/** Marks records after the last valid batch of a segment as missing. */
export function noteLostEnd({ health, sizeBytes }: LogSegment, firstOffset: number): void {
  if (health.stretchOf(firstOffset) !== undefined) return;
  health.add({ position: sizeBytes, endPosition: sizeBytes, firstOffset, nextOffset: undefined });
}

/** Marks the batches from `offset` on as damaged. */
export function distrustFrom(segment: LogSegment, offset: number): void {
  let firstOffset = segment.baseOffset;
  for (const scanner = segment.scan(0, 'headers'); scanner.next(); ) {
    const lastOffset = batch.lastOffset(scanner.buffer, scanner.at);
    if (lastOffset >= offset) {
      const { position } = scanner;
      segment.health.add({ position, endPosition: segment.sizeBytes, firstOffset, nextOffset: undefined });
      return;
    }
    firstOffset = lastOffset + 1;
  }
}
