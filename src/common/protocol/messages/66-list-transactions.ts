/**
 * ListTransactions, key 66: versions 0-2, flexible from 0 on.
 * Lists the transactions that a broker coordinates (KIP-664).
 * By version: 1 filter by duration (KIP-994); 2 filter by a pattern for the ids (KIP-1152).
 */
import { array, type Decoded, exactInt64, int16, int32, int64, request, response, string } from '../schema.ts';

export const listTransactionsRequest = request('ListTransactions', 66, '0-2', '0+', () => ({
  stateFilters: array('0+', string('0+')),
  producerIdFilters: array('0+', exactInt64('0+')),
  durationFilter: int64('1+', { default: -1 }),
  transactionalIdPattern: string('2+', { nullable: '2+', default: null }),
}));

export const listTransactionsResponse = response('ListTransactions', 66, '0-2', '0+', () => ({
  throttleTimeMs: int32('0+'),
  errorCode: int16('0+'),
  unknownStateFilters: array('0+', string('0+')),
  transactionStates: array('0+', {
    transactionalId: string('0+'),
    producerId: exactInt64('0+'),
    transactionState: string('0+'),
  }),
}));

export type ListTransactionsRequest = Decoded<typeof listTransactionsRequest>;
