import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { LeniencyId } from '../../../common/configs/leniencies.ts';
import type { Operation, ResourceType } from '../../../common/protocol/acls.ts';
import type { Quota } from '../../../common/security/quotas/quota-table.ts';

/** The kinds of problems between a client and a broker that only the broker can see. */
export type ClientProblemKind =
  // A failed TLS handshake, or TLS on only one side.
  | 'tls-client'
  | 'old-client'
  // No SASL authentication on a SASL listener, and SASL on a listener without it.
  | 'missing-login'
  | 'needless-login'
  | 'wrong-mechanism'
  | 'wrong-password'
  // An authorization failure.
  | 'not-allowed'
  | 'other-broker-expected'
  | 'connection-closed'
  | 'throttled'
  // The next batch is larger than the consumer's quota ever allows.
  | 'starved'
  // The client works only because of a leniency, a deviation in which ottla is more tolerant than Kafka.
  | 'relies-on-kindness'
  | 'unreachable-address';

/** A permission that a user lacks. */
export interface DeniedPermission {
  readonly principal: string;
  readonly operation: Operation;
  readonly resourceType: ResourceType;
  readonly name: string;
}

/** The topic, group, quota or permission that a problem is about. */
export interface ProblemSubject {
  readonly topic?: string;
  readonly group?: string;
  /** True when the advertised address works only from this machine. */
  readonly isAddressLocal?: boolean;
  /** The address that was advertised to a client on this machine. */
  readonly advertisedToLocalClient?: { readonly host: string; readonly port: number };
  /** True when a healthy client could behave in the same way. */
  readonly isUncertain?: boolean;
  /** The leniency without which the client would have failed. */
  readonly leniency?: LeniencyId;
  /** The quota that throttles the client. */
  readonly quota?: Quota;
  /** The reason for which a TLS handshake failed. */
  readonly tlsFailure?: string;
  /** Why authentication failed, or why the connection was closed. */
  readonly reason?: string;
  /** The name of the first request that was rejected for {@link denied}. */
  readonly request?: string;
  /** The permission that the client lacks. */
  readonly denied?: DeniedPermission;
}

/** The address and the library of a client, for log lines. */
export interface ClientIdentity {
  readonly remoteAddress: string;
  /** Missing before the first request, and for an HTTP client. */
  readonly clientSoftwareName?: string;
  readonly clientSoftwareVersion?: string;
}

/** One occurrence of a problem. */
export interface ProblemReport {
  readonly kind: ClientProblemKind;
  readonly client: ClientIdentity;
  /** Empty when the client has sent none. */
  readonly clientId: string;
  /** Returns the message text that follows the client's name. Called only for the first occurrence. */
  describe(): string;
  readonly subject?: ProblemSubject;
  /** Without a logger, only the doctor shows the problem. */
  readonly logger?: Logger;
  /** True when the first occurrence is a warning even while many clients have such a problem. */
  readonly isAlwaysLogged?: boolean;
}

/** The part of the diagnostics listener that gets the problems of clients. */
export interface ProblemListener {
  onClientProblem(report: ProblemReport): void;
  /** Called for every request that needs what Kafka 4 has removed. */
  onRemovedFeature(
    logger: Logger,
    client: ClientIdentity & { readonly connectedMs?: number },
    clientId: string,
    feature: RemovedFeature,
  ): void;
}

/** Something that a client does, which Kafka 3.9 accepts and Kafka 4 rejects. */
export interface RemovedFeature {
  /** A client is reported once for each id. */
  readonly id: 'request-version' | 'scram-nonce' | 'topic-config';
  /** True when this broker rejects it too. */
  readonly isRejected?: boolean;
  /** Called at most once for a connection. Example: `sets the topic config x`, `rejects the config`, `Remove it`. */
  describe(): { readonly action: string; readonly onKafka4: string; readonly advice: string };
}

/** Thrown to close a connection without a log line, because its client's problem is logged already. */
export class ReportedProblemError extends KafkaError {}

/** Clients choose their names, so long ones are truncated. */
const MAX_NAME_LENGTH = 100;

export function truncateName(name = ''): string {
  return name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name;
}

/** Formats a client-supplied name for a log line: truncated, quoted, and without line breaks. */
export function quoteName(name: string): string {
  return JSON.stringify(truncateName(name));
}

/** Example: `"User:bob" may not READ topic "orders"`. */
export function formatDenial({ principal, operation, resourceType, name }: DeniedPermission): string {
  const kind = resourceType.toLowerCase().replace('_', ' ');
  return `${quoteName(principal)} may not ${operation} ${resourceType === 'CLUSTER' ? 'the cluster' : `${kind} ${quoteName(name)}`}`;
}

/** The report that a request was rejected for a missing permission. */
export function denialReport(
  logger: Logger,
  client: ClientIdentity,
  clientId: string,
  request: string,
  denied: DeniedPermission,
): ProblemReport {
  return {
    kind: 'not-allowed',
    client,
    clientId,
    describe: () => `is denied ${request}: ${formatDenial(denied)}`,
    subject: { denied, request },
    logger,
  };
}

/** Example: `client "billing" (librdkafka 2.3.0) at 10.0.0.7`. */
export function formatClient(
  { clientSoftwareName = 'unknown', clientSoftwareVersion, remoteAddress }: ClientIdentity,
  clientId: string,
) {
  const name = clientId === '' ? 'a client' : `client ${quoteName(clientId)}`;
  const software =
    clientSoftwareName === 'unknown'
      ? ''
      : ` (${truncateName(clientSoftwareName)} ${truncateName(clientSoftwareVersion)})`;
  return `${name}${software} at ${remoteAddress}`;
}
