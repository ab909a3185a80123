import type { RequestHeader } from '../../../common/protocol/header.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import type { RequestMeter } from '../../../common/security/quotas/request-meter.ts';
import type { ConnectionInfo, ListenerInfo, PeerChannel } from '../listeners/connection-info.ts';
import type { Access } from './permissions.ts';

/** The client that sent a forwarded request. */
export interface ForwardedClient {
  readonly principal: KafkaPrincipal;
  /** The client's IP address. */
  readonly clientAddress: string;
}

/** The context of a request: everything except its body. */
export interface RequestContext {
  readonly header: RequestHeader;
  /** The version of the request and its response, the same as header.apiVersion. */
  readonly apiVersion: number;
  /** The client id; empty when the client sent none. */
  readonly clientId: string;
  /** The client's address in the form that group members show: `/127.0.0.1`. */
  readonly clientHost: string;
  readonly connection: ConnectionInfo;
  readonly listener: ListenerInfo;
  readonly principal: KafkaPrincipal;
  /** The permissions of the principal. */
  readonly access: Access;
  /** Charges the request to the quotas of its client; undefined while there are none. */
  readonly quotaMeter?: RequestMeter | undefined;
  /** True when a broker forwarded the request in an Envelope; `connection` is then the broker's connection. */
  readonly isForwarded: boolean;
  readonly requestSizeBytes: number;
  /** The monotonic time at which the request was read. */
  readonly receivedAtMs: number;
  /** The client's channel, to detect a disconnect or to mute it. */
  readonly channel: PeerChannel;
  /** The decoded request, for the first-batch guard and the diagnostics. */
  body?: object | undefined;
  /** Descriptions of the permissions that the request lacks, by resource name. */
  denials?: Map<string, string>;
  /** The error codes that faults inject into the response. */
  injectedCodes?: readonly number[];
  /**
   * The injected error code for a partition of a fetch or an acknowledgement. Only set when a fault matches the
   * request.
   */
  injectedErrorOf?: (topic: string, partition: number) => number | undefined;
}
