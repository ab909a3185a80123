/**
 * SaslHandshake, key 17: versions 0-1, never flexible.
 * Chooses the SASL mechanism of a connection.
 * By version: 0 is followed by SASL tokens without a header, 1 by SaslAuthenticate (KIP-152).
 */
import { array, int16, request, response, string } from '../schema.ts';

export const saslHandshakeRequest = request('SaslHandshake', 17, '0-1', 'none', () => ({
  mechanism: string('0+'),
}));

export const saslHandshakeResponse = response('SaslHandshake', 17, '0-1', 'none', () => ({
  errorCode: int16('0+'),
  mechanisms: array('0+', string('0+')),
}));
