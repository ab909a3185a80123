import { createHash, timingSafeEqual } from 'node:crypto';
import type { KafkaPrincipal } from '../principal.ts';

/** The SASL mechanisms that ottla has. */
export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const;
export type MechanismName = (typeof MECHANISMS)[number];

export interface AuthenticatedIdentity {
  readonly principal: KafkaPrincipal;
  /** The wall-clock time at which the bearer or delegation token expires. */
  readonly expiresAtMs?: number;
}

export class SaslFailure {
  /** The broker logs this after the client's name. It is never sent to the client. */
  readonly reason: string;
  /** Kafka's text for the client; undefined when Kafka says only that the credentials are invalid. */
  readonly message: string | undefined;

  constructor(reason: string, message?: string) {
    this.reason = reason;
    this.message = message;
  }
}

/** The broker's response to one client token. */
export interface Challenge {
  readonly token: Uint8Array;
  /** Set when authentication is complete. */
  readonly identity?: AuthenticatedIdentity;
  /** True when SCRAM has accepted a nonce that Kafka 4 rejects. */
  readonly hasRepeatedNonce?: boolean;
  /** Set when the token tells the client that it is rejected, as OAUTHBEARER does. */
  readonly reason?: string;
}

/** Evaluates the tokens of one SASL exchange in order. `done` may be called synchronously. */
export type TokenExchange = (token: Buffer, done: (result: Challenge | SaslFailure) => void) => void;

/** The credentials of an HTTP request. */
export type HttpCredentials = { readonly user: string; readonly password: string } | { readonly token: string };

/** The broker's side of a SASL mechanism on one listener. */
export interface SaslServerMechanism {
  begin(): TokenExchange;
  /**
   * Checks credentials without SASL. `done` gets undefined when they are wrong or of another kind; it may be called
   * synchronously.
   */
  check(credentials: HttpCredentials, done: (principal: KafkaPrincipal | undefined) => void): void;
}

export const NO_TOKEN = new Uint8Array(0);

/** Kafka's rejection of a client that wants to act as another user. */
export const AUTHORIZATION_ID_MISMATCH = new SaslFailure(
  'authenticates as one user but requests the authorization id of another; omit the authorization id',
  'Authentication failed: Client requested an authorization id that is different from username',
);

export function userPrincipal(name: string): KafkaPrincipal {
  return { type: 'User', name };
}

export function constantTimeEquals(one: string | Uint8Array, other: string | Uint8Array): boolean {
  const digest = (secret: string | Uint8Array): Buffer => createHash('sha256').update(secret).digest();
  return timingSafeEqual(digest(one), digest(other));
}
