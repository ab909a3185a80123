import type { KafkaError } from '../../../common/base/kafka-error.ts';
import type { MetadataRequest, MetadataResponseInput } from '../../../common/protocol/messages/03-metadata.ts';
import type { MessageSchema } from '../../../common/protocol/schema.ts';
import type { AppendResult } from '../../log/partition-log-types.ts';
import type { ProblemListener } from '../listeners/client-problems.ts';
import type { ConnectionInfo, ResponseDetails } from '../listeners/connection-info.ts';
import type { Partition } from '../partitions/partition.ts';
import type { RequestContext } from './request-context.ts';

/** The records of one partition in a Fetch response. */
export interface SentRecords {
  readonly request: { readonly fetchOffset: number };
  readonly chunks: readonly Buffer[];
  readonly recordsSizeBytes: number;
  /** Only for a message set, which has no batch headers with counts. */
  readonly recordCount?: number | undefined;
  /** The offset after the last whole batch; missing with an error. */
  readonly nextOffset?: number;
}

/**
 * All that the dispatcher and the handlers know of the diagnostics. No function returns a value or throws, so no
 * response depends on them. Buffers are borrowed for the call.
 */
export interface DiagnosticsListener extends ProblemListener {
  /** @param response only its bytes when it comes from a fault or from another controller */
  onResponse(schema: MessageSchema, context: RequestContext, response: ResponseDetails | Uint8Array[]): void;
  /** The connection is closed instead of a response. */
  onDisconnect(api: string, clientId: string, connection: ConnectionInfo, cause: KafkaError): void;
  /** A fault closes the connection of a Produce request. */
  onProduceDropped(context: RequestContext): void;
  /** A fault hits a request with which a consumer finds its position. */
  onPositionBlocked(connection: ConnectionInfo, delayMs: number): void;
  onProduced(context: RequestContext, partition: Partition, result: AppendResult): void;
  /** A Fetch request of a consumer has arrived. */
  onFetch(connection: ConnectionInfo, readsCommitted: boolean): void;
  /** @param isRedirected true when the consumer must fetch from the preferred replica instead */
  onPartitionFetched(connection: ConnectionInfo, partition: Partition, offset: number, isRedirected: boolean): void;
  onRecordsSent(context: RequestContext, partition: Partition, records: SentRecords): void;
  onEndOffsetLookup(clientId: string, partition: Partition, offset: number): void;
  /** @param toCreate the topics that the request creates automatically */
  onMetadata(
    context: RequestContext,
    request: MetadataRequest,
    response: MetadataResponseInput,
    toCreate: readonly string[],
  ): void;
  /** A client is told that this broker is its coordinator, at this address. */
  onCoordinatorFound(context: RequestContext, address: { readonly host: string; readonly port: number }): void;
  onJoinRequest(groupId: string, memberId: string, connection: ConnectionInfo): void;
  /** @param isAccepted true when the heartbeat proves that the member is in the group */
  onHeartbeat(groupId: string, memberId: string, connection: ConnectionInfo, isAccepted: boolean): void;
  /** A client commits offsets without being a member. */
  onStandaloneCommit(groupId: string, connection: ConnectionInfo): void;
  /** Offsets were stored although they do not fit into one batch. */
  onCommitSplit(context: RequestContext, groupId: string): void;
}
