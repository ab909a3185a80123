import { KafkaError } from '../../common/base/kafka-error.ts';
import { ErrorCode, errorCodeOf } from '../../common/protocol/error-codes.ts';

const TOO_LARGE: ReadonlySet<string> = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'INVALID_FETCH_SIZE']);

/** Translates the error of a failed write into the error that the client gets, as Kafka's coordinators do. */
export function coordinatorError(error: KafkaError): KafkaError {
  switch (error.errorName) {
    case 'UNKNOWN_TOPIC_OR_PARTITION':
    case 'NOT_ENOUGH_REPLICAS':
    case 'REQUEST_TIMED_OUT':
      return new KafkaError('COORDINATOR_NOT_AVAILABLE');
    case 'NOT_LEADER_OR_FOLLOWER':
    case 'KAFKA_STORAGE_ERROR':
      return new KafkaError('NOT_COORDINATOR');
    default:
      return TOO_LARGE.has(error.errorName) ? new KafkaError('UNKNOWN_SERVER_ERROR') : error;
  }
}

/** The error code for an offset commit. Its clients have an error for records that are too large, which Kafka 4 does not send. */
export function commitErrorCode(error: KafkaError, isLenient: boolean): number {
  if (isLenient && TOO_LARGE.has(error.errorName)) return ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
  return coordinatorErrorCode(error);
}

/** The error code for requests other than offset commits; 0 when there is no error. See {@link coordinatorError}. */
export function coordinatorErrorCode(error: KafkaError | undefined): number {
  return error === undefined ? 0 : errorCodeOf(coordinatorError(error));
}
