import type { Callback } from '../../../common/base/callback.ts';
import { addressBytes } from '../../../common/base/java/host-address.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { NodeChannel } from '../../../common/network/node-network.ts';
import type { PeerResult } from '../../../common/network/peer-connection.ts';
import { defaultPrincipalData } from '../../../common/protocol/control-records.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { decodeFully, encodeRequest, type RequestHeader, readResponseHeader } from '../../../common/protocol/header.ts';
import {
  type EnvelopeResponse,
  envelopeRequest,
  envelopeResponse,
} from '../../../common/protocol/messages/58-envelope.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import { Writer } from '../../../common/protocol/writer.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { ControllerChannel, ControllerRequest } from './controller-channel.ts';

const SIZE_PREFIX_BYTES = 4;
const PRINCIPAL_VERSION = 0;

/** Encodes a principal like Kafka's brokers do in an Envelope. */
export function encodePrincipal({ type, name, isTokenAuthenticated = false }: KafkaPrincipal): Buffer {
  const writer = new Writer();
  writer.int16(PRINCIPAL_VERSION);
  defaultPrincipalData.encode(writer, PRINCIPAL_VERSION, { type, name, tokenAuthenticated: isTokenAuthenticated });
  return writer.toBuffer();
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

/** The client whose request is forwarded. */
interface Sender {
  readonly header: RequestHeader;
  readonly principal: KafkaPrincipal;
  readonly connection: ConnectionInfo;
}

/** A request that its handler forwards itself, after its own checks. */
export interface ForwardedRequest<Q extends Fields, P extends Fields, R extends object> {
  readonly request: MessageSchema<Q>;
  readonly response: MessageSchema<P>;
  readonly body: InputFields<Q>;
  readonly context: Sender;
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
  readonly #channel: ControllerChannel;
  readonly #envelopeChannel: NodeChannel;
  readonly #timeoutMs: number;

  /** @param timeoutMs `request.timeout.ms` */
  constructor(channel: ControllerChannel, timeoutMs: number) {
    this.#channel = channel;
    this.#envelopeChannel = channel.openChannel();
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Forwards the frame of a request.
   * @param decode converts the bytes of another controller's response to the result
   */
  forward<R extends object>(
    frame: Buffer,
    sender: Sender,
    { local, reply }: Pick<ControllerRequest<R>, 'local' | 'reply'>,
    decode: (responseData: Buffer) => R,
  ): void {
    const remote: ControllerRequest<R>['remote'] = (onResult, timeoutMs) => {
      const envelope = {
        requestData: frame,
        requestPrincipal: encodePrincipal(sender.principal),
        clientHostAddress: addressBytes(sender.connection.remoteAddress),
      };
      this.#envelopeChannel.send(envelopeRequest, envelopeResponse, envelope, timeoutMs, (result) => {
        const bytes = unwrap(result);
        try {
          onResult(bytes instanceof KafkaError ? bytes : decode(bytes));
        } catch (error) {
          if (!(error instanceof KafkaError)) throw error;
          onResult(new KafkaError('UNKNOWN_SERVER_ERROR', "the controller's response is not valid", { cause: error }));
        }
      });
    };
    this.#channel.send({ local, remote, reply, timeoutMs: this.#timeoutMs });
  }

  /**
   * Forwards the part of a request that its handler has not handled itself. A request from a controller listener is
   * executed locally.
   */
  forwardRequest<Q extends Fields, P extends Fields, R extends object>(forwarded: ForwardedRequest<Q, P, R>): void {
    const { request, response, body, context, remote } = forwarded;
    if (context.connection.listener.type === 'controller') {
      forwarded.local(this.#channel.localController, forwarded.reply);
      return;
    }
    const { correlationId, clientId } = context.header;
    // The controller may be Kafka 4, which does not know the version of an old client.
    const apiVersion = Math.max(context.header.apiVersion, request.versions.min);
    const frame = Buffer.concat(encodeRequest(request, apiVersion, correlationId, clientId, body)).subarray(
      SIZE_PREFIX_BYTES,
    );
    this.forward(frame, context, forwarded, (bytes) => {
      const reader = new Reader(bytes);
      readResponseHeader(response, apiVersion, reader);
      return remote(decodeFully(response, apiVersion, reader));
    });
  }
}

// The client cannot understand an error of the Envelope itself. Only NOT_CONTROLLER is kept, because it causes a retry.
function unwrap({ response, error }: PeerResult<EnvelopeResponse>): Buffer | KafkaError {
  if (error !== undefined) return error;
  const { errorCode, responseData } = response;
  if (errorCode === ErrorCode.NOT_CONTROLLER) return new KafkaError('NOT_CONTROLLER');
  if (errorCode === ErrorCode.NONE && responseData !== null) return Buffer.from(responseData);
  return new KafkaError('UNKNOWN_SERVER_ERROR', `the controller rejected the envelope: ${errorNameOf(errorCode)}`);
}
