import type { Callback } from '../../../common/base/callback.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import type { HttpCredentials } from '../../../common/security/sasl/mechanism.ts';
import type { EnabledMechanism } from '../../../common/security/sasl/server-authenticator.ts';

/** The SASL settings of one listener. */
export interface ListenerSasl {
  /** `sasl.enabled.mechanisms`, in the order in which they are advertised. */
  readonly mechanisms: ReadonlyMap<string, EnabledMechanism>;
  /** `sasl.server.max.receive.size`. */
  readonly maxRequestBytes: number;
  /** `connection.failed.authentication.delay.ms`. */
  readonly failureDelayMs: number;
  /** Stops the requests to identity providers. */
  close(): void;
}

/** Tries the credentials with each mechanism in order. A failure is delayed like a failed SASL authentication. */
export function checkCredentials(
  sasl: ListenerSasl | undefined,
  credentials: HttpCredentials,
  clock: Clock,
  done: Callback<KafkaPrincipal>,
): void {
  const untried = [...(sasl?.mechanisms.values() ?? [])];
  const reject = (): void => {
    const credentialKind = 'token' in credentials ? 'token' : 'username or password';
    done(new KafkaError('SASL_AUTHENTICATION_FAILED', `Authentication failed: Invalid ${credentialKind}`));
  };
  const tryNext = (): void => {
    const next = untried.shift();
    if (next === undefined) clock.schedule(sasl?.failureDelayMs ?? 0, reject);
    else next.mechanism.check(credentials, (principal) => (principal === undefined ? tryNext() : done(principal)));
  };
  tryNext();
}
