import { safeLine } from '../common/base/text/escape.ts';

interface Details {
  /** The next step, in complete sentences. */
  readonly hint?: string | undefined;
  /** `refused` when the call was rejected before it changed anything. */
  readonly outcome?: 'refused';
  readonly exitCode?: number;
}

/** The failure of a lifecycle function. Its code is one of the error codes of the commands. */
export class InstanceError extends Error {
  readonly code: string;
  readonly details: Details;

  constructor(code: string, message: string, details: Details = {}) {
    super(message);
    this.code = code;
    this.details = details;
  }
}

/** The error of a call that has changed nothing. */
export function rejectionError(message: string, hint?: string, code = 'INSTANCE_ERROR'): InstanceError {
  return new InstanceError(code, safeLine(message), { hint: hint && safeLine(hint), outcome: 'refused' });
}
