import type { Logger } from '../../../common/base/logger.ts';
import type { EntityName, QuotaEntity } from '../../../common/security/quotas/quota-table.ts';
import type { QuotaThrottle } from '../../../common/security/quotas/request-meter.ts';
import { type ClientIdentity, type ClientProblems, quoteName } from './client-problems.ts';

/** Records for `ottla doctor` that a quota throttles a client. Only the first occurrence is logged. */
export function recordThrottledClient(
  problems: ClientProblems,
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
  const problem = problems.record(kind, client, clientId, describe, {
    quota: { key, entity, address, limit },
  });
  if (problem.count === 1) problems.log(logger, problem);
}

function formatEntity({ user, clientId, ip }: QuotaEntity): string {
  const part = (type: string, name: EntityName): string[] =>
    name === undefined ? [] : [name === null ? `the default ${type}` : `${type} ${quoteName(name)}`];
  return [...part('user', user), ...part('client id', clientId), ...part('address', ip)].join(' with ');
}
