/** DescribeDelegationToken, key 41 (KIP-48): the tokens that the user may see, with their HMACs. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
} from '../../../common/protocol/messages/41-describe-delegation-token.ts';
import { parseTokenPrincipal, tokenHmac, tokenPrincipalFields } from '../../../common/security/delegation-tokens.ts';
import { formatPrincipal } from '../../../common/security/principal.ts';
import { tokenSecretKey } from '../../metadata/controller/security/delegation-tokens.ts';
import type { DelegationTokenData } from '../../metadata/security-image.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import { isTokenRequestAllowed, withRequesterIfSupported } from './token-requests.ts';

/** The time to sign and encode one token. */
const PROCESSING_MS_PER_TOKEN = 0.01;

export const describeDelegationToken = defineHandler({
  request: describeDelegationTokenRequest,
  response: describeDelegationTokenResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('DESCRIBE', 'DELEGATION_TOKEN'), checkedByHandler('DESCRIBE_TOKENS', 'USER')],
  estimatedProcessingMs: ({ image }) => image.security.delegationTokens.size * PROCESSING_MS_PER_TOKEN,
  handle(services, { owners }, context, reply) {
    // Kafka's controllers advertise this API, but ControllerApis has no case for it.
    if (context.listener.type === 'controller') throw new KafkaError('UNKNOWN_SERVER_ERROR');
    if (!isTokenRequestAllowed(context)) throw new KafkaError('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED');
    const secretKey = tokenSecretKey(services.config);
    if (secretKey === undefined) throw new KafkaError('DELEGATION_TOKEN_AUTH_DISABLED');
    const requested = new Set(owners?.map(({ principalType, principalName }) => `${principalType}:${principalName}`));
    const tokens = [...services.image.security.delegationTokens.values()]
      .filter((token) => owners === null || usersOf(token).some((user) => requested.has(user)))
      .filter((token) => isVisible(token, context));
    reply({ tokens: tokens.map((token) => withRequesterIfSupported(describeToken(token, secretKey), context)) });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});

function usersOf({ owner, requester, renewers }: DelegationTokenData): string[] {
  return [owner, requester, ...renewers];
}

function isVisible(token: DelegationTokenData, { principal, access }: RequestContext): boolean {
  return (
    usersOf(token).includes(formatPrincipal(principal)) ||
    access.has('DESCRIBE', 'DELEGATION_TOKEN', token.tokenId) ||
    access.has('DESCRIBE_TOKENS', 'USER', token.owner)
  );
}

function describeToken(token: DelegationTokenData, secretKey: string) {
  return {
    ...tokenPrincipalFields(parseTokenPrincipal(token.owner), parseTokenPrincipal(token.requester)),
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac: tokenHmac(secretKey, token.tokenId),
    renewers: token.renewers
      .map(parseTokenPrincipal)
      .map(({ type, name }) => ({ principalType: type, principalName: name })),
  };
}
