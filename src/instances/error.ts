import { type Message, safeMessage, withMessage } from '../common/base/text/hint.ts';

interface Details {
  /** The next step, in complete sentences. */
  readonly hint?: Message | undefined;
  /** `refused` when the call was rejected before it changed anything. */
  readonly outcome?: 'refused';
  readonly exitCode?: number;
}

/** The failure of a lifecycle function. Its code is one of the error codes of the commands. */
export class InstanceError extends Error {
  readonly code: string;
  readonly details: Details;

  constructor(code: string, message: Message, details: Details = {}) {
    super(message.toString());
    withMessage(this, message);
    this.code = code;
    this.details = details;
  }
}

/** The error of a call that has changed nothing. */
export function rejectionError(message: Message, hint?: Message, code = 'INSTANCE_ERROR'): InstanceError {
  return new InstanceError(code, safeMessage(message), { hint: hint && safeMessage(hint), outcome: 'refused' });
}
