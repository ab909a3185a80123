/** ExpireDelegationToken, key 40 (KIP-48): ends a token now, or sets its expiry time. */

import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from '../../../common/protocol/messages/40-expire-delegation-token.ts';
import type { TokenExpiry } from '../../metadata/controller/security/delegation-tokens.ts';
import { defineHandler } from '../requests/handler.ts';
import { isTokenRequestAllowed } from './token-requests.ts';

export const expireDelegationToken = defineHandler({
  request: expireDelegationTokenRequest,
  response: expireDelegationTokenResponse,
  versions: { min: 1, max: 2 },
  listeners: ['broker', 'controller'],
  // ACLs do not apply: only the owner and the renewers of the token may expire it.
  permissions: [],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    if (!isTokenRequestAllowed(context)) {
      reply({ errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, expiryTimestampMs: -1 });
      return;
    }
    services.kraft.forwarder.forwardRequest({
      request: expireDelegationTokenRequest,
      response: expireDelegationTokenResponse,
      body: request,
      context,
      local: (controller, done) => controller.expireToken(request, context.principal, done),
      remote: (response): TokenExpiry => response,
      reply,
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
