import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Leniencies } from '../../../common/configs/leniencies.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { encodeResponse, type RequestHeader, readRequestHeader, skipTags } from '../../../common/protocol/header.ts';
import { apiVersionsResponse } from '../../../common/protocol/messages/18-api-versions.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import { APIS_WITH_REMOVED_VERSIONS } from '../../../common/protocol/removed-versions.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import { ALL_PERMISSIONS } from '../../../common/security/acls/authorizer.ts';
import { formatPrincipal, type KafkaPrincipal } from '../../../common/security/principal.ts';
import type { RequestMeter } from '../../../common/security/quotas/request-meter.ts';
import {
  type DeniedPermission,
  denialReport,
  formatDenial,
  ReportedProblemError,
} from '../listeners/client-problems.ts';
import type { ConnectionInfo, ListenerType, PeerChannel, ResponseSink } from '../listeners/connection-info.ts';
import { forwardToController } from './forwarding.ts';
import type { RegisteredHandler } from './handler.ts';
import { reportRemovedVersion } from './old-clients.ts';
import { Access } from './permissions.ts';
import { ReportingSink } from './reporting-sink.ts';
import type { ForwardedClient, RequestContext } from './request-context.ts';
import { requestReader } from './request-reader.ts';
import type { AdvertisedApi, BrokerServices } from './services.ts';
import { quotaMeterOf } from './throttling.ts';

const API_VERSIONS_KEY = 18;

export class DispatchTable {
  readonly #handlers: readonly (RegisteredHandler | undefined)[];
  readonly #advertised: Readonly<Record<ListenerType, readonly AdvertisedApi[]>>;
  readonly #servesOldClients: boolean;

  constructor(handlers: readonly RegisteredHandler[], leniencies: Leniencies) {
    this.#servesOldClients = leniencies.has('old-clients');
    const byKey: (RegisteredHandler | undefined)[] = [];
    for (const handler of handlers) {
      if (byKey[handler.apiKey] !== undefined) throw new RangeError(`two handlers for ${handler.name}`);
      byKey[handler.apiKey] = handler;
    }
    this.#handlers = byKey;
    this.#advertised = { broker: this.#advertise('broker'), controller: this.#advertise('controller') };
  }

  /** The handler of an API key on a type of listener; undefined when there is none. */
  lookup(apiKey: number, listenerType: ListenerType): RegisteredHandler | undefined {
    const handler = this.#handlers[apiKey];
    return handler?.listeners.includes(listenerType) === true ? handler : undefined;
  }

  /** The entries of the ApiVersions response on a type of listener, sorted by key. */
  advertised(listenerType: ListenerType): readonly AdvertisedApi[] {
    return this.#advertised[listenerType];
  }

  /** True for a version that Kafka 4 has removed, and that this type of listener serves. No old client connects to a controller. */
  servesRemovedVersion({ apiKey, versions }: RegisteredHandler, version: number, listenerType: ListenerType): boolean {
    const isRemoved = version < versions.min && version >= 0 && APIS_WITH_REMOVED_VERSIONS.has(apiKey);
    return isRemoved && this.#servesOldClients && listenerType === 'broker';
  }

  #advertise(listenerType: ListenerType): AdvertisedApi[] {
    return this.#handlers.flatMap((handler) => {
      if (handler === undefined || !handler.listeners.includes(listenerType)) return [];
      const { min, max } = handler.advertisedVersions;
      const minVersion = this.servesRemovedVersion(handler, 0, listenerType) ? 0 : min;
      return [{ apiKey: handler.apiKey, minVersion, maxVersion: max }];
    });
  }
}

/** Serves a request. `reader` holds the whole frame, and is positioned at the body. */
export type ServeRequest = (
  handler: RegisteredHandler,
  services: BrokerServices,
  reader: Reader,
  context: RequestContext,
  sink: ResponseSink,
) => void;

export const serveRequest: ServeRequest = (handler, services, reader, context, sink) => {
  if (handler.isForwardedVerbatim && context.listener.type === 'broker') {
    forwardToController(handler, services, reader.buffer, reader, context, sink);
  } else handler.serve(services, reader, context, sink);
};

/** Reads request frames and calls their handlers. */
export class Dispatcher {
  /** Fault injection replaces this function while it is active. */
  serve: ServeRequest = serveRequest;
  readonly #table: DispatchTable;
  readonly #services: BrokerServices;

  constructor(table: DispatchTable, services: BrokerServices) {
    this.#table = table;
    this.#services = services;
  }

  /**
   * Handles one frame. Throws KafkaError INVALID_REQUEST or UNSUPPORTED_VERSION when this listener does not support the
   * request. Like in Kafka, the connection is then closed without a response. An unknown version of ApiVersions is the
   * exception: its response contains the supported versions (KIP-511).
   */
  readonly handleFrame = (
    frame: Buffer,
    connection: ConnectionInfo,
    sink: ResponseSink,
    channel: PeerChannel,
  ): void => {
    const reader = requestReader(this.#services, frame);
    const header = readRequestHeader(reader);
    const { diagnostics } = this.#services;
    const handler = this.#table.lookup(header.apiKey, connection.listener.type);
    if (handler === undefined) {
      const reason = `the ${connection.listener.name} listener serves no request with key ${header.apiKey}`;
      if (connection.requestCount > 0)
        diagnostics.onClientProblem({
          kind: 'connection-closed',
          client: connection,
          clientId: header.clientId ?? '',
          describe: () => `is disconnected, because ${reason}`,
          subject: { reason },
        });
      throw new KafkaError('INVALID_REQUEST', reason);
    }
    if (this.#table.servesRemovedVersion(handler, header.apiVersion, connection.listener.type)) {
      reportRemovedVersion(this.#services, handler.name, header, connection, false);
    } else if (!includesVersion(handler.versions, header.apiVersion)) {
      if (header.apiVersion >= 0 && header.apiVersion < handler.versions.min) {
        reportRemovedVersion(this.#services, handler.name, header, connection, true);
        throw new ReportedProblemError('UNSUPPORTED_VERSION');
      }
      const text =
        header.apiKey === API_VERSIONS_KEY ? undefined : `${handler.name} has no version ${header.apiVersion}`;
      const error = new KafkaError('UNSUPPORTED_VERSION', text);
      diagnostics.onDisconnect(handler.name, header.clientId ?? '', connection, error);
      if (header.apiKey !== API_VERSIONS_KEY) throw error;
      sink.send(unsupportedApiVersions(handler, header));
      return;
    }
    connection.requestCount++;
    if (!connection.isPastBootstrap) {
      connection.isPastBootstrap = !handler.isBootstrap;
      connection.clientId = header.clientId ?? '';
    }
    if (handler.isFlexible(header.apiVersion)) skipTags(reader);
    const context = new DispatchContext(
      this.#services,
      handler,
      header,
      connection,
      frame.length,
      this.#services.clock.monotonicMs(),
      channel,
    );
    const reportingSink = new ReportingSink(this.#services, handler.response, context, sink);
    try {
      if (connection.saslSession?.state === 'failed') {
        handler.decode(reader, context).reject(this.#services, illegalSaslStateError(handler), reportingSink);
      } else this.serve(handler, this.#services, reader, context, reportingSink);
    } catch (error) {
      if (error instanceof KafkaError) diagnostics.onDisconnect(handler.name, context.clientId, connection, error);
      throw error;
    }
    context.quotaMeter?.pause();
  };

  /**
   * Handles a request from an Envelope. Throws KafkaError INVALID_REQUEST or UNSUPPORTED_VERSION when such a request
   * cannot be forwarded.
   */
  readonly handleForwarded: BrokerServices['dispatch']['handleForwarded'] = (frame, client, envelope, sink) => {
    const reader = requestReader(this.#services, frame);
    const header = readRequestHeader(reader);
    const handler = this.#table.lookup(header.apiKey, 'controller');
    if (handler?.forwarded !== true) {
      throw new KafkaError('INVALID_REQUEST', `a request with key ${header.apiKey} is not forwarded`);
    }
    if (!includesVersion(handler.versions, header.apiVersion)) {
      throw new KafkaError('UNSUPPORTED_VERSION', `${handler.name} has no version ${header.apiVersion}`);
    }
    if (handler.isFlexible(header.apiVersion)) skipTags(reader);
    const { connection, receivedAtMs, channel } = envelope;
    const context = new DispatchContext(
      this.#services,
      handler,
      header,
      connection,
      frame.length,
      receivedAtMs,
      channel,
      client,
    );
    handler.serve(this.#services, reader, context, sink);
    context.quotaMeter?.pause();
  };
}

function illegalSaslStateError({ name }: RegisteredHandler): KafkaError {
  const type = name.replaceAll(/(?<=.)[A-Z]/g, '_$&').toUpperCase();
  return new KafkaError('ILLEGAL_SASL_STATE', `Unexpected Kafka request of type ${type} during SASL authentication.`);
}

// The response has version 0, because every client can read that version.
function unsupportedApiVersions(handler: RegisteredHandler, header: RequestHeader): Uint8Array[] {
  const { min, max } = handler.advertisedVersions;
  return encodeResponse(apiVersionsResponse, 0, header.correlationId, {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: API_VERSIONS_KEY, minVersion: min, maxVersion: max }],
  });
}

class DispatchContext implements RequestContext {
  readonly header: RequestHeader;
  readonly connection: ConnectionInfo;
  readonly requestSizeBytes: number;
  readonly receivedAtMs: number;
  readonly channel: PeerChannel;
  readonly access: Access;
  readonly quotaMeter: RequestMeter | undefined;
  body: object | undefined;
  denials?: Map<string, string>;
  readonly #client: ForwardedClient | undefined;

  constructor(
    services: BrokerServices,
    handler: RegisteredHandler,
    header: RequestHeader,
    connection: ConnectionInfo,
    requestSizeBytes: number,
    receivedAtMs: number,
    channel: PeerChannel,
    client?: ForwardedClient,
  ) {
    this.#client = client;
    this.header = header;
    this.connection = connection;
    this.requestSizeBytes = requestSizeBytes;
    this.receivedAtMs = receivedAtMs;
    this.channel = channel;
    this.quotaMeter = quotaMeterOf(services, this);
    const { authorizer } = services.security;
    this.access =
      authorizer === undefined
        ? new Access(ALL_PERMISSIONS, handler.declaredOperations)
        : new Access(
            authorizer.permissionsOf(this.principal, this.#clientAddress),
            handler.declaredOperations,
            (operation, resourceType, name) =>
              this.#reportDenial(services, handler.name, {
                principal: formatPrincipal(this.principal),
                operation,
                resourceType,
                name,
              }),
          );
  }

  /** Logs an authorization failure and records it for the doctor. */
  #reportDenial({ diagnostics, monitoring }: BrokerServices, api: string, denied: DeniedPermission): void {
    this.denials ??= new Map();
    this.denials.set(denied.name, formatDenial(denied));
    const client = { ...this.connection, remoteAddress: this.#clientAddress };
    diagnostics.onClientProblem(denialReport(monitoring.loggers.of('authorizer'), client, this.clientId, api, denied));
  }

  get apiVersion(): number {
    return this.header.apiVersion;
  }

  get clientId(): string {
    return this.header.clientId ?? '';
  }

  get clientHost(): string {
    return `/${this.#clientAddress}`;
  }

  get #clientAddress(): string {
    return this.#client?.clientAddress ?? this.connection.remoteAddress;
  }

  get principal(): KafkaPrincipal {
    return this.#client?.principal ?? this.connection.principal;
  }

  get isForwarded(): boolean {
    return this.#client !== undefined;
  }

  get listener() {
    return this.connection.listener;
  }
}
