/**
 * Forwards requests to the controller. Requests for delegation tokens are checked before they are forwarded, because an Envelope does
 * not carry the client's listener type.
 */
import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { encodeResponse } from '../../../common/protocol/header.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import type { ResponseSink } from '../listeners/connection-info.ts';
import type { RegisteredHandler } from './handler.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';
import { throttleForwarded } from './throttling.ts';

const SIZE_PREFIX_BYTES = 4;

/** Sends a response, sends none, or disconnects. */
type ResponseAction = (sink: ResponseSink) => void;

/**
 * Has the active controller serve a client's request: unchanged, unless Kafka 4 has removed its version. Throws KafkaError
 * INVALID_REQUEST when it cannot be decoded.
 * @param reader positioned at the request's body
 */
export function forwardToController(
  handler: RegisteredHandler,
  services: BrokerServices,
  frame: Buffer,
  reader: Reader,
  context: RequestContext,
  sink: ResponseSink,
): void {
  const request = handler.decode(reader, context);
  const local = (_controller: unknown, onResult: Callback<ResponseAction>) =>
    request.handle(services, sinkFor(onResult));
  const reply: Callback<ResponseAction> = (action) =>
    action instanceof KafkaError ? request.reject(services, action, sink) : action(sink);
  const respond = (responseData: Buffer): ResponseAction => {
    const chunks = throttleForwarded(services, context, handler.response, responseData) ?? withSizePrefix(responseData);
    return (client) => client.send(chunks);
  };
  const { forwarder } = services.kraft;
  const { apiVersion, correlationId } = context.header;
  if (apiVersion >= handler.versions.min) {
    forwarder.forward(frame, context, { local, reply }, respond);
    return;
  }
  forwarder.forwardRequest({
    ...{ request: handler.request, response: handler.response, body: { ...request.body }, context, local, reply },
    remote(response) {
      // The old version may have no field for the controller's throttle time.
      const throttleTimeMs = Number(response['throttleTimeMs']);
      if (throttleTimeMs > 0) context.channel.mute?.(throttleTimeMs);
      const chunks = encodeResponse(handler.response, apiVersion, correlationId, response);
      return respond(Buffer.concat(chunks).subarray(SIZE_PREFIX_BYTES));
    },
  });
}

function withSizePrefix(responseData: Buffer): Buffer[] {
  const size = Buffer.alloc(SIZE_PREFIX_BYTES);
  size.writeInt32BE(responseData.length);
  return [size, responseData];
}

/** Captures the response of a handler. The error NOT_CONTROLLER becomes the reply, so that the request is retried. */
function sinkFor(reply: Callback<ResponseAction>): ResponseSink {
  return {
    send: (chunks) => reply((sink) => sink.send(chunks)),
    noResponse: () => reply((sink) => sink.noResponse()),
    disconnect: (reason) => reply((sink) => sink.disconnect(reason)),
    interceptError: (error) => {
      if (!(error instanceof KafkaError) || error.errorName !== 'NOT_CONTROLLER') return false;
      reply(error);
      return true;
    },
  };
}
