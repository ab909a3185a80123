/**
 * Finds the timestamps of records without fetching them. ListOffsets returns the first record at or after a timestamp,
 * so each response narrows a record's time range. Each round sends many such requests concurrently.
 */
import { listOffsets, type OffsetAndTimestamp, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../client/index.ts';
import { successfulResults } from '../../client/results.ts';
import { groupBy } from '../../common/base/get-or-insert.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';

const MAX_ROUNDS = 4;
/** The first round asks for the oldest record, the newest one, and for ages from a second to four months. */
const FIRST_AGES_MS = Array.from({ length: 15 }, (_, step) => 1000 * 3.2 ** step);
/** A later round splits a search's time range into this many parts. */
const SPLIT_COUNT = 13;
/** The distances from the time at which steady traffic would have written the record, in units of the tolerance. */
const INTERPOLATION_STEPS = [-1.35, -0.45, 0.45, 1.35];
/** The searches of one partition that get their own requests in a round. */
const MAX_SEARCHES = 3;
/** A search ends when it knows the age of its record to a hundredth, or to a second. */
const TOLERANCE = 0.01;
const TOLERANCE_MS = 1000;

interface Search extends TopicPartition {
  readonly offset: number;
  /** The timestamp of this record or an earlier one; -1 before the first response. */
  fromMs: number;
  /** The record is not newer than this. */
  toMs: number;
  /** The offsets that the broker returned for the two timestamps; -1 for none. */
  fromOffset: number;
  toOffset: number;
}

/** The timestamps to query after the first round. The age range is split geometrically. */
function nextQueryTimestamps({ offset, fromMs, toMs, fromOffset, toOffset }: Search, nowMs: number): number[] {
  const [oldestMs, newestMs] = [nowMs - fromMs, nowMs - toMs + TOLERANCE_MS];
  const spread = Array.from(
    { length: SPLIT_COUNT - 1 },
    (_, at) => nowMs - newestMs * (oldestMs / newestMs) ** ((at + 1) / SPLIT_COUNT),
  );
  const interpolatedMs = fromMs + ((toMs - fromMs) * (offset - fromOffset)) / (toOffset - fromOffset);
  const near =
    toOffset < 0
      ? []
      : INTERPOLATION_STEPS.map(
          (step) => interpolatedMs + step * (TOLERANCE * (nowMs - interpolatedMs) + TOLERANCE_MS),
        );
  // Records that were written in one burst have almost the time of the one before them.
  const burstMs = fromMs + (TOLERANCE * oldestMs) / 2 + TOLERANCE_MS;
  return [fromMs + 1, burstMs, ...spread, ...near].filter((timeMs) => timeMs > fromMs && timeMs <= toMs);
}

/** Narrows a search by the first record from `queriedMs` on, or by the newest record. */
function narrow(search: Search, queriedMs: number, found: OffsetAndTimestamp): void {
  if (search.fromMs === search.toMs) return;
  const isNewest = queriedMs === OffsetSpec.MAX_TIMESTAMP;
  if (found.offset === search.offset || (queriedMs === 0 && found.offset > search.offset))
    [search.fromMs, search.toMs] = [found.timestamp, found.timestamp];
  else if (found.offset >= 0 && found.offset < search.offset) {
    if (found.timestamp > search.fromMs) [search.fromMs, search.fromOffset] = [found.timestamp, found.offset];
  } else if (!isNewest && queriedMs <= search.toMs) [search.toMs, search.toOffset] = [queriedMs - 1, found.offset];
  // No record is newer than the newest one, wherever that lies.
  if (isNewest && found.offset >= 0 && found.timestamp >= search.fromMs && found.timestamp < search.toMs)
    [search.toMs, search.toOffset] = [found.timestamp, found.offset];
}

/** The timestamp of each record. It is a later time when the search was cut short, and undefined when nothing is known. */
export async function findRecordTimestamps(
  client: KafkaClient,
  positions: readonly (TopicPartition & { readonly offset: number })[],
  timeoutMs: number,
): Promise<(number | undefined)[]> {
  const { clock } = client.environment;
  const [nowMs, deadlineMs] = [clock.nowMs(), clock.monotonicMs() + timeoutMs];
  const searches = positions.map(
    ({ topic, partition, offset }): Search => ({
      topic,
      partition,
      offset,
      fromMs: -1,
      toMs: nowMs,
      fromOffset: -1,
      toOffset: -1,
    }),
  );
  const uncertainty = ({ fromMs, toMs }: Search): number =>
    (toMs - fromMs - TOLERANCE_MS) / (nowMs - toMs + TOLERANCE_MS);
  const isUnresolved = (search: Search): boolean => uncertainty(search) > TOLERANCE;
  const ageTimes = FIRST_AGES_MS.map((ageMs) => nowMs - ageMs).filter((timeMs) => timeMs > 0);
  // Brokers before 3.0 do not support MAX_TIMESTAMP, so their searches may take another round.
  const firstTimes = [0, ...ageTimes, OffsetSpec.MAX_TIMESTAMP];
  let unresolved = searches;
  // Under a quota, each of the many requests would be throttled.
  const hasTime = (): boolean => clock.monotonicMs() < deadlineMs && !client.network.throttle.isActive;
  for (let round = 0; round < MAX_ROUNDS && unresolved.length > 0 && hasTime(); round++) {
    // A request may name a partition only once, but its response serves all searches there.
    const byPartition = groupBy(unresolved, nameOfPartition);
    const requests: (TopicPartition & { readonly timestamp: number })[][] = [];
    for (const all of byPartition.values()) {
      const distinct = [...new Map(all.map((search) => [search.offset, search])).values()];
      const leastCertain = distinct.sort((a, b) => uncertainty(b) - uncertainty(a)).slice(0, MAX_SEARCHES);
      const times = round === 0 ? firstTimes : leastCertain.flatMap((search) => nextQueryTimestamps(search, nowMs));
      const { topic = '', partition = 0 } = all[0] ?? {};
      for (const [at, timestamp] of [...new Set(times.map(Math.round))].entries())
        requests[at] = [...(requests[at] ?? []), { topic, partition, timestamp }];
    }
    const responses = await Promise.all(
      requests.map((queries) => listOffsets(client, queries, { timeoutMs }).then(successfulResults)),
    );
    for (const [at, queries] of requests.entries()) {
      for (const query of queries) {
        const found = responses[at]?.get(nameOfPartition(query));
        if (found === undefined) continue;
        for (const search of byPartition.get(nameOfPartition(query)) ?? []) narrow(search, query.timestamp, found);
      }
    }
    unresolved = unresolved.filter(
      (search) => search.fromMs >= 0 && responses[0]?.has(nameOfPartition(search)) && isUnresolved(search),
    );
  }
  return searches.map((search) => {
    const timeMs = isUnresolved(search) ? search.toMs : search.fromMs;
    return timeMs > 0 && (timeMs < nowMs || !isUnresolved(search)) ? timeMs : undefined;
  });
}
