/**
 * Forwards requests to the controller. Requests for delegation tokens are checked before they are forwarded, because an Envelope does
 * not carry the client's listener type.
 */
import type { Callback } from '../../base/callback.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Reader } from '../../protocol/reader.ts';
import type { ResponseSink } from '../listeners/connection-info.ts';
import type { RegisteredHandler } from './handler.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';
import { throttleForwarded } from './throttling.ts';

const SIZE_BYTES = 4;

/** Sends a response, sends none, or disconnects. */
type Answer = (sink: ResponseSink) => void;

/**
 * Has the active controller serve a client's request, unchanged. Throws KafkaError INVALID_REQUEST when it cannot be decoded.
 * @param reader positioned at the request's body
 */
export function serveByController(
  handler: RegisteredHandler,
  services: BrokerServices,
  frame: Buffer,
  reader: Reader,
  context: RequestContext,
  sink: ResponseSink,
): void {
  const request = handler.decode(reader, context);
  const local = (_controller: unknown, answered: Callback<Answer>) => request.handle(services, sinkFor(answered));
  const reply: Callback<Answer> = (answer) =>
    answer instanceof KafkaError ? request.refuse(services, answer, sink) : answer(sink);
  services.kraft.forwarder.forward(frame, context, { local, reply }, (responseData): Answer => {
    const chunks = throttleForwarded(services, context, handler.response, responseData) ?? withSize(responseData);
    return (client) => client.send(chunks);
  });
}

function withSize(responseData: Buffer): Buffer[] {
  const size = Buffer.alloc(SIZE_BYTES);
  size.writeInt32BE(responseData.length);
  return [size, responseData];
}

/** Captures the response of a handler. The error NOT_CONTROLLER becomes the reply, so that the request is retried. */
function sinkFor(reply: Callback<Answer>): ResponseSink {
  return {
    send: (chunks) => reply((sink) => sink.send(chunks)),
    nothing: () => reply((sink) => sink.nothing()),
    disconnect: (reason) => reply((sink) => sink.disconnect(reason)),
    takesError: (error) => {
      if (!(error instanceof KafkaError) || error.errorName !== 'NOT_CONTROLLER') return false;
      reply(error);
      return true;
    },
  };
}
