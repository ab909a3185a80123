/** Every unexpected error response is a finding. Two errors have their own rule names and messages. */
import { isNamedLikeStreamsTopic } from '../../../common/base/internal-topics.ts';
import { UNKNOWN_TOPIC_ERRORS } from '../../../common/protocol/expected-errors.ts';
import { nameText, subcommandLine } from '../../inspect/format.ts';
import { describeRejection, rejectedClientText, rejectionLabel } from '../../inspect/rejections/messages.ts';
import { type UnexpectedRejection, unexpectedRejections } from '../../inspect/rejections/unexpected.ts';
import { NO_SUGGESTION, suggest } from '../../inspect/suggestion.ts';
import type { RuleContext } from '../context.ts';
import type { Rule } from '../rule.ts';
import type { Finding } from '../types.ts';
import { INTERNAL_TOPIC_HINT } from './streams.ts';

function rejectionRule(name: string, checkName: string): Rule {
  return {
    names: [name],
    needs: ['inside'],
    checkName,
    find: (context) => findingsOf(context).filter(({ rule }) => rule === name),
  };
}

export const REJECTION_RULES: readonly Rule[] = [
  rejectionRule('unknown-topic', 'no client requests a topic that does not exist'),
  rejectionRule('fenced-member', 'no two consumers share a group.instance.id'),
  rejectionRule('client-refused', 'no client gets unexpected errors'),
];

function findingsOf(context: RuleContext): Finding[] {
  const { nowMs, prefix, statuses, rejections = [] } = context;
  return unexpectedRejections(rejections, nowMs).flatMap((rejection) => {
    const { clientId, topic, group, isDenial, category, host } = rejection;
    // The rule `not-allowed` has the command that grants the permission.
    if (isDenial) return [];
    // The rule `storage-damaged` has the offsets, from the broker that has rejected the fetch.
    const isCorruption = rejection.error === 'CORRUPT_MESSAGE' && !rejection.apis.includes('Produce');
    if (isCorruption && context.brokerView?.storageCorruption().some((corruption) => corruption.topic === topic))
      return [];
    // The topic may have been created since the brokers were asked.
    const isLookup = rejection.apis.join() === 'Metadata' && rejection.error === 'UNKNOWN_TOPIC_OR_PARTITION';
    if (isLookup && context.cluster.topics.has(topic ?? '')) return [];
    const finding: Finding = {
      rule: 'client-refused',
      // `lasts` is the category of retriable errors that have persisted.
      severity: category === 'failed-change' || (host === '' && category === 'lasts') ? 'warning' : 'problem',
      about: {
        ...(topic !== null && { topic }),
        ...(group !== null && { group }),
        ...(clientId !== '' && { client: clientId }),
      },
      ...describeRejection(rejection, nowMs, prefix),
    };
    const specificFinding = unknownTopic(rejection, finding, context) ?? fencedMember(rejection, finding);
    const status = statuses.get(group ?? '');
    const isGroupStatus = status?.client === clientId && status.label.endsWith(rejectionLabel(rejection));
    return specificFinding ?? (isGroupStatus ? [] : finding);
  });
}

function unknownTopic(rejection: UnexpectedRejection, finding: Finding, context: RuleContext): Finding | undefined {
  const { topic, error, apis } = rejection;
  const { cluster, similarTopic, prefix, rejections = [] } = context;
  // The topic may exist without the partition, and the id of a topic may have no name.
  const isLookup = apis.includes('Metadata') && UNKNOWN_TOPIC_ERRORS.includes(error) && error !== 'UNKNOWN_TOPIC_ID';
  if (topic === null || !isLookup || cluster.topics.has(topic)) return undefined;
  const similar = similarTopic(topic);
  const isInternal = isNamedLikeStreamsTopic(topic);
  const creation = rejections.findLast((it) => it.api === 'CreateTopics' && it.topic === topic);
  const messages = [
    `${rejectedClientText(rejection)} requests topic ${nameText(topic)}, which does not exist${similar === undefined ? '' : `; ${similar} exists`}.`,
    ...(creation === undefined ? [] : [`Its creation was rejected with ${creation.error}.`]),
    ...(isInternal ? [INTERNAL_TOPIC_HINT] : []),
  ];
  const { severity, about, evidence } = finding;
  const canCreate = !isInternal && similar === undefined;
  return {
    ...{ rule: 'unknown-topic', severity, about, evidence, sentence: messages.join(' ') },
    ...(canCreate ? suggest('To create the topic', subcommandLine(prefix, 'topic', 'create', topic)) : NO_SUGGESTION),
  };
}

function fencedMember(rejection: UnexpectedRejection, finding: Finding): Finding | undefined {
  const { error, group, instanceId } = rejection;
  if (group === null || instanceId === null) return undefined;
  if (error !== 'FENCED_INSTANCE_ID' && error !== 'UNRELEASED_INSTANCE_ID') return undefined;
  const cause = `another process has the same group.instance.id, ${nameText(instanceId)}`;
  const afterKill =
    error === 'UNRELEASED_INSTANCE_ID' ? ' If that process was killed, it keeps the id until its session expires.' : '';
  const message = `${rejectedClientText(rejection)} is fenced from group ${nameText(group)}: ${cause}.${afterKill}`;
  return { ...finding, rule: 'fenced-member', sentence: message };
}
