/** Goal: rejecting very many items of one request is cheap, and all other errors have a stack trace. */
import { expect, test } from 'vitest';
import { KafkaError, withoutStackTraces } from '../../../src/common/base/kafka-error.ts';

test('a KafkaError has a stack trace, but not while a request is handled', () => {
  const errors: Error[] = [];
  const keep = () => errors.push(new KafkaError('INVALID_REQUEST'));
  withoutStackTraces(() => {
    withoutStackTraces(keep);
    keep();
    errors.push(new TypeError('a mistake in the code'));
  });
  expect(() => withoutStackTraces(() => expect(1).toBe(2))).toThrow();
  keep();
  expect(errors.map(({ stack }) => stack?.includes('kafka-error.test'))).toEqual([false, false, true, true]);
});
