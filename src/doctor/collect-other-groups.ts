/** Describes share groups and streams groups in the form of consumer groups, so that the same rules can read them. */
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import type { GroupDescription } from '../client/admin/groups/list-groups.ts';
import { describeShareGroups, listShareGroupOffsets } from '../client/admin/groups/share-groups.ts';
import {
  activePartitionsOf,
  describeStreamsGroups,
  type StreamsGroupDescription,
  subtopologiesOf,
} from '../client/admin/groups/streams-groups.ts';
import type { KafkaClient, TopicPartition } from '../client/index.ts';
import type { CallOptions } from '../client/types.ts';
import { ifAnswered, succeeded } from './collect-cluster.ts';
import { DEAD_LETTERS_AUTO_CREATE, DEAD_LETTERS_ENABLE, type DescribedGroup, type ShareFacts } from './facts.ts';

/** The place of a group in a partition. */
export interface GroupOffset extends TopicPartition {
  readonly committed: number | null;
  readonly unfinishedCount?: number | undefined;
}

/** The streams groups among these ids. */
export async function collectStreamsGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<DescribedGroup[]> {
  if (groupIds.length === 0) return [];
  return [...succeeded(await ifAnswered(describeStreamsGroups(client, groupIds, options))).values()].map(streamsFacts);
}

function streamsFacts(group: StreamsGroupDescription): DescribedGroup {
  const subtopologies = subtopologiesOf(group);
  const subscribedTopics = [...new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics))];
  const members = group.members.map(
    ({ memberId, instanceId, rackId, clientId, clientHost, memberEpoch, assignment }) => ({
      memberId,
      groupInstanceId: instanceId,
      rackId,
      clientId,
      host: clientHost,
      assignment: activePartitionsOf(group, assignment),
      subscribedTopics,
      targetAssignment: undefined,
      memberEpoch,
      upgraded: undefined,
    }),
  );
  const { groupId, groupState: state, assignorName } = group;
  return { groupId, groupType: 'streams', state, partitionAssignor: assignorName ?? '', members, subtopologies };
}

/** The share groups among these ids, with their start offsets. */
export async function collectShareGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<{ group: DescribedGroup; offsets: GroupOffset[] }[]> {
  if (groupIds.length === 0) return [];
  const collect = async (group: GroupDescription) => {
    const [offsets = [], share] = await Promise.all([
      ifAnswered(listShareGroupOffsets(client, group.groupId, options)),
      collectShareConfigs(client, group, options),
    ]);
    return {
      group: { ...group, share },
      offsets: offsets.map(({ topic, partition, startOffset, lag }) => {
        return { topic, partition, committed: startOffset ?? null, unfinishedCount: lag };
      }),
    };
  };
  return Promise.all(
    [...succeeded(await ifAnswered(describeShareGroups(client, groupIds, options))).values()].map(collect),
  );
}

async function collectShareConfigs(
  client: KafkaClient,
  group: GroupDescription,
  options: CallOptions,
): Promise<ShareFacts> {
  const configsOf = async (type: number, name: string, names: readonly string[]) => {
    const [described] = (await ifAnswered(describeConfigs(client, [{ type, name }], { ...options, names }))) ?? [];
    return names.map((configName) => described?.entries.find((entry) => entry.name === configName)?.value || undefined);
  };
  const [isolationLevel, offsetReset, deadLetterTopic] = await configsOf(ConfigResourceType.GROUP, group.groupId, [
    'share.isolation.level',
    'share.auto.offset.reset',
    'errors.deadletterqueue.topic.name',
  ]);
  const flagOf = async (type: number, name: string, configName: string) => {
    const [value] = deadLetterTopic === undefined ? [] : await configsOf(type, name, [configName]);
    return value === undefined ? undefined : value.trim().toLowerCase() === 'true';
  };
  return {
    readsCommitted: isolationLevel === 'read_committed',
    startsAtEarliest: offsetReset === 'earliest',
    deadLetterTopic,
    isDeadLetterTopicEnabled: await flagOf(ConfigResourceType.TOPIC, deadLetterTopic ?? '', DEAD_LETTERS_ENABLE),
    createsDeadLetterTopic: await flagOf(
      ConfigResourceType.BROKER,
      String(group.coordinator.id),
      DEAD_LETTERS_AUTO_CREATE,
    ),
  };
}
