/**
 * Envelope, key 58 (KIP-590): a broker forwards a client's request to the active controller. The envelope
 * contains the response for the client. A controller that is not active sets NOT_CONTROLLER on the envelope, not on
 * that response.
 */

import { formatIpAddress } from '../../../common/base/java/host-address.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { envelopeRequest, envelopeResponse } from '../../../common/protocol/messages/58-envelope.ts';
import { decodePrincipal } from '../peers/forwarder.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

const SIZE_PREFIX_BYTES = 4;

export const envelope = defineHandler({
  request: envelopeRequest,
  response: envelopeResponse,
  versions: { min: 0, max: 0 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, { requestData, requestPrincipal, clientHostAddress }, context, reply) {
    const principal = decodePrincipal(requestPrincipal === null ? null : Buffer.from(requestPrincipal));
    const clientAddress = formatIpAddress(Buffer.from(clientHostAddress));
    if (clientAddress === undefined) throw new KafkaError('INVALID_REQUEST', 'the client has no IP address');
    services.dispatch.handleForwarded(Buffer.from(requestData), { principal, clientAddress }, context, {
      send: (chunks) => reply({ responseData: Buffer.concat(chunks).subarray(SIZE_PREFIX_BYTES) }),
      noResponse: () => reply({ responseData: null }),
      disconnect: (reason) => reply.disconnect(reason),
      interceptError: (error) => {
        if (!(error instanceof KafkaError) || error.errorName !== 'NOT_CONTROLLER') return false;
        reply.fail(error);
        return true;
      },
    });
  },
  errorResponse: (error) => ({ responseData: null, errorCode: error.code }),
});
