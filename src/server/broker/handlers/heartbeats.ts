import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/**
 * Records the heartbeat of a consumer, share or streams group member for consumption tracking. A negative epoch means
 * that the member is leaving.
 */
export function recordHeartbeat(
  { groups }: Pick<BrokerServices, 'groups'>,
  { connection }: RequestContext,
  request: { readonly groupId: string; readonly memberId: string; readonly memberEpoch: number },
  response: { readonly errorCode?: number | undefined; readonly memberId?: string | null | undefined },
): void {
  const isAccepted = !response.errorCode && request.memberEpoch >= 0;
  groups.events.histories.recordHeartbeat(
    request.groupId,
    response.memberId || request.memberId,
    connection,
    isAccepted,
  );
}
