/**
 * SaslHandshake, key 17: starts authentication, or re-authentication of an expiring session (KIP-368). After a v0
 * handshake the tokens come without a request header. Listeners without authentication respond ILLEGAL_SASL_STATE, as
 * Kafka does.
 */

import { PROBE_ID } from '../../../common/base/client-ids.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../../common/protocol/messages/17-sasl-handshake.ts';
import { defineHandler } from '../requests/handler.ts';

const FIRST_VERSION_WITH_SASL_AUTHENTICATE = 1;

export const saslHandshake = defineHandler({
  request: saslHandshakeRequest,
  response: saslHandshakeResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker', 'controller'],
  permissions: [],
  handle({ diagnostics }, { mechanism }, { connection, clientId, apiVersion }, reply) {
    const { saslSession } = connection;
    if (saslSession === undefined) {
      // `needless-login`: SASL on a listener without it. ottla's own protocol probe does that on purpose.
      if (clientId !== PROBE_ID)
        diagnostics.onClientProblem({
          kind: 'needless-login',
          client: connection,
          clientId,
          describe: () =>
            'attempts SASL authentication, but this listener does not use SASL; remove the SASL settings from the client',
        });
      throw new KafkaError('ILLEGAL_SASL_STATE');
    }
    saslSession.begin(mechanism, apiVersion < FIRST_VERSION_WITH_SASL_AUTHENTICATE);
    reply({ errorCode: 0, mechanisms: saslSession.mechanismNames });
  },
  errorResponse: (error, _, { connection }) => ({
    errorCode: error.code,
    mechanisms: error.name === 'UNSUPPORTED_SASL_MECHANISM' ? (connection.saslSession?.mechanismNames ?? []) : [],
  }),
});
