/** The common form of the five requests to the share coordinator: a group, and a result for each of its partitions. */

import type { Callback } from '../../../common/base/callback.ts';
import { collectEach } from '../../../common/base/collector.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { errorCodeOf } from '../../../common/protocol/error-codes.ts';
import { errorFields } from '../../group-coordinator/responses.ts';
import type { SharePartitionKey } from '../../share/persister.ts';
import type { HandlerError } from '../requests/handler.ts';

interface PartitionEntry {
  readonly partition: number;
}

interface Topic<P extends PartitionEntry = PartitionEntry> {
  readonly topicId: Uuid;
  readonly partitions: readonly P[];
}

interface StateRequest<P extends PartitionEntry> {
  readonly groupId: string;
  readonly topics: readonly Topic<P>[];
}

/**
 * Calls `handle` once for each partition, with its last entry in the request and the earlier ones. The fields of the
 * result are copied into the response. As in Kafka, a request without a group id or with an empty topic gets no
 * results.
 */
export function handleEachPartition<P extends PartitionEntry>(
  { groupId, topics }: StateRequest<P>,
  reply: (response: { results: Topic[] }) => void,
  handle: (key: SharePartitionKey, entry: P, done: Callback<object | undefined>, earlier: readonly P[]) => void,
): void {
  const isValid = groupId !== '' && topics.every(({ partitions }) => partitions.length > 0);
  const byTopic = new Map<Uuid, Map<number, { last: P; earlier: P[] }>>();
  for (const { topicId, partitions } of isValid ? topics : []) {
    const byPartition = getOrInsert(byTopic, topicId, () => new Map());
    for (const entry of partitions) {
      const known = byPartition.get(entry.partition);
      known?.earlier.push(known.last);
      byPartition.set(entry.partition, { last: entry, earlier: known?.earlier ?? [] });
    }
  }
  collectEach(
    [...byTopic],
    ([topicId, entries], topicDone) =>
      collectEach(
        [...entries],
        ([partition, { last, earlier }], partitionDone) =>
          handle(
            { groupId, topicId, partition },
            last,
            (result) => partitionDone(partitionResponse(partition, result)),
            earlier,
          ),
        (partitions: PartitionEntry[]) => topicDone({ topicId, partitions }),
      ),
    (results: Topic[]) => reply({ results }),
  );
}

function partitionResponse(partition: number, result: object | undefined): PartitionEntry {
  return { partition, ...(result instanceof KafkaError ? errorFields(errorCodeOf(result), result.detail) : result) };
}

export function failEachPartition({ code }: HandlerError, { topics }: StateRequest<PartitionEntry>) {
  return {
    results: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({ partition, ...errorFields(code) })),
    })),
  };
}
