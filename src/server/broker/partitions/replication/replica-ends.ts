import { groupBy } from '../../../../common/base/get-or-insert.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../../common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../common/protocol/messages/02-list-offsets.ts';
import type { Partition } from '../partition.ts';

/** The end of a log on another broker. */
export interface ReplicaLogEnd {
  readonly endOffset: number;
  /** The newest leader epoch of the log; -1 when it has none. */
  readonly latestEpoch: number;
}

/** The search for the newest epoch of a log, which is between `lowest` and `highest`. */
interface EpochSearch {
  readonly partition: Partition;
  readonly endOffset: number;
  lowest: number;
  highest: number;
}

const CONSUMER_REPLICA_ID = -1;
/** The replica id with which ListOffsets asks any replica for the end of its log. */
const DEBUGGING_CONSUMER = -2;
const LATEST_TIMESTAMP = -1;
const NO_SESSION = -1;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;

/**
 * Queries the log ends of a broker's replicas. It need not lead them, and may be an Apache Kafka broker. Partitions
 * that fail are omitted from the result.
 */
export function queryReplicaLogEnds(
  channel: Pick<NodeChannel, 'send'>,
  partitions: readonly Partition[],
  timeoutMs: number,
  done: (ends: ReadonlyMap<Partition, ReplicaLogEnd>) => void,
): void {
  const topics = [...groupBy(partitions, ({ topic }) => topic)].map(([name, topicEntries]) => ({
    name,
    partitions: topicEntries.map(({ partition }) => ({ partitionIndex: partition, timestamp: LATEST_TIMESTAMP })),
  }));
  const request = { replicaId: DEBUGGING_CONSUMER, topics };
  channel.send(listOffsetsRequest, listOffsetsResponse, request, timeoutMs, ({ response }) => {
    const endOffsets = new Map<string, number>();
    for (const { name, partitions: results } of response?.topics ?? []) {
      for (const { partitionIndex, errorCode, offset } of results) {
        if (errorCode === ErrorCode.NONE) endOffsets.set(partitionName(name, partitionIndex), offset);
      }
    }
    const searches = partitions.flatMap((partition) => {
      const endOffset = endOffsets.get(partition.log.topicPartition);
      if (endOffset === undefined) return [];
      return { partition, endOffset, lowest: -1, highest: endOffset > 0 ? partition.leaderEpoch : -1 };
    });
    searchEpochs(channel, searches, timeoutMs, done);
  });
}

// No API returns a follower's latest epoch. But a fetch beyond the log end returns where an epoch ends (KIP-595), and
// is out of range when that epoch is newer than the log. That allows a binary search.
function searchEpochs(
  channel: Pick<NodeChannel, 'send'>,
  searches: readonly EpochSearch[],
  timeoutMs: number,
  done: (ends: ReadonlyMap<Partition, ReplicaLogEnd>) => void,
): void {
  const unfinished = searches.filter(({ lowest, highest }) => lowest < highest);
  if (unfinished.length === 0) {
    done(new Map(searches.map(({ partition, endOffset, lowest }) => [partition, { endOffset, latestEpoch: lowest }])));
    return;
  }
  const middleOf = ({ lowest, highest }: EpochSearch): number => Math.ceil((lowest + highest) / 2);
  const topics = [...groupBy(unfinished, ({ partition }) => partition.topicId)].map(([topicId, topicEntries]) => ({
    topicId,
    partitions: topicEntries.map((search) => ({
      partition: search.partition.partition,
      fetchOffset: search.endOffset + 1,
      lastFetchedEpoch: middleOf(search),
      partitionMaxBytes: 0,
    })),
  }));
  const request = { replicaId: CONSUMER_REPLICA_ID, maxWaitMs: 0, maxBytes: 0, sessionEpoch: NO_SESSION, topics };
  channel.send(
    fetchRequest,
    fetchResponse,
    request,
    timeoutMs,
    ({ response }) => {
      const errorCodes = new Map<string, number>();
      for (const { topicId, partitions } of response?.responses ?? []) {
        for (const { partitionIndex, errorCode } of partitions)
          errorCodes.set(`${topicId}-${partitionIndex}`, errorCode);
      }
      const remaining = searches.filter((search) => {
        if (search.lowest === search.highest) return true;
        const errorCode = errorCodes.get(`${search.partition.topicId}-${search.partition.partition}`);
        if (errorCode === ErrorCode.NONE) search.lowest = middleOf(search);
        else if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) search.highest = middleOf(search) - 1;
        else return false;
        return true;
      });
      searchEpochs(channel, remaining, timeoutMs, done);
    },
    FIRST_VERSION_WITH_TOPIC_IDS,
  );
}
