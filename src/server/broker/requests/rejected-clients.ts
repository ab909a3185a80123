import type { Operation, ResourceType } from '../../../common/protocol/acls.ts';
import { formatPrincipal } from '../../../common/security/principal.ts';
import { denialReport, formatDenial } from '../listeners/client-problems.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';

/** Logs an authorization failure and records it for the doctor. */
export function reportDenial(
  { diagnostics, monitoring }: BrokerServices,
  requestName: string,
  context: RequestContext,
  operation: Operation,
  resourceType: ResourceType,
  name: string,
): void {
  const { connection, clientId, principal, clientHost } = context;
  const denied = { principal: formatPrincipal(principal), operation, resourceType, name };
  context.denials ??= new Map();
  context.denials.set(name, formatDenial(denied));
  const client = { ...connection, remoteAddress: clientHost.slice(1) };
  diagnostics.onClientProblem(denialReport(monitoring.loggers.of('authorizer'), client, clientId, requestName, denied));
}
