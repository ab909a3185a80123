/** Findings about a group or a topic that a person asks for, and that the doctor did not find. */
import { similarName } from '../base/closest.ts';
import { OFFSETS_TOPIC } from '../base/internal-topics.ts';
import { listGroups } from '../client/admin/groups.ts';
import type { KafkaClient } from '../client/index.ts';
import { QUESTION_MS } from './collect-cluster.ts';
import type { Facts } from './facts.ts';
import type { Finding } from './types.ts';
import { commandLine, nameText } from './words.ts';

function noSuch(kind: 'group' | 'topic', name: string, names: Iterable<string>, { terminal }: Facts): Finding {
  const similar = similarName(name, names);
  return {
    rule: `no-such-${kind}`,
    severity: 'problem',
    about: {},
    sentence: `There is no ${kind} ${nameText(name)}${similar === undefined ? '.' : `; did you mean ${nameText(similar)}?`}`,
    evidence: [],
    command: similar === undefined ? commandLine(terminal, `${kind}s`, '--list') : null,
  };
}

export function unknownTopic(topic: string | undefined, facts: Facts): Finding[] {
  const { topics } = facts.cluster;
  return topic === undefined || topics.has(topic) ? [] : [noSuch('topic', topic, topics.keys(), facts)];
}

export async function unknownGroup(client: KafkaClient, groupId: string | undefined, facts: Facts): Promise<Finding[]> {
  if (groupId === undefined || facts.groups.some((group) => group.groupId === groupId)) return [];
  const { silent, topics } = facts.cluster;
  const isOffline = topics.get(OFFSETS_TOPIC)?.partitions.some(({ leader }) => leader < 0) === true;
  const listing = silent.size > 0 || isOffline ? undefined : await listGroups(client, { timeoutMs: QUESTION_MS });
  if (listing === undefined || listing.errors.length > 0) {
    const sentence = `Group ${nameText(groupId)} was not found, but some brokers do not answer. One of them may have it.`;
    const command = commandLine(facts.terminal, 'doctor');
    return [{ rule: 'group-not-examined', severity: 'problem', about: {}, sentence, evidence: [], command }];
  }
  const groupIds = listing.groups.map((group) => group.groupId);
  // The doctor has no rules for some groups that exist, such as those of Kafka Connect.
  return groupIds.includes(groupId) ? [] : [noSuch('group', groupId, groupIds, facts)];
}
