import { formatCount, pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { formatList, nameText, subcommandLine } from '../../inspect/format.ts';
import { showRecordCommand } from '../../inspect/status/messages.ts';
import { suggest } from '../../inspect/suggestion.ts';
import { DEAD_LETTERS_AUTO_CREATE, DEAD_LETTERS_ENABLE } from '../context.ts';
import { type Rule, rule } from '../rule.ts';

/** A second delivery is normal after a member has stopped. */
const SUSPICIOUS_DELIVERY_COUNT = 3;

export const SHARE_GROUP_RULES: readonly Rule[] = [
  // A dead-letter topic that brokers do not write to. The configs show it, also while the group has no members.
  rule({
    names: ['dead-letters-dropped'],
    needs: ['groups'],
    checkName: 'dead-letter topics allow dead letters',
    *findInGroup({ groupId, share }, { cluster, prefix }) {
      const topic = share?.deadLetterTopic;
      if (share === undefined || topic === undefined) return;
      const isMissing = share.isDeadLetterTopicEnabled === undefined && !cluster.topics.has(topic);
      if ((isMissing ? share.createsDeadLetterTopic : share.isDeadLetterTopicEnabled) !== false) return;
      const config = `${DEAD_LETTERS_ENABLE}=true`;
      const command = subcommandLine(prefix, 'topic', isMissing ? 'create' : 'alter', topic, '-c', config);
      yield {
        severity: 'problem',
        sentence: `Share group ${nameText(groupId)} drops its dead letters: topic ${nameText(topic)} ${isMissing ? 'does not exist' : `does not have the config ${config}`}. Records that fail are lost to the group.`,
        evidence: isMissing ? [`${DEAD_LETTERS_AUTO_CREATE} is false`] : [],
        ...suggest(isMissing ? 'To create the dead-letter topic' : 'To allow dead letters in the topic', command),
      };
    },
  }),
  // Dead letters that were dropped for another reason. Only the leader of a partition can see that.
  rule({
    names: ['dead-letters-refused'],
    needs: ['groups', 'inside'],
    checkName: 'brokers can write dead letters',
    *findInGroup({ groupId }, { brokerView }) {
      const dropping = (brokerView?.deliveries(groupId) ?? []).filter(
        ({ deadLetterProblem, isDeadLetterConfigMissing }) => deadLetterProblem !== null && !isDeadLetterConfigMissing,
      );
      const [first] = dropping;
      if (first === undefined) return;
      yield {
        severity: 'problem',
        sentence: `Share group ${nameText(groupId)} has dropped its last dead letters: ${first.deadLetterProblem}. Fix that topic, or name another one in the group config errors.deadletterqueue.topic.name.`,
        evidence: [`from ${formatList(dropping, nameOfPartition)}`],
      };
    },
  }),
  // Records that are redelivered repeatedly. Only the leader of a partition can see that.
  rule({
    names: ['record-comes-back'],
    needs: ['groups', 'inside'],
    checkName: 'no record keeps coming back to a share group',
    *findInGroup({ groupId, share }, { brokerView, prefix }) {
      const finalOutcome =
        share?.deadLetterTopic === undefined
          ? 'the group skips it, because it has no dead-letter topic'
          : `it goes to ${nameText(share.deadLetterTopic)}`;
      for (const { topic, partition, ranges, deliveryCountLimit } of brokerView?.deliveries(groupId) ?? []) {
        const minDeliveryCount = Math.min(SUSPICIOUS_DELIVERY_COUNT, deliveryCountLimit);
        const redelivered = ranges.filter((it) => it.state !== 'archiving' && it.deliveryCount >= minDeliveryCount);
        const [first] = redelivered;
        if (first === undefined) continue;
        const recordCount = redelivered.reduce((sum, it) => sum + it.lastOffset - it.firstOffset + 1, 0);
        yield {
          severity: 'warning',
          about: { topic, partition },
          sentence: `Share group ${nameText(groupId)} keeps redelivering ${topic}-${partition} offset ${formatCount(first.firstOffset)}: ${first.deliveryCount} of ${deliveryCountLimit} deliveries. Members release the record, crash, or exceed share.record.lock.duration.ms. After the last delivery ${finalOutcome}.`,
          evidence: [`${pluralize(recordCount, 'record')} with ${minDeliveryCount} or more deliveries`],
          ...showRecordCommand(prefix, { topic, partition, offset: first.firstOffset }),
        };
      }
    },
  }),
];
