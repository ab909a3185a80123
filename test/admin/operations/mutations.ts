import type { Mutation } from '../../e2e/simulation/mutations.ts';

const mutation = (name: string, file: string, from: string, to: string): Mutation => ({
  ...{ name, file: `src/admin/operations/${file}`, from, to },
  test: { file: 'test/admin/operations/oracle.test.ts', name: 'on a healthy cluster' },
});

/** Mutations in the operations. Most leave every outcome true, so only the model's prediction finds them. */
export const OPERATION_MUTATIONS: readonly Mutation[] = [
  mutation(
    'create rejects every topic',
    'create-topics.ts',
    'validationError: error && meansTopicExists(topic.name, error) ? undefined : error',
    "validationError: error ?? new KafkaError('POLICY_VIOLATION', 'rejected')",
  ),
  mutation(
    'create does not validate a batch',
    'create-topics.ts',
    'const shouldValidate = !skipValidation &&',
    'const shouldValidate = false &&',
  ),
  mutation(
    'alter does not delete a config',
    'alter-topics.ts',
    'Array.from(new Set(resetConfigs), ',
    'Array.from(new Set<string>(), ',
  ),
  mutation('alter accepts fewer partitions', 'alter-topics.ts', 'if (count < partitions.length) {', 'if (count < 0) {'),
  mutation(
    'alter accepts more replicas than brokers',
    'replicas.ts',
    'if (factor <= ids.length) return ids;',
    'if (factor > 0) return ids;',
  ),
  mutation(
    'alter rejects every new replication factor',
    'replicas.ts',
    'if (factor <= ids.length) return ids;',
    'if (factor < 0) return ids;',
  ),
  mutation(
    'empty rejects every topic',
    'empty-topics.ts',
    'if (compacted.has(name)) return compactedError();',
    'if (name) return compactedError();',
  ),
  mutation(
    'delete rejects every topic',
    'delete-topics.ts',
    ": !permissions.onTopic('DELETE', name);",
    ": permissions.onTopic('DELETE', name);",
  ),
  mutation(
    'reset rejects the log end offset',
    'reset-plan.ts',
    'requestedOffset > offset);',
    'requestedOffset >= offset);',
  ),
  mutation(
    'the deletion of groups does not check for members',
    'delete-groups.ts',
    'if (error !== undefined) throw error;',
    '',
  ),
  mutation(
    'a missing group has the wrong error',
    'delete-groups.ts',
    "throw new KafkaError('GROUP_ID_NOT_FOUND',",
    "throw new KafkaError('INVALID_REQUEST',",
  ),
  mutation(
    'a certain rejection is reported as unknown',
    'step.ts',
    "outcome: isUncertain(key, error) ? 'unknown' : 'refused'",
    "outcome: 'unknown'",
  ),
  mutation(
    'a change returns before every broker knows it',
    'step.ts',
    'if (checkPropagation === undefined || keys.length === 0) return undefined;',
    'if (checkPropagation === undefined || keys.length >= 0) return undefined;',
  ),
];
