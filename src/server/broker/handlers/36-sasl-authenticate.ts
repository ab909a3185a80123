/** SaslAuthenticate, key 36: processes one SASL token. v1: the response has the session lifetime (KIP-368). */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from '../../../common/protocol/messages/36-sasl-authenticate.ts';
import { defineHandler } from '../requests/handler.ts';

export const saslAuthenticate = defineHandler({
  request: saslAuthenticateRequest,
  response: saslAuthenticateResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [],
  handle(_, { authBytes }, { connection: { saslSession } }, reply) {
    if (saslSession?.state !== 'token') {
      throw new KafkaError('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication');
    }
    saslSession.authenticate(authBytes, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
