import type { Callback } from '../../base/callback.ts';
import { addressBytes } from '../../base/host-address.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { NodeLink } from '../../network/node-network.ts';
import type { PeerResult } from '../../network/peer-connection.ts';
import { defaultPrincipalData } from '../../protocol/control-records.ts';
import { ErrorCode, errorNameOf } from '../../protocol/error-codes.ts';
import { decodeWhole, encodeRequest, readResponseHeader } from '../../protocol/header.ts';
import { type EnvelopeResponse, envelopeRequest, envelopeResponse } from '../../protocol/messages/58-envelope.ts';
import { Reader } from '../../protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../protocol/schema.ts';
import { Writer } from '../../protocol/writer.ts';
import type { KafkaPrincipal } from '../../security/principal.ts';
import type { ResponseSink } from '../listeners/connection-info.ts';
import type { RegisteredHandler, RequestContext } from '../requests/handler.ts';
import type { BrokerServices } from '../requests/services.ts';
import { throttleForwarded } from '../requests/throttling.ts';
import type { ActiveControllerChannel } from './controller-channel.ts';

const SIZE_BYTES = 4;
const PRINCIPAL_VERSION = 0;

/** Encodes a principal like Kafka's brokers do in an Envelope. */
export function encodePrincipal({ type, name, isTokenAuthenticated = false }: KafkaPrincipal): Buffer {
  const writer = new Writer();
  writer.int16(PRINCIPAL_VERSION);
  defaultPrincipalData.encode(writer, PRINCIPAL_VERSION, { type, name, tokenAuthenticated: isTokenAuthenticated });
  return writer.finishWhole();
}

/** Decodes the principal in an Envelope. Throws KafkaError PRINCIPAL_DESERIALIZATION_FAILURE. */
export function decodePrincipal(bytes: Buffer | null): KafkaPrincipal {
  try {
    if (bytes === null) throw new KafkaError('INVALID_REQUEST', 'there is no principal');
    const reader = new Reader(bytes);
    const version = reader.int16();
    if (version < PRINCIPAL_VERSION) throw new KafkaError('INVALID_REQUEST', `it has version ${version}`);
    const { type, name, tokenAuthenticated } = defaultPrincipalData.decode(reader, PRINCIPAL_VERSION);
    return { type, name, isTokenAuthenticated: tokenAuthenticated };
  } catch (cause) {
    throw new KafkaError('PRINCIPAL_DESERIALIZATION_FAILURE', 'the principal of a forwarded request cannot be read', {
      cause,
    });
  }
}

/** Sends a response, or does what replaces it. */
type Answer = (sink: ResponseSink) => void;

/** A request that its handler forwards itself, after its own checks. */
export interface PassedOn<Q extends Fields, P extends Fields, R extends object> {
  readonly request: MessageSchema<Q>;
  readonly response: MessageSchema<P>;
  readonly body: InputFields<Q>;
  readonly context: RequestContext;
  /** Executes the request on the controller in this process. */
  local(controller: ControllerApi, reply: Callback<R>): void;
  /** Converts another controller's response to the result. */
  remote(response: DecodedFields<P>): R;
  readonly reply: Callback<R>;
}

/**
 * Forwards requests to the active controller: in this process, or in an Envelope that contains the client's principal
 * and address (KIP-590). Tries again when the controller is no longer active.
 */
export class Forwarder {
  readonly #channel: ActiveControllerChannel;
  readonly #link: NodeLink;
  readonly #timeoutMs: number;

  /** @param timeoutMs `request.timeout.ms` */
  constructor(channel: ActiveControllerChannel, timeoutMs: number) {
    this.#channel = channel;
    this.#link = channel.link();
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Forwards a client's request without a change. Throws KafkaError INVALID_REQUEST when it cannot be decoded.
   * @param reader positioned at the request's body
   */
  forward(
    handler: RegisteredHandler,
    services: BrokerServices,
    frame: Buffer,
    reader: Reader,
    context: RequestContext,
    sink: ResponseSink,
  ): void {
    const request = handler.decode(reader, context);
    const answerOf = (responseData: Buffer): Answer => {
      const throttled = throttleForwarded(services, context, handler.response, responseData);
      return throttled === undefined ? sendResponse(responseData) : (client) => client.send(throttled);
    };
    this.#channel.ask<Answer>({
      local: (_controller, answered) => request.handle(services, sinkFor(answered)),
      remote: (answered, timeoutMs) => this.#send(frame, context, timeoutMs, answered, answerOf),
      reply: (answer) => {
        if (answer instanceof KafkaError) request.refuse(services, answer, sink);
        else answer(sink);
      },
      timeoutMs: this.#timeoutMs,
    });
  }

  /** Forwards the part of a request that its handler has not handled itself. */
  passOn<Q extends Fields, P extends Fields, R extends object>(passedOn: PassedOn<Q, P, R>): void {
    const { request, response, body, context, local, remote, reply } = passedOn;
    const { correlationId, clientId } = context.header;
    const frame = Buffer.concat(encodeRequest(request, context.apiVersion, correlationId, clientId, body)).subarray(
      SIZE_BYTES,
    );
    const decode = (bytes: Buffer): R => {
      const reader = new Reader(bytes);
      readResponseHeader(response, context.apiVersion, reader);
      return remote(decodeWhole(response, context.apiVersion, reader));
    };
    this.#channel.ask<R>({
      local,
      remote: (answered, timeoutMs) => this.#send(frame, context, timeoutMs, answered, decode),
      reply,
      timeoutMs: this.#timeoutMs,
    });
  }

  #send<T>(
    requestData: Buffer,
    context: RequestContext,
    timeoutMs: number,
    reply: Callback<T>,
    decode: (responseData: Buffer) => T,
  ): void {
    const envelope = {
      requestData,
      requestPrincipal: encodePrincipal(context.principal),
      clientHostAddress: addressBytes(context.connection.remoteAddress),
    };
    this.#link.send(envelopeRequest, envelopeResponse, envelope, timeoutMs, (result) => {
      const bytes = unwrap(result);
      try {
        reply(bytes instanceof KafkaError ? bytes : decode(bytes));
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        reply(new KafkaError('UNKNOWN_SERVER_ERROR', "the controller's response is not valid", { cause: error }));
      }
    });
  }
}

// The client cannot understand an error of the Envelope itself. Only NOT_CONTROLLER is kept, because it causes a retry.
function unwrap({ response, error }: PeerResult<EnvelopeResponse>): Buffer | KafkaError {
  if (error !== undefined) return error;
  const { errorCode, responseData } = response;
  if (errorCode === ErrorCode.NOT_CONTROLLER) return new KafkaError('NOT_CONTROLLER');
  if (errorCode === ErrorCode.NONE && responseData !== null) return Buffer.from(responseData);
  return new KafkaError('UNKNOWN_SERVER_ERROR', `the controller refused the envelope: ${errorNameOf(errorCode)}`);
}

function sendResponse(responseData: Buffer): Answer {
  const size = Buffer.alloc(SIZE_BYTES);
  size.writeInt32BE(responseData.length);
  return (sink) => sink.send([size, responseData]);
}

/** Passes on the answer of a handler. The error NOT_CONTROLLER becomes the reply, so that the request is retried. */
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
