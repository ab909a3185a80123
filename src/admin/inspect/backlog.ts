import type { ProducerState } from '../../client/admin/producers.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';

/** The offsets of a partition from `offset` up to `endOffset`, which is not included. */
export interface Backlog extends TopicPartition {
  readonly offset: number;
  readonly endOffset: number;
}

export interface RecordCount {
  readonly count: number;
  /** False when a limit or an error ended the scan. Unscanned offsets then count as records. */
  readonly isExact: boolean;
}

/** The offsets in a backlog. A commit can lie beyond the end of a partition. */
export function offsetCount({ offset, endOffset }: Backlog): number {
  return Math.max(0, endOffset - offset);
}

/** True when the transactions of a log's transactional producers have all ended. Its last offset is then most likely a marker. */
export function endsWithMarker(producers: readonly ProducerState[]): boolean {
  return (
    producers.length > 0 && producers.every(({ currentTransactionStartOffset }) => currentTransactionStartOffset < 0)
  );
}
