import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/** Records the heartbeat of a member of any type of group. A negative epoch means that the member is leaving. */
export function recordHeartbeat(
  { heartbeats, diagnostics }: BrokerServices,
  { connection }: RequestContext,
  {
    groupId,
    memberId,
    memberEpoch = 0,
  }: { readonly groupId: string; readonly memberId: string; readonly memberEpoch?: number },
  response: { readonly errorCode?: number | undefined; readonly memberId?: string | null | undefined },
): void {
  const id = response.memberId || memberId;
  const isAccepted = !response.errorCode && memberEpoch >= 0;
  if (isAccepted || response.errorCode === ErrorCode.REBALANCE_IN_PROGRESS) heartbeats.record(groupId, id, connection);
  diagnostics.onHeartbeat(groupId, id, connection, isAccepted);
}
