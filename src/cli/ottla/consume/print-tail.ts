import { type DamagedOffsets, joinDamaged } from '../../../admin/inspect/damaged-offsets.ts';
import { listOffsets } from '../../../client/admin/topics/offsets.ts';
import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import { successfulResults } from '../../../client/results.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { newestRecords } from './newest.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';
import type { ConsumeSession } from './session.ts';
import { skippingDamage } from './skip-damage.ts';

/** The lookup only saves reading, so it is not worth a long wait. */
const TIME_LOOKUP_TIMEOUT_MS = 2000;

export interface TailOutput {
  /** Resolves when the messages that precede the records have been printed. */
  readonly introduction: Promise<unknown>;
  onDamage(range: DamagedOffsets): void;
}

/** Prints the newest records of the ranges. */
export async function printTail(
  session: ConsumeSession,
  fetcher: Fetcher,
  ranges: readonly TopicRange[],
  { introduction, onDamage }: TailOutput,
): Promise<void> {
  const { options, io, loop, wrapSource } = session;
  const damaged: DamagedOffsets[] = [];
  const newest = await newestRecords(ranges, {
    count: Math.min(options.tail ?? 0, loop.remainingCount),
    matches: loop.matches,
    nowMs: io.clock.nowMs(),
    async read(step, visit) {
      const source = skippingDamage(session, fetcher, new RangeSource(fetcher).add(step), (it) => damaged.push(it));
      await loop.readToEnd(wrapSource(source), visit);
      return !loop.isStopped;
    },
    async offsetsForTimes(queries) {
      const found = successfulResults(
        await listOffsets(fetcher.client, queries, { timeoutMs: TIME_LOOKUP_TIMEOUT_MS }),
      );
      return queries.map((query) => found.get(nameOfPartition(query))?.offset);
    },
  });
  await introduction;
  if (newest === undefined || loop.isStopped) return;
  for (const range of joinDamaged(damaged))
    if (range.lastOffset > (newest.olderOffsets.get(nameOfPartition(range)) ?? -1)) onDamage(range);
  for (const record of newest.records) loop.print(record);
  loop.output.buffer.flush();
}
