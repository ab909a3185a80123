import { mayManageTokens } from '../../../common/security/delegation-tokens.ts';
import type { RequestContext } from '../requests/request-context.ts';

const FIRST_VERSION_WITH_REQUESTER = 3;

/** Leaves out the requester of a token when the version of the response has no fields for it. */
export function withRequesterIfSupported<T extends object>(
  token: T,
  { apiVersion }: Pick<RequestContext, 'apiVersion'>,
): T {
  if (apiVersion >= FIRST_VERSION_WITH_REQUESTER) return token;
  return { ...token, tokenRequesterPrincipalType: undefined, tokenRequesterPrincipalName: undefined };
}

/** A broker must check this before it forwards a request, because the Envelope does not say on which kind of listener the client is. */
export function isTokenRequestAllowed({ principal, listener, isForwarded }: RequestContext): boolean {
  return mayManageTokens(principal, isForwarded ? undefined : listener.securityProtocol);
}
