/** The error responses that healthy clients get, and for how long. `ottla doctor` reports any other error response. */

import { isOttlaClient } from '../base/client-ids.ts';
import { isNamedLikeStreamsTopic } from '../base/internal-topics.ts';
import type { ErrorName } from './error-codes.ts';

/** Context of a rejected request that its error code does not show. */
export type RejectionContext =
  /** An internal client: another node, or a part of ottla that monitors or controls a broker. */
  | 'own'
  /** A fault rule has injected the error. */
  | 'fault'
  /** The request has validateOnly set. */
  | 'dry-run'
  /**
   * Stale client state: a snapshot restore or a reset of the broker has deleted state that a connected client still
   * uses.
   */
  | 'leftover'
  /** A bulk Metadata request for many topics, as admin tools send. */
  | 'survey'
  /** The request asks for the metadata of a topic, and lets the broker create it. */
  | 'auto-creation'
  /** The heartbeat is the first one of a member. */
  | 'join'
  /** The batch has several records, and its producer is one that splits a batch which is too large. */
  | 'divisible'
  /** The producer writes to a partition that its topic does not have. */
  | 'no-partition'
  /** The producer uses acks=0, so it gets no error response. */
  | 'unanswered'
  /** The producer is fenced because its transaction was open for too long. */
  | 'timed-out'
  /** The broker has closed the connection instead of a response. */
  | 'closed';

export interface RequestRejection {
  readonly api: string;
  readonly error: ErrorName;
  readonly clientId: string;
  readonly topic: string | null;
  /** The context of the rejection; null when there is no special one. */
  readonly circumstance: RejectionContext | null;
}

/** A rejection is expected until it has occurred more than `times` times in a row, and has lasted for `forMs`. */
export interface Tolerance {
  readonly times: number;
  readonly forMs: number;
}

interface Row {
  readonly errors?: readonly ErrorName[];
  readonly apis?: RegExp;
  readonly when?: (rejection: RequestRejection) => boolean;
  /** null when the rejection is never expected. */
  readonly tolerance: Tolerance | null;
}

/** Two rejections that are further apart do not count as consecutive. */
export const MAX_STREAK_GAP_MS = 60_000;
export const REJECTION_RETENTION_MS = 300_000;

export const UNLIMITED_TOLERANCE: Tolerance = { times: Number.POSITIVE_INFINITY, forMs: Number.POSITIVE_INFINITY };
/** The tolerance for an interactive command. It does not apply to an application, which stays connected or has its library's client id. */
export const INTERACTIVE_COMMAND_TOLERANCE: Tolerance = { times: 4, forMs: 0 };
/**
 * The tolerance for the errors of a failover. Their retries usually succeed on another broker, so only frequent retries
 * count.
 */
export const FAILOVER_TOLERANCE: Tolerance = { times: 5, forMs: 30_000 };
const tolerateSeconds = (count: number): Tolerance => ({ times: 2, forMs: count * 1000 });

/** A producer gets these when another one has taken its transactional id, or its transaction has timed out. */
export const PRODUCER_FENCED_ERRORS: readonly ErrorName[] = [
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
];
export const UNKNOWN_TOPIC_ERRORS: readonly ErrorName[] = [
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'INCONSISTENT_TOPIC_ID',
];
/** A member gets these when its group has rebalanced without it. */
export const LOST_MEMBERSHIP_ERRORS: readonly ErrorName[] = [
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_MEMBER_EPOCH',
  'STALE_MEMBER_EPOCH',
  'GROUP_ID_NOT_FOUND',
];
export const SEQUENCE_ERRORS: readonly ErrorName[] = [
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'DUPLICATE_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
];

const ALWAYS_EXPECTED: ReadonlySet<RejectionContext | null> = new Set(['own', 'fault', 'dry-run', 'leftover'] as const);
const NEVER_EXPECTED: ReadonlySet<RejectionContext | null> = new Set([
  'no-partition',
  'unanswered',
  'timed-out',
  'closed',
] as const);
const READ_ONLY_APIS = /^(?:Describe|List(?!Offsets))|Describe$/;
const MUTATING_APIS =
  /^(?:Create|Delete|Alter|Incremental|Elect|Update|Unregister|Renew|Expire)|RaftVoter$|^OffsetDelete$/;
/** Kafka Streams gives these ids to its clients (ClientUtils). */
const STREAMS_CLIENT_ID = /-(?:StreamThread|StateUpdater)-\d|-admin$/;

/** The first matching row applies. */
const TABLE: readonly Row[] = [
  { when: ({ circumstance }) => ALWAYS_EXPECTED.has(circumstance), tolerance: UNLIMITED_TOLERANCE },

  // Clients negotiate versions and telemetry by trial and error.
  { apis: /^ApiVersions$/, errors: ['UNSUPPORTED_VERSION', 'REBOOTSTRAP_REQUIRED'], tolerance: UNLIMITED_TOLERANCE },
  {
    apis: /Telemetry/,
    errors: ['UNKNOWN_SUBSCRIPTION_ID', 'THROTTLING_QUOTA_EXCEEDED'],
    tolerance: UNLIMITED_TOLERANCE,
  },
  // The work of these requests is lost, whatever the code is.
  { when: ({ circumstance }) => NEVER_EXPECTED.has(circumstance), tolerance: null },
  // The authentication rules report these in more detail.
  {
    errors: ['SASL_AUTHENTICATION_FAILED', 'UNSUPPORTED_SASL_MECHANISM', 'ILLEGAL_SASL_STATE'],
    tolerance: UNLIMITED_TOLERANCE,
  },
  // Another part of the same response has the cause.
  { errors: ['OPERATION_NOT_ATTEMPTED'], tolerance: UNLIMITED_TOLERANCE },

  // "Not found" is a valid result of a query, and "already exists" of a change that an application makes at each start.
  {
    when: ({ api }) => READ_ONLY_APIS.test(api) || /Delete|^OffsetFetch$|^LeaveGroup$/.test(api),
    errors: [
      ...UNKNOWN_TOPIC_ERRORS,
      'GROUP_ID_NOT_FOUND',
      'UNKNOWN_MEMBER_ID',
      'TRANSACTIONAL_ID_NOT_FOUND',
      'RESOURCE_NOT_FOUND',
    ],
    tolerance: UNLIMITED_TOLERANCE,
  },
  {
    apis: READ_ONLY_APIS,
    errors: [
      'UNSUPPORTED_VERSION',
      'SECURITY_DISABLED',
      'DELEGATION_TOKEN_AUTH_DISABLED',
      'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
    ],
    tolerance: UNLIMITED_TOLERANCE,
  },
  {
    errors: ['TOPIC_ALREADY_EXISTS', 'ELECTION_NOT_NEEDED', 'NO_REASSIGNMENT_IN_PROGRESS'],
    tolerance: UNLIMITED_TOLERANCE,
  },
  { apis: /^CreatePartitions$/, errors: ['INVALID_PARTITIONS'], tolerance: UNLIMITED_TOLERANCE },

  // A client may request a topic's metadata before it is created. ottla's commands report that themselves.
  {
    apis: /^Metadata$/,
    errors: UNKNOWN_TOPIC_ERRORS,
    when: ({ clientId }) => isOttlaClient(clientId),
    tolerance: UNLIMITED_TOLERANCE,
  },
  {
    errors: UNKNOWN_TOPIC_ERRORS,
    when: ({ topic, clientId, circumstance }) =>
      circumstance === 'survey' || (isNamedLikeStreamsTopic(topic ?? '') && STREAMS_CLIENT_ID.test(clientId)),
    tolerance: tolerateSeconds(60),
  },
  {
    apis: /^Metadata$/,
    errors: ['UNKNOWN_TOPIC_OR_PARTITION'],
    when: ({ circumstance }) => circumstance !== 'auto-creation',
    tolerance: tolerateSeconds(0),
  },
  { apis: MUTATING_APIS, errors: UNKNOWN_TOPIC_ERRORS, tolerance: INTERACTIVE_COMMAND_TOLERANCE },
  { errors: UNKNOWN_TOPIC_ERRORS, tolerance: tolerateSeconds(10) },

  // Leaders and coordinators move. A cluster needs some seconds to notice a dead broker.
  {
    errors: [
      ...(['NOT_LEADER_OR_FOLLOWER', 'LEADER_NOT_AVAILABLE', 'REPLICA_NOT_AVAILABLE', 'BROKER_NOT_AVAILABLE'] as const),
      ...(['FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH', 'OFFSET_NOT_AVAILABLE', 'FENCED_STATE_EPOCH'] as const),
      ...(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_LOAD_IN_PROGRESS', 'NOT_CONTROLLER'] as const),
      ...([
        'NOT_ENOUGH_REPLICAS',
        'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
        'REQUEST_TIMED_OUT',
        'NETWORK_EXCEPTION',
      ] as const),
      ...(['PREFERRED_LEADER_NOT_AVAILABLE', 'REBOOTSTRAP_REQUIRED'] as const),
    ],
    tolerance: FAILOVER_TOLERANCE,
  },
  // A client opens a new session.
  {
    errors: [
      ...(['FETCH_SESSION_ID_NOT_FOUND', 'INVALID_FETCH_SESSION_EPOCH', 'FETCH_SESSION_TOPIC_ID_ERROR'] as const),
      ...(['SHARE_SESSION_NOT_FOUND', 'INVALID_SHARE_SESSION_EPOCH'] as const),
    ],
    tolerance: tolerateSeconds(30),
  },
  // A consumer follows its auto.offset.reset.
  { apis: /^Fetch$/, errors: ['OFFSET_OUT_OF_RANGE'], tolerance: tolerateSeconds(10) },

  // A rebalance may wait for max.poll.interval.ms, which is five minutes by default.
  { errors: ['MEMBER_ID_REQUIRED', 'REBALANCE_IN_PROGRESS'], tolerance: tolerateSeconds(330) },
  // A member joins again, unless the group is of another type.
  { errors: ['GROUP_ID_NOT_FOUND'], when: ({ circumstance }) => circumstance === 'join', tolerance: null },
  { errors: LOST_MEMBERSHIP_ERRORS, when: ({ api }) => !MUTATING_APIS.test(api), tolerance: tolerateSeconds(10) },

  // A producer sends its batches again after one of them has failed, or aborts its transaction.
  { errors: [...SEQUENCE_ERRORS, 'CONCURRENT_TRANSACTIONS', 'TRANSACTION_ABORTABLE'], tolerance: tolerateSeconds(30) },
  // Such a producer sends the records again in smaller batches.
  {
    errors: ['MESSAGE_TOO_LARGE'],
    when: ({ circumstance }) => circumstance === 'divisible',
    tolerance: tolerateSeconds(10),
  },
  // A restarted producer fences its old process. A second fencing of the same id is not normal.
  { errors: PRODUCER_FENCED_ERRORS, tolerance: tolerateSeconds(10) },
  // A transaction may stay open for a minute by default, and a quota makes a client wait.
  { errors: ['UNSTABLE_OFFSET_COMMIT', 'THROTTLING_QUOTA_EXCEEDED'], tolerance: tolerateSeconds(90) },

  // The user sees the error of a mistyped command.
  { when: ({ api }) => READ_ONLY_APIS.test(api) || MUTATING_APIS.test(api), tolerance: INTERACTIVE_COMMAND_TOLERANCE },
];

/** For how long a rejection is expected; null when it never is. */
export function toleranceOf(rejection: RequestRejection): Tolerance | null {
  const matches = ({ errors, apis, when }: Row): boolean =>
    (errors?.includes(rejection.error) ?? true) && (apis?.test(rejection.api) ?? true) && (when?.(rejection) ?? true);
  return TABLE.find(matches)?.tolerance ?? null;
}
