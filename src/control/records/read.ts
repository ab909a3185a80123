import { KafkaError } from '../../base/kafka-error.ts';
import { counted, plural } from '../../base/text/counts.ts';
import type { Session } from '../session.ts';
import { waitUntil, withSimilarTopic } from '../waiting.ts';
import type { ReadRecord } from './records.ts';
import { POLL_MS, TopicReader } from './topic-reader.ts';

const SHOWN_RECORDS = 5;

/** The committed records of a topic. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION. */
export function readRecords(session: Session, topic: string): Promise<ReadRecord[]> {
  return TopicReader.using(session, topic, (reader) => reader.readAll());
}

/**
 * Waits until a topic has at least `count` committed records, and returns what {@link readRecords} would return then. The topic may be
 * created later.
 */
export function waitForRecords(
  session: Session,
  topic: string,
  count: number,
  timeoutMs: number,
): Promise<ReadRecord[]> {
  let found = `no broker answered about ${topic}`;
  let hint = '';
  let isEmpty = false;
  let hasEarlierRecords = false;
  const lastLooksMs = session.clock.monotonicMs() + timeoutMs - 2 * POLL_MS;
  const waiting = TopicReader.using(session, topic, (reader) =>
    waitUntil(session, {
      client: reader,
      timeoutMs,
      about: { topic },
      missing: () => `${found} after ${timeoutMs} ms, expected ${count}${hint}`,
      async attempt() {
        let records = await reader.readAll().catch(noneWithoutTopic);
        const mayEnd = (records?.length ?? 0) >= count || session.clock.monotonicMs() > lastLooksMs;
        if (mayEnd && hasEarlierRecords) {
          // Only a new read shows whether compaction has removed some of them.
          reader.forget();
          records = await reader.readAll().catch(noneWithoutTopic);
        }
        if (records !== undefined && records.length >= count) return records;
        found = describe(topic, records);
        isEmpty = !records?.length;
        hasEarlierRecords = !isEmpty;
        hint = reader.isHeldBack ? '; an open transaction holds back further records' : '';
        await reader.waitForMore();
        return undefined;
      },
    }),
  );
  return waiting.catch((error) => (isEmpty ? withSimilarTopic(session, topic, error) : Promise.reject(error)));
}

export function noneWithoutTopic(error: unknown): undefined {
  if (error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined;
  throw error;
}

function describe(topic: string, records: readonly ReadRecord[] | undefined): string {
  if (records === undefined) return `there is no topic ${topic}`;
  const shown = records.slice(-SHOWN_RECORDS).map(({ value }) => JSON.stringify(value));
  const last = shown.length === 0 ? '' : `, the last ${plural(shown.length, 'one')} ${shown.join(', ')},`;
  return `${topic} has ${counted(records.length, 'record', String)}${last}`;
}
