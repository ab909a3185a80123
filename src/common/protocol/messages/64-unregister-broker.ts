/**
 * UnregisterBroker, key 64: version 0, flexible from 0 on.
 * Removes the registration of a broker that will not return (KIP-631).
 */
import { int16, int32, request, response, string } from '../schema.ts';

export const unregisterBrokerRequest = request('UnregisterBroker', 64, '0', '0+', () => ({
  brokerId: int32('0+'),
}));

export const unregisterBrokerResponse = response('UnregisterBroker', 64, '0', '0+', () => ({
  throttleTimeMs: int32('0+'),
  errorCode: int16('0+'),
  errorMessage: string('0+', { nullable: '0+' }),
}));
