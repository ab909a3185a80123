/** RenewDelegationToken, key 39 (KIP-48): gives a token a new expiry time, within its maximum lifetime. */

import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
} from '../../../common/protocol/messages/39-renew-delegation-token.ts';
import type { TokenExpiry } from '../../metadata/controller/security/delegation-tokens.ts';
import { defineHandler } from '../requests/handler.ts';
import { isTokenRequestAllowed } from './token-requests.ts';

export const renewDelegationToken = defineHandler({
  request: renewDelegationTokenRequest,
  response: renewDelegationTokenResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker', 'controller'],
  // ACLs do not apply: only the owner and the renewers of the token may renew it.
  permissions: [],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    if (!isTokenRequestAllowed(context)) {
      reply({ errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, expiryTimestampMs: -1 });
      return;
    }
    services.kraft.forwarder.forwardRequest({
      request: renewDelegationTokenRequest,
      response: renewDelegationTokenResponse,
      body: request,
      context,
      local: (controller, done) => controller.renewToken(request, context.principal, done),
      remote: (response): TokenExpiry => response,
      reply,
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
