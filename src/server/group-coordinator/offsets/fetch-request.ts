/** Converts OffsetFetch requests of all versions to one form, and builds the response. */
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type {
  OffsetFetchRequest,
  OffsetFetchResponseInput,
} from '../../../common/protocol/messages/09-offset-fetch.ts';
import type { GroupAccess, GroupMetadataView } from '../types.ts';
import type { FetchedTopic, TopicToFetch } from './fetch.ts';

const FIRST_VERSION_WITH_TOP_LEVEL_ERROR = 2;
const FIRST_VERSION_WITH_SEVERAL_GROUPS = 8;
/** From this version on, the request has topic ids instead of names (KIP-848). */
const FIRST_VERSION_WITH_TOPIC_IDS = 10;

/** The part of a request for one group; null topics means all topics. */
export interface GroupToFetch {
  readonly groupId: string;
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly topics: readonly TopicToFetch[] | null;
}

/** The result for one group. */
export interface FetchedGroup {
  readonly groupId: string;
  readonly errorCode: number;
  readonly topics: FetchedTopic[];
}

/** Returns the groups of a request in the same form for all versions. */
export function groupsToFetch(request: OffsetFetchRequest, apiVersion: number): GroupToFetch[] {
  if (apiVersion >= FIRST_VERSION_WITH_SEVERAL_GROUPS) return request.groups;
  const { groupId } = request;
  const topics = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null;
  return [{ groupId, memberId: null, memberEpoch: -1, topics }];
}

/** Resolves topic ids to names. Rejects unknown ids, and topics that the client may not describe. */
export function resolveTopics(
  topics: readonly TopicToFetch[],
  apiVersion: number,
  metadata: GroupMetadataView,
  access: GroupAccess,
): { resolved: TopicToFetch[]; rejected: FetchedTopic[] } {
  const resolved: TopicToFetch[] = [];
  const rejected: FetchedTopic[] = [];
  for (const topic of topics) {
    const name = apiVersion < FIRST_VERSION_WITH_TOPIC_IDS ? topic.name : metadata.topicName(topic.topicId);
    if (name === undefined) rejected.push(failedTopic(topic, ErrorCode.UNKNOWN_TOPIC_ID));
    else if (access.authorize('DESCRIBE', 'TOPIC', name)) resolved.push({ ...topic, name });
    else rejected.push(failedTopic(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
  }
  return { resolved, rejected };
}

/** Adds topic ids if the version needs them. Deleted topics have no id and are left out. */
export function withTopicIds(topics: FetchedTopic[], apiVersion: number, metadata: GroupMetadataView): FetchedTopic[] {
  if (apiVersion < FIRST_VERSION_WITH_TOPIC_IDS) return topics;
  return topics.flatMap((topic) => {
    const topicId = metadata.topicId(topic.name);
    return topicId === undefined ? [] : [{ ...topic, topicId }];
  });
}

/** The result for a group that failed. Version 1 has no error field for the group, so each partition gets the error. */
export function failedGroup(group: GroupToFetch, errorCode: number, apiVersion: number): FetchedGroup {
  const { groupId } = group;
  if (apiVersion >= FIRST_VERSION_WITH_TOP_LEVEL_ERROR) return { groupId, errorCode, topics: [] };
  return { groupId, errorCode, topics: (group.topics ?? []).map((topic) => failedTopic(topic, errorCode)) };
}

function failedTopic({ name, topicId, partitionIndexes }: TopicToFetch, errorCode: number): FetchedTopic {
  const partitions = partitionIndexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: -1,
    committedLeaderEpoch: -1,
    metadata: '',
    errorCode,
  }));
  return { name, topicId, partitions };
}

/** Builds the response for the request's version. */
export function buildOffsetFetchResponse(
  groups: readonly FetchedGroup[],
  apiVersion: number,
): OffsetFetchResponseInput {
  if (apiVersion >= FIRST_VERSION_WITH_SEVERAL_GROUPS) return { groups };
  const [group] = groups;
  return { errorCode: group?.errorCode ?? 0, topics: group?.topics ?? [] };
}
