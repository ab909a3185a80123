import { isNamedLikeStreamsTopic } from '../../base/internal-topics.ts';
import { count, counted, plural } from '../../base/text/counts.ts';
import { byTopic } from '../../client/admin/by-topic.ts';
import type { GroupMember } from '../../client/admin/groups/describe-groups.ts';
import type { GroupFacts } from '../../inspect/groups.ts';
import { NO_OFFER, offer } from '../../inspect/offer.ts';
import { describeCommand, partitionText } from '../../inspect/verdict/phrases.ts';
import { REBALANCING } from '../../inspect/verdict/verdict.ts';
import { listed, nameText, verbLine } from '../../inspect/words.ts';
import { type Rule, rule } from '../rule.ts';
import { INTERNAL_TOPIC_ADVICE } from './streams.ts';

/** The topics that members want to read. */
export function subscriptions({ members }: GroupFacts): string[] {
  return [...new Set(members.flatMap(({ subscribedTopics }) => subscribedTopics))];
}

export function memberText({ clientId, host }: GroupMember): string {
  return `${nameText(clientId)} at ${host.replace(/^\//, '')}`;
}

function listReaders({ members }: GroupFacts, topic: string): string[] {
  const readers = members.filter(({ subscribedTopics }) => subscribedTopics.includes(topic));
  return [`read by ${listed(readers, memberText)}`];
}

export const GROUP_RULES: readonly Rule[] = [
  // Members that read a topic that does not exist.
  rule({
    names: ['topic-missing'],
    needs: ['groups'],
    healthy: 'groups read topics that exist',
    *findInGroup(group, { cluster, terminal, similarTopic }) {
      for (const topic of subscriptions(group)) {
        if (cluster.topics.has(topic)) continue;
        const isInternal = isNamedLikeStreamsTopic(topic);
        // In the classic protocol, Kafka Streams creates its internal topics while the group divides its partitions.
        if (isInternal && group.groupType === 'classic' && REBALANCING.has(group.state)) continue;
        const similar = isInternal ? undefined : similarTopic(topic);
        const reason = isInternal ? INTERNAL_TOPIC_ADVICE : 'It was deleted or never created.';
        yield {
          rule: 'topic-missing',
          severity: 'problem',
          about: { group: group.groupId, topic },
          sentence: `Group ${nameText(group.groupId)} waits for topic ${nameText(topic)}, which does not exist. ${similar === undefined ? reason : `Topic ${similar} exists: is it a typing mistake?`}`,
          evidence: listReaders(group, topic),
          ...(similar === undefined && !isInternal
            ? offer('To create the topic', verbLine(terminal, 'topic', 'create', topic))
            : NO_OFFER),
        };
      }
    },
  }),
  // An empty topic with nearly the name of a topic that has records was probably created by a typing mistake.
  rule({
    names: ['topic-misspelled'],
    needs: ['groups'],
    healthy: 'no group reads a topic with a misspelled name',
    *findInGroup(group, { terminal, similarTopic }) {
      for (const topic of subscriptions(group)) {
        const partitions = group.partitions.filter((entry) => entry.topic === topic);
        const isEmpty = partitions.length > 0 && partitions.every(({ log }) => log?.endOffset === 0);
        const similar = isEmpty && !isNamedLikeStreamsTopic(topic) ? similarTopic(topic) : undefined;
        if (similar === undefined) continue;
        yield {
          rule: 'topic-misspelled',
          severity: 'warning',
          about: { group: group.groupId, topic },
          sentence: `Group ${nameText(group.groupId)} reads ${topic}, where no record was ever written. There is also a topic ${similar}: is it a typing mistake?`,
          evidence: listReaders(group, topic),
          ...describeCommand(terminal, group),
        };
      }
    },
  }),
  // Partitions of a group that nobody can read.
  rule({
    names: ['group-without-leader'],
    needs: ['groups'],
    healthy: 'groups can reach their partitions',
    *findInGroup({ groupId, partitions }, { cluster }) {
      const dead = partitions.filter(
        ({ topic, partition }) => cluster.topics.get(topic)?.partitions[partition]?.leader === -1,
      );
      if (dead.length === 0) return;
      yield {
        rule: 'group-without-leader',
        severity: 'problem',
        about: { group: groupId },
        sentence: `Group ${nameText(groupId)} cannot read ${counted(dead.length, 'partition')}, because no broker leads ${plural(dead.length, 'it', 'them')}.`,
        evidence: [listed(dead, partitionText)],
        command: null,
      };
    },
  }),
  // Committed offsets where no record is any more, or not yet.
  rule({
    names: ['offset-out-of-range'],
    needs: ['groups'],
    healthy: 'committed offsets lead to existing records',
    notFor: ['share'],
    *findInGroup(group, { terminal }) {
      const { groupId, members } = group;
      const outOfRange = group.partitions.filter(
        ({ committed, log }) => committed !== null && log && (committed < log.startOffset || committed > log.endOffset),
      );
      for (const [topic, partitions] of byTopic(outOfRange)) {
        const isBehind = partitions.some(({ committed, log }) => (committed ?? 0) < (log?.startOffset ?? 0));
        const reason = isBehind
          ? 'continues at records that were deleted, by retention or by hand'
          : 'continues after the end of the topic, which was probably deleted and created again';
        yield {
          rule: 'offset-out-of-range',
          severity: members.length > 0 ? 'problem' : 'warning',
          about: { group: groupId, topic },
          sentence: `Group ${nameText(groupId)} ${reason}. Its consumers then follow auto.offset.reset: with "earliest" they read all that is left, with "latest" they wait for new records, and with "none" they stop with an error.`,
          evidence: partitions.slice(0, 5).map((entry) => {
            const { committed, log } = entry;
            return `${partitionText(entry)}: committed ${count(committed ?? 0)}, records from ${count(log?.startOffset ?? 0)} to ${count(log?.endOffset ?? 0)}`;
          }),
          // Offsets of a group with members cannot be reset. A reset of a streams group also deletes its internal topics.
          ...(members.length > 0 || group.groupType === 'streams'
            ? NO_OFFER
            : offer(
                'To let the group read all records that are left',
                verbLine(terminal, 'group', 'reset', groupId, '--topic', topic, '--to', 'start', '-y'),
              )),
        };
      }
    },
  }),
  // Members of one group that read different topics.
  rule({
    names: ['different-subscriptions'],
    needs: ['groups'],
    healthy: 'members of a group read the same topics',
    *findInGroup({ groupId, members }) {
      const bySubscription = new Map<string, GroupMember>();
      for (const member of members) {
        if (member.subscribedTopics.length > 0)
          bySubscription.set(member.subscribedTopics.toSorted().join(', '), member);
      }
      const [one, other] = bySubscription.values();
      if (one === undefined || other === undefined) return;
      yield {
        rule: 'different-subscriptions',
        severity: 'warning',
        about: { group: groupId },
        sentence: `Members of group ${nameText(groupId)} read different topics. Two applications probably use the same group id; give each its own, or they disturb each other.`,
        evidence: [...bySubscription]
          .slice(0, 5)
          .map(([topics, member]) => `${memberText(member)} reads ${topics.slice(0, 200)}`),
        command: null,
      };
    },
  }),
];
