/**
 * InitProducerId, key 22: versions 0-6, flexible from 2 on.
 * Gives a producer its id and epoch (KIP-98); with a transactional id it fences older producers.
 * By version: 3 can continue with an id and epoch (KIP-360); 4 PRODUCER_FENCED; 5 TRANSACTION_ABORTABLE (KIP-890);
 * 6, unstable, two-phase commit (KIP-939).
 */
import { boolean, type Decoded, exactInt64, int16, int32, request, response, string } from '../schema.ts';

export const initProducerIdRequest = request('InitProducerId', 22, '0-6', '2+', () => ({
  transactionalId: string('0+', { nullable: '0+' }),
  transactionTimeoutMs: int32('0+'),
  producerId: exactInt64('3+', { default: -1 }),
  producerEpoch: int16('3+', { default: -1 }),
  enable2Pc: boolean('6+'),
  keepPreparedTxn: boolean('6+'),
}));

export const initProducerIdResponse = response('InitProducerId', 22, '0-6', '2+', () => ({
  throttleTimeMs: int32('0+', { ignorable: true }),
  errorCode: int16('0+'),
  producerId: exactInt64('0+', { default: -1 }),
  producerEpoch: int16('0+'),
  ongoingTxnProducerId: exactInt64('6+', { default: -1 }),
  ongoingTxnProducerEpoch: int16('6+', { default: -1 }),
}));

export type InitProducerIdResponse = Decoded<typeof initProducerIdResponse>;
