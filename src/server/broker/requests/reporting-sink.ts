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

/** Every response passes through this sink, also that of a fault. It arms the first-batch guard and informs the diagnostics. */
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
      this.#guardOrder(detailsOf(this.#schema, this.#context, encoded ?? chunks));
    this.#services.diagnostics.onResponse(this.#schema, this.#context, encoded ?? chunks);
    this.#sink.send(chunks);
  }

  noResponse(): void {
    this.#sink.noResponse();
  }

  disconnect(reason: string, rejection?: ResponseDetails | KafkaError): void {
    const { diagnostics } = this.#services;
    const { clientId, connection } = this.#context;
    if (rejection instanceof Error) diagnostics.onDisconnect(this.#schema.name, clientId, connection, rejection);
    else if (rejection !== undefined) diagnostics.onResponse(this.#schema, this.#context, rejection);
    else if (this.#schema.name === 'Produce' && this.#context.injectedCodes !== undefined)
      diagnostics.onProduceDropped(this.#context);
    this.#sink.disconnect(reason);
  }

  /** Keeps later batches from overtaking the rejected ones. The handler cannot do that: it does not see injected errors. */
  #guardOrder({ body: response }: ResponseDetails): void {
    const { body, connection } = this.#context;
    const batches = rejectedBatches(body as ProduceRequest, response, this.#services, mayBeResent);
    for (const { topic, partition, batch, errorCode } of batches) {
      connection.rejectedSequences ??= new RejectedSequences();
      connection.rejectedSequences.add(topic, partition, batch, errorCode);
    }
  }
}

/** Decodes a response that comes only as bytes. */
export function detailsOf(
  schema: MessageSchema,
  { apiVersion }: RequestContext,
  response: ResponseDetails | Uint8Array[],
): ResponseDetails {
  if (!Array.isArray(response)) return response;
  const reader = new Reader(Buffer.concat(response), SIZE_PREFIX_BYTES);
  readResponseHeader(schema, apiVersion, reader);
  return { body: schema.decode(reader, apiVersion), hasErrors: true };
}
