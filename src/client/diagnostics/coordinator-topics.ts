/** The first FindCoordinator in a cluster makes it create `__consumer_offsets` or `__transaction_state`. A read-only client must not. */

import { KafkaError } from '../../common/base/kafka-error.ts';
import { namedError } from '../../common/network/errors.ts';
import { apiConstantName } from '../../common/network/node-versions.ts';
import { apiNames } from '../../common/protocol/api-keys.ts';
import { listGroups } from '../admin/groups/list-groups.ts';
import { knownCoordinators } from '../admin/snapshot.ts';
import { listTransactions } from '../admin/transactions.ts';
import type { KafkaClient } from '../client.ts';
import { READ_ONLY_APIS, readOnlyError, readOnlyProfile, sendRequestText } from '../read-only.ts';

const OPTIONS = { timeoutMs: 2000 };

/**
 * ListGroups and ListTransactions return everything that the user may describe. A broker that does not respond may have
 * more.
 */
const KINDS = {
  GROUP: {
    topic: '__consumer_offsets',
    checkedClients: new WeakSet<KafkaClient>(),
    async mayHaveAny(client: KafkaClient): Promise<boolean> {
      const { groups, errors } = await listGroups(client, OPTIONS);
      return groups.length + errors.length > 0;
    },
    missing: (id: string) => namedError('GROUP_ID_NOT_FOUND', `Group ${id} not found.`),
  },
  TRANSACTION: {
    topic: '__transaction_state',
    checkedClients: new WeakSet<KafkaClient>(),
    async mayHaveAny(client: KafkaClient): Promise<boolean> {
      const lists = await listTransactions(client, OPTIONS);
      return [...lists.values()].some((list) => list instanceof KafkaError || list.length > 0);
    },
    missing: (id: string) => namedError('TRANSACTIONAL_ID_NOT_FOUND', `The transactional id ${id} was not found.`),
  },
} as const;

/**
 * Returns an error factory for the keys when the call is a write, or when the cluster has no groups or transactions;
 * else undefined.
 * @param api Kafka's constant for the request that follows the lookup
 */
export async function checkReadOnlyLookup(
  client: KafkaClient,
  type: keyof typeof KINDS,
  api: string,
): Promise<((id: string) => KafkaError) | undefined> {
  const apiName = [...apiNames.values()].find((name) => apiConstantName(name) === api) ?? api;
  if (!READ_ONLY_APIS.has(apiName))
    return () => readOnlyError(readOnlyProfile(client.config) ?? '', sendRequestText(apiName), client.environment);
  const { topic, checkedClients, mayHaveAny, missing } = KINDS[type];
  if (checkedClients.has(client) || client.metadata.topics.get(topic)?.partitions.length) return undefined;
  if (type === 'GROUP' && knownCoordinators(client)?.size) return undefined;
  if (!(await mayHaveAny(client))) return missing;
  checkedClients.add(client);
  return undefined;
}
