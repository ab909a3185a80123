/** The library's methods that force a broker event, such as a rebalance or a compaction. */
import type { CallName, ResultOf } from '../services/test-api/calls.ts';
import type { ForceCalls } from '../services/test-api/force/types.ts';
import { checkOptions } from '../services/test-api/options.ts';

const TIME_OPTIONS = ['afterMs', 'after'] as const;

export function forceHelpers(
  call: <Name extends CallName>(name: Name, input: unknown) => Promise<ResultOf<Name>>,
): ForceCalls {
  return {
    rebalance: (group) => call('rebalance', { group }),
    async expireMember(group, selector = {}) {
      checkOptions('expireMember', selector, ['clientId', 'memberId', 'groupInstanceId']);
      return call('expireMember', { ...selector, group });
    },
    async compact(topic, options = {}) {
      checkOptions('compact', options, TIME_OPTIONS);
      return call('compact', { ...options, topic });
    },
    async applyRetention(topic, options = {}) {
      checkOptions('applyRetention', options, TIME_OPTIONS);
      return call('applyRetention', { ...options, topic });
    },
    expireTransaction: (transactionalId) => call('expireTransaction', { transactionalId }),
    expireLocks: (group) => call('expireLocks', { group }),
    moveLeader: (topic, partition, node) => call('moveLeader', { topic, partition, node }),
    moveCoordinator: (group, node) => call('moveCoordinator', { group, node }),
    moveTransactionCoordinator: (transactionalId, node) =>
      call('moveTransactionCoordinator', { transactionalId, node }),
  };
}
