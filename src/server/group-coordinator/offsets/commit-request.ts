/** Checks the topics of OffsetCommit, TxnOffsetCommit and OffsetDelete requests and builds the response. */
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { OffsetDeleteRequest } from '../../../common/protocol/messages/47-offset-delete.ts';
import type { GroupAccess, GroupMetadataView } from '../types.ts';
import type { TopicToCommit } from './commit.ts';
import type { TopicToDelete } from './deletion.ts';

interface PartitionResult {
  readonly partitionIndex: number;
  readonly errorCode: number;
}

interface TopicResult {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: PartitionResult[];
}

/** Collects the results of partitions and groups them by topic. */
class ResponseBuilder {
  readonly #byKey = new Map<string, TopicResult>();
  readonly #usesIds: boolean;

  constructor(usesIds: boolean) {
    this.#usesIds = usesIds;
  }

  get topics(): TopicResult[] {
    return [...this.#byKey.values()];
  }

  add(name: string, topicId: Uuid, partitions: Iterable<PartitionResult>): void {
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
): { topics: TopicToCommit[]; responseBuilder: ResponseBuilder } {
  const responseBuilder = new ResponseBuilder(usesIds);
  const topics: TopicToCommit[] = [];
  for (const topic of request.topics) {
    const name = usesIds ? metadata.topicName(topic.topicId) : topic.name;
    const topicId = usesIds ? topic.topicId : metadata.topicId(topic.name);
    if (name === undefined) responseBuilder.addError('', topic.topicId, topic.partitions, ErrorCode.UNKNOWN_TOPIC_ID);
    else if (!access.authorize('READ', 'TOPIC', name)) {
      responseBuilder.addError(name, topic.topicId, topic.partitions, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    } else {
      const partitions = existingPartitions(name, topicId, topic.partitions, metadata, responseBuilder);
      if (topicId !== undefined && partitions.length > 0) topics.push({ name, topicId, partitions });
    }
  }
  return { topics, responseBuilder };
}

/** Does the same as {@link existingTopicsToCommit} for OffsetDelete. */
export function existingTopicsToDelete(
  request: OffsetDeleteRequest,
  metadata: GroupMetadataView,
  access: GroupAccess,
): { topics: TopicToDelete[]; responseBuilder: ResponseBuilder } {
  const responseBuilder = new ResponseBuilder(false);
  const topics: TopicToDelete[] = [];
  for (const { name, partitions: requestedPartitions } of request.topics) {
    if (!access.authorize('READ', 'TOPIC', name)) {
      responseBuilder.addError(name, ZERO_UUID, requestedPartitions, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      continue;
    }
    const partitions = existingPartitions(name, metadata.topicId(name), requestedPartitions, metadata, responseBuilder);
    if (partitions.length > 0) topics.push({ name, partitions });
  }
  return { topics, responseBuilder };
}

function existingPartitions<P extends { partitionIndex: number }>(
  name: string,
  topicId: Uuid | undefined,
  partitions: readonly P[],
  metadata: GroupMetadataView,
  responseBuilder: ResponseBuilder,
): P[] {
  const count = topicId === undefined ? 0 : metadata.partitionCount(name);
  const exists = ({ partitionIndex }: P): boolean => partitionIndex >= 0 && partitionIndex < count;
  const missing = partitions.filter((partition) => !exists(partition));
  responseBuilder.addError(name, topicId ?? ZERO_UUID, missing, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  return missing.length === 0 ? [...partitions] : partitions.filter(exists);
}
