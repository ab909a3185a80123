/**
 * WriteTxnMarkers, key 27: versions 1-2, flexible from 1 on.
 * The transaction coordinator tells partition leaders to write commit or abort markers (KIP-98).
 * By version: 2 the transaction's version (KIP-1228).
 */
import { array, boolean, exactInt64, int8, int16, int32, request, response, string } from '../schema.ts';

export const writeTxnMarkersRequest = request('WriteTxnMarkers', 27, '1-2', '1+', () => ({
  markers: array('0+', {
    producerId: exactInt64('0+'),
    producerEpoch: int16('0+'),
    transactionResult: boolean('0+'),
    topics: array('0+', {
      name: string('0+'),
      partitionIndexes: array('0+', int32('0+')),
    }),
    coordinatorEpoch: int32('0+'),
    transactionVersion: int8('2+', { ignorable: true }),
  }),
}));

export const writeTxnMarkersResponse = response('WriteTxnMarkers', 27, '1-2', '1+', () => ({
  markers: array('0+', {
    producerId: exactInt64('0+'),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
      }),
    }),
  }),
}));
