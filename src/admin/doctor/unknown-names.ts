/** Findings about the group or topic of the command line, when the doctor did not find it. */

import { listGroups } from '../../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../../client/index.ts';
import { OFFSETS_TOPIC } from '../../common/base/internal-topics.ts';
import { similarName } from '../../common/base/text/closest.ts';
import { commandLine, nameText } from '../inspect/format.ts';
import { suggest } from '../inspect/suggestion.ts';
import { requestOptions } from './collect-cluster.ts';
import type { RuleContext } from './context.ts';
import { findingOf } from './rule.ts';
import type { Finding } from './types.ts';
import { suggestDescribeAcl, unauthorizedGroups, unauthorizedTopics } from './unauthorized.ts';

function notFoundFinding(
  kind: 'group' | 'topic',
  name: string,
  names: Iterable<string>,
  { prefix }: RuleContext,
): Finding {
  const similar = similarName(name, names);
  return findingOf(`no-such-${kind}`, {
    severity: 'problem',
    sentence: `There is no ${kind} ${nameText(name)}${similar === undefined ? '.' : `; did you mean ${nameText(similar)}?`}`,
    ...suggest(`To list the ${kind}s`, similar === undefined ? commandLine(prefix, `${kind}s`) : null),
  });
}

function unauthorizedFinding(kind: 'group' | 'topic', name: string, { prefix }: RuleContext): Finding {
  const message = `This user is not authorized to describe ${kind} ${nameText(name)}.`;
  const grant = suggestDescribeAcl(prefix, 'Describe', `--${kind}`, name);
  return findingOf(`${kind}-not-examined`, { severity: 'problem', sentence: message, ...grant });
}

export async function unknownTopicFindings(
  client: KafkaClient,
  topic: string | undefined,
  context: RuleContext,
): Promise<Finding[]> {
  const { topics } = context.cluster;
  if (topic === undefined || topics.has(topic)) return [];
  const isDenied = (await unauthorizedTopics(client, [topic])).length > 0;
  return [
    isDenied ? unauthorizedFinding('topic', topic, context) : notFoundFinding('topic', topic, topics.keys(), context),
  ];
}

export async function unknownGroupFindings(
  client: KafkaClient,
  groupId: string | undefined,
  context: RuleContext,
): Promise<Finding[]> {
  if (groupId === undefined || context.groups.some((group) => group.groupId === groupId)) return [];
  const { unresponsive, topics } = context.cluster;
  const isOffline = topics.get(OFFSETS_TOPIC)?.partitions.some(({ leader }) => leader < 0) === true;
  const listing = unresponsive.size > 0 || isOffline ? undefined : await listGroups(client, requestOptions(client));
  if (listing === undefined || listing.errors.length > 0) {
    const message = `Group ${nameText(groupId)} was not found. Its coordinator may be a broker that does not answer.`;
    const help = suggest('To see which brokers do not answer', commandLine(context.prefix, 'doctor'));
    return [findingOf('group-not-examined', { severity: 'problem', sentence: message, ...help })];
  }
  if ((await unauthorizedGroups(client, [groupId])).length > 0) return [unauthorizedFinding('group', groupId, context)];
  const groupIds = listing.groups.map((group) => group.groupId);
  // The doctor has no rules for some groups that exist, such as those of Kafka Connect.
  return groupIds.includes(groupId) ? [] : [notFoundFinding('group', groupId, groupIds, context)];
}
