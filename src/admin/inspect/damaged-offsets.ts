/** Describes the offsets that a search cannot read. */
import { comparePartitions, nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';

export interface DamagedOffsets extends TopicPartition {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Set for a batch that the broker serves, but that cannot be decoded. */
  readonly cause?: string;
}

const MAX_NAMED_RANGES = 10;

/** Sorts ranges, and joins those that touch. */
export function joinDamaged(ranges: readonly DamagedOffsets[]): DamagedOffsets[] {
  const joined: DamagedOffsets[] = [];
  for (const range of [...ranges].sort((a, b) => comparePartitions(a, b) || a.firstOffset - b.firstOffset)) {
    const last = joined.at(-1);
    if (last === undefined || comparePartitions(last, range) !== 0 || last.lastOffset + 1 < range.firstOffset)
      joined.push(range);
    else joined[joined.length - 1] = { ...last, lastOffset: Math.max(last.lastOffset, range.lastOffset) };
  }
  return joined;
}

/** Such as `offsets 5 to 9 of orders-0, offset 7 of orders-1`. */
export function damagedText(ranges: readonly DamagedOffsets[]): string {
  const names = joinDamaged(ranges).map((range) => {
    const { firstOffset: first, lastOffset: last } = range;
    const offsets = first === last ? `offset ${first}` : `offsets ${first} to ${last}`;
    return `${offsets} of ${nameOfPartition(range)}${range.cause === undefined ? '' : ` (${range.cause})`}`;
  });
  const more = names.length > MAX_NAMED_RANGES ? ` and ${names.length - MAX_NAMED_RANGES} more` : '';
  return names.slice(0, MAX_NAMED_RANGES).join(', ') + more;
}
