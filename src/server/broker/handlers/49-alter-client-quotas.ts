/** AlterClientQuotas, key 49 (KIP-546): sets and removes quotas. */

import { isIP } from 'node:net';
import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from '../../../common/protocol/messages/49-alter-client-quotas.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster, redactedErrorMessage } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

const HOST_NAME = /^[\w.-]{1,253}$/;
/** The DNS timeout for the whole request. Host names that are not resolved by then count as unresolvable. */
const LOOKUP_TIMEOUT_MS = 2000;

export const alterClientQuotas = defineHandler({
  request: alterClientQuotasRequest,
  response: alterClientQuotasResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER_CONFIGS')],
  forwarded: true,
  handle(services, request, _context, reply) {
    const addresses = request.entries.flatMap(({ entity }) => entity).filter(({ entityType }) => entityType === 'ip');
    const names = new Set(addresses.map(({ entityName }) => entityName ?? ''));
    const hosts = [...names].filter((name) => HOST_NAME.test(name) && isIP(name) === 0);
    resolveHosts(services, hosts, (resolvableHosts) =>
      services.kraft.controller.alterClientQuotas({ ...request, resolvableHosts }, reply),
    );
  },
  errorResponse: (error, request) => ({
    entries: request.entries.map(({ entity }) => ({
      errorCode: error.code,
      errorMessage: redactedErrorMessage(error),
      entity,
    })),
  }),
});

// Looks up one name at a time, because a lookup takes one of the threads that also sync the disk.
function resolveHosts(
  { clock, security }: BrokerServices,
  hosts: string[],
  done: (resolved: Set<string>) => void,
): void {
  const resolved = new Set<string>();
  let isDone = false;
  const finish = (): void => {
    isDone = true;
    timer.cancel();
    done(resolved);
  };
  const timer = clock.schedule(LOOKUP_TIMEOUT_MS, finish, true);
  const next = (): void => {
    const host = hosts.pop();
    if (host === undefined) finish();
    else {
      security.addressOfHost(host, (address) => {
        if (address !== undefined) resolved.add(host);
        if (!isDone) next();
      });
    }
  };
  next();
}
