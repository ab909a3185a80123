import type { Logger } from '../../../common/base/logger.ts';
import type { EntityName, QuotaEntity } from '../../../common/security/quotas/quota-table.ts';
import type { QuotaThrottle } from '../../../common/security/quotas/request-meter.ts';
import { type ClientIdentity, type ProblemListener, quoteName } from './client-problems.ts';

/** Records for `ottla doctor` that a quota throttles a client. Only the first occurrence is logged. */
export function recordThrottledClient(
  problems: ProblemListener,
  logger: Logger,
  client: ClientIdentity,
  clientId: string,
  { quota: { key, entity, address, limit }, exceedsMaxBurst }: QuotaThrottle,
): void {
  const describe = (): string => {
    const quota = `the quota ${key}=${limit} of ${formatEntity(entity)}`;
    if (exceedsMaxBurst) return `gets no records, because its next batch is larger than ${quota} ever allows at once`;
    return `${entity.ip === undefined ? 'is throttled by' : 'has its connections closed by'} ${quota}`;
  };
  const kind = exceedsMaxBurst ? 'starved' : 'throttled';
  problems.onClientProblem({
    kind,
    client,
    clientId,
    describe,
    subject: { quota: { key, entity, address, limit } },
    logger,
  });
}

function formatEntity({ user, clientId, ip }: QuotaEntity): string {
  const part = (type: string, name: EntityName): string[] =>
    name === undefined ? [] : [name === null ? `the default ${type}` : `${type} ${quoteName(name)}`];
  return [...part('user', user), ...part('client id', clientId), ...part('address', ip)].join(' with ');
}
