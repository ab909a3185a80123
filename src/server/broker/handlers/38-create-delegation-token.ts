/** CreateDelegationToken, key 38 (KIP-48). From version 3 on, the token can be for another user (KIP-373). */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  type CreateDelegationTokenResponseInput,
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '../../../common/protocol/messages/38-create-delegation-token.ts';
import { createTokenErrorResponse, requestedOwner } from '../../../common/security/delegation-tokens.ts';
import { ANONYMOUS, formatPrincipal } from '../../../common/security/principal.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { isTokenRequestAllowed, withRequesterIfSupported } from './token-requests.ts';

export const createDelegationToken = defineHandler({
  request: createDelegationTokenRequest,
  response: createDelegationTokenResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('CREATE_TOKENS', 'USER')],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    const { principal, access, listener } = context;
    const owner = requestedOwner(request, principal);
    const reject = (errorCode: number) =>
      reply(withRequesterIfSupported(createTokenErrorResponse(errorCode, owner, principal), context));
    const isForOther = owner.type !== principal.type || owner.name !== principal.name;
    if (!isTokenRequestAllowed(context)) reject(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    else if (isForOther && !access.authorize('CREATE_TOKENS', 'USER', formatPrincipal(owner))) {
      reject(ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
    } else if (listener.type === 'broker' && request.renewers.some(({ principalType }) => principalType !== 'User')) {
      reject(ErrorCode.INVALID_PRINCIPAL_TYPE);
    } else {
      services.kraft.forwarder.forwardRequest({
        request: createDelegationTokenRequest,
        response: createDelegationTokenResponse,
        body: request,
        context,
        local: (controller, done) => controller.createToken(request, principal, done),
        remote: (response): CreateDelegationTokenResponseInput => response,
        reply: (result) => reply(result instanceof KafkaError ? result : withRequesterIfSupported(result, context)),
      });
    }
  },
  errorResponse: (error, _request, context) =>
    withRequesterIfSupported(createTokenErrorResponse(error.code, ANONYMOUS, ANONYMOUS), context),
});
