/** Goal: an error is found by its code and by the names that clients print, and a hint is only given when it is no guess. */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { ErrorCode, errorInfo } from '../../../src/common/protocol/error-codes.ts';
import { canonicalErrorName, checkApiName } from '../../../src/common/protocol/known-names.ts';

test("every error is found by Kafka's name, its code and its Java class", () => {
  for (const [name, code] of Object.entries(ErrorCode)) {
    const { exception } = errorInfo(code);
    const forms = [name, code, String(code), exception ?? name, `org.apache.kafka.common.errors.${exception ?? name}`];
    expect(forms.map(canonicalErrorName)).toEqual(forms.map(() => name));
  }
});

test('every name of kafkajs has its code', () => {
  const { errorCodes }: { errorCodes: { type: string; code: number }[] } = createRequire(import.meta.url)(
    'kafkajs/src/protocol/error.js',
  );
  expect(errorCodes.map(({ type }) => ErrorCode[canonicalErrorName(type)])).toEqual(errorCodes.map(({ code }) => code));
});

test.each([
  ['NotLeaderForPartitionException', 6],
  ['RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE', 10],
  ['RdKafka::ERR_UNKNOWN_TOPIC_OR_PART', 3],
  ['KafkaError.TOPIC_EXCEPTION', 17],
  ['sarama.ErrOffsetsLoadInProgress', 14],
  ['ErrStaleControllerEpochCode', 11],
  ['kerr.TransactionalIDAuthorizationFailed', 53],
  ['kafka.errors.GroupCoordinatorNotAvailableError', 15],
  ['UnknownError', -1],
  ['NetworkExceptionError', 13],
])('%s has the code %i', (name, code) => {
  expect(ErrorCode[canonicalErrorName(name)]).toBe(code);
});

test.each([
  ['NOT_ENOUGH_REPLICSA', /did you mean NOT_ENOUGH_REPLICAS\?$/],
  ['UNKNOWN_TOPIC', /did you mean UNKNOWN_TOPIC_OR_PARTITION or UNKNOWN_TOPIC_ID\?$/],
  ['INVALID', /no error "INVALID"$/],
  ['OOPS', /no error "OOPS"$/],
  ['', /no error ""$/],
  [999, /no error with the code "999"$/],
  [6.5, /no error "6.5"$/],
  ['1.6', /no error "1.6"$/],
  ['_TIMED_OUT', /librdkafka makes such errors itself/],
  ['RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC', /librdkafka makes such errors itself/],
  [-185, /librdkafka makes such errors itself/],
])('%j is rejected', (name, message) => {
  expect(() => canonicalErrorName(name)).toThrow(message);
});

test('a wrong API gets a hint only for a misspelling', () => {
  const known = ['Fetch', 'Vote', 'OffsetCommit'];
  expect(() => checkApiName('OFFSET_COMMIT', known)).toThrow(/did you mean OffsetCommit\?$/);
  expect(() => checkApiName('1', known)).toThrow(/no API "1"$/);
});
