import { tagWithSettings } from './setting-origins.ts';

/** Like `ErrorOptions`, which TypeScript has only from ES2022 on; users may compile for an older target. */
export interface ErrorCause {
  readonly cause?: unknown;
}

/** False during {@link withoutStackTraces}. */
let keepsStackTraces = true;

/**
 * An expected failure that has a name in Kafka's protocol, such as `UNKNOWN_TOPIC_OR_PARTITION`. All layers throw this
 * type; `protocol/error-codes.ts` has the number of each name.
 */
export class KafkaError extends Error {
  /** The build shortens the names of classes, and Node prints this one with each error. */
  static override readonly name: string = 'KafkaError';
  /** Kafka's name of the error, in capitals. */
  readonly errorName: string;

  /**
   * @param errorName Kafka's name of the error
   * @param message what was wrong and what was received. The client gets it if the response has a message field.
   *   Without a message this field is null, as in Kafka, and clients show their own default text.
   */
  constructor(errorName: string, message?: string, options?: ErrorCause) {
    const { stackTraceLimit } = Error;
    if (!keepsStackTraces) Error.stackTraceLimit = 0;
    super(message ?? errorName, options);
    Error.stackTraceLimit = stackTraceLimit;
    this.name = 'KafkaError';
    this.errorName = errorName;
  }

  /** The message for a response field; null when there is only the error's name. */
  get detail(): string | null {
    return this.message === this.errorName ? null : this.message;
  }
}

/**
 * Runs `work`; its KafkaErrors have no stack traces. Collecting a trace takes ten times as long as the rest of a
 * rejection, and one request may contain 100,000 rejected items.
 */
export function withoutStackTraces(work: () => void): void {
  const before = keepsStackTraces;
  keepsStackTraces = false;
  try {
    work();
  } finally {
    keepsStackTraces = before;
  }
}

export function invalidRequest(message: string): KafkaError {
  return new KafkaError('INVALID_REQUEST', message);
}

/** @param settings the names of the settings that are wrong, so that the user can be told where they come from */
export function configError(message: string, ...settings: readonly string[]): KafkaError {
  return tagWithSettings(new KafkaError('INVALID_CONFIG', message), ...settings);
}
