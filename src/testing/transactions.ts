/** The parts of the helpers that are needed only when producers use transactions. */
import { KafkaError } from '../base/kafka-error.ts';
import { listOffsets, OffsetSpec } from '../client/admin/offsets.ts';
import { listTransactions } from '../client/admin/transactions.ts';
import { Fetcher } from '../client/fetcher.ts';
import type { KafkaClient } from '../client/index.ts';
import { partitionName, type TopicPartition } from '../client/types.ts';

const POLL_MS = 50;

/** The transactional ids of all brokers that answer; with `states`, only those in one of the states. */
export async function transactionalIds(client: KafkaClient, states: readonly string[] = []): Promise<string[]> {
  const results = [...(await listTransactions(client, { states })).values()];
  return results.flatMap((listed) =>
    listed instanceof KafkaError ? [] : listed.map(({ transactionalId }) => transactionalId),
  );
}

/** The offsets of a partition that a group has not committed. */
export interface Backlog extends TopicPartition {
  readonly offset: number;
  readonly endOffset: number;
}

/**
 * Counts the records of backlogs. Markers and aborted records are left out: a consumer does not get them, so many clients
 * never commit past them. Reading stops at an open transaction or above `limit`; from there on every offset counts.
 */
export async function countRecords(
  client: KafkaClient,
  properties: ReadonlyMap<string, string>,
  backlogs: readonly Backlog[],
  limit: number,
): Promise<number> {
  const queries = backlogs.map((backlog) => ({ ...backlog, timestamp: OffsetSpec.LATEST }));
  const stableEnds = await listOffsets(client, queries, { readCommitted: true });
  const settings = new Map([...properties, ['isolation.level', 'read_committed'], ['auto.offset.reset', 'earliest']]);
  const fetcher = await Fetcher.create(settings);
  const positionOf = ({ topic, partition, offset }: Backlog): number => fetcher.position(topic, partition) ?? offset;
  const isBehind = (backlog: Backlog): boolean => {
    const end = stableEnds.get(partitionName(backlog.topic, backlog.partition));
    return end !== undefined && !(end instanceof KafkaError) && positionOf(backlog) < end.offset;
  };
  try {
    let count = 0;
    fetcher.assign(backlogs);
    while (count <= limit && backlogs.some(isBehind) && !client.isClosed) {
      await fetcher.poll(POLL_MS, () => void count++);
    }
    return backlogs.reduce((sum, backlog) => sum + Math.max(0, backlog.endOffset - positionOf(backlog)), count);
  } finally {
    fetcher.close();
  }
}
