/** DescribeShareGroupOffsets: the start offsets of share partitions, and their lag (KIP-1226). */

import { collectEach } from '../../../common/base/collector.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { memoize } from '../../../common/base/once-per-key.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type {
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/90-describe-share-group-offsets.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';
import type { ShareStateSummary } from '../../share/persister.ts';
import { errorFields } from '../responses.ts';
import type { GroupCoordinatorOptions } from '../types.ts';

type Services = Pick<GroupCoordinatorOptions, 'metadata' | 'persister' | 'endOffsets'>;
export type RequestedTopics = readonly { readonly topicName: string; readonly partitions: readonly number[] }[];

/** The share state and end offsets of one topic. Each is read once, even if a request repeats it. */
interface TopicInfo {
  /** The state by group id and partition; undefined when it is not known. */
  readonly summaries: Map<string, Map<number, ShareStateSummary | undefined>>;
  endOffsets: ReadonlyMap<number, number | KafkaError>;
}

/** @param allTopicsOf returns the initialised partitions of a group; it throws KafkaError when that is not possible */
export function describeOffsets(
  services: Services,
  request: DescribeShareGroupOffsetsRequest,
  allTopicsOf: (groupId: string) => RequestedTopics,
  reply: CoordinatorReply<DescribeShareGroupOffsetsResponseInput>,
): void {
  const { metadata } = services;
  const infoByTopic = new Map<string, TopicInfo>();
  const addGroup = (groupId: string, topics: RequestedTopics) => {
    for (const { topicName, partitions } of groupId === '' ? [] : topics) {
      const count = metadata.partitionCount(topicName);
      if (count === 0) continue;
      const { summaries } = getOrInsert(infoByTopic, topicName, () => ({
        summaries: new Map(),
        endOffsets: new Map(),
      }));
      const groupSummaries = getOrInsert(summaries, groupId, () => new Map());
      for (const partition of partitions)
        if (partition >= 0 && partition < count) groupSummaries.set(partition, undefined);
    }
    return { groupId, topics };
  };
  const addGroupWithAllTopics = memoize((groupId: string) => {
    try {
      return addGroup(groupId, allTopicsOf(groupId));
    } catch (error) {
      return { groupId, topics: [], ...errorFields(errorCodeOf(error)) };
    }
  });
  const groups = request.groups.map(({ groupId, topics }) =>
    topics === null ? addGroupWithAllTopics(groupId) : addGroup(groupId, topics),
  );
  const describe = memoize((group: { groupId: string; topics: RequestedTopics }) => {
    const topics = group.topics.map(({ topicName, partitions }) => ({
      topicName,
      topicId: metadata.topicId(topicName) ?? ZERO_UUID,
      partitions: partitions.map((partition) =>
        describePartition(infoByTopic.get(topicName), group.groupId, partition),
      ),
    }));
    // Kafka lists unknown topics last.
    return {
      ...group,
      topics: topics.sort((a, b) => Number(a.topicId === ZERO_UUID) - Number(b.topicId === ZERO_UUID)),
    };
  });
  collectEach(
    [...infoByTopic],
    ([topicName, topicInfo], callback) => readTopicInfo(services, topicName, topicInfo, () => callback(undefined)),
    () => reply({ groups: groups.map(describe) }),
  );
}

// The end offsets are read last, so that they are not older than the state.
function readTopicInfo(
  { metadata, persister, endOffsets }: Services,
  topic: string,
  info: TopicInfo,
  done: () => void,
): void {
  const topicId = metadata.topicId(topic) ?? ZERO_UUID;
  const keys = [...info.summaries].flatMap(([groupId, groupSummaries]) =>
    [...groupSummaries.keys()].map((partition) => ({ groupId, topicId, partition })),
  );
  collectEach(
    keys,
    (key, callback) => persister.readSummary(key, callback),
    (summaries: (ShareStateSummary | KafkaError)[]) => {
      const withLag = new Set<number>();
      keys.forEach(({ groupId, partition }, i) => {
        const summary = summaries[i];
        // Kafka shows state that cannot be read like no state (GroupCoordinatorService.computeShareGroupLagAndBuildResponse).
        if (summary === undefined || summary instanceof KafkaError) return;
        info.summaries.get(groupId)?.set(partition, summary);
        if (hasLag(summary)) withLag.add(partition);
      });
      endOffsets(topic, [...withLag], (offsets) => {
        info.endOffsets = offsets;
        done();
      });
    },
  );
}

function hasLag({ startOffset, deliveryCompleteCount }: ShareStateSummary): boolean {
  return startOffset >= 0 && deliveryCompleteCount >= 0;
}

function describePartition(info: TopicInfo | undefined, groupId: string, partitionIndex: number) {
  const summary = info?.summaries.get(groupId)?.get(partitionIndex);
  if (summary === undefined) return { partitionIndex, startOffset: -1 };
  const { startOffset, leaderEpoch, deliveryCompleteCount } = summary;
  if (!hasLag(summary)) return { partitionIndex, startOffset, leaderEpoch };
  const endOffset = info?.endOffsets.get(partitionIndex);
  if (endOffset === undefined) return { partitionIndex, ...errorFields(ErrorCode.LEADER_NOT_AVAILABLE) };
  if (endOffset instanceof KafkaError) return { partitionIndex, ...errorFields(errorCodeOf(endOffset)) };
  const lag = Math.max(endOffset - startOffset - deliveryCompleteCount, Number.MIN_SAFE_INTEGER);
  return { partitionIndex, startOffset, leaderEpoch, lag };
}
