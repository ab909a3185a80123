/**
 * Messages for unknown topics, brokers and groups. Each function returns undefined when the resource exists or the
 * lookup fails.
 */

import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { missingPartitionText, missingTopicText } from '../../records/topic-client.ts';
import { type GroupKind, groupKindOfListing } from '../../targeting/sibling-tools.ts';

/** A short timeout, because a user is waiting. A healthy cluster responds sooner. */
export const LOOKUP_OPTIONS = { timeoutMs: 5000 };

/** A message suffix that suggests a similar name; empty when there is none. */
export function didYouMean(name: string, names: readonly string[]): string {
  const similar = closestName(name, names);
  return similar === undefined ? '' : `; did you mean ${similar}?`;
}

/** The message for a topic or partition that does not exist. */
export async function unknownTopicMessage(
  client: KafkaClient,
  io: CommandContext,
  topic: string,
  partition = 0,
): Promise<Message | undefined> {
  const found = (await describeTopics(client, [topic], LOOKUP_OPTIONS).catch(() => undefined))?.get(topic);
  if (found === undefined) return undefined;
  if (found instanceof KafkaError) {
    if (found.errorName !== 'UNKNOWN_TOPIC_OR_PARTITION') return undefined;
    return missingTopicText(client, topic, io).catch(() => undefined);
  }
  const count = found.partitions.length;
  return partition >= 0 && partition < count ? undefined : missingPartitionText(topic, partition, count);
}

/** The message for a broker that is fenced or does not exist. */
export async function unavailableBrokerMessage(
  client: KafkaClient,
  brokerId: number | string,
): Promise<string | undefined> {
  const cluster = await describeCluster(client, { ...LOOKUP_OPTIONS, includeFencedBrokers: true }).catch(
    () => undefined,
  );
  if (cluster === undefined) return undefined;
  const broker = cluster.nodes.find(({ id }) => id === Number(brokerId));
  if (broker !== undefined) return broker.isFenced ? `broker ${brokerId} is down, so it cannot be asked` : undefined;
  const ids = cluster.nodes.map(({ id }) => id).sort((a, b) => a - b);
  return `no broker has the id ${brokerId}; the ids are ${ids.join(', ')}`;
}

/** If no group of any type has this id, returns a {@link didYouMean} suffix from the groups of the given kinds. */
export async function missingGroup(
  client: KafkaClient,
  group: string,
  kinds: readonly GroupKind[],
): Promise<{ suggestion: string } | undefined> {
  const result = await listGroups(client, LOOKUP_OPTIONS).catch(() => undefined);
  if (result === undefined || result.errors.length > 0) return undefined;
  if (result.groups.some(({ groupId }) => groupId === group)) return undefined;
  const candidates = result.groups.filter((listing) => kinds.some((kind) => kind === groupKindOfListing(listing)));
  const names = candidates.map(({ groupId }) => groupId);
  return { suggestion: didYouMean(group, names) };
}

export async function missingGroupText(
  client: KafkaClient,
  group: string,
  kind: GroupKind,
): Promise<string | undefined> {
  const missing = await missingGroup(client, group, [kind]);
  return missing && `there is no ${kind} group ${JSON.stringify(group)}${missing.suggestion}`;
}
