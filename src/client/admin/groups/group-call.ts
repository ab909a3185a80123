import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Connection } from '../../../common/network/connection.ts';
import { namedError } from '../../../common/network/errors.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { CallOptions, Result } from '../../types.ts';

/** Runs a call for one group. Throws when the group rejects the whole request. */
export async function groupCall<T extends object>(
  client: KafkaClient,
  name: string,
  api: string,
  groupId: string,
  options: CallOptions,
  attempt: (connection: Connection, timeoutMs: number) => Promise<Result<T>>,
): Promise<T> {
  const results = await callCoordinators<T>(client, 'GROUP', [groupId], {
    name,
    api,
    timeoutMs: options.timeoutMs,
    attempt: async (connection, _ids, timeoutMs) => new Map([[groupId, await attempt(connection, timeoutMs)]]),
  });
  const result = results.get(groupId) ?? namedError('UNKNOWN_SERVER_ERROR');
  if (result instanceof KafkaError) throw result;
  return result;
}
