/** Resolves user-supplied API and error names. */
import { KafkaError } from '../base/kafka-error.ts';
import { Lazy } from '../base/lazy.ts';
import { similarName } from '../base/text/closest.ts';
import { ErrorCode, type ErrorName, errorInfo, errorNameOf } from './error-codes.ts';

const MAX_SHOWN_LENGTH = 200;
const MAX_HINTS = 3;

/** The names that Kafka has had before, or that librdkafka, kafkajs, sarama, kafka-go and kafka-python have chosen. */
const ERROR_ALIASES: { readonly [Name in ErrorName]?: readonly string[] } = {
  UNKNOWN_SERVER_ERROR: ['UNKNOWN'],
  NONE: ['NO_ERROR'],
  CORRUPT_MESSAGE: ['INVALID_MESSAGE', 'INVALID_MSG'],
  UNKNOWN_TOPIC_OR_PARTITION: ['UNKNOWN_TOPIC_OR_PART'],
  INVALID_FETCH_SIZE: ['INVALID_MESSAGE_SIZE', 'INVALID_MSG_SIZE', 'INVALID_FETCH_REQUEST'],
  NOT_LEADER_OR_FOLLOWER: ['NOT_LEADER_FOR_PARTITION'],
  MESSAGE_TOO_LARGE: ['MESSAGE_SIZE_TOO_LARGE', 'MSG_SIZE_TOO_LARGE'],
  STALE_CONTROLLER_EPOCH: ['STALE_CTRL_EPOCH'],
  NETWORK_EXCEPTION: ['STALE_LEADER_EPOCH_CODE'],
  COORDINATOR_LOAD_IN_PROGRESS: ['GROUP_LOAD_IN_PROGRESS', 'OFFSETS_LOAD_IN_PROGRESS'],
  COORDINATOR_NOT_AVAILABLE: ['GROUP_COORDINATOR_NOT_AVAILABLE', 'CONSUMER_COORDINATOR_NOT_AVAILABLE'],
  NOT_COORDINATOR: ['NOT_COORDINATOR_FOR_GROUP', 'NOT_COORDINATOR_FOR_CONSUMER'],
  INVALID_TOPIC_EXCEPTION: ['TOPIC_EXCEPTION'],
  RECORD_LIST_TOO_LARGE: ['MESSAGE_SET_SIZE_TOO_LARGE'],
  UNKNOWN_MEMBER_ID: ['UNKNOWN_CONSUMER_ID'],
  INVALID_PARTITIONS: ['INVALID_PARTITION_NUMBER'],
  INVALID_REPLICA_ASSIGNMENT: ['INVALID_REPLICATION_ASSIGNMENT'],
  INVALID_TXN_STATE: ['INVALID_TRANSACTION_STATE'],
  OPERATION_NOT_ATTEMPTED: ['BROKER_AUTHORIZATION_FAILED'],
  FENCED_INSTANCE_ID: ['FENCED_INSTANCED_ID'],
};

/** librdkafka's client-side errors have a leading underscore and codes from -200 to -100. */
const LIBRDKAFKA_LOCAL_ERROR = /^(?:(?:RD_KAFKA_RESP_)?ERR_)?_[A-Z]|^-(?:1\d\d|200)$/;

const normalize = (name: string): string => name.replaceAll(/[-_ ]/g, '').toLowerCase();

/** Removes the prefixes and suffixes of clients: `RD_KAFKA_RESP_ERR_X`, `ErrX`, `XError`, `XException`. */
const normalizeErrorName = (name: string): string =>
  normalize(name)
    .replace(/^(?:rdkafkaresp)?err/, '')
    .replace(/(?:code)?(?:exception)?(?:error)?$/, '');

const errorsByNormalizedName = new Lazy(() => {
  const entries = (Object.keys(ErrorCode) as ErrorName[]).flatMap((name) =>
    [name, errorInfo(name).exception ?? name, ...(ERROR_ALIASES[name] ?? [])].map(
      (it) => [normalizeErrorName(it), name] as const,
    ),
  );
  return new Map(entries);
});

/** The names with the input as a prefix, or else the closest match. Empty when the input is too ambiguous. */
function suggestNames(input: string, byNormalizedName: ReadonlyMap<string, string>): string[] {
  const exact = byNormalizedName.get(input);
  if (exact !== undefined) return [exact];
  const prefixMatches = new Set(
    [...byNormalizedName].flatMap(([other, name]) => (other.startsWith(input) ? name : [])),
  );
  if (prefixMatches.size > 0) return prefixMatches.size > MAX_HINTS ? [] : [...prefixMatches];
  const similar = byNormalizedName.get(similarName(input, byNormalizedName.keys()) ?? '');
  return similar === undefined ? [] : [similar];
}

function throwUnknownName(kind: string, received: string, hint: string): never {
  const name = JSON.stringify(received.slice(0, MAX_SHOWN_LENGTH));
  throw new KafkaError('INVALID_REQUEST', `Kafka has no ${kind} ${name}${hint}`);
}

const didYouMean = (names: readonly string[]): string =>
  names.length > 0 ? `; did you mean ${names.join(' or ')}?` : '';

/** Throws KafkaError INVALID_REQUEST for a name of an API that a user has misspelled. */
export function checkApiName(received: string, known: readonly string[]): void {
  if (known.includes(received)) return;
  const text = String(received);
  throwUnknownName(
    'API',
    text,
    didYouMean(suggestNames(normalize(text), new Map(known.map((name) => [normalize(name), name])))),
  );
}

/**
 * Kafka's current name for an error given by code, or by a name that a client prints. Throws KafkaError
 * INVALID_REQUEST.
 */
export function canonicalErrorName(received: string | number): ErrorName {
  const text = String(received);
  const isCode = /^-?\d+$/.test(text);
  // The name may be qualified, as in org.apache.kafka.common.errors.TimeoutException.
  const name = text.slice(Math.max(text.lastIndexOf('.'), text.lastIndexOf(':')) + 1);
  if (LIBRDKAFKA_LOCAL_ERROR.test(name)) {
    throwUnknownName(
      'error',
      text,
      '; librdkafka makes such errors itself, for example after a disconnect, a silence or a delay',
    );
  }
  if (isCode) {
    const found = errorNameOf(Number(text));
    return ErrorCode[found] === Number(text) ? found : throwUnknownName('error with the code', text, '');
  }
  const known = errorsByNormalizedName.get();
  return (
    known.get(normalizeErrorName(name)) ??
    throwUnknownName('error', text, didYouMean(suggestNames(normalizeErrorName(name), known)))
  );
}
