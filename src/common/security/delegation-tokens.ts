/** The rules of delegation tokens (KIP-48, KIP-373). */

import { createHmac } from 'node:crypto';
import { KafkaError } from '../base/kafka-error.ts';
import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponseInput,
} from '../protocol/messages/38-create-delegation-token.ts';
import { ANONYMOUS, formatPrincipal, type KafkaPrincipal } from './principal.ts';

/**
 * The secret of a token. It is never stored: every node computes it from `delegation.token.secret.key`. In Base64 it is
 * the password for SCRAM authentication with the token.
 */
export function tokenHmac(secretKey: string, tokenId: string): Buffer {
  return createHmac('sha512', secretKey).update(tokenId).digest();
}

/**
 * True when a user may create, renew, expire and describe tokens. The user must be authenticated, and not with a token:
 * otherwise a token could extend its access forever.
 * @param securityProtocol the protocol of the user's listener; undefined when a broker has checked it and forwarded the
 *   request
 */
export function mayManageTokens(principal: KafkaPrincipal, securityProtocol: string | undefined): boolean {
  if (principal.isTokenAuthenticated === true || securityProtocol === 'PLAINTEXT') return false;
  return securityProtocol !== 'SSL' || formatPrincipal(principal) !== formatPrincipal(ANONYMOUS);
}

/** The owner of a new token: the user that the request names, else its sender. */
export function requestedOwner(request: CreateDelegationTokenRequest, requester: KafkaPrincipal): KafkaPrincipal {
  const { ownerPrincipalType: type, ownerPrincipalName: name } = request;
  if (name === null || name === '') return requester;
  // Kafka fails with a NullPointerException here.
  if (type === null) throw new KafkaError('UNKNOWN_SERVER_ERROR', 'the owner of the token has a name but no type');
  return { type, name };
}

/** The owner and requester fields of a response. */
export function tokenPrincipalFields(owner: KafkaPrincipal, requester: KafkaPrincipal) {
  return {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
  };
}

export function createTokenErrorResponse(
  errorCode: number,
  owner: KafkaPrincipal,
  requester: KafkaPrincipal,
): CreateDelegationTokenResponseInput {
  const times = { issueTimestampMs: -1, expiryTimestampMs: -1, maxTimestampMs: -1 };
  return { errorCode, ...tokenPrincipalFields(owner, requester), ...times };
}

/** Reads a principal of a DelegationTokenRecord: `User:alice`. The name may contain colons. */
export function parseTokenPrincipal(text: string): KafkaPrincipal {
  const at = text.indexOf(':');
  return { type: text.slice(0, Math.max(at, 0)), name: text.slice(at + 1) };
}
