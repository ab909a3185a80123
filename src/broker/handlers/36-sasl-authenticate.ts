/** SaslAuthenticate, key 36: processes one SASL token. v1: the response has the session lifetime (KIP-368). */
import { KafkaError } from '../../base/kafka-error.ts';
import { saslAuthenticateRequest, saslAuthenticateResponse } from '../../protocol/messages/36-sasl-authenticate.ts';
import { defineHandler } from '../requests/handler.ts';

export const saslAuthenticate = defineHandler({
  request: saslAuthenticateRequest,
  response: saslAuthenticateResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  needs: [],
  handle(_, { authBytes }, { connection: { login } }, reply) {
    if (login?.state !== 'token') {
      throw new KafkaError('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication');
    }
    login.authenticate(authBytes, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
