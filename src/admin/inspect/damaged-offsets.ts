/** Finds and describes the offsets that a search cannot read. */
import { KafkaError } from '../../common/base/kafka-error.ts';
import { comparePartitions, nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';

export interface DamagedOffsets extends TopicPartition {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Set for a batch that the broker serves, but that cannot be decoded. */
  readonly cause?: string;
}

/** Probes spread out slowly, because intact records between two of them are taken for damaged ones. */
const PROBE_SPACING = 1 / 8;
const MAX_NAMED_RANGES = 10;

export function isDamageError(error: unknown): boolean {
  return error instanceof KafkaError && (error.errorName === 'CORRUPT_MESSAGE' || error.errorName === 'INVALID_RECORD');
}

/**
 * The first offset in [from, end) at which `read` succeeds, or `end`. A fetch response does not say where damage ends.
 * Rejects with any other error of `read`.
 */
export async function nextReadableOffset(
  from: number,
  end: number,
  read: (offset: number) => unknown,
): Promise<number> {
  let [damaged, readable] = [from - 1, end];
  while (damaged + 1 < readable) {
    const distance = Math.min((damaged - from) * PROBE_SPACING, (readable - damaged) / 2);
    const offset = damaged + Math.max(1, Math.floor(distance));
    try {
      await read(offset);
      readable = offset;
    } catch (error) {
      if (!isDamageError(error)) throw error;
      damaged = offset;
    }
  }
  return readable;
}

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
