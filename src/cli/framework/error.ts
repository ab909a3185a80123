/** The one error type of the commands. */
import { hintedMessageOf, type Message, withMessage } from '../../common/base/text/hint.ts';
import type { ErrorName } from '../../common/network/errors.ts';

/** Error codes in addition to Kafka's protocol error names. They are stable and documented. */
export const ERROR_CODES = {
  USAGE_ERROR: 'The command line is invalid or incomplete.',
  INVALID_TARGET: 'The options, variables or profile do not name a usable cluster.',
  BROKER_UNREACHABLE: 'No broker accepts connections at the address, or none answers.',
  READ_ONLY: 'The profile is read-only.',
  INVALID_INPUT: 'A file or stdin has invalid content.',
  FILE_ERROR: 'A file or directory cannot be read or written.',
  NOT_FOUND: 'The named instance, profile, service, subject or schema version does not exist.',
  INCOMPATIBLE_SCHEMA: 'The schema is incompatible with earlier versions of its subject.',
  REGISTRY_ERROR: 'The schema registry cannot be reached, or has rejected the request.',
  ALREADY_EXISTS: 'An instance or profile of this name exists.',
  PORT_IN_USE: 'A port cannot be opened.',
  INSTANCE_ERROR: 'A local broker, cluster or compose project cannot do this.',
  INCOMPLETE: 'Only a part of the records was produced or consumed.',
  CANCELLED: 'The user has declined a prompt or interrupted the command.',
  FAILED: 'Any other failure.',
} as const;

export type ErrorCode = keyof typeof ERROR_CODES | ErrorName;

/** The exact output of one of Kafka's tools for an error. */
export interface KafkaToolOutput {
  readonly stdout?: string;
  readonly stderr?: string;
  /** Its first line is the JSON field `error`; by default the output itself. */
  readonly reason?: string;
}

export interface ErrorDetails {
  /** Printed instead of the message when stderr is not a terminal. */
  readonly kafka?: KafkaToolOutput | undefined;
  /** The next step, in complete sentences. One that ends with a command has no full stop. `hintText` marks commands. */
  readonly hint?: Message | undefined;
  /** The typed word or option that names nothing. The nearest command replaces the hint, if there is one. */
  readonly unknownWord?: string | undefined;
  /** For a write: `refused` when it was definitely not applied, `unknown` when it may have been. */
  readonly outcome?: 'refused' | 'unknown' | undefined;
  /** 1 by default. */
  readonly exitCode?: number | undefined;
}

export class CommandError extends Error {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  /** @param message what is wrong, in lower case and without a full stop. An empty one prints nothing. */
  constructor(code: ErrorCode, message: Message, details: ErrorDetails = {}) {
    super(message.toString());
    withMessage(this, message);
    this.code = code;
    this.details = details;
  }

  with(details: ErrorDetails): CommandError {
    return new CommandError(this.code, hintedMessageOf(this), { ...this.details, ...details });
  }
}

export function usageError(message: Message, hint?: Message): CommandError {
  return new CommandError('USAGE_ERROR', message, { hint, outcome: 'refused' });
}
