/** CreateDelegationToken, key 38 (KIP-48). From version 3 on, the token can be for another user (KIP-373). */
import { KafkaError } from '../../base/kafka-error.ts';
import { ErrorCode } from '../../protocol/error-codes.ts';
import {
  type CreateDelegationTokenResponseInput,
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '../../protocol/messages/38-create-delegation-token.ts';
import { refusedToken, requestedOwner } from '../../security/delegation-tokens.ts';
import { ANONYMOUS, principalText } from '../../security/principal.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';
import { isTokenRequestAllowed, withRequesterIfKnown } from './token-requests.ts';

export const createDelegationToken = defineHandler({
  request: createDelegationTokenRequest,
  response: createDelegationTokenResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  needs: [checked('CREATE_TOKENS', 'USER')],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    const { principal, access, listener } = context;
    const owner = requestedOwner(request, principal);
    const refuse = (errorCode: number) =>
      reply(withRequesterIfKnown(refusedToken(errorCode, owner, principal), context));
    const isForOther = owner.type !== principal.type || owner.name !== principal.name;
    if (!isTokenRequestAllowed(context)) refuse(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    else if (isForOther && !access.may('CREATE_TOKENS', 'USER', principalText(owner))) {
      refuse(ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
    } else if (listener.type === 'broker' && request.renewers.some(({ principalType }) => principalType !== 'User')) {
      refuse(ErrorCode.INVALID_PRINCIPAL_TYPE);
    } else {
      services.kraft.forwarder.passOn({
        request: createDelegationTokenRequest,
        response: createDelegationTokenResponse,
        body: request,
        context,
        local: (controller, done) => controller.createToken(request, principal, done),
        remote: (response): CreateDelegationTokenResponseInput => response,
        reply: (result) => reply(result instanceof KafkaError ? result : withRequesterIfKnown(result, context)),
      });
    }
  },
  errorResponse: (error, _request, context) =>
    withRequesterIfKnown(refusedToken(error.code, ANONYMOUS, ANONYMOUS), context),
});
