import type { Callback } from '../../base/callback.ts';
import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { formatPrincipal, type KafkaPrincipal } from '../principal.ts';
import { type AuthenticatedIdentity, SaslFailure, type SaslServerMechanism, type TokenExchange } from './mechanism.ts';

/** A mechanism in `sasl.enabled.mechanisms` of a listener. */
export interface EnabledMechanism {
  readonly mechanism: SaslServerMechanism;
  /** `connections.max.reauth.ms`; 0 = no limit. */
  readonly maxSessionMs: number;
}

export interface SaslAuthenticateResult {
  readonly authBytes: Uint8Array;
  /** The time within which the client must re-authenticate; 0 = never, or authentication is not complete. */
  readonly sessionLifetimeMs: number;
}

/** The reason for a failed authentication. The broker logs it after the client's name. */
export interface AuthenticationProblem {
  readonly kind: 'missing-login' | 'wrong-mechanism' | 'wrong-password';
  readonly reason: string;
}

/** The message that a client must send next. `versions`: ApiVersions or SaslHandshake. `raw-token`: no request header. */
export type SaslState = 'versions' | 'handshake' | 'token' | 'raw-token' | 'complete' | 'failed';

/** Kafka lets a connection re-authenticate once a second (KafkaChannel.maybeBeginServerReauthentication). */
const MIN_REAUTH_INTERVAL_MS = 1000;
/** A hundred years. Java clients fail on a lifetime that does not fit into an int64 of nanoseconds. */
const MAX_SESSION_MS = 100 * 365 * 86_400_000;
/** The syntax of mechanism names (RFC 4422). Other client-supplied strings are not logged. */
const MECHANISM_NAME = /^[\w-]{1,20}$/;

/** The SASL state machine of one connection: authentication and re-authentication (KIP-368). A failure is final. */
export class SaslServerAuthenticator {
  readonly #enabled: ReadonlyMap<string, EnabledMechanism>;
  readonly #clock: Clock;
  #state: SaslState = 'versions';
  #mechanismName = '';
  #exchange: TokenExchange | undefined;
  #principal: KafkaPrincipal | undefined;
  #problem: AuthenticationProblem | undefined;
  /** The monotonic time at which the session ends; undefined = never. */
  #sessionExpiresAtMs: number | undefined;
  #lastReauthMs = Number.NEGATIVE_INFINITY;
  #hasRepeatedNonce = false;

  constructor(enabled: ReadonlyMap<string, EnabledMechanism>, clock: Clock) {
    this.#enabled = enabled;
    this.#clock = clock;
  }

  get state(): SaslState {
    return this.#state;
  }

  /** Undefined until the first authentication is complete. */
  get principal(): KafkaPrincipal | undefined {
    return this.#principal;
  }

  get problem(): AuthenticationProblem | undefined {
    return this.#problem;
  }

  /** True when SCRAM has accepted a nonce that Kafka 4 rejects. */
  get hasRepeatedNonce(): boolean {
    return this.#hasRepeatedNonce;
  }

  get mechanismNames(): string[] {
    return [...this.#enabled.keys()];
  }

  get hasExpired(): boolean {
    return this.#sessionExpiresAtMs !== undefined && this.#clock.monotonicMs() > this.#sessionExpiresAtMs;
  }

  /** True when a SaslHandshake would start a re-authentication. */
  get mayReauthenticate(): boolean {
    return (
      this.#sessionExpiresAtMs !== undefined && this.#clock.monotonicMs() - this.#lastReauthMs >= MIN_REAUTH_INTERVAL_MS
    );
  }

  /** The client may not send another ApiVersions request before it has authenticated. */
  onApiVersionsSent(): void {
    if (this.#state === 'versions') this.#state = 'handshake';
  }

  /**
   * Handles a SaslHandshake. Throws KafkaError UNSUPPORTED_SASL_MECHANISM, or ILLEGAL_SASL_STATE when none is expected.
   */
  begin(mechanismName: string, usesRawTokens: boolean): void {
    const isReauthentication = this.#state === 'complete' && this.mayReauthenticate;
    if (!isReauthentication && this.#state !== 'versions' && this.#state !== 'handshake') {
      throw new KafkaError('ILLEGAL_SASL_STATE');
    }
    const enabled = this.#enabled.get(mechanismName);
    if (enabled === undefined) {
      const requestedMechanism = MECHANISM_NAME.test(mechanismName) ? mechanismName : 'an unknown mechanism';
      const reason = `tries to authenticate with ${requestedMechanism}, but this listener supports ${this.mechanismNames.join(', ')}; set sasl.mechanism in the client`;
      this.fail({ kind: 'wrong-mechanism', reason });
      throw new KafkaError('UNSUPPORTED_SASL_MECHANISM');
    }
    if (isReauthentication && mechanismName !== this.#mechanismName) {
      // Kafka responds to the handshake, and then closes the connection.
      this.fail({
        kind: 'wrong-mechanism',
        reason: `authenticated with ${this.#mechanismName} and now requests ${mechanismName}`,
      });
      return;
    }
    if (isReauthentication) this.#lastReauthMs = this.#clock.monotonicMs();
    this.#state = usesRawTokens ? 'raw-token' : 'token';
    this.#mechanismName = mechanismName;
    this.#exchange = enabled.mechanism.begin();
  }

  /**
   * Evaluates a token; `done` may be called synchronously. Errors: SASL_AUTHENTICATION_FAILED, or ILLEGAL_SASL_STATE
   * without a handshake.
   */
  authenticate(token: Buffer, done: Callback<SaslAuthenticateResult>): void {
    if (this.#exchange === undefined) {
      done(new KafkaError('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication'));
    } else {
      this.#exchange(token, (result) => {
        if (result instanceof SaslFailure) return done(this.#failure(result));
        this.#hasRepeatedNonce = result.hasRepeatedNonce === true;
        if (result.identity !== undefined) return done(this.#complete(result.token, result.identity));
        if (result.reason !== undefined) this.#problem = { kind: 'wrong-password', reason: result.reason };
        return done({ authBytes: result.token, sessionLifetimeMs: 0 });
      });
    }
  }

  /**
   * Fails the authentication. An earlier problem is kept, because some clients continue after OAUTHBEARER has rejected
   * their token.
   */
  fail(problem: AuthenticationProblem): void {
    this.#state = 'failed';
    this.#exchange = undefined;
    this.#problem ??= problem;
  }

  #failure({ reason, message }: SaslFailure): KafkaError {
    this.fail({ kind: 'wrong-password', reason });
    const phase = this.#principal === undefined ? 'authentication' : 're-authentication';
    return new KafkaError(
      'SASL_AUTHENTICATION_FAILED',
      message ??
        `Authentication failed during ${phase} due to invalid credentials with SASL mechanism ${this.#mechanismName}`,
    );
  }

  #complete(
    authBytes: Uint8Array,
    { principal, expiresAtMs }: AuthenticatedIdentity,
  ): SaslAuthenticateResult | KafkaError {
    const before = this.#principal;
    if (before !== undefined && formatPrincipal(before) !== formatPrincipal(principal)) {
      const message = `Cannot change principals during re-authentication from ${before.type}.${before.name}: ${principal.type}.${principal.name}`;
      return this.#failure(new SaslFailure('re-authenticates as a different user', message));
    }
    this.#state = 'complete';
    this.#exchange = undefined;
    this.#problem = undefined;
    this.#principal = principal;
    const maxSessionMs = this.#enabled.get(this.#mechanismName)?.maxSessionMs ?? 0;
    const limitsMs = [
      ...(maxSessionMs > 0 ? [maxSessionMs] : []),
      ...(expiresAtMs === undefined ? [] : [expiresAtMs - this.#clock.nowMs()]),
    ];
    if (limitsMs.length === 0) {
      this.#sessionExpiresAtMs = undefined;
      return { authBytes, sessionLifetimeMs: 0 };
    }
    const sessionLifetimeMs = Math.max(0, Math.floor(Math.min(MAX_SESSION_MS, ...limitsMs)));
    this.#sessionExpiresAtMs = this.#clock.monotonicMs() + sessionLifetimeMs;
    return { authBytes, sessionLifetimeMs };
  }
}
