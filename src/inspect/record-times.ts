/**
 * Finds the times of records without downloading them. ListOffsets names the first record from a time on, so each answer halves the
 * span in which a record lies.
 */
import { groupBy } from '../client/admin/by-topic.ts';
import { listOffsets } from '../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import { succeeded } from '../client/results.ts';

const MAX_ROUNDS = 16;
/** A search ends when it knows the age of its record to a hundredth, or to a second. */
const TOLERANCE = 0.01;
const TOLERANCE_MS = 1000;

interface Search extends TopicPartition {
  readonly offset: number;
  /** The time of this record or of one before it; -1 before the first answer. */
  fromMs: number;
  /** The record is not newer than this. */
  toMs: number;
}

const nameOf = ({ topic, partition }: TopicPartition): string => partitionName(topic, partition);

/** The timestamp of each record. It is a later time when the search was cut short, and undefined when nothing is known. */
export async function recordTimes(
  client: KafkaClient,
  places: readonly (TopicPartition & { readonly offset: number })[],
  timeoutMs: number,
): Promise<(number | undefined)[]> {
  const { clock } = client.environment;
  const [nowMs, endMs] = [clock.nowMs(), clock.monotonicMs() + timeoutMs];
  const searches = places.map(
    ({ topic, partition, offset }): Search => ({ topic, partition, offset, fromMs: -1, toMs: nowMs }),
  );
  const vagueness = ({ fromMs, toMs }: Search): number =>
    (toMs - fromMs - TOLERANCE_MS) / (nowMs - toMs + TOLERANCE_MS);
  const isOpen = (search: Search): boolean => vagueness(search) > TOLERANCE;
  let open = searches;
  for (let round = 0; round < MAX_ROUNDS && open.length > 0 && clock.monotonicMs() < endMs; round++) {
    // A request may name a partition only once, but its answer serves all searches there.
    const times = new Map(
      Array.from(groupBy(open, nameOf), ([name, all]) => {
        const { topic, partition, fromMs, toMs } = all.reduce((a, b) => (vagueness(b) > vagueness(a) ? b : a));
        // The first two questions find a record at the start of its log. Then the ages are halved by their ratio.
        const ageMs = Math.sqrt((nowMs - fromMs) * (nowMs - toMs + TOLERANCE_MS));
        return [name, { topic, partition, timestamp: round < 2 ? fromMs + 1 : Math.round(nowMs - ageMs) }];
      }),
    );
    const answers = succeeded(await listOffsets(client, [...times.values()], { timeoutMs }));
    open = open.filter((search) => {
      const [asked, found] = [times.get(nameOf(search)), answers.get(nameOf(search))];
      if (asked === undefined || found === undefined || (round === 0 && found.offset < 0)) return false;
      const isOwn = found.offset === search.offset || (round === 0 && found.offset > search.offset);
      if (isOwn) [search.fromMs, search.toMs] = [found.timestamp, found.timestamp];
      else if (found.offset >= 0 && found.offset < search.offset)
        search.fromMs = Math.max(search.fromMs, found.timestamp);
      else search.toMs = Math.min(search.toMs, asked.timestamp - 1);
      return isOpen(search);
    });
  }
  return searches.map((search) => {
    const timeMs = isOpen(search) ? search.toMs : search.fromMs;
    return timeMs > 0 && (timeMs < nowMs || !isOpen(search)) ? timeMs : undefined;
  });
}
