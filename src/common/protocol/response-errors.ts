import type { Uuid } from '../base/uuid.ts';
import { ErrorCode, errorNameOf } from './error-codes.ts';

/** Errors that are normal for a client. */
const EXPECTED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.REBALANCE_IN_PROGRESS,
]);
/** The maximum number of errors to collect. A response may have one for each of many partitions. */
const MAX_ERRORS = 5;

/**
 * The errors in a decoded response, each with the name of its topic, group or partition: `UNKNOWN_TOPIC_OR_PARTITION
 * (orders-0)`. Long lists are truncated.
 */
export function errorsIn(response: unknown, topicNameOf: TopicNameResolver = () => undefined): string[] {
  const errors = new Set<string>();
  findErrors(response, '', errors, topicNameOf);
  return [...errors];
}

/** Finds the name of a topic by its id; newer responses have only ids. */
export type TopicNameResolver = (topicId: Uuid) => string | undefined;

/** Collects the errors in a response, with the names of their topics, groups or partitions. */
function findErrors(value: unknown, parentLabel: string, found: Set<string>, topicNameOf: TopicNameResolver): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || found.size >= MAX_ERRORS) return;
  if (Array.isArray(value)) {
    for (const item of value) findErrors(item, parentLabel, found, topicNameOf);
    return;
  }
  const fields = value as Readonly<Record<string, unknown>>;
  const { topicId } = fields;
  const name =
    (typeof topicId === 'string' ? topicNameOf(topicId) : undefined) ??
    fields['name'] ??
    fields['topic'] ??
    fields['topicName'] ??
    fields['groupId'];
  const partition = fields['partitionIndex'] ?? fields['partition'] ?? fields['index'];
  const label = [parentLabel, typeof name === 'string' ? name : '', typeof partition === 'number' ? partition : '']
    .filter((part) => part !== '')
    .join('-');
  const code = fields['errorCode'];
  if (typeof code === 'number' && !EXPECTED_ERRORS.has(code)) {
    found.add(`${errorNameOf(code)}${label === '' ? '' : ` (${label})`}`);
  }
  for (const inner of Object.values(fields)) findErrors(inner, label, found, topicNameOf);
}
