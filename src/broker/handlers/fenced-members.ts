import { ErrorCode } from '../../protocol/error-codes.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/** The parts of a group request that identify a static member. */
interface MemberRequest {
  readonly groupId: string;
  /** The `group.instance.id`; null for other members. */
  readonly instanceId: string | null;
}

/** Clients choose these names, and a line break in one would begin a new line of the log. */
function nameText(name: string): string {
  return /^[\w.:-]{1,200}$/.test(name) ? name : JSON.stringify(name.slice(0, 200));
}

/**
 * Notes the response to a static member when it is refused because another process uses its `group.instance.id`
 * (KIP-345).
 */
export function noteFencing(
  { listeners, logger }: BrokerServices,
  { connection, clientId }: RequestContext,
  { groupId, instanceId }: MemberRequest,
  errorCode = 0,
): void {
  const isFenced = errorCode === ErrorCode.FENCED_INSTANCE_ID || errorCode === ErrorCode.UNRELEASED_INSTANCE_ID;
  if (!isFenced || instanceId === null) return;
  const describe = (): string =>
    `is refused by group ${nameText(groupId)}, because another process has the same group.instance.id, ${nameText(instanceId)}`;
  const subject = { group: groupId, instance: instanceId };
  const problem = listeners.problems.note('fenced-member', connection, clientId, describe, subject);
  if (problem.count === 1) logger.warn(problem.sentence);
}
