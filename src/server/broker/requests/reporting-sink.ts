import type { KafkaError } from '../../../common/base/kafka-error.ts';
import { readResponseHeader } from '../../../common/protocol/header.ts';
import type { ProduceRequest } from '../../../common/protocol/messages/00-produce.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { MessageSchema } from '../../../common/protocol/schema.ts';
import type { ResponseDetails, ResponseSink } from '../listeners/connection-info.ts';
import { mayBeResent, RejectedSequences } from '../listeners/rejected-sequences.ts';
import { rejectedBatches } from './rejected-batches.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';

const SIZE_PREFIX_BYTES = 4;

/**
 * Every response passes through this sink, which counts its errors. Bytes that come without their unencoded response,
 * e.g. from a fault or another controller, are decoded again. So no error bypasses the counter.
 */
export class ReportingSink implements ResponseSink {
  readonly #services: BrokerServices;
  readonly #schema: MessageSchema;
  readonly #context: RequestContext;
  readonly #sink: ResponseSink;

  constructor(services: BrokerServices, schema: MessageSchema, context: RequestContext, sink: ResponseSink) {
    this.#services = services;
    this.#schema = schema;
    this.#context = context;
    this.#sink = sink;
  }

  send(chunks: Uint8Array[], encoded?: ResponseDetails): void {
    if (encoded?.hasErrors !== false && this.#schema.name === 'Produce')
      this.#guardOrder(encoded ?? this.#decode(chunks));
    const { counter } = this.#services.monitoring.rejections;
    if (encoded?.hasErrors !== false || counter.awaitsSuccess(this.#schema.name, this.#context.clientId))
      this.#recordErrors(encoded ?? chunks);
    this.#sink.send(chunks);
  }

  noResponse(): void {
    this.#sink.noResponse();
  }

  disconnect(reason: string, rejection?: ResponseDetails | KafkaError): void {
    const { clientId, connection } = this.#context;
    if (rejection instanceof Error)
      this.#services.monitoring.rejections.recordDisconnect(this.#schema.name, clientId, connection, rejection);
    else if (rejection !== undefined) this.#recordErrors(rejection);
    else if (this.#schema.name === 'Produce' && this.#context.injectedCodes !== undefined)
      this.#services.monitoring.rejections.recordDroppedProduce(this.#context);
    this.#sink.disconnect(reason);
  }

  /** Keeps later batches from overtaking the rejected ones. The handler cannot do that: it does not see injected errors. */
  #guardOrder({ body: response }: ResponseDetails): void {
    const { body, connection } = this.#context;
    for (const { topic, partition, batch, errorCode } of rejectedBatches(
      body as ProduceRequest,
      response,
      this.#services,
      mayBeResent,
    )) {
      connection.rejectedSequences ??= new RejectedSequences();
      connection.rejectedSequences.add(topic, partition, batch, errorCode);
    }
  }

  #recordErrors(response: ResponseDetails | Uint8Array[]): void {
    const { monitoring, logger } = this.#services;
    try {
      monitoring.rejections.recordResponse(
        this.#schema,
        this.#context,
        Array.isArray(response) ? this.#decode(response) : response,
      );
    } catch (error) {
      logger.error(`the errors of a ${this.#schema.name} response cannot be counted`, error);
    }
  }

  #decode(chunks: Uint8Array[]): ResponseDetails {
    const { apiVersion } = this.#context;
    const reader = new Reader(Buffer.concat(chunks), SIZE_PREFIX_BYTES);
    readResponseHeader(this.#schema, apiVersion, reader);
    return { body: this.#schema.decode(reader, apiVersion), hasErrors: true };
  }
}
