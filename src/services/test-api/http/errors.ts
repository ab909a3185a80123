import { KafkaError } from '../../../common/base/kafka-error.ts';
import { type HttpResult, statusOf } from '../../../http/route.ts';
import { ClusterError } from '../../../local/cluster/layout.ts';
import { StreamedList } from '../streamed-list.ts';

export const HTTP_STATUS_BY_ERROR: Readonly<Record<string, number>> = {
  INVALID_REQUEST: 400,
  INVALID_RECORD: 400,
  INVALID_CONFIG: 400,
  INVALID_PARTITIONS: 400,
  INVALID_REPLICATION_FACTOR: 400,
  INVALID_TOPIC_EXCEPTION: 400,
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  GROUP_ID_NOT_FOUND: 404,
  UNKNOWN_MEMBER_ID: 404,
  TRANSACTIONAL_ID_NOT_FOUND: 404,
  RESOURCE_NOT_FOUND: 404,
  REQUEST_TIMED_OUT: 408,
  TOPIC_ALREADY_EXISTS: 409,
  NON_EMPTY_GROUP: 409,
  BROKER_NOT_AVAILABLE: 503,
};
const ERROR_BY_HTTP_STATUS: Readonly<Record<number, string>> = { 403: 'POLICY_VIOLATION', 413: 'MESSAGE_TOO_LARGE' };
const UNEXPECTED = {
  error_code: 500,
  errorName: 'UNKNOWN_SERVER_ERROR',
  message: 'unexpected error; see the broker log',
};

/** The HTTP response for an error; undefined for an unexpected one. */
function errorResponseOf(error: unknown): { status: number; json: object } | undefined {
  if (!(error instanceof Error)) return undefined;
  const defaultStatus = error instanceof ClusterError ? 422 : statusOf(error);
  if (defaultStatus === undefined) return undefined;
  const errorName =
    error instanceof KafkaError ? error.errorName : (ERROR_BY_HTTP_STATUS[defaultStatus] ?? 'INVALID_REQUEST');
  const status = error instanceof KafkaError ? (HTTP_STATUS_BY_ERROR[errorName] ?? defaultStatus) : defaultStatus;
  return {
    status,
    json: {
      error_code: status,
      errorName,
      message: error.message,
      ...('outcome' in error && { outcome: error.outcome }),
    },
  };
}

/**
 * Ends a streamed response that failed. The JSON array before it stays unclosed, so no parser accepts the response as
 * complete.
 */
function errorTrailer(error: unknown): string {
  return `\n${JSON.stringify(errorResponseOf(error)?.json ?? UNEXPECTED)}\n`;
}

/** Responds with the handler's result as JSON, or with the error that it throws. */
export async function toHttpResult(handler: () => Promise<unknown>): Promise<HttpResult> {
  try {
    const result = await handler();
    if (!(result instanceof StreamedList)) return { json: result };
    return result.buffered === undefined
      ? { jsonChunks: result.jsonChunks(), errorTrailer }
      : { json: result.buffered };
  } catch (error) {
    const failure = errorResponseOf(error);
    if (failure === undefined) throw error;
    return failure;
  }
}
