/** The common steps of the requests about delegation tokens. */
import type { Fields } from '../../protocol/schema.ts';
import { mayManageTokens } from '../../security/delegation-tokens.ts';
import type { PassedOn } from '../peers/forwarder.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_REQUESTER = 3;

/** Leaves out the requester of a token when the version of the response has no fields for it. */
export function withRequesterIfKnown<T extends object>(
  token: T,
  { apiVersion }: Pick<RequestContext, 'apiVersion'>,
): T {
  if (apiVersion >= FIRST_VERSION_WITH_REQUESTER) return token;
  return { ...token, tokenRequesterPrincipalType: undefined, tokenRequesterPrincipalName: undefined };
}

export function isTokenRequestAllowed({ principal, listener, isForwarded }: RequestContext): boolean {
  return mayManageTokens(principal, isForwarded ? undefined : listener.securityProtocol);
}

/**
 * Has the active controller execute a request. A broker must check the request first, because the Envelope does not say on which
 * kind of listener the client is.
 */
export function executeAtController<Q extends Fields, P extends Fields, R extends object>(
  services: BrokerServices,
  call: PassedOn<Q, P, R>,
): void {
  if (call.context.connection.listener.type === 'controller') call.local(services.kraft.controller, call.reply);
  else services.kraft.forwarder.passOn(call);
}
