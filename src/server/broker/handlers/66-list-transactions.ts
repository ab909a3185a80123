/**
 * ListTransactions, key 66 (KIP-664): the transactional ids that this broker coordinates.
 *
 * v1: a filter by duration (KIP-994). v2: a pattern for the ids (KIP-1152).
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ListTransactionsRequest } from '../../../common/protocol/messages/66-list-transactions.ts';
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from '../../../common/protocol/messages/66-list-transactions.ts';
import { compileTopicRegex } from '../../group-coordinator/consumer/topics/topic-regex.ts';
import { TRANSACTION_STATES } from '../../transaction-coordinator/record-schemas.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

/** Matching a pattern pauses after this time, so that other requests are served. */
const TIME_SLICE_MS = 4;

export const listTransactions = defineHandler({
  request: listTransactionsRequest,
  response: listTransactionsResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'TRANSACTIONAL_ID')],
  handle(services, request, { channel, access }, reply) {
    const { clock, transactions } = services;
    if (transactions.coordinator.runtime.isShutDown) throw new KafkaError('COORDINATOR_NOT_AVAILABLE');
    if (transactions.coordinator.runtime.isLoading) throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS');
    const knownStates: ReadonlySet<string> = new Set(TRANSACTION_STATES);
    const unknownStateFilters = [...new Set(request.stateFilters)].filter((state) => !knownStates.has(state));
    const candidates = filteredTransactions(services, request).filter(({ transactionalId }) =>
      access.has('DESCRIBE', 'TRANSACTIONAL_ID', transactionalId),
    );
    const regex = request.transactionalIdPattern ?? '';
    if (regex === '') {
      reply({ unknownStateFilters, transactionStates: candidates });
      return;
    }
    const longestId = candidates.reduce((longest, { transactionalId }) => Math.max(longest, transactionalId.length), 0);
    const pattern = compileTopicRegex(regex, longestId);
    const transactionStates: typeof candidates = [];
    const remaining = candidates.values();
    const matchNextSlice = (): void => {
      const endMs = clock.monotonicMs() + TIME_SLICE_MS;
      for (const candidate of remaining) {
        if (pattern.matches(candidate.transactionalId)) transactionStates.push(candidate);
        if (clock.monotonicMs() < endMs) continue;
        if (channel.isConnected()) clock.schedule(0, matchNextSlice);
        return;
      }
      reply({ unknownStateFilters, transactionStates });
    };
    matchNextSlice();
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});

function filteredTransactions({ transactions, clock }: BrokerServices, request: ListTransactionsRequest) {
  const states = new Set(request.stateFilters);
  const producerIds = new Set(request.producerIdFilters);
  const nowMs = clock.nowMs();
  return [...transactions.coordinator.list()]
    .filter(([, { state }]) => states.size === 0 || states.has(state))
    .filter(([, { producerId }]) => producerIds.size === 0 || producerIds.has(producerId))
    .filter(([, { startTimeMs }]) => request.durationFilter < 0 || nowMs - startTimeMs > request.durationFilter)
    .map(([transactionalId, { producerId, state }]) => ({ transactionalId, producerId, transactionState: state }));
}
