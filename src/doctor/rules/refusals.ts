/** Every refusal that is not part of normal work is a finding. Two errors keep a rule name and a sentence of their own. */
import { isNamedLikeStreamsTopic } from '../../base/internal-topics.ts';
import { NO_OFFER, offer } from '../../inspect/offer.ts';
import { type OpenRefusal, openRefusals } from '../../inspect/refusals/balance.ts';
import { describeRefusal, refusalLabel, refusedClientText } from '../../inspect/refusals/words.ts';
import { nameText, verbLine } from '../../inspect/words.ts';
import { MISSING_TOPICS } from '../../protocol/normal-refusals.ts';
import type { Facts } from '../facts.ts';
import type { Rule } from '../rule.ts';
import type { Finding } from '../types.ts';
import { INTERNAL_TOPIC_ADVICE } from './streams.ts';

function refusalRule(name: string, healthy: string): Rule {
  return {
    names: [name],
    needs: ['inside'],
    healthy,
    find: (facts) => findingsOf(facts).filter(({ rule }) => rule === name),
  };
}

export const REFUSAL_RULES: readonly Rule[] = [
  refusalRule('unknown-topic', 'no client looks for a topic that does not exist'),
  refusalRule('fenced-member', 'each group.instance.id has one process'),
  refusalRule('client-refused', 'all refusals of clients are part of normal work'),
];

function findingsOf(facts: Facts): Finding[] {
  const { nowMs, terminal, verdicts, refusals = [] } = facts;
  return openRefusals(refusals, nowMs).flatMap((refusal) => {
    const { clientId, topic, group, isDenial, ground, host } = refusal;
    // The rule `not-allowed` has the command that grants the permission.
    if (isDenial) return [];
    // The topic may have been created since the brokers were asked.
    const isSearch = refusal.apis.join() === 'Metadata' && refusal.error === 'UNKNOWN_TOPIC_OR_PARTITION';
    if (isSearch && facts.cluster.topics.has(topic ?? '')) return [];
    const finding: Finding = {
      rule: 'client-refused',
      severity: ground === 'failed-change' || (host === '' && ground === 'lasts') ? 'warning' : 'problem',
      about: {
        ...(topic !== null && { topic }),
        ...(group !== null && { group }),
        ...(clientId !== '' && { client: clientId }),
      },
      ...describeRefusal(refusal, nowMs, terminal),
    };
    const special = unknownTopic(refusal, finding, facts) ?? fencedMember(refusal, finding);
    const verdict = verdicts.get(group ?? '');
    const isVerdict = verdict?.client === clientId && verdict.label.endsWith(refusalLabel(refusal));
    return special ?? (isVerdict ? [] : finding);
  });
}

function unknownTopic(refusal: OpenRefusal, finding: Finding, facts: Facts): Finding | undefined {
  const { topic, error, apis } = refusal;
  const { cluster, similarTopic, terminal, refusals = [] } = facts;
  // The topic may exist without the partition, and the id of a topic may have no name.
  const isSearch = apis.includes('Metadata') && MISSING_TOPICS.includes(error) && error !== 'UNKNOWN_TOPIC_ID';
  if (topic === null || !isSearch || cluster.topics.has(topic)) return undefined;
  const similar = similarTopic(topic);
  const isInternal = isNamedLikeStreamsTopic(topic);
  const creation = refusals.findLast((it) => it.api === 'CreateTopics' && it.topic === topic);
  const sentences = [
    `${refusedClientText(refusal)} asks for topic ${nameText(topic)}, which does not exist${similar === undefined ? '' : `; ${similar} exists`}.`,
    ...(creation === undefined ? [] : [`Its creation was refused with ${creation.error}.`]),
    ...(isInternal ? [INTERNAL_TOPIC_ADVICE] : []),
  ];
  const { severity, about, evidence } = finding;
  const canCreate = !isInternal && similar === undefined;
  return {
    ...{ rule: 'unknown-topic', severity, about, evidence, sentence: sentences.join(' ') },
    ...(canCreate ? offer('To create the topic', verbLine(terminal, 'topic', 'create', topic)) : NO_OFFER),
  };
}

function fencedMember(refusal: OpenRefusal, finding: Finding): Finding | undefined {
  const { error, group, instanceId } = refusal;
  if (group === null || instanceId === null) return undefined;
  if (error !== 'FENCED_INSTANCE_ID' && error !== 'UNRELEASED_INSTANCE_ID') return undefined;
  const cause = `because another process has the same group.instance.id, ${nameText(instanceId)}`;
  const sentence = `${refusedClientText(refusal)} is refused by group ${nameText(group)}, ${cause}.`;
  return { ...finding, rule: 'fenced-member', sentence };
}
