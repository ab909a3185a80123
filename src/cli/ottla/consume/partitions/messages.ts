/** Messages about out-of-range offsets, and about topics that change while they are consumed. */

import type { OffsetResetEvent } from '../../../../client/consumer/fetcher-config.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import { fetchLogRanges, type PartitionOffsetRange } from '../../../records/offset-ranges.ts';
import { partitionsText } from '../../../records/partitions.ts';
import type { WatchedTopicChange } from './topic-watcher.ts';

function namesOf({ topic, partition }: PartitionOffsetRange, count: number): string {
  return `${partitionName(topic, partition)}${count > 1 ? ` (and of ${pluralize(count - 1, 'other partition')})` : ''}`;
}

/** Warns about partitions for which `offset` is out of range. The log end offset itself is valid. */
export async function outOfRangeWarnings(
  client: KafkaClient,
  logRanges: readonly PartitionOffsetRange[],
  offset: number,
  isBounded: boolean,
): Promise<string[]> {
  const texts: string[] = [];
  const deleted = logRanges.filter(({ from }) => offset < from);
  if (deleted[0] !== undefined) {
    const names = namesOf(deleted[0], deleted.length);
    texts.push(`offset ${offset} was deleted from the start of ${names}; reading begins at offset ${deleted[0].from}`);
  }
  // With an open transaction, a range ends at the last stable offset, before the end of the log.
  const pastStableOffset = logRanges.filter(({ to }) => offset > to);
  const pastLogEnd =
    pastStableOffset.length === 0
      ? []
      : (await fetchLogRanges(client, pastStableOffset, false)).filter(({ to }) => offset > to);
  if (pastLogEnd[0] !== undefined) {
    const next = `the next record there gets offset ${pastLogEnd[0].to}`;
    const wait = isBounded ? '' : `, so this waits for offset ${offset}`;
    texts.push(`offset ${offset} is past the end of ${namesOf(pastLogEnd[0], pastLogEnd.length)}; ${next}${wait}`);
  }
  return texts;
}

export function offsetResetText({ topic, partition, from, to, isTruncated }: OffsetResetEvent): string {
  const name = partitionName(topic, partition);
  if (isTruncated)
    return `the new leader of ${name} has lost the records from offset ${to} on; reading continues there`;
  if (to <= from) return `offset ${from} is past the end of ${name}; reading continues at offset ${to}`;
  const lost = to - from === 1 ? `offset ${from} of ${name} was` : `offsets ${from} to ${to - 1} of ${name} were`;
  return `${lost} deleted unread; reading continues at offset ${to}`;
}

export function topicChangeText(change: WatchedTopicChange): string {
  const { topic } = change;
  if (change.kind === 'grown')
    return `also reads the new ${partitionsText(change.partitions.map((partition) => ({ topic, partition })))}`;
  if (change.kind === 'created') return `also reads the new topic ${topic}`;
  if (change.kind === 'deleted') return `the topic ${topic} was deleted`;
  return `the topic ${topic} was deleted and created again`;
}
