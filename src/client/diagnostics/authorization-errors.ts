/** The errors that Kafka's producers and consumers throw for a missing permission. They name the topic or the group. */

import { KafkaError } from '../../common/base/kafka-error.ts';
import { namedError } from '../../common/network/errors.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';

export function isAuthorizationError(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.errorName.endsWith('_AUTHORIZATION_FAILED');
}

export function topicAuthorizationError(topics: readonly (string | null)[]): KafkaError {
  return namedError('TOPIC_AUTHORIZATION_FAILED', `Not authorized to access topics: [${topics.join(', ')}]`);
}

/** Adds the name of the topic to TOPIC_AUTHORIZATION_FAILED. Returns other errors unchanged. */
export function withDeniedTopic(error: KafkaError, topic: string): KafkaError {
  return error.errorName === 'TOPIC_AUTHORIZATION_FAILED' ? topicAuthorizationError([topic]) : error;
}

/** Adds the name of the group to GROUP_AUTHORIZATION_FAILED. Returns other errors unchanged. */
export function withDeniedGroup(error: KafkaError, groupId: string): KafkaError {
  if (error.errorName !== 'GROUP_AUTHORIZATION_FAILED') return error;
  return namedError(error.errorName, `Not authorized to access group: ${groupId}`);
}

/** Throws when a Metadata response denies topics. */
export function checkTopicsAllowed(metadata: {
  readonly topics: readonly { readonly name: string | null; readonly errorCode: number }[];
}): void {
  const denied = metadata.topics.filter(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  if (denied.length > 0) throw topicAuthorizationError(denied.map(({ name }) => name));
}
