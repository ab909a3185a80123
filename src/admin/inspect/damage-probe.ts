import { KafkaError } from '../../common/base/kafka-error.ts';

/** Probes spread out slowly, because intact records between two of them are taken for damaged ones. */
const PROBE_SPACING = 1 / 8;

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
