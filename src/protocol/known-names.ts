/** Resolves user-supplied API and error names. */
import { KafkaError } from '../base/kafka-error.ts';
import { Lazy } from '../base/lazy.ts';
import { similarName } from '../base/text/closest.ts';
import { ErrorCode, type ErrorName, errorInfo, errorNameOf } from './error-codes.ts';

const MAX_SHOWN_LENGTH = 200;
const MAX_HINTS = 3;

/** The names that Kafka has had before, or that librdkafka, kafkajs, sarama, kafka-go and kafka-python have chosen. */
const OTHER_NAMES: { readonly [Name in ErrorName]?: readonly string[] } = {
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
const ERROR_OF_LIBRDKAFKA = /^(?:(?:RD_KAFKA_RESP_)?ERR_)?_[A-Z]|^-(?:1\d\d|200)$/;

const plain = (name: string): string => name.replaceAll(/[-_ ]/g, '').toLowerCase();

/** Removes the prefixes and suffixes of clients: `RD_KAFKA_RESP_ERR_X`, `ErrX`, `XError`, `XException`. */
const plainError = (name: string): string =>
  plain(name)
    .replace(/^(?:rdkafkaresp)?err/, '')
    .replace(/(?:code)?(?:exception)?(?:error)?$/, '');

const errorsByPlainName = new Lazy(() => {
  const entries = (Object.keys(ErrorCode) as ErrorName[]).flatMap((name) =>
    [name, errorInfo(name).exception ?? name, ...(OTHER_NAMES[name] ?? [])].map(
      (it) => [plainError(it), name] as const,
    ),
  );
  return new Map(entries);
});

/** The names with the input as a prefix, or else the closest match. Empty when the input is too ambiguous. */
function meantNames(word: string, byPlainName: ReadonlyMap<string, string>): string[] {
  const exact = byPlainName.get(word);
  if (exact !== undefined) return [exact];
  const longer = new Set([...byPlainName].flatMap(([other, name]) => (other.startsWith(word) ? name : [])));
  if (longer.size > 0) return longer.size > MAX_HINTS ? [] : [...longer];
  const similar = byPlainName.get(similarName(word, byPlainName.keys()) ?? '');
  return similar === undefined ? [] : [similar];
}

function refuse(what: string, received: string, hint: string): never {
  const name = JSON.stringify(received.slice(0, MAX_SHOWN_LENGTH));
  throw new KafkaError('INVALID_REQUEST', `Kafka has no ${what} ${name}${hint}`);
}

const hintAt = (names: readonly string[]): string => (names.length > 0 ? `; did you mean ${names.join(' or ')}?` : '');

/** Throws KafkaError INVALID_REQUEST for a name of an API that a user has misspelled. */
export function checkApiName(received: string, known: readonly string[]): void {
  if (known.includes(received)) return;
  const text = String(received);
  refuse('API', text, hintAt(meantNames(plain(text), new Map(known.map((name) => [plain(name), name])))));
}

/**
 * Kafka's current name for an error given by code, or by a name that a client prints. Throws KafkaError
 * INVALID_REQUEST.
 */
export function presentErrorName(received: string | number): ErrorName {
  const text = String(received);
  const isCode = /^-?\d+$/.test(text);
  // The name may be qualified, as in org.apache.kafka.common.errors.TimeoutException.
  const name = text.slice(Math.max(text.lastIndexOf('.'), text.lastIndexOf(':')) + 1);
  if (ERROR_OF_LIBRDKAFKA.test(name)) {
    refuse(
      'error',
      text,
      '; librdkafka makes such errors itself, for example after a disconnect, a silence or a delay',
    );
  }
  if (isCode) {
    const found = errorNameOf(Number(text));
    return ErrorCode[found] === Number(text) ? found : refuse('error with the code', text, '');
  }
  const known = errorsByPlainName.get();
  return known.get(plainError(name)) ?? refuse('error', text, hintAt(meantNames(plainError(name), known)));
}
