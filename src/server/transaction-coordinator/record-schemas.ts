/** Records of `__transaction_state`. */
import { array, data, int8, int16, int32, int64, string } from '../../common/protocol/schema.ts';

export const transactionLogKey = data('TransactionLogKey', 0, '0', 'none', () => ({
  transactionalId: string('0'),
}));

export const transactionLogValue = data('TransactionLogValue', 0, '0-1', '1+', () => ({
  producerId: int64('0+'),
  previousProducerId: int64('1+', { tag: 0, tagged: '1+', default: -1 }),
  nextProducerId: int64('1+', { tag: 1, tagged: '1+', default: -1 }),
  producerEpoch: int16('0+'),
  nextProducerEpoch: int16('1+', { tag: 3, tagged: '1+', default: -1 }),
  transactionTimeoutMs: int32('0+'),
  transactionStatus: int8('0+'),
  transactionPartitions: array(
    '0+',
    {
      topic: string('0+'),
      partitionIds: array('0+', int32('0+')),
    },
    { nullable: '0+' },
  ),
  transactionLastUpdateTimestampMs: int64('0+'),
  transactionStartTimestampMs: int64('0+'),
  clientTransactionVersion: int16('1+', { tag: 2, tagged: '1+' }),
}));

/** The names of transaction states, in the order of their numbers in {@link transactionLogValue}. */
export const TRANSACTION_STATES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const;
