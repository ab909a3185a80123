/** The reasons why a view could not read a value. Such a value is unknown, and must not look empty. */

import { KafkaError } from '../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';
import type { InitialMetadata } from './unresponsive-brokers.ts';

/** The reason for each part of a topic or group that could not be read. */
export type Unavailable<Part extends string> = Readonly<Partial<Record<Part, string>>>;

/** The field `unavailable` with the parts that have a reason; no field when all was read. */
export function unavailableField<Part extends string>(
  reasons: Record<Part, string | undefined>,
): { unavailable?: Unavailable<Part> } {
  const entries = Object.entries(reasons).filter(([, reason]) => reason !== undefined);
  return entries.length === 0 ? {} : { unavailable: Object.fromEntries(entries) as Unavailable<Part> };
}

/** @param permission such as `DescribeConfigs on the topic` */
export function missingPermission(permission: string): string {
  return `missing permission: ${permission}`;
}

const TIMED_OUT = 'no response in time (raise default.api.timeout.ms)';

/** Names the missing permission of an authorization failure, and keeps the broker's message of any other error. */
export function reasonOf(error: Error, operation = 'Describe'): string {
  if (!(error instanceof KafkaError)) return error.message;
  const { errorName, message, cause } = error;
  const [, resource] = /^(\w+)_AUTHORIZATION_FAILED$/.exec(errorName) ?? [];
  if (resource !== undefined) return missingPermission(`${operation} on the ${resource.toLowerCase()}`);
  // A retriable error ends as a timeout, whose cause is the broker's last response.
  if (errorName === 'REQUEST_TIMED_OUT') return cause instanceof KafkaError ? reasonOf(cause, operation) : TIMED_OUT;
  return message === '' ? errorName : `${message.replace(/\.$/, '')} (${errorName})`;
}

/** The reason why the offsets of a partition are missing; undefined when they were read, or the partition does not exist. */
export function missingOffsetsReason(
  { topic, partition }: TopicPartition,
  result: unknown,
  { topics }: InitialMetadata,
  unresponsive: ReadonlySet<number>,
): string | undefined {
  if (result instanceof KafkaError) return reasonOf(result);
  const leader = topics.get(topic)?.partitions[partition]?.leader;
  if (result !== undefined || leader === undefined) return undefined;
  if (leader < 0) return 'a partition has no leader';
  return unresponsive.has(leader) ? `broker ${leader} does not answer` : undefined;
}
