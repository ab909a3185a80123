/** Checks the topics of OffsetCommit, TxnOffsetCommit and OffsetDelete requests and builds the response. */
import { getOrInsert } from '../../base/get-or-insert.ts';
import { type Uuid, ZERO_UUID } from '../../base/uuid.ts';
import { ErrorCode } from '../../protocol/error-codes.ts';
import type { OffsetDeleteRequest } from '../../protocol/messages/47-offset-delete.ts';
import type { GroupAccess, GroupMetadataView } from '../types.ts';
import type { TopicToCommit } from './commit.ts';
import type { TopicToDelete } from './deletion.ts';

interface PartitionAnswer {
  readonly partitionIndex: number;
  readonly errorCode: number;
}

interface TopicAnswer {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: PartitionAnswer[];
}

/** Collects the results of partitions and groups them by topic. */
class TopicAnswers {
  readonly #byKey = new Map<string, TopicAnswer>();
  readonly #usesIds: boolean;

  constructor(usesIds: boolean) {
    this.#usesIds = usesIds;
  }

  get topics(): TopicAnswer[] {
    return [...this.#byKey.values()];
  }

  add(name: string, topicId: Uuid, partitions: Iterable<PartitionAnswer>): void {
    const key = this.#usesIds ? topicId : name;
    const topic = getOrInsert(this.#byKey, key, () => ({ name, topicId, partitions: [] }));
    for (const partition of partitions) topic.partitions.push(partition);
  }

  addError(name: string, topicId: Uuid, partitions: Iterable<{ partitionIndex: number }>, errorCode: number): void {
    for (const { partitionIndex } of partitions) this.add(name, topicId, [{ partitionIndex, errorCode }]);
  }
}

/**
 * Finds the topics and partitions that exist and that the client may read. The others get errors in `responseBuilder`.
 */
export function existingTopicsToCommit(
  request: { readonly topics: readonly TopicToCommit[] },
  usesIds: boolean,
  metadata: GroupMetadataView,
  access: GroupAccess,
): { topics: TopicToCommit[]; answers: TopicAnswers } {
  const answers = new TopicAnswers(usesIds);
  const topics: TopicToCommit[] = [];
  for (const topic of request.topics) {
    const name = usesIds ? metadata.topicName(topic.topicId) : topic.name;
    const topicId = usesIds ? topic.topicId : metadata.topicId(topic.name);
    if (name === undefined) answers.addError('', topic.topicId, topic.partitions, ErrorCode.UNKNOWN_TOPIC_ID);
    else if (!access.may('READ', 'TOPIC', name)) {
      answers.addError(name, topic.topicId, topic.partitions, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    } else {
      const partitions = existingPartitions(name, topicId, topic.partitions, metadata, answers);
      if (topicId !== undefined && partitions.length > 0) topics.push({ name, topicId, partitions });
    }
  }
  return { topics, answers };
}

/** Does the same as {@link existingTopicsToCommit} for OffsetDelete. */
export function existingTopicsToDelete(
  request: OffsetDeleteRequest,
  metadata: GroupMetadataView,
  access: GroupAccess,
): { topics: TopicToDelete[]; answers: TopicAnswers } {
  const answers = new TopicAnswers(false);
  const topics: TopicToDelete[] = [];
  for (const { name, partitions: requestedPartitions } of request.topics) {
    if (!access.may('READ', 'TOPIC', name)) {
      answers.addError(name, ZERO_UUID, requestedPartitions, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      continue;
    }
    const partitions = existingPartitions(name, metadata.topicId(name), requestedPartitions, metadata, answers);
    if (partitions.length > 0) topics.push({ name, partitions });
  }
  return { topics, answers };
}

function existingPartitions<P extends { partitionIndex: number }>(
  name: string,
  topicId: Uuid | undefined,
  partitions: readonly P[],
  metadata: GroupMetadataView,
  answers: TopicAnswers,
): P[] {
  const count = topicId === undefined ? 0 : metadata.partitionCount(name);
  const exists = ({ partitionIndex }: P): boolean => partitionIndex >= 0 && partitionIndex < count;
  const missing = partitions.filter((partition) => !exists(partition));
  answers.addError(name, topicId ?? ZERO_UUID, missing, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  return missing.length === 0 ? [...partitions] : partitions.filter(exists);
}
