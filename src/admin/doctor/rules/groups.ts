import type { MemberDescription } from '../../../client/admin/groups/describe-groups.ts';
import { isNamedLikeStreamsTopic } from '../../../common/base/internal-topics.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { commandLine, formatList, nameText, subcommandLine } from '../../inspect/format.ts';
import type { GroupInfo, GroupPartitionInfo } from '../../inspect/groups.ts';
import { REBALANCING } from '../../inspect/status/healthy.ts';
import { addPartitionsCommand, describeGroupCommand } from '../../inspect/status/messages.ts';
import { NO_SUGGESTION, suggest } from '../../inspect/suggestion.ts';
import type { RuleContext } from '../context.ts';
import { type Rule, rule } from '../rule.ts';
import { isTypo } from '../typo.ts';
import { INTERNAL_TOPIC_HINT } from './streams.ts';

/** The topics that members subscribe to. */
function subscriptions({ members }: GroupInfo): string[] {
  return [...new Set(members.flatMap(({ subscribedTopics }) => subscribedTopics))];
}

function memberText({ clientId, host }: MemberDescription): string {
  return `${nameText(clientId)} at ${host.replace(/^\//, '')}`;
}

function subscribersText({ members }: GroupInfo, topic: string): string {
  const subscribers = members.filter(({ subscribedTopics }) => subscribedTopics.includes(topic));
  return `subscribers: ${formatList(subscribers, memberText)}`;
}

/** The empty topics of a group, each with another topic that it does not consume and whose name differs by a typo. */
function suspectedTypos(
  group: GroupInfo,
  similarTopic: RuleContext['similarTopic'],
): { topic: string; similar: string }[] {
  const subscribed = subscriptions(group);
  return subscribed.flatMap((topic) => {
    const partitions = group.partitions.filter((entry) => entry.topic === topic);
    const isEmpty = partitions.length > 0 && partitions.every(({ log }) => log?.endOffset === 0);
    const similar = isEmpty && !isNamedLikeStreamsTopic(topic) ? similarTopic(topic) : undefined;
    return similar !== undefined && !subscribed.includes(similar) && isTypo(topic, similar) ? { topic, similar } : [];
  });
}

/** One member for each different subscription. */
function distinctSubscribers({ members }: GroupInfo): MemberDescription[] {
  const subscribers = members.filter(({ subscribedTopics }) => subscribedTopics.length > 0);
  return [...new Map(subscribers.map((member) => [member.subscribedTopics.toSorted().join(), member])).values()];
}

/** The partitions of the subscribed topics that no member has, or only one that does not subscribe to them. kafkajs assigns like that. */
function withoutConsumer(group: GroupInfo, { cluster }: RuleContext): GroupPartitionInfo[] {
  const byName = new Map(group.partitions.map((entry) => [nameOfPartition(entry), entry]));
  return subscriptions(group)
    .flatMap((topic) =>
      (cluster.topics.get(topic)?.partitions ?? []).map(
        (_, partition): GroupPartitionInfo =>
          byName.get(partitionName(topic, partition)) ?? { topic, partition, committed: null },
      ),
    )
    .filter(
      ({ topic, member }) =>
        member === undefined || (group.groupType === 'classic' && !member.subscribedTopics.includes(topic)),
    );
}

/** True when a partition in `RuleContext.logs` has records at or after an offset. */
export function hasRecords(
  { topic, partition }: TopicPartition,
  fromOffset: number | null,
  { logs }: RuleContext,
): boolean {
  const log = logs.get(partitionName(topic, partition));
  return log !== undefined && log.endOffset > Math.max(log.startOffset, fromOffset ?? 0);
}

/** The topics whose log offsets the rules `topic-misspelled` and `different-subscriptions` need. */
export function topicsNeedingOffsets(group: GroupInfo, similarTopic: RuleContext['similarTopic']): string[] {
  const similarTopics = suspectedTypos(group, similarTopic).map(({ similar }) => similar);
  return distinctSubscribers(group).length > 1 ? [...similarTopics, ...subscriptions(group)] : similarTopics;
}

export const GROUP_RULES: readonly Rule[] = [
  rule({
    names: ['topic-missing'],
    needs: ['groups'],
    checkName: 'groups read topics that exist',
    *findInGroup(group, { cluster, prefix, similarTopic }) {
      for (const topic of subscriptions(group).filter((name) => !cluster.topics.has(name))) {
        const isInternal = isNamedLikeStreamsTopic(topic);
        // In the classic protocol, Kafka Streams creates its internal topics during a rebalance.
        if (isInternal && group.groupType === 'classic' && REBALANCING.has(group.state)) continue;
        const similar = isInternal ? undefined : similarTopic(topic);
        const reason = isInternal ? INTERNAL_TOPIC_HINT : 'It was deleted or never created.';
        const canCreate = similar === undefined && !isInternal;
        yield {
          severity: 'problem',
          about: { topic },
          sentence: `Group ${nameText(group.groupId)} subscribes to topic ${nameText(topic)}, which does not exist. ${similar === undefined ? reason : `Did you mean ${similar}?`}`,
          evidence: [subscribersText(group, topic)],
          ...suggest('To create the topic', canCreate ? subcommandLine(prefix, 'topic', 'create', topic) : null),
        };
      }
    },
  }),
  rule({
    names: ['topic-misspelled'],
    needs: ['groups'],
    checkName: 'no group reads a topic with a misspelled name',
    isInconclusive: true,
    *findInGroup(group, context) {
      for (const { topic, similar } of suspectedTypos(group, context.similarTopic)) {
        const partitions = context.cluster.topics.get(similar)?.partitions ?? [];
        if (!partitions.some((_, partition) => hasRecords({ topic: similar, partition }, null, context))) continue;
        // Similar names are less suspicious when both topics were created explicitly.
        const autoCreated = [topic, similar].find((name) => context.brokerView?.isAutoCreated(name));
        yield {
          severity: autoCreated === undefined ? 'note' : 'warning',
          about: { topic },
          sentence: `Group ${nameText(group.groupId)} consumes ${topic}, which has never had a record. Did you mean ${similar}, which has records?`,
          evidence: [subscribersText(group, topic), ...(autoCreated ? [`${autoCreated} was auto-created`] : [])],
          ...describeGroupCommand(context.prefix, group),
        };
      }
    },
  }),
  rule({
    names: ['group-without-leader'],
    needs: ['groups'],
    checkName: 'groups can reach their partitions',
    *findInGroup({ groupId, partitions }, { cluster }) {
      const offline = partitions.filter((it) => cluster.topics.get(it.topic)?.partitions[it.partition]?.leader === -1);
      if (offline.length === 0) return;
      const message = `Group ${nameText(groupId)} cannot consume ${pluralize(offline.length, 'offline partition')}.`;
      yield { severity: 'problem', sentence: message, evidence: [formatList(offline, nameOfPartition)] };
    },
  }),
  // Different subscriptions are harmless while each partition is assigned to a subscriber of its topic.
  rule({
    names: ['different-subscriptions'],
    needs: ['groups'],
    checkName: 'members of a group read the same topics',
    excludedGroupTypes: ['streams'],
    *findInGroup(group, context) {
      const { groupId, members, state } = group;
      const subscribers = distinctSubscribers(group);
      if (subscribers.length < 2) return;
      const unassigned = state === 'Stable' ? withoutConsumer(group, context) : [];
      const hasLag = unassigned.some((entry) => hasRecords(entry, entry.committed, context));
      if (unassigned.length === 0 && new Set(members.map(({ clientId }) => clientId)).size === 1) return;
      const effect =
        unassigned.length === 0
          ? '. That works, but each one rebalances the others. If they are two applications,'
          : `, and no subscriber is assigned ${formatList(unassigned, nameOfPartition)}. Two applications probably share the group id;`;
      // The cause is as severe as the status that shows its effect.
      const isSevere = context.statuses.get(groupId)?.severity === 'problem';
      yield {
        severity: !hasLag ? 'note' : isSevere ? 'problem' : 'warning',
        sentence: `Members of group ${nameText(groupId)} have different subscriptions${effect} give each its own group.id.`,
        evidence: [
          formatList(subscribers, (it) => `${memberText(it)} (${formatList(it.subscribedTopics.toSorted())})`),
        ],
      };
    },
  }),
  rule({
    names: ['member-without-topics'],
    needs: ['groups'],
    checkName: 'all members read a topic',
    excludedGroupTypes: ['streams'],
    *findInGroup({ groupId, groupType, state, members }, { prefix }) {
      const empty = members.filter((it) => it.subscribedTopics.length + it.assignment.length === 0);
      // The new protocol does not list the topics of a pattern, so one such member among others may only be idle.
      const isCertain = state === 'Stable' && (groupType === 'classic' || empty.length === members.length);
      if (empty.length === 0 || !isCertain) return;
      yield {
        severity: 'warning',
        sentence: `Group ${nameText(groupId)} has ${pluralize(empty.length, 'member')} without a topic. The subscription is empty, or its pattern matches no topic.`,
        evidence: [formatList(empty, memberText)],
        ...suggest('To list the topics', commandLine(prefix, 'topics')),
      };
    },
  }),
];

export const IDLE_MEMBERS_RULE: Rule = rule({
  names: ['more-members-than-partitions'],
  needs: ['groups'],
  checkName: 'all members have partitions',
  excludedGroupTypes: ['share', 'streams'],
  *findInGroup(group, { cluster, prefix }) {
    const { groupId, state, members } = group;
    const idle = members.filter(({ assignment }) => assignment.length === 0);
    const topics = subscriptions(group).flatMap((name) => cluster.topics.get(name) ?? []);
    const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
    if (state !== 'Stable' || idle.length === 0 || partitionCount === 0 || members.length <= partitionCount) return;
    const topic = topics.length === 1 ? topics[0]?.name : undefined;
    yield {
      severity: 'warning',
      about: topic === undefined ? {} : { topic },
      sentence: `Group ${nameText(groupId)} has ${pluralize(members.length, 'member')} for ${pluralize(partitionCount, 'partition')}: ${pluralize(idle.length, 'member')} will get no records.`,
      evidence: [`idle: ${formatList(idle, memberText)}`],
      ...(topic === undefined ? NO_SUGGESTION : addPartitionsCommand(prefix, topic, members.length)),
    };
  },
});
