import { KafkaError } from '../../../base/kafka-error.ts';
import type { Connection } from '../../../network/connection.ts';
import { namedError } from '../../../network/errors.ts';
import type { KafkaClient } from '../../client.ts';
import { keyedCall } from '../../keyed-call.ts';
import { CoordinatorType, lookUpCoordinators } from '../../lookups.ts';
import type { CallOptions, Result } from '../../types.ts';

/** Runs a call for one group. Throws when the group refuses the whole request. */
export async function groupCall<T extends object>(
  client: KafkaClient,
  name: string,
  api: string,
  groupId: string,
  options: CallOptions,
  attempt: (connection: Connection, timeoutMs: number) => Promise<Result<T>>,
): Promise<T> {
  const results = await keyedCall<string, T>(client, {
    name,
    api,
    lookupApi: 'FIND_COORDINATOR',
    keys: new Map([[groupId, groupId]]),
    timeoutMs: options.timeoutMs,
    lookup: lookUpCoordinators(CoordinatorType.GROUP),
    attempt: async (connection, _keys, timeoutMs) => new Map([[groupId, await attempt(connection, timeoutMs)]]),
  });
  const result = results.get(groupId) ?? namedError('UNKNOWN_SERVER_ERROR');
  if (result instanceof KafkaError) throw result;
  return result;
}
