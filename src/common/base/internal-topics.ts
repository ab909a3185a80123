/** The topic of the metadata log. Clients can neither create it nor write to it. */
export const METADATA_TOPIC = '__cluster_metadata';
export const OFFSETS_TOPIC = '__consumer_offsets';
export const TRANSACTIONS_TOPIC = '__transaction_state';
export const SHARE_STATE_TOPIC = '__share_group_state';
/** The topic of the schema registry. Kafka treats it as an ordinary topic. */
export const SCHEMAS_TOPIC = '_schemas';

/** The topics in which a cluster's coordinators keep their state. Only brokers write to them. */
export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC]);

/** True for a topic that only Kafka or the registry writes to. */
export function isInternalTopic(topic: string): boolean {
  return topic.startsWith('__') || topic === SCHEMAS_TOPIC;
}

/** Sorts a list for display: the user's topics come before internal ones. The names may be those of partitions. */
export function internalLast<T>(items: readonly T[], nameOf: (item: T) => string): T[] {
  const rankOf = (item: T): number => Number(INTERNAL_TOPICS.has(nameOf(item).replace(/-\d+$/, '')));
  return [...items].sort((a, b) => rankOf(a) - rankOf(b));
}

const STREAMS_TOPIC_SUFFIX =
  /-(?:changelog|repartition|subscription-(?:registration|response)-topic|KTABLE-FK-JOIN-SUBSCRIPTION-(?:REGISTRATION|RESPONSE)-\d+-topic)$/;

/** True for the names that Faust, Kafka Streams and Quix Streams give to the changelogs of a group's state. */
export function isNamedLikeChangelogOf(groupId: string, name: string): boolean {
  return (name.startsWith(`${groupId}-`) && name.endsWith('-changelog')) || name.includes(`changelog__${groupId}--`);
}

/** True for the names that Kafka Streams gives to the topics that it creates for an application. */
export function isNamedLikeStreamsTopic(name: string): boolean {
  return STREAMS_TOPIC_SUFFIX.test(name);
}
