/** SaslAuthenticate, key 36, versions 0-2: checks the client's token; ILLEGAL_SASL_STATE as in SaslHandshake. */
import { KafkaError } from '../../base/kafka-error.ts';
import { saslAuthenticateRequest, saslAuthenticateResponse } from '../../protocol/messages/36-sasl-authenticate.ts';
import { defineHandler } from '../requests/handler.ts';

export const saslAuthenticate = defineHandler({
  request: saslAuthenticateRequest,
  response: saslAuthenticateResponse,
  listeners: ['broker', 'controller'],
  needs: [],
  handle({ troubles }, { authBytes }, { connection, clientId }, reply) {
    const { login } = connection;
    if (login === undefined || login.user !== undefined) {
      throw new KafkaError('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication');
    }
    try {
      login.authenticate(authBytes);
      connection.principal = { type: 'User', name: login.user ?? '' };
    } catch (error) {
      troubles.note('wrong-password', connection, clientId, () => 'logs in with a wrong user name or password');
      throw error;
    }
    reply({ errorCode: 0, errorMessage: null, authBytes: new Uint8Array(0), sessionLifetimeMs: 0 });
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
