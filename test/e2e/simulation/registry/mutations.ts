import type { Mutation } from '../mutations.ts';

/** Mutations that let an id mean another schema, lose a schema, or let the nodes disagree. */
export const REGISTRY_MUTATIONS: readonly Mutation[] = [
  {
    name: 'the registry writes after records that it has not read',
    file: 'src/common/records/conditional-batch.ts',
    from: 'if (expected !== BigInt(logEndOffset)) {',
    to: 'if (expected > BigInt(logEndOffset)) {',
  },
  {
    name: 'the registry does not keep the highest id of a deleted schema',
    file: 'src/schema-registry/store/state.ts',
    from: 'return highestId > persistedHighestId && ',
    to: 'return highestId < persistedHighestId && ',
  },
  {
    name: 'the registry does not read the record of the highest ids',
    file: 'src/schema-registry/store/state.ts',
    from: 'context.highestId = Math.max(context.highestId, context.persistedHighestId);',
    to: '',
  },
  {
    name: 'an idle registry reads on after records that compaction has removed',
    file: 'src/schema-registry/store/schemas-topic.ts',
    from: 'if (cursor.offset !== this.#nextOffset) return false;',
    to: '',
  },
  {
    name: 'the registry responds with an id whose record was rejected',
    file: 'src/schema-registry/store/schemas-topic.ts',
    from: "return 'rejected';\n      throw error;",
    to: "return 'written';\n      throw error;",
  },
  {
    name: 'the registry responds before the replicas have the schema',
    file: 'src/schema-registry/store/schemas-topic.ts',
    from: '{ acks: ACKS_ALL,',
    to: '{ acks: 1,',
  },
  {
    name: 'the schemas of the registry are not synced to the disk',
    file: 'src/server/metadata/controller/topics/schemas-topic.ts',
    from: 'DEFAULT_CONFIGS.filter(({ name }) => ',
    to: "DEFAULT_CONFIGS.filter(({ name }) => name !== 'flush.messages' && ",
  },
  {
    name: 'retention deletes the schemas of the registry',
    file: 'src/server/broker/storage/open-logs.ts',
    from: "options.set('cleanup.policy', 'compact');",
    to: "options.set('cleanup.policy', 'compact,delete');",
  },
];
