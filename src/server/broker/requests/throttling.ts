/**
 * Applies quotas to requests (KIP-219): the response is sent at once with a throttle time, and the connection is muted
 * for that time. Requests have a `quotaMeter` only while a user or a client id has a quota.
 *
 * For a forwarded request, the client's broker mutes the connection. Authentication never counts against a quota,
 * because all clients are ANONYMOUS before it.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { decodeFully, encodeResponse, readResponseHeader } from '../../../common/protocol/header.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { MessageSchema } from '../../../common/protocol/schema.ts';
import { THIS_NODE } from '../../../common/security/principal.ts';
import { RequestMeter } from '../../../common/security/quotas/request-meter.ts';
import { recordThrottledClient } from '../listeners/throttled-clients.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';

const PRODUCE = 0;
const FETCH = 1;
const SASL_HANDSHAKE = 17;
/** WriteTxnMarkers, AlterPartition, Envelope and the requests of the quorum: Kafka does not charge their time. */
const EXEMPT_KEYS: ReadonlySet<number> = new Set([27, 52, 53, 54, 55, 56, 58, 59, 80, 81, 82]);

/** The meter of a request; undefined when no quota can apply to it. */
export function quotaMeterOf({ security, clock }: BrokerServices, context: RequestContext): RequestMeter | undefined {
  const { quotas } = security;
  if (!quotas.quotasEnabled) return undefined;
  const { principal, listener, header, connection } = context;
  const { saslSession } = connection;
  // All clients are ANONYMOUS until they authenticate, so one could otherwise throttle the authentication of all
  // others.
  const isAuthenticating =
    saslSession !== undefined && (saslSession.state !== 'complete' || header.apiKey === SASL_HANDSHAKE);
  if (principal === THIS_NODE || isAuthenticating) return undefined;
  const meter = new RequestMeter(quotas, clock, principal.name, context.clientId, context.receivedAtMs);
  meter.isExempt = EXEMPT_KEYS.has(header.apiKey) || (header.apiKey === FETCH && listener.type === 'controller');
  return meter;
}

/** Charges a request whose work is done, and mutes its connection if necessary. Returns the `throttleTimeMs` of the response. */
export function throttle(services: BrokerServices, context: RequestContext, meter: RequestMeter, error?: unknown) {
  // A client cannot escape its quota with requests that only nodes may send.
  if (error instanceof KafkaError && error.errorName === 'CLUSTER_AUTHORIZATION_FAILED') meter.isExempt = false;
  if (context.header.apiKey === PRODUCE) meter.recordProduce(context.requestSizeBytes);
  const delay = meter.computeThrottle();
  if (delay === undefined) return 0;
  const client = { ...context.connection, remoteAddress: context.clientHost.slice(1) };
  recordThrottledClient(services.diagnostics, services.logger, client, context.clientId, delay);
  // The connection of a forwarded request belongs to a broker, and that broker mutes the client.
  if (!context.isForwarded) context.channel.mute?.(delay.timeMs);
  return delay.timeMs;
}

/** Charges a request without a response: only its bytes count (Produce with acks=0). */
export function throttleWithoutResponse(services: BrokerServices, context: RequestContext, meter: RequestMeter): void {
  meter.isExempt = true;
  throttle(services, context, meter);
}

/**
 * Applies quotas to a response that another node's controller has encoded. The longer of its throttle time and ours
 * applies. Returns undefined when the response is unchanged.
 */
export function throttleForwarded(
  services: BrokerServices,
  context: RequestContext,
  schema: MessageSchema,
  responseData: Buffer,
): Uint8Array[] | undefined {
  const { quotaMeter, apiVersion, header, channel } = context;
  if (quotaMeter === undefined) return undefined;
  const reader = new Reader(responseData);
  readResponseHeader(schema, apiVersion, reader);
  const response: object = decodeFully(schema, apiVersion, reader);
  const controllerTimeMs = 'throttleTimeMs' in response ? Number(response.throttleTimeMs) : 0;
  const throttleTimeMs = throttle(services, context, quotaMeter);
  if (throttleTimeMs > controllerTimeMs) {
    return encodeResponse(schema, apiVersion, header.correlationId, Object.assign({}, response, { throttleTimeMs }));
  }
  if (controllerTimeMs > 0) channel.mute?.(controllerTimeMs);
  return undefined;
}

/** Charges the partitions that a request creates or deletes. Older versions do not know THROTTLING_QUOTA_EXCEEDED. */
export function mutationQuotaRecorder({ quotaMeter, apiVersion }: RequestContext, firstVersionWithError: number) {
  return (partitionCount: number): void =>
    quotaMeter?.recordMutation(partitionCount, apiVersion >= firstVersionWithError);
}
