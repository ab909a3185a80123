import { KafkaError } from '../base/kafka-error.ts';
import { ErrorCode, type ErrorName, errorInfo, errorNameOf } from '../protocol/error-codes.ts';

export type { ErrorName };

/**
 * Distinguishes failures that have the same error name in Kafka. Code checks it with {@link hasReason}, and never
 * parses the message.
 */
export type FailureReason =
  // The listener's protocol does not match the client's settings. The `login` reasons: it requires SASL, or has no
  // SASL.
  | 'speaks-http'
  | 'speaks-tls'
  | 'speaks-plaintext'
  | 'needs-login'
  | 'takes-no-login'
  // A request for brokers has reached the listener of a controller.
  | 'controller-listener'
  // The connection closed during the TLS handshake: before, or after, the peer responded with TLS.
  | 'lost-before-tls'
  | 'lost-in-tls'
  | 'server-certificate-untrusted'
  | 'server-certificate-of-other-host'
  // The broker sent a TLS alert about the client's certificate, or just disconnected after receiving it.
  | 'client-certificate-refused'
  | 'client-certificate-suspected'
  // The address of a broker leads to another broker.
  | 'other-broker'
  // The address leads to a broker of another cluster.
  | 'other-cluster'
  // The bootstrap address responds, and none of the advertised addresses does.
  | 'advertised-unreachable'
  // Each bootstrap address has refused the first connection.
  | 'no-broker'
  // OAUTHBEARER: no token could be obtained, or the broker rejected it.
  | 'no-token'
  | 'token-refused'
  // A request to all brokers, such as ListGroups, found no broker.
  | 'no-broker-to-list'
  | 'coordinator-lookup-denied'
  // The message only lists the leaderless partitions, without the cause.
  | 'no-leader'
  // The client itself has rejected a change.
  | 'read-only'
  // An invalid config that Kafka's clients detect in their constructor, not in ConfigDef validation.
  | 'found-by-constructor';

interface FailureDetails extends ErrorOptions {
  readonly reason?: FailureReason | undefined;
}

/** An error inside the client. Kafka's clients have an exception class for it, but the protocol has no error code. */
export class ClientError extends KafkaError {
  static override readonly name: string = 'ClientError';
  /** The full name of the class in Apache Kafka's clients. */
  readonly exception: string;
  readonly retriable: boolean;
  readonly reason: FailureReason | undefined;

  constructor(exception: string, errorName: string, message: string, retriable = false, details?: FailureDetails) {
    super(errorName, message, details);
    this.name = 'ClientError';
    this.exception = exception;
    this.retriable = retriable;
    this.reason = details?.reason;
  }
}

export function hasReason(error: unknown, ...reasons: FailureReason[]): error is ClientError {
  return error instanceof ClientError && error.reason !== undefined && reasons.includes(error.reason);
}

/** The same error with a reason. */
export function withReason(error: KafkaError, reason: FailureReason): ClientError {
  const { errorName, message, cause } = error;
  return new ClientError(exceptionName(error), errorName, message, isRetriable(error), { cause, reason });
}

const ERRORS_PACKAGE = 'org.apache.kafka.common.errors.';

type SettingsListener = (names: readonly string[]) => void;
const settingsListeners = new Set<SettingsListener>();

/**
 * Calls `listener` with the names of the settings that a client finds wrong; returns a function that removes it. Kafka's tools catch
 * and print such errors in many ways, so the error itself does not reach the code that knows where the settings come from.
 */
export function onInvalidSettings(listener: SettingsListener): () => void {
  settingsListeners.add(listener);
  return () => settingsListeners.delete(listener);
}

export function reportInvalidSettings(names: readonly string[]): void {
  for (const listener of settingsListeners) listener(names);
}

/** The error for missing or wrong settings, which it also reports; `message` is Kafka's text. */
export function configError(message: string, settings: readonly string[], reason?: FailureReason): ClientError {
  reportInvalidSettings(settings);
  return new ClientError('org.apache.kafka.common.config.ConfigException', 'INVALID_CONFIG', message, false, {
    reason,
  });
}

/** The error when a connection closes or cannot be opened while a response is awaited. Clients retry. */
export function disconnectError(message: string, cause?: unknown, reason?: FailureReason): ClientError {
  return new ClientError(`${ERRORS_PACKAGE}DisconnectException`, 'NETWORK_EXCEPTION', message, true, { cause, reason });
}

/** The error when the client is closed, before or during a call. Clients do not retry. */
export function closedError(): ClientError {
  return new ClientError(`${ERRORS_PACKAGE}DisconnectException`, 'NETWORK_EXCEPTION', 'The client is closed.');
}

/**
 * The error when a peer does not behave like a Kafka broker. Clients retry for a while, because a proxy may do this
 * until its broker is ready. They do not retry after an invalid response, because the peer speaks another protocol.
 */
export class PeerError extends ClientError {
  /** `gone`: disconnected or unreachable. `silent`: timed out. `wrong answer`: sent an invalid response. */
  readonly kind: 'gone' | 'silent' | 'wrong answer';
  /** `host:port`; the message starts with it. */
  readonly address: string;

  constructor(peer: { host: string; port: number }, detail: string, kind: PeerError['kind'], details?: FailureDetails) {
    const address = `${peer.host}:${peer.port}`;
    super(`${ERRORS_PACKAGE}DisconnectException`, 'NETWORK_EXCEPTION', `${address} ${detail}`, true, details);
    this.kind = kind;
    this.address = address;
  }
}

/** The error when TLS fails because of a certificate, host name or protocol. A retry does not help. */
export class TlsError extends ClientError {
  constructor(message: string, details: FailureDetails) {
    super(`${ERRORS_PACKAGE}SslAuthenticationException`, 'SASL_AUTHENTICATION_FAILED', message, false, details);
  }
}

/** The error when a call times out; `message` is Kafka's text. */
export function timeoutError(message: string, cause?: unknown): KafkaError {
  return new KafkaError('REQUEST_TIMED_OUT', message, { cause });
}

/** The error for a code in a response; undefined for NONE. Without `message` it has Kafka's default text. */
export function errorOf(code: number, message?: string | null): KafkaError | undefined {
  return code === ErrorCode.NONE ? undefined : serverError(code, message);
}

/** Throws the error for a code in a response, unless it is NONE. */
export function throwIfError(code: number, message?: string | null): void {
  if (code !== ErrorCode.NONE) throw serverError(code, message);
}

/** Does the same as {@link errorOf} for a code that is not NONE. */
export function serverError(code: number, message?: string | null): KafkaError {
  return new KafkaError(errorNameOf(code), message ?? errorInfo(code).message ?? errorNameOf(code));
}

/** The error with this name and, without `message`, Kafka's default text. */
export function namedError(errorName: ErrorName, message?: string | null): KafkaError {
  return serverError(ErrorCode[errorName], message);
}

function isErrorName(name: string): name is ErrorName {
  return name in ErrorCode;
}

/** The error for calls that only brokers serve, when the client is connected to controllers (KIP-919). */
export function notServedByControllers(): KafkaError {
  const text = 'This Admin API is not yet supported when communicating directly with the controller quorum.';
  return namedError('UNSUPPORTED_ENDPOINT_TYPE', text);
}

/** Marks an error as non-retriable. NOT_CONTROLLER stays retriable. */
export function asNonRetriable(error: KafkaError): KafkaError {
  if (!isRetriable(error) || error.errorName === 'NOT_CONTROLLER' || !isErrorName(error.errorName)) return error;
  const reason = error instanceof ClientError ? error.reason : undefined;
  return new ClientError(exceptionName(error), error.errorName, error.message, false, { cause: error, reason });
}

/** True when the same request may be sent again. */
export function isRetriable(error: unknown): boolean {
  if (error instanceof ClientError) return error.retriable;
  return error instanceof KafkaError && isErrorName(error.errorName) && errorInfo(error.errorName).retriable;
}

/** True when the error means that the metadata of the client is out of date. */
export function isStaleMetadata(error: unknown): boolean {
  return error instanceof KafkaError && isErrorName(error.errorName) && errorInfo(error.errorName).refreshMetadata;
}

/**
 * The full name of the class that Apache Kafka's clients throw for this error, e.g.
 * `org.apache.kafka.common.errors.TimeoutException`. Some tools print it.
 */
export function exceptionName(error: unknown): string {
  if (error instanceof ClientError) return error.exception;
  if (error instanceof KafkaError && isErrorName(error.errorName)) {
    const name = errorInfo(error.errorName).exception ?? 'ApiException';
    // InvalidRecordException is the only class in another package.
    return (name === 'InvalidRecordException' ? 'org.apache.kafka.common.' : ERRORS_PACKAGE) + name;
  }
  return 'java.lang.RuntimeException';
}
