/** Kafka omits what a user may not describe. The doctor must not mistake that for health, or for a missing topic. */

import { describeLogDirs } from '../../client/admin/cluster/log-dirs.ts';
import { describeConsumerGroups } from '../../client/admin/groups/describe-groups.ts';
import { describeAcls } from '../../client/admin/security/acls.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError, resultOf, successfulResults } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from '../../common/protocol/acls.ts';
import { type CommandPrefix, commandLine } from '../inspect/format.ts';
import { suggest } from '../inspect/suggestion.ts';
import { requestOptions } from './collect-cluster.ts';
import type { RuleContext } from './context.ts';
import { type DataGap, gapIf } from './gaps.ts';
import { findingOf } from './rule.ts';
import type { Finding } from './types.ts';

const CLUSTER_ACLS = {
  resourceType: AclResource.CLUSTER,
  resourceName: CLUSTER_NAME,
  patternType: AclPattern.LITERAL,
  principal: null,
  host: null,
  operation: AclOperation.ANY,
  permissionType: AclPermission.ANY,
};

export function isUnauthorized(result: unknown): boolean {
  return result instanceof KafkaError && result.errorName.endsWith('_AUTHORIZATION_FAILED');
}

/** The topics that the user may not describe, whether they exist or not. */
export async function unauthorizedTopics(client: KafkaClient, names: readonly string[]): Promise<string[]> {
  const described = await ignoreKafkaError(describeTopics(client, names, requestOptions(client)));
  return names.filter((name) => isUnauthorized(described?.get(name)));
}

/** The groups that the user may not describe. That includes those whose members consume such a topic. */
export async function unauthorizedGroups(client: KafkaClient, groupIds: readonly string[]): Promise<string[]> {
  const described = await describeConsumerGroups(client, groupIds, requestOptions(client));
  return groupIds.filter((groupId) => isUnauthorized(described.get(groupId)));
}

/** Suggests the ACL with which the doctor's own user may describe some resources. */
export function suggestDescribeAcl(prefix: CommandPrefix, operations: string, ...resources: string[]) {
  const asAdmin = { ...prefix, shortOptions: undefined, options: ['--command-config', 'ADMIN.properties'] };
  const grant = ['--allow-principal', prefix.principal ?? 'User:NAME', '--operation', operations, ...resources];
  return suggest('To grant it, as an administrator', commandLine(asAdmin, 'acls create', ...grant));
}

/**
 * Finds the parts of the cluster that ACLs hide from the user, and names the missing permissions in one warning.
 * @param missingGroupIds the groups that were requested and not described
 */
export async function findUnauthorizedResources(
  client: KafkaClient,
  { cluster, prefix }: RuleContext,
  missingGroupIds: readonly string[],
) {
  const { nodes, topics, unresponsive, hasDeniedConfigs = false } = cluster;
  const acls = cluster.isDescribeDenied
    ? []
    : await resultOf(describeAcls(client, CLUSTER_ACLS, requestOptions(client)));
  const isHidden = cluster.isDescribeDenied === true || isUnauthorized(acls);
  // Any other error but a timeout means that the cluster has no authorizer.
  if (!isHidden && acls instanceof KafkaError && acls.errorName !== 'REQUEST_TIMED_OUT') return undefined;
  const online = [...nodes.values()].flatMap(({ id, isFenced }) => (isFenced || unresponsive.has(id) ? [] : id));
  // DescribeLogDirs lists all topics.
  const dirs = successfulResults(await describeLogDirs(client, isHidden ? [] : online, requestOptions(client)));
  const stored = new Set([...dirs.values()].flat().flatMap(({ replicas }) => replicas.map(({ topic }) => topic)));
  const unlisted = [...stored].filter((name) => !topics.has(name));
  const topicCount = (await unauthorizedTopics(client, unlisted)).length;
  const groupCount = (await unauthorizedGroups(client, missingGroupIds)).length;
  const evidence = [
    isHidden && 'disks, controllers, and the list of all topics and groups (DESCRIBE on the cluster)',
    topicCount > 0 && `${pluralize(topicCount, 'topic')} (DESCRIBE)`,
    groupCount > 0 && `${pluralize(groupCount, 'group')} (DESCRIBE)`,
    hasDeniedConfigs && 'min.insync.replicas of some topics (DESCRIBE_CONFIGS)',
  ].filter((text) => text !== false);
  const warning = findingOf('not-examined', {
    severity: 'warning',
    sentence: 'This user is not authorized to describe the whole cluster. These were not checked:',
    evidence,
    ...suggestDescribeAcl(prefix, 'Describe,DescribeConfigs', '--cluster', '--topic', '*', '--group', '*'),
  });
  const gaps: DataGap[] = [
    ...gapIf(isHidden || topicCount > 0, 'metadata'),
    ...gapIf(isHidden || topicCount + groupCount > 0, 'groups'),
    ...gapIf(hasDeniedConfigs, 'configs'),
  ];
  return evidence.length === 0 ? undefined : { warning, gaps };
}

/** Removes the findings that call a topic missing when it is only hidden. */
export async function withoutUnauthorizedTopics(
  client: KafkaClient,
  findings: readonly Finding[],
  { cluster }: RuleContext,
) {
  const missing = [...new Set(findings.flatMap(({ about }) => about.topic ?? []))].filter(
    (it) => !cluster.topics.has(it),
  );
  const hidden = await unauthorizedTopics(client, missing);
  return findings.filter(({ about }) => about.topic === undefined || !hidden.includes(about.topic));
}
