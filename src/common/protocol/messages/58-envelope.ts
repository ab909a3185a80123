/**
 * Envelope, key 58: version 0, flexible from 0 on.
 * A broker forwards a client's request to the controller, with the client's principal (KIP-590).
 */
import { bytes, type Decoded, int16, request, response } from '../schema.ts';

export const envelopeRequest = request('Envelope', 58, '0', '0+', () => ({
  requestData: bytes('0+'),
  requestPrincipal: bytes('0+', { nullable: '0+' }),
  clientHostAddress: bytes('0+'),
}));

export const envelopeResponse = response('Envelope', 58, '0', '0+', () => ({
  responseData: bytes('0+', { nullable: '0+', default: null }),
  errorCode: int16('0+'),
}));

export type EnvelopeResponse = Decoded<typeof envelopeResponse>;
