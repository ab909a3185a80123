/** Delegation token operations, with the rules of Kafka's DelegationTokenControlManager. */

import { createHash } from 'node:crypto';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { randomUuid } from '../../../../common/base/random.ts';
import { METADATA_VERSION } from '../../../../common/configs/features.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponseInput,
} from '../../../../common/protocol/messages/38-create-delegation-token.ts';
import type { RenewDelegationTokenRequest } from '../../../../common/protocol/messages/39-renew-delegation-token.ts';
import type { ExpireDelegationTokenRequest } from '../../../../common/protocol/messages/40-expire-delegation-token.ts';
import {
  createTokenErrorResponse,
  requestedOwner,
  tokenHmac,
  tokenPrincipalFields,
} from '../../../../common/security/delegation-tokens.ts';
import { formatPrincipal, type KafkaPrincipal } from '../../../../common/security/principal.ts';
import type { BrokerConfig } from '../../configs/broker-config.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import type { DelegationTokenData } from '../../security-image.ts';
import type { ControllerResult, ControllerState } from '../controller-state.ts';

/** metadata.version 3.6-IV2. */
const FIRST_METADATA_VERSION_WITH_TOKENS = 14;

/** The response to RenewDelegationToken and ExpireDelegationToken. */
export interface TokenExpiry {
  readonly errorCode: number;
  readonly expiryTimestampMs: number;
}

/** The key that signs tokens; undefined when tokens are turned off. */
export function tokenSecretKey(config: BrokerConfig): string | undefined {
  return config.stringOrNull('delegation.token.secret.key') || undefined;
}

/** The secret key, or the code of the error when the cluster can have no tokens. */
function secretKeyOrErrorCode({ config, image }: ControllerState): string | number {
  const secretKey = tokenSecretKey(config);
  if (secretKey === undefined) return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  const isSupported = image.featureLevel(METADATA_VERSION) >= FIRST_METADATA_VERSION_WITH_TOKENS;
  return isSupported ? secretKey : ErrorCode.UNSUPPORTED_VERSION;
}

/** Adds a duration to a time. A sum beyond the safe integers means "never". */
function saturatingAdd(nowMs: number, durationMs: number): number {
  return Number.isSafeInteger(nowMs + durationMs) ? nowMs + durationMs : Number.POSITIVE_INFINITY;
}

/** A request can only shorten a configured duration; 0 or less selects the configured one. */
function atMost(configuredMs: number, requestedMs: number): number {
  return requestedMs > 0 ? Math.min(configuredMs, requestedMs) : configuredMs;
}

function isExpired(token: DelegationTokenData, nowMs: number): boolean {
  return token.maxTimestamp < nowMs || token.expirationTimestamp < nowMs;
}

function mayRenew({ owner, renewers }: DelegationTokenData, principal: KafkaPrincipal): boolean {
  return owner === formatPrincipal(principal) || renewers.includes(formatPrincipal(principal));
}

function errorResult(errorCode: number): ControllerResult<TokenExpiry> {
  return { records: [], response: { errorCode, expiryTimestampMs: 0 } };
}

function expireAfter(token: DelegationTokenData, nowMs: number, durationMs: number): ControllerResult<TokenExpiry> {
  const expirationTimestamp = Math.min(token.maxTimestamp, saturatingAdd(nowMs, durationMs));
  return {
    records: [metadataRecord('DelegationTokenRecord', { ...token, expirationTimestamp })],
    response: { errorCode: ErrorCode.NONE, expiryTimestampMs: expirationTimestamp },
  };
}

export function processCreateToken(
  state: ControllerState,
  request: CreateDelegationTokenRequest,
  requester: KafkaPrincipal,
): ControllerResult<CreateDelegationTokenResponseInput> {
  const owner = requestedOwner(request, requester);
  const failure = (errorCode: number) => ({
    records: [],
    response: {
      ...createTokenErrorResponse(errorCode, owner, requester),
      issueTimestampMs: 0,
      expiryTimestampMs: 0,
      maxTimestampMs: 0,
    },
  });
  const secretKey = secretKeyOrErrorCode(state);
  if (typeof secretKey === 'number') return failure(secretKey);
  if (request.renewers.some(({ principalType }) => principalType !== 'User')) {
    return failure(ErrorCode.INVALID_PRINCIPAL_TYPE);
  }
  const { config, clock, random } = state;
  const nowMs = clock.nowMs();
  const maxTimestamp = saturatingAdd(
    nowMs,
    atMost(config.number('delegation.token.max.lifetime.ms'), request.maxLifetimeMs),
  );
  const expirationTimestamp = Math.min(
    maxTimestamp,
    saturatingAdd(nowMs, config.number('delegation.token.expiry.time.ms')),
  );
  const tokenId = randomUuid(random);
  const record = metadataRecord('DelegationTokenRecord', {
    owner: formatPrincipal(owner),
    requester: formatPrincipal(requester),
    renewers: request.renewers.map(({ principalName }) => `User:${principalName}`),
    issueTimestamp: nowMs,
    maxTimestamp,
    expirationTimestamp,
    tokenId,
  });
  const response = {
    ...tokenPrincipalFields(owner, requester),
    issueTimestampMs: nowMs,
    expiryTimestampMs: expirationTimestamp,
    maxTimestampMs: maxTimestamp,
    tokenId,
    hmac: tokenHmac(secretKey, tokenId),
  };
  return { records: [record], response };
}

/** The records that remove expired tokens. */
export function removeExpiredTokens({ image, clock, logger }: ControllerState): MetadataRecord[] {
  const nowMs = clock.nowMs();
  const expired = [...image.security.delegationTokens.values()].filter((token) => isExpired(token, nowMs));
  if (expired.length > 0) logger.info(`${expired.length} expired delegation tokens are removed`);
  return expired.map(({ tokenId }) => metadataRecord('RemoveDelegationTokenRecord', { tokenId }));
}

/** Handles the requests that identify a token by its HMAC. */
export class TokenRenewals {
  /** The digests of the HMACs by token id. Comparing digests leaks no timing information about an HMAC. */
  readonly #digests = new Map<string, string>();

  renew(
    state: ControllerState,
    request: RenewDelegationTokenRequest,
    renewer: KafkaPrincipal,
  ): ControllerResult<TokenExpiry> {
    const token = this.#find(state, request.hmac);
    if (typeof token === 'number') return errorResult(token);
    const nowMs = state.clock.nowMs();
    if (isExpired(token, nowMs)) return errorResult(ErrorCode.DELEGATION_TOKEN_EXPIRED);
    if (!mayRenew(token, renewer)) return errorResult(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
    const periodMs = atMost(state.config.number('delegation.token.expiry.time.ms'), request.renewPeriodMs);
    return expireAfter(token, nowMs, periodMs);
  }

  expire(
    state: ControllerState,
    request: ExpireDelegationTokenRequest,
    renewer: KafkaPrincipal,
  ): ControllerResult<TokenExpiry> {
    const token = this.#find(state, request.hmac);
    if (typeof token === 'number') return errorResult(token);
    if (!mayRenew(token, renewer)) return errorResult(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
    const nowMs = state.clock.nowMs();
    if (request.expiryTimePeriodMs < 0) {
      const record = metadataRecord('RemoveDelegationTokenRecord', { tokenId: token.tokenId });
      return { records: [record], response: { errorCode: ErrorCode.NONE, expiryTimestampMs: nowMs } };
    }
    if (isExpired(token, nowMs)) return errorResult(ErrorCode.DELEGATION_TOKEN_EXPIRED);
    return expireAfter(token, nowMs, request.expiryTimePeriodMs);
  }

  /** The token with an HMAC, or the code of an error. */
  #find(state: ControllerState, hmac: Uint8Array): DelegationTokenData | number {
    const secretKey = secretKeyOrErrorCode(state);
    if (typeof secretKey === 'number') return secretKey;
    const tokens = state.image.security.delegationTokens;
    for (const tokenId of this.#digests.keys()) if (!tokens.has(tokenId)) this.#digests.delete(tokenId);
    const requested = digestOf(hmac);
    for (const [tokenId, token] of tokens) {
      if (getOrInsert(this.#digests, tokenId, () => digestOf(tokenHmac(secretKey, tokenId))) === requested)
        return token;
    }
    return ErrorCode.DELEGATION_TOKEN_NOT_FOUND;
  }
}

function digestOf(hmac: Uint8Array): string {
  return createHash('sha256').update(hmac).digest('base64');
}
