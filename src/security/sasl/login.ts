import type { Callback } from '../../base/callback.ts';
import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { type KafkaPrincipal, principalText } from '../principal.ts';
import { type Identity, type Mechanism, Refusal, type TokenExchange } from './mechanism.ts';

/** A mechanism in `sasl.enabled.mechanisms` of a listener. */
export interface EnabledMechanism {
  readonly mechanism: Mechanism;
  /** `connections.max.reauth.ms`; 0 = no limit. */
  readonly maxSessionMs: number;
}

export interface LoginAnswer {
  readonly authBytes: Uint8Array;
  /** The time within which the client must re-authenticate; 0 = never, or authentication is not complete. */
  readonly sessionLifetimeMs: number;
}

/** The reason for a failed authentication. The broker logs it after the client's name. */
export interface LoginProblem {
  readonly kind: 'missing-login' | 'wrong-mechanism' | 'wrong-password';
  readonly reason: string;
}

/** The message that a client must send next. `versions`: ApiVersions or SaslHandshake. `bare token`: no request header. */
export type LoginState = 'versions' | 'handshake' | 'token' | 'bare token' | 'complete' | 'refused';

/** Kafka lets a connection re-authenticate once a second (KafkaChannel.maybeBeginServerReauthentication). */
const MIN_RENEWAL_INTERVAL_MS = 1000;
/** A hundred years. Java clients fail on a lifetime that does not fit into an int64 of nanoseconds. */
const MAX_SESSION_MS = 100 * 365 * 86_400_000;
/** The syntax of mechanism names (RFC 4422). Other client-supplied strings are not logged. */
const MECHANISM_NAME = /^[\w-]{1,20}$/;

/** The SASL state machine of one connection: authentication and re-authentication (KIP-368). A failure is final. */
export class Login {
  readonly #enabled: ReadonlyMap<string, EnabledMechanism>;
  readonly #clock: Clock;
  #state: LoginState = 'versions';
  #mechanismName = '';
  #exchange: TokenExchange | undefined;
  #principal: KafkaPrincipal | undefined;
  #problem: LoginProblem | undefined;
  /** The monotonic time at which the session ends; undefined = never. */
  #endsAtMs: number | undefined;
  #renewedAtMs = Number.NEGATIVE_INFINITY;

  constructor(enabled: ReadonlyMap<string, EnabledMechanism>, clock: Clock) {
    this.#enabled = enabled;
    this.#clock = clock;
  }

  get state(): LoginState {
    return this.#state;
  }

  /** Undefined until the first authentication is complete. */
  get principal(): KafkaPrincipal | undefined {
    return this.#principal;
  }

  get problem(): LoginProblem | undefined {
    return this.#problem;
  }

  get mechanismNames(): string[] {
    return [...this.#enabled.keys()];
  }

  get hasExpired(): boolean {
    return this.#endsAtMs !== undefined && this.#clock.monotonicMs() > this.#endsAtMs;
  }

  /** True when a SaslHandshake would start a re-authentication. */
  get mayRenew(): boolean {
    return this.#endsAtMs !== undefined && this.#clock.monotonicMs() - this.#renewedAtMs >= MIN_RENEWAL_INTERVAL_MS;
  }

  /** The client may not send another ApiVersions request before it has authenticated. */
  versionsSent(): void {
    if (this.#state === 'versions') this.#state = 'handshake';
  }

  /**
   * Handles a SaslHandshake. Throws KafkaError UNSUPPORTED_SASL_MECHANISM, or ILLEGAL_SASL_STATE when none is expected.
   */
  begin(mechanismName: string, hasBareTokens: boolean): void {
    const isRenewal = this.#state === 'complete' && this.mayRenew;
    if (!isRenewal && this.#state !== 'versions' && this.#state !== 'handshake') {
      throw new KafkaError('ILLEGAL_SASL_STATE');
    }
    const enabled = this.#enabled.get(mechanismName);
    if (enabled === undefined) {
      const wanted = MECHANISM_NAME.test(mechanismName) ? mechanismName : 'an unknown mechanism';
      const reason = `tries to authenticate with ${wanted}, but this listener supports ${this.mechanismNames.join(', ')}; set sasl.mechanism in the client`;
      this.refuse({ kind: 'wrong-mechanism', reason });
      throw new KafkaError('UNSUPPORTED_SASL_MECHANISM');
    }
    if (isRenewal && mechanismName !== this.#mechanismName) {
      // Kafka responds to the handshake, and then closes the connection.
      this.refuse({
        kind: 'wrong-mechanism',
        reason: `authenticated with ${this.#mechanismName} and now requests ${mechanismName}`,
      });
      return;
    }
    if (isRenewal) this.#renewedAtMs = this.#clock.monotonicMs();
    this.#state = hasBareTokens ? 'bare token' : 'token';
    this.#mechanismName = mechanismName;
    this.#exchange = enabled.mechanism.begin();
  }

  /**
   * Evaluates a token; `done` may be called synchronously. Errors: SASL_AUTHENTICATION_FAILED, or ILLEGAL_SASL_STATE
   * without a handshake.
   */
  authenticate(token: Buffer, done: Callback<LoginAnswer>): void {
    if (this.#exchange === undefined) {
      done(new KafkaError('ILLEGAL_SASL_STATE', 'SaslAuthenticate request received after successful authentication'));
    } else {
      this.#exchange(token, (answer) => {
        if (answer instanceof Refusal) return done(this.#failure(answer));
        if (answer.identity !== undefined) return done(this.#complete(answer.token, answer.identity));
        if (answer.reason !== undefined) this.#problem = { kind: 'wrong-password', reason: answer.reason };
        return done({ authBytes: answer.token, sessionLifetimeMs: 0 });
      });
    }
  }

  /**
   * Fails the authentication. An earlier problem is kept, because some clients continue after OAUTHBEARER has rejected
   * their token.
   */
  refuse(problem: LoginProblem): void {
    this.#state = 'refused';
    this.#exchange = undefined;
    this.#problem ??= problem;
  }

  #failure({ reason, message }: Refusal): KafkaError {
    this.refuse({ kind: 'wrong-password', reason });
    const during = this.#principal === undefined ? 'authentication' : 're-authentication';
    return new KafkaError(
      'SASL_AUTHENTICATION_FAILED',
      message ??
        `Authentication failed during ${during} due to invalid credentials with SASL mechanism ${this.#mechanismName}`,
    );
  }

  #complete(authBytes: Uint8Array, { principal, expiresAtMs }: Identity): LoginAnswer | KafkaError {
    const before = this.#principal;
    if (before !== undefined && principalText(before) !== principalText(principal)) {
      const message = `Cannot change principals during re-authentication from ${before.type}.${before.name}: ${principal.type}.${principal.name}`;
      return this.#failure(new Refusal('re-authenticates as a different user', message));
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
      this.#endsAtMs = undefined;
      return { authBytes, sessionLifetimeMs: 0 };
    }
    const sessionLifetimeMs = Math.max(0, Math.floor(Math.min(MAX_SESSION_MS, ...limitsMs)));
    this.#endsAtMs = this.#clock.monotonicMs() + sessionLifetimeMs;
    return { authBytes, sessionLifetimeMs };
  }
}
