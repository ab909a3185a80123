/**
 * SaslHandshake, key 17, versions 0-1: starts the login on a listener with SASL/PLAIN. Other listeners respond
 * ILLEGAL_SASL_STATE, as Kafka does, and so does a connection that has logged in.
 */
import { KafkaError } from '../../base/kafka-error.ts';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../protocol/messages/17-sasl-handshake.ts';
import { PLAIN } from '../../security/sasl-plain.ts';
import { defineHandler } from '../requests/handler.ts';

const FIRST_VERSION_WITH_SASL_AUTHENTICATE = 1;

export const saslHandshake = defineHandler({
  request: saslHandshakeRequest,
  response: saslHandshakeResponse,
  listeners: ['broker', 'controller'],
  needs: [],
  handle({ troubles }, { mechanism }, { connection, clientId, apiVersion }, reply) {
    const { login } = connection;
    if (login === undefined) {
      const describe = () =>
        'wants to log in, and this listener has no logins; leave the SASL settings out of the client';
      troubles.note('needless-login', connection, clientId, describe);
      throw new KafkaError('ILLEGAL_SASL_STATE');
    }
    login.choose(mechanism);
    login.takesBareToken = apiVersion < FIRST_VERSION_WITH_SASL_AUTHENTICATE;
    reply({ errorCode: 0, mechanisms: [PLAIN] });
  },
  errorResponse: (error) => ({
    errorCode: error.code,
    mechanisms: error.name === 'UNSUPPORTED_SASL_MECHANISM' ? [PLAIN] : [],
  }),
});
