/** The admin client's calls about delegation tokens (KIP-48). Each rejects with the KafkaError of the response. */
import { throwIfError } from '../../../common/network/errors.ts';
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '../../../common/protocol/messages/38-create-delegation-token.ts';
import {
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
} from '../../../common/protocol/messages/39-renew-delegation-token.ts';
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from '../../../common/protocol/messages/40-expire-delegation-token.ts';
import {
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
} from '../../../common/protocol/messages/41-describe-delegation-token.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions } from '../../types.ts';

const FIRST_VERSION_WITH_OWNER = 3;

/** A token. Principals have the form `User:alice`. */
export interface DelegationToken {
  readonly tokenId: string;
  /** The secret. In Base64 it is the password for authentication with the token. */
  readonly hmac: Buffer;
  readonly owner: string;
  readonly requester: string;
  readonly renewers: readonly string[];
  readonly issueTimestamp: number;
  readonly expiryTimestamp: number;
  readonly maxTimestamp: number;
}

export interface NewToken extends CallOptions {
  /** Default: the user of the client. */
  readonly owner?: string | undefined;
  readonly renewers?: readonly string[];
  /** Default: the broker's `delegation.token.max.lifetime.ms`. */
  readonly maxLifetimeMs?: number;
}

interface WirePrincipal {
  readonly principalType: string;
  readonly principalName: string;
}

function toWire(principal: string): WirePrincipal {
  const [principalType = '', ...name] = principal.split(':');
  return { principalType, principalName: name.join(':') };
}

function fromWire({ principalType, principalName }: WirePrincipal): string {
  return `${principalType}:${principalName}`;
}

function ownerAndRequester(
  token: WirePrincipal & { readonly tokenRequesterPrincipalType: string; readonly tokenRequesterPrincipalName: string },
): Pick<DelegationToken, 'owner' | 'requester'> {
  const requester = `${token.tokenRequesterPrincipalType}:${token.tokenRequesterPrincipalName}`;
  return { owner: fromWire(token), requester };
}

function checkedResponse<T extends { readonly errorCode: number }>(response: T): T {
  throwIfError(response.errorCode);
  return response;
}

export async function createDelegationToken(client: KafkaClient, token: NewToken = {}): Promise<DelegationToken> {
  const { renewers = [], maxLifetimeMs = -1, timeoutMs } = token;
  const owner = token.owner === undefined ? undefined : toWire(token.owner);
  const response = await client.request({
    name: 'createDelegationToken',
    node: 'any',
    timeoutMs,
    minVersion: owner === undefined ? undefined : FIRST_VERSION_WITH_OWNER,
    request: createDelegationTokenRequest,
    response: createDelegationTokenResponse,
    body: () => ({
      ownerPrincipalType: owner?.principalType ?? '',
      ownerPrincipalName: owner?.principalName ?? '',
      renewers: renewers.map(toWire),
      maxLifetimeMs,
    }),
  });
  const { tokenId, hmac, issueTimestampMs, expiryTimestampMs, maxTimestampMs } = checkedResponse(response);
  return {
    tokenId,
    hmac: Buffer.from(hmac),
    ...ownerAndRequester(response),
    renewers,
    issueTimestamp: issueTimestampMs,
    expiryTimestamp: expiryTimestampMs,
    maxTimestamp: maxTimestampMs,
  };
}

/** Renews a token, with -1 for the broker's `delegation.token.expiry.time.ms`. Resolves to the new expiry time. */
export async function renewDelegationToken(client: KafkaClient, hmac: Uint8Array, renewPeriodMs = -1): Promise<number> {
  const response = await client.request({
    name: 'renewDelegationToken',
    node: 'any',
    request: renewDelegationTokenRequest,
    response: renewDelegationTokenResponse,
    body: () => ({ hmac, renewPeriodMs }),
  });
  return checkedResponse(response).expiryTimestampMs;
}

/** Lets a token expire after a time; -1 removes it now. Resolves to the expiry time. */
export async function expireDelegationToken(
  client: KafkaClient,
  hmac: Uint8Array,
  expiryTimePeriodMs = -1,
): Promise<number> {
  const response = await client.request({
    name: 'expireDelegationToken',
    node: 'any',
    request: expireDelegationTokenRequest,
    response: expireDelegationTokenResponse,
    body: () => ({ hmac, expiryTimePeriodMs }),
  });
  return checkedResponse(response).expiryTimestampMs;
}

/** The tokens that the user may see. With `users`, only those that one of them owns, has requested or may renew. */
export async function describeDelegationTokens(
  client: KafkaClient,
  users?: readonly string[],
): Promise<DelegationToken[]> {
  const response = await client.request({
    name: 'describeDelegationToken',
    node: 'any',
    request: describeDelegationTokenRequest,
    response: describeDelegationTokenResponse,
    body: () => ({ owners: users?.map(toWire) ?? null }),
  });
  return checkedResponse(response).tokens.map((token) => {
    const { tokenId, hmac, renewers, issueTimestamp, expiryTimestamp, maxTimestamp } = token;
    const times = { issueTimestamp, expiryTimestamp, maxTimestamp };
    return {
      tokenId,
      hmac: Buffer.from(hmac),
      ...ownerAndRequester(token),
      renewers: renewers.map(fromWire),
      ...times,
    };
  });
}
