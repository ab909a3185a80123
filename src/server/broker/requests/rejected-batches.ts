/** Finds the batches of a Produce request that a response has rejected. */

import { attempt } from '../../../common/base/errors.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { ProduceRequest, ProduceResponseInput } from '../../../common/protocol/messages/00-produce.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { TopicIdNames } from './topic-id-names.ts';

export interface RejectedBatch {
  readonly topic: string;
  readonly partition: number;
  /** A message set, if an old client has sent one. */
  readonly batch: Buffer;
  readonly errorCode: number;
}

export interface BatchSources {
  readonly topicIdNames: TopicIdNames;
  readonly replicaManager: Pick<ReplicaManager, 'get'>;
}

/**
 * Leaves out transactions: a transaction with a failed write cannot commit, so it loses no record unnoticed.
 * @param response an error code when the client gets no response, and all batches have failed
 */
export function* rejectedBatches(
  { transactionalId, topicData }: ProduceRequest,
  response: ProduceResponseInput | number,
  { topicIdNames, replicaManager }: BatchSources,
  isWanted: (errorCode: number, topic: string) => boolean,
): Generator<RejectedBatch> {
  if (transactionalId !== null) return;
  const nameOf = ({ name, topicId }: { name?: string | undefined; topicId?: Uuid | undefined }): string =>
    name || topicIdNames.nameOf(topicId ?? '');
  const results = new Map(
    (typeof response === 'number' ? [] : (response.responses ?? [])).flatMap((topic) =>
      (topic.partitionResponses ?? []).map((result) => [`${nameOf(topic)} ${result.index}`, result] as const),
    ),
  );
  for (const data of topicData) {
    const topic = nameOf(data);
    for (const { index: partition, records } of data.partitionData) {
      const { errorCode = typeof response === 'number' ? response : 0, baseOffset = -1 } =
        results.get(`${topic} ${partition}`) ?? {};
      if (errorCode === 0 || !isWanted(errorCode, topic)) continue;
      // An appended batch has failed in replication. By now its request's buffer is in use again, but the log has a copy.
      const batch = baseOffset < 0 ? records : storedBatch(replicaManager, topic, partition, baseOffset);
      if (batch) yield { topic, partition, batch, errorCode };
    }
  }
}

function storedBatch(replicas: Pick<ReplicaManager, 'get'>, topic: string, partition: number, offset: number) {
  const log = replicas.get(topic, partition)?.log;
  if (log === undefined || log.isClosed || offset < log.logStartOffset || offset >= log.logEndOffset) return undefined;
  // A failed read must not keep the response from being sent.
  return attempt(() => Buffer.concat(log.read(offset, 1, log.logEndOffset, true).chunks));
}
