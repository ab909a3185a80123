import { listConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { type AdminAddress, withAdmin } from './admin-session.ts';

/** Short timeouts for interactive name lookups. A healthy cluster responds sooner. */
export const SHORT_TIMEOUTS = new Map([
  ['request.timeout.ms', '5000'],
  ['default.api.timeout.ms', '5000'],
]);

/** Looks up the topics, groups and partitions to list in interactive prompts. */
export interface ResourceNameLookup {
  /** The topic names, sorted, without internal topics. */
  topic(): Promise<string[]>;
  /** The ids of the groups of some types, or of all groups. */
  group(types?: readonly string[]): Promise<string[]>;
  partitionsOf(topic: string): Promise<string[]>;
  /** The topics for which a consumer group has committed offsets. */
  topicsOf(group: string): Promise<string[]>;
}

/** The lookups fail the tool when the cluster does not respond. */
export function resourceNameLookup(io: CommandContext, { bootstrapServer }: AdminAddress): ResourceNameLookup {
  const address = { bootstrapServer, properties: SHORT_TIMEOUTS };
  return {
    topic: async () => {
      const topics = await withAdmin(io, address, (admin) => listTopics(admin, { listInternal: false }));
      return topics.map(({ name }) => name).sort();
    },
    group: async (types = []) => {
      const { groups } = await withAdmin(io, address, (admin) => listGroups(admin, { types }));
      return groups.map(({ groupId }) => groupId).sort();
    },
    partitionsOf: async (topic) => {
      const described = await withAdmin(io, address, (admin) => describeTopics(admin, [topic]));
      const found = described.get(topic);
      return found === undefined || found instanceof KafkaError
        ? []
        : found.partitions.map(({ partition }) => String(partition));
    },
    topicsOf: async (group) => {
      const results = await withAdmin(io, address, (admin) =>
        listConsumerGroupOffsets(admin, new Map([[group, undefined]])),
      );
      const offsets = results.get(group);
      if (offsets === undefined || offsets instanceof KafkaError) return [];
      return [...new Set([...offsets.values()].map(({ topic }) => topic))].sort();
    },
  };
}
