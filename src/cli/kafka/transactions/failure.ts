import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { hasReason } from '../../../common/network/errors.ts';
import type { CommandError } from '../../framework/error.ts';
import { javaMessageOf, rootCauseMessage } from '../../java/errors.ts';
import { logErrorUnlessTerminal } from '../../java/log-line.ts';
import type { SubcommandContext } from '../admin/admin-session.ts';
import { javaFailure } from '../output/failures.ts';

/** Formats a broker's error like Java's admin client. A terminal gets the broker's own message. */
type ErrorFormatter = (error: KafkaError) => string;

/** Client-side errors, which already have Java's message. */
const CLIENT_ERRORS = new Set([
  'REQUEST_TIMED_OUT',
  'NETWORK_EXCEPTION',
  'UNSUPPORTED_VERSION',
  'SASL_AUTHENTICATION_FAILED',
]);

/** The error with which kafka-transactions exits after a failed request. */
export function requestFailure(
  errorPrefix: string,
  error: unknown,
  formatError: ErrorFormatter = javaMessageOf,
): CommandError {
  const text =
    error instanceof KafkaError && !CLIENT_ERRORS.has(error.errorName) ? formatError(error) : javaMessageOf(error);
  const stderr = `${errorPrefix}: ${text}. Enable debug logging for additional detail.\n`;
  return javaFailure(error, { stderr }, hintText`${safeLine(errorPrefix)}: ${rootCauseMessage(error)}`);
}

export function valueOrThrow<T>(errorPrefix: string, result: T | KafkaError, formatError?: ErrorFormatter): T {
  if (result instanceof KafkaError) throw requestFailure(errorPrefix, result, formatError);
  return result;
}

function logHandlerError({ admin, io }: SubcommandContext, handler: string, text: string): void {
  logErrorUnlessTerminal(io, admin.config.logPrefix + text, `org.apache.kafka.clients.admin.internals.${handler}`);
}

const REASONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  DescribeTransactions: {
    TRANSACTIONAL_ID_NOT_FOUND: 'because the ID could not be found',
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'due to authorization failure',
  },
  InitProducerId: {
    CLUSTER_AUTHORIZATION_FAILED: 'due to cluster authorization failure',
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'due to transactional ID authorization failure',
  },
};

export function coordinatorErrorFormatter(api: 'DescribeTransactions' | 'InitProducerId', id: string): ErrorFormatter {
  return (error) =>
    hasReason(error, 'coordinator-lookup-denied')
      ? error.message
      : `${api} request for transactionalId \`${id}\` failed ${REASONS[api]?.[error.errorName] ?? 'due to unexpected error'}`;
}

/** Also logs the error, like Java's admin client. */
export function listErrorFormatter(context: SubcommandContext, brokerId: number): ErrorFormatter {
  return ({ errorName }) => {
    const failed = `request sent to broker ${brokerId} failed`;
    logHandlerError(
      context,
      'ListTransactionsHandler',
      `The \`ListTransactions\` ${failed} because of an unexpected error ${errorName}`,
    );
    return `ListTransactions ${failed} with an unexpected exception`;
  };
}

/** Also logs the error, like Java's admin client. */
export function abortErrorFormatter(
  context: SubcommandContext,
  spec: string,
  coordinatorEpoch: number,
): ErrorFormatter {
  const reasons: Readonly<Record<string, readonly [logged: string, printed: string]>> = {
    CLUSTER_AUTHORIZATION_FAILED: ['cluster authorization', 'due to cluster authorization error'],
    INVALID_PRODUCER_EPOCH: ['due to an invalid producer epoch', 'due an invalid producer epoch'],
    TRANSACTION_COORDINATOR_FENCED: [
      'because the coordinator epoch is fenced',
      `since the provided coordinator epoch ${coordinatorEpoch} has been fenced by the active coordinator`,
    ],
  };
  return ({ errorName, message }) => {
    const [logged, printed] = reasons[errorName] ?? [
      `due to an unexpected error ${errorName}`,
      `due to unexpected error: ${message}`,
    ];
    logHandlerError(
      context,
      'AbortTransactionHandler',
      `WriteTxnMarkers request for abort spec ${spec} failed ${logged}`,
    );
    return `WriteTxnMarkers request with ${spec} failed ${printed}`;
  };
}
